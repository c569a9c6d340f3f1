package decision

import (
	"encoding/json"
	"slices"
)

// NameSet has names in ascending order, so that a search in a long one is quick.
type NameSet []string

// Has reports whether a name is in the set.
func (n NameSet) Has(name string) bool {
	_, found := slices.BinarySearch(n, name)
	return found
}

// UnmarshalJSON reads a list in any order.
func (n *NameSet) UnmarshalJSON(raw []byte) error {
	err := json.Unmarshal(raw, (*[]string)(n))
	slices.Sort(*n)
	return err
}
