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
	d := memoryDesk(t, "acme")
	d.subscribe(core.EventAuditHead)
	d.open("deaf").subscribe(core.EventUserCreated)
	moving := d.open("moving")
	moving.subscribe()
	moving.fence()
	tomorrow := d.now/day + 1
	d.now = tomorrow * day
	d.open("late").subscribe()

	proof := inquire(d.of("acme"), license.QueryVerify, &license.VerifyAudit{})
	due := inquire(d.of(""), license.QueryDueHeads, &license.ListDueHeads{Day: tomorrow})
	require.Equal(t, license.AuditHeads{Day: tomorrow, Heads: []license.AuditHead{{TenantID: "acme", Records: 2, Head: proof.Head}}}, due)
	due.Heads[0].Signed = "a.b.c"
	due.Heads = append(due.Heads, license.AuditHead{TenantID: "moving"}, license.AuditHead{TenantID: "late"})
	for range 2 {
		d.groupwide(license.OpSendHeads.Op, &due)
		d.reopen()
	}
	d.requireSent("audit.head", fmt.Sprintf(`{"tenant_id":"acme", "records":2, "head":"%x", "signed":"a.b.c"}`, proof.Head))
}

func TestHeadsComeByTheThousand(t *testing.T) {
	d := memoryDesk(t, "acme")
	var commands [][]byte
	for i := range 1001 {
		name := core.TenantID(fmt.Sprint("t", i))
		commands = append(commands, encode(license.OpTenant.Op, name, 1, &license.PutTenant{Epoch: 1}),
			encode(license.OpPutEndpoint.Op, name, 1, &license.PutEndpoint{By: platform, ID: "wh-1", URL: "https://hooks.example", Secret: "s"}))
	}
	d.apply(commands...)
	for _, want := range []int{1000, 1} {
		due := inquire(d.of(""), license.QueryDueHeads, &license.ListDueHeads{Day: d.now/day + 1})
		require.Len(t, due.Heads, want)
		require.Equal(t, want > 1, due.More)
		d.groupwide(license.OpSendHeads.Op, &due)
	}
}
