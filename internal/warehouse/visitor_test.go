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
