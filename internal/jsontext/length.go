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
	items, depth, quoted := Length(0), 0, false
	for i := 1; i < len(raw)-1; i++ { // the decoder has checked the syntax
		c := raw[i]
		if items == 0 && c > ' ' {
			items = 1
		}
		switch {
		case c == '\\':
			i++
		case c == '"':
			quoted = !quoted
		case quoted:
		case c == '[' || c == '{':
			depth++
		case c == ']' || c == '}':
			depth--
		case c == ',' && depth == 0:
			items++
		}
	}
	*n = max(*n, items)
	return nil
}
