package seats

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest/edgetest"
)

// TestListsThatAKeyHasReadTooOften are refused with the limit, and with how long to wait.
func TestListsThatAKeyHasReadTooOften(t *testing.T) {
	s := edgetest.NewHandlerScript(t)
	const code, layer = core.RateLimited, core.LayerRate
	rate := license.Rate{Policy: license.RateKeyHour, Limit: 9, AfterMillis: 7000}
	edgetest.NoteQuery(s, license.QueryLicenses, license.LicensePage{Code: code, Layer: layer, Rate: rate})
	edgetest.NoteQuery(s, license.QueryLeases, license.LeasePage{Code: code, Layer: layer, Rate: rate})
	edgetest.NoteQuery(s, license.QueryQueue, license.TicketPage{Code: code, Layer: layer, Rate: rate})
	for _, handle := range []func(*call){(*call).serveLicenses, (*call).serveLicense, (*call).serveLeases, (*call).serveQueue} {
		c := callOf(s.OfTenant("lic-1", "", ""))
		handle(c)
		require.Equal(t, `"key-hour";r=0;t=7`, string(c.HTTP.Response.Header.Peek("RateLimit")))
		require.Regexp(t, `^429 .*"layer":"rate".* Retry-After: 7 X-Applied-Index: g1:7$`, edgetest.RefusalOf(c.Call))
	}
}

func TestWhatABatchAsksFirst(t *testing.T) {
	s := edgetest.NewHandlerScript(t)
	licenses, c := edgetest.NoteQuery(s, license.QueryLicenses, license.LicensePage{}), callOf(s.OfTenant("", "", ""))
	c.Caller.Hostname = "ws"
	require.True(t, c.mayBatch())
	require.Equal(t, license.ListLicenses{Access: license.Access{Caller: c.Caller, ByKey: true, NowMillis: s.Now.UnixMilli(), Uncounted: true}, Cursor: "\xff"}, *licenses)
}
