package jsontext

// Length is decoded from a JSON array as the number of its items, which take no memory. So a
// list can be refused before each "{}" in it becomes a struct. Of a member that is duplicated
// the longest counts; what is no array has no items.
type Length int

// UnmarshalJSON implements json.Unmarshaler.
func (n *Length) UnmarshalJSON(raw []byte) error {
	if raw[0] != '[' {
		return nil
	}
	var c Cursor
	c.Reset(raw) // the decoder has checked the syntax, which is enough for Skip
	items := Length(0)
	for c.Open(); c.More(); c.Skip() {
		items++
	}
	*n = max(*n, items)
	return nil
}
