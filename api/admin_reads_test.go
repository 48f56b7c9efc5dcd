package api

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/admin"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// operatorsReads returns what a tenant's owner sees of them.
func operatorsReads(p *apitest.Pool, session string) (seen []string) {
	for _, a := range p.As(session, "GET", "/api/v1/audit?consistency=linearizable&action=operator.read", "").Wants(p.T, 200, "").Items() {
		seen = append(seen, fmt.Sprint(a["actor"], " ", strings.TrimPrefix(a["action"].(string), "operator.read ")))
	}
	return seen
}

func TestTenantSeesOperatorsReads(t *testing.T) {
	p := apitest.NewPool(t, 0, 1)
	owner := p.Admin()
	p.Checkout("alice").Wants(t, 201, "")
	refused := p.As(owner, "GET", "/api/v1/licenses/none", "").Header.Get(wire.HeaderRequestID)
	name, token := apitest.NewOperator(t, "read")
	_, second := startSecond(t)
	for list := range strings.FieldsSeq("licenses usage audit/verify leases leases?limit=1 overage keys audit audit?limit=1") {
		path := "/v1/tenants/" + string(p.Tenant) + "/" + list
		apitest.WithToken(t, token, "GET", path, "").Wants(t, 200, "")
		apitest.Send(t, second, "", "GET", path, "", apitest.Header{"Authorization", "Bearer " + token}).Wants(t, 200, "")
	}
	apitest.WithToken(t, token, "GET", "/v1/requests/"+refused, "").Wants(t, 200, "")
	by := "operator:" + name + " "
	require.Equal(t, []string{by + "leases", by + "overage", by + "keys", by + "audit", by + "requests"}, operatorsReads(p, owner))
}

func TestOperatorsReadWhileTheGroupTakesNoWrites(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	owner := p.Admin()
	name, token := apitest.NewOperator(t, "read")
	node, second := startSecond(t)
	node.full.Store(true)
	for _, list := range []string{"/leases", "/audit", "/leases"} {
		apitest.Send(t, second, "", "GET", "/v1/tenants/"+string(p.Tenant)+list, "", apitest.Header{"Authorization", "Bearer " + token}).Wants(t, 200, "")
	}
	require.Empty(t, operatorsReads(p, owner))

	node.full.Store(false)
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		apitest.Part[*admin.Server](node.server).RecordReads(ctx)
	}()
	defer func() { cancel(); <-ended }()
	require.Eventually(t, func() bool { return len(operatorsReads(p, owner)) == 2 }, time.Minute, 10*time.Millisecond)
	require.Equal(t, []string{"operator:" + name + " leases", "operator:" + name + " audit"}, operatorsReads(p, owner))
}
