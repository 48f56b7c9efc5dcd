package admin

import (
	"context"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

func TestOutcomeIsLoggedAfterTheOperatorHasGone(t *testing.T) {
	ctx, leave := context.WithCancel(t.Context())
	c := liveAdmin().newCall(httptest.NewRecorder(), httptest.NewRequestWithContext(ctx, "POST", "/", nil))
	c.operator, c.R.RemoteAddr = &directory.AdminToken{Name: "gone"}, "socket"
	require.NoError(t, c.Logged("tenant.keep", "acme", func() error { leave(); return nil }))
	apitest.Members(t, apitest.AdminDo(t, "GET", "/v1/audit?order=desc&limit=1", "").Items()[0], `{"actor":"gone","result":"success","ip_address":"socket"}`)
}
