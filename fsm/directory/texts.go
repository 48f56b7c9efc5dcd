package directory

import (
	"unicode/utf8"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// What texts may be. All replicas have to agree, so in format 1 the rules are those of the first
// release: lengths in bytes, and ids in ASCII without '/'.

// tooLong reports whether a name has too many characters.
func (s *state) tooLong(name string) bool {
	if s.out.Format() < 2 {
		return len(name) > core.MaxNameLength
	}
	return utf8.RuneCountInString(name) > core.MaxNameLength
}

// foreignID reports whether a text may be a CRM's own id.
func (s *state) foreignID(id string) bool {
	if core.ValidateForeignID(id) != nil {
		return false
	}
	for i := 0; s.out.Format() < 2 && i < len(id); i++ {
		if id[i] > '~' || id[i] == '/' {
			return false
		}
	}
	return true
}
