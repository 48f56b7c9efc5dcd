package api

import (
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// headerLanguage asks for a language. Accept-Language does not: many HTTP libraries send the
// system's by themselves, and programs that never asked would find other words in their logs.
const headerLanguage = "X-Language"

// language returns the language that the request asks for.
func (c *call) language() core.Language {
	return core.Language(c.ctx.Request.Header.Peek(headerLanguage))
}

// newUsersLanguage returns the language for a user whom the request creates. It is empty unless the
// request names one, and while nodes of a release without languages may be in the cluster.
func (c *call) newUsersLanguage() core.Language {
	if asked := c.language(); asked.Valid() && c.server.shard.Format() >= license.OpSetPreferences.Since {
		return asked
	}
	return ""
}

// servePreferences handles PATCH /api/v1/me. Omitted members remain unchanged.
func (c *call) servePreferences() {
	var in struct {
		Language   *core.Language `json:"language"`
		WeeklyMail *bool          `json:"weekly_mail"`
	}
	if !c.decode(&in) {
		return
	}
	set := &license.SetPreferences{By: c.by()}
	var w fieldErrors
	if in.Language != nil {
		set.Language = *in.Language
		w.check(!set.Language.Valid(), "language", "must be en or de")
	}
	if in.WeeklyMail != nil {
		set.SetWeeklyMail, set.WeeklyMail = true, *in.WeeklyMail
	}
	if !c.valid(w) {
		return
	}
	if result, ok := do(c, license.OpSetPreferences, set); ok {
		c.send(fasthttp.StatusOK, showUser(&result.User))
	}
}
