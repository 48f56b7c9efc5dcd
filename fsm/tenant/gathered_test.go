package tenant_test

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestMailTakesLicensesUntilItMayHaveLeft: that is a minute before it is due, or once it has been tried.
func TestMailTakesLicensesUntilItMayHaveLeft(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.user("ann", core.RoleOwner)
	provide := func(after int64) {
		d.now = epochStart + after
		d.provideAll(floating(fmt.Sprint("p", d.index), 1, 1))
	}
	provide(0)
	provide(0)
	provide(14*minute - 1)
	provide(14 * minute)
	d.groupwide(license.OpOutboxTried.Op, &license.OutboxTried{Sequence: 3, Attempt: 1, Result: license.TriedRetry, NextMillis: epochStart + 30*minute})
	provide(14 * minute)
	d.groupwide(license.OpOutboxTried.Op, &license.OutboxTried{Sequence: 4, Attempt: 1, Result: license.TriedDelivered})
	provide(14 * minute)
	d.reopen()
	var got []string
	for _, out := range d.sent() {
		var mail licenseMail
		require.NoError(t, json.Unmarshal(out.Payload, &mail))
		got = append(got, fmt.Sprintf("%d at %s", mail.Count, clock(out.NextMillis)))
	}
	require.Equal(t, []string{"1 at 10:00:00", "2 at 10:15:00", "1 at 10:30:00", "1 at 11:00:00"}, got)
}

// TestWithdrawnMailDelaysNothing: who gets such mails again begins anew.
func TestWithdrawnMailDelaysNothing(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.user("ann", core.RoleAdmin)
	d.provideAll(floating("a", 1, 1), floating("b", 1, 1))
	for _, role := range []core.Role{core.RoleViewer, core.RoleAdmin} {
		carryOut(d, license.OpUpdateUser, &license.UpdateUser{By: platform, ID: "ann", Role: role})
	}
	d.provideAll(floating("c", 1, 1))
	sent := d.sent()
	require.Len(t, sent, 2)
	require.Equal(t, d.now, sent[1].NextMillis)
	var state license.OutboxState
	ask(t, d.m, "", license.QueryOutboxState.Op, nil, &state)
	require.EqualValues(t, 2, state.Mails)
}

// TestWaitingMailCountsAllItsLicenses, and lists twenty, each with its own fees.
func TestWaitingMailCountsAllItsLicenses(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.user("ann", core.RoleOwner)
	var fees []int64
	for _, count := range []int{1, 15, 4, 3} {
		put := &license.PutLicenses{}
		for range count {
			fees = append(fees, int64(len(fees)+1))
			l := floating(fmt.Sprint("p", len(fees)), 1, 1)
			l.CommitFeeMinor, l.Currency = int64(len(fees)), "JPY"
			put.Licenses = append(put.Licenses, l)
		}
		carryOut(d, license.OpLicenses, put)
	}
	var mail struct {
		Count    int
		Licenses []struct {
			Fee int64 `json:"commit_fee_monthly"`
		}
	}
	require.NoError(t, json.Unmarshal(d.sent()[1].Payload, &mail))
	require.Equal(t, 22, mail.Count)
	var listed []int64
	for _, l := range mail.Licenses {
		listed = append(listed, l.Fee)
	}
	require.Equal(t, fees[1:21], listed)
}
