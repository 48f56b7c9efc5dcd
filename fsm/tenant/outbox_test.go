package tenant_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestImpossibleAttemptsAreRefused(t *testing.T) {
	d := newDesk(t, "acme")
	carryOut(d, license.OpPutUser, d.invitation("ann", core.RoleOwner, "t"))
	for _, tried := range []license.OutboxTried{
		{Attempt: 1}, {Attempt: 1, Result: license.TriedDisabled + 1}, {Attempt: -1, Result: license.TriedDelivered}, {Result: license.TriedDelivered},
	} {
		tried.Sequence = 1
		turnDown(d.of(""), license.OpOutboxTried, &tried, core.InvalidField, core.WhyUnknown.In("result"))
	}
	require.Len(t, outbox(t, d.m), 1)
}

func TestDeadMailsArePaged(t *testing.T) {
	d := newDesk(t, "acme")
	for _, id := range []string{"ann", "bob", "cem"} {
		carryOut(d, license.OpPutUser, d.invitation(id, core.RoleOwner, id))
	}
	for _, sequence := range []uint64{2, 3, 1} {
		d.now += second
		d.tried(sequence, license.TriedFailed)
	}
	for q, want := range map[license.ListDeadMails]string{{Limit: 2}: "2 3 >3", {Cursor: "3"}: "1 >", {Cursor: "2"}: "3 1 >", {Cursor: "x"}: "invalid_field>"} {
		page := inquire(d.of(""), license.QueryDeadMails, &q)
		got := string(page.Code)
		for _, o := range page.Items {
			got += fmt.Sprint(o.Sequence, " ")
		}
		require.Equal(t, want, got+">"+page.Next, "%+v", q)
	}
}

// TestDueReadsNothingButItsLane: the cursor is a key, and must not lead to other records.
func TestDueReadsNothingButItsLane(t *testing.T) {
	group := newDesk(t, "acme").of("")
	for _, q := range []license.ListDue{
		{}, {Lane: license.LaneFailing + 1}, {Lane: license.LaneMail, Cursor: []byte("A\x01")}, {Lane: license.LaneMail, Cursor: []byte("Q\x02")},
	} {
		require.Equal(t, core.InvalidField, inquire(group, license.QueryDue, &q).Code, "%+v", q)
	}
}

// TestOutboxHeadWakesTheDeliverer whenever there may be something new to deliver.
func TestOutboxHeadWakesTheDeliverer(t *testing.T) {
	d := newDesk(t, "acme")
	attempt := license.Attempt{TenantID: "acme", Epoch: 2}
	for i, step := range []func(){
		func() { carryOut(d, license.OpPutUser, d.invitation("ann", core.RoleOwner, "t")) },
		func() { d.tried(1, license.TriedRetry) },
		func() {
			carryOut(d.of(""), license.OpFence, &attempt)
			carryOut(d.of(""), license.OpSettle, &license.Settle{Attempt: attempt, Here: true})
		},
		func() {
			persist(t, d.m, d.fs, "snapshot")
			require.NoError(t, d.m.Restore("snapshot"))
		},
	} {
		before := d.m.OutboxHead()
		step()
		require.NotEqual(t, before, d.m.OutboxHead(), i)
	}
}

func TestRetryIsNeverDueInThePast(t *testing.T) {
	d := newDesk(t, "acme")
	carryOut(d, license.OpPutUser, d.invitation("ann", core.RoleOwner, "t"))
	d.now += minute
	d.tried(1, license.TriedRetry)
	require.Equal(t, d.now, d.pending(1).Outgoing.NextMillis)
}
