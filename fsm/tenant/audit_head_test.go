package tenant_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestWhoGetsTheHead: an account that has subscribed before the day began, once a day.
func TestWhoGetsTheHead(t *testing.T) {
	o := newOffice(t, "acme")
	o.subscribe(core.EventAuditHead)
	o.neighbor("deaf").subscribe(core.EventUserCreated)
	moving := o.neighbor("moving")
	moving.subscribe()
	moving.fence()
	day := o.now/oneDay + 1
	o.now = day * oneDay
	o.neighbor("late").subscribe()

	proof := answerTo(o, "acme", license.QueryVerify, &license.VerifyAudit{})
	due := answerTo(o, "", license.QueryDueHeads, &license.ListDueHeads{Day: day})
	require.Equal(t, license.AuditHeads{Day: day, Heads: []license.AuditHead{{TenantID: "acme", Records: 2, Head: proof.Head}}}, due)
	due.Heads[0].Signed = "a.b.c"
	due.Heads = append(due.Heads, license.AuditHead{TenantID: "moving"}, license.AuditHead{TenantID: "late"})
	for range 2 {
		o.groupwide(license.OpSendHeads.Op, &due)
		o.reopen()
	}
	o.requireSent("audit.head", fmt.Sprintf(`{"tenant_id":"acme", "records":2, "head":"%x", "signed":"a.b.c"}`, proof.Head))
}

func TestHeadsComeByTheThousand(t *testing.T) {
	o := newOffice(t, "acme")
	var commands [][]byte
	for i := range 1001 {
		name := core.TenantID(fmt.Sprint("t", i))
		commands = append(commands, encode(license.OpTenant.Op, name, 1, &license.PutTenant{Epoch: 1}),
			encode(license.OpPutEndpoint.Op, name, 1, &license.PutEndpoint{By: platform, ID: "wh-1", URL: "https://hooks.example", Secret: "s"}))
	}
	o.apply(commands...)
	for _, want := range []int{1000, 1} {
		due := answerTo(o, "", license.QueryDueHeads, &license.ListDueHeads{Day: o.now/oneDay + 1})
		require.Len(t, due.Heads, want)
		require.Equal(t, want > 1, due.More)
		o.groupwide(license.OpSendHeads.Op, &due)
	}
}
