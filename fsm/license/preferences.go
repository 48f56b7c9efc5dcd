package license

import (
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// OpSetPreferences changes what users choose for themselves.
var OpSetPreferences = Command[SetPreferences, UserResult]{Op: 233, Since: 2}

// SetPreferences changes the preferences of a session's user.
//
//msgp:tuple SetPreferences
type SetPreferences struct {
	By            By
	Language      core.Language // empty: unchanged
	SetWeeklyMail bool
	WeeklyMail    bool // with SetWeeklyMail
}
