package warehouse

import "testing"

func TestATextForNullIsNoVisitor(t *testing.T) {
	c := common{columns: []string{"anonymous_id"}}
	for id, refused := range map[string]bool{`\N`: true, "NULL": true, "NA": true, "Nadia": false} {
		if _, err := c.id([]Cell{{Type: Text, Text: []byte(id)}}); (err != nil) != refused {
			t.Errorf("%s: got %v", id, err)
		}
	}
}

func TestAKeyMayBeATime(t *testing.T) {
	var c common
	if a, b := c.key([]Cell{{Type: Time, Int: 1000}}), c.key([]Cell{{Type: Time, Int: 1001}}); a == 0 || a == b {
		t.Errorf("got the keys %d and %d, want two different ones", a, b)
	}
}
