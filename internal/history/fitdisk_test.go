package history

import "testing"

func TestWhatIsGatheredFitsTheReserveOfTheDisk(t *testing.T) {
	for reserve, want := range map[uint64]int64{0: 64 << 20, 512 << 20: 64 << 20, 20 << 20: 5 << 20, 1: 1 << 20} {
		o := DefaultOptions()
		if o.FitDisk(reserve); o.MemTableBytes != want || o.Validate() != nil {
			t.Errorf("a reserve of %d: got %d, %v, want %d", reserve, o.MemTableBytes, o.Validate(), want)
		}
	}
}
