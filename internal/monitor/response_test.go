package monitor

import "testing"

func TestUnshownYesesAreStored(t *testing.T) {
	const now = 1_770_000_000_000
	b := NewStore()
	for _, positive := range []bool{false, true, true, true, false} {
		b.Unshown("t", "m", now, now, positive)
	}
	form := string(b.Capture().Append(nil))
	c, err := Read(form)
	if err != nil || c.lives["t"]["m"].Days[0].Unshown != 2 || string(c.Append(nil)) != form {
		t.Errorf("Read() = %+v, %v, want the same store with 2 yeses", c, err)
	}
}

func TestLateYesesAreStored(t *testing.T) {
	const now = 1_700_000_000_000
	b := NewStore()
	b.Late("t", "m", now)
	b.Unshown("t", "other", now, now, true)
	form := string(b.Capture().Append(nil))
	c, err := Read(form)
	if err != nil || c.lives["t"]["m"].Days[0].Late != 1 || string(c.Append(nil)) != form {
		t.Errorf("got %+v, %v, want the same store with one late yes", c, err)
	}
}
