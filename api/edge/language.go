package edge

import (
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Language returns the language that the request asks for.
func (c *Call) Language() core.Language {
	return core.Language(c.HTTP.Request.Header.Peek(wire.HeaderLanguage))
}

// NewUsersLanguage returns the language for a user whom the request creates. It is empty unless the
// request names one.
func (c *Call) NewUsersLanguage() core.Language {
	if asked := c.Language(); asked.Valid() {
		return asked
	}
	return ""
}
