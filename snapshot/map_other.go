//go:build !unix

package snapshot

// Map maps no section here: use Section.
func (s *Source) Map(string) (section []byte, unmap func() error) { return nil, nil }
