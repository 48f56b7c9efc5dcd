package seats

import (
	"testing"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

func TestViews(t *testing.T) {
	apitest.Views(t, map[string]func(*testing.T) string{
		"ticket":    apitest.ViewOf(apitest.Appended("", appendTicket, "}"), func(t *license.Ticket) { t.Intent[0] = 1 }),
		"lingering": apitest.ViewOf(showLingering),
	})
}
