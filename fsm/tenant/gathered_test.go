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
	o := newOffice(t, "acme")
	o.hire("ann", core.RoleOwner)
	provide := func(after int64) {
		o.now = epochStart + after
		o.provide(floating(fmt.Sprint("p", o.index), 1, 1))
	}
	provide(0)
	provide(0)
	provide(14*minute - 1)
	provide(14 * minute)
	o.groupwide(license.OpOutboxTried.Op, &license.OutboxTried{Sequence: 3, Attempt: 1, Result: license.TriedRetry, NextMillis: epochStart + 30*minute})
	provide(14 * minute)
	o.groupwide(license.OpOutboxTried.Op, &license.OutboxTried{Sequence: 4, Attempt: 1, Result: license.TriedDelivered})
	provide(14 * minute)
	o.reopen()
	var got []string
	for _, out := range o.sent() {
		var mail licenseMail
		require.NoError(t, json.Unmarshal(out.Payload, &mail))
		got = append(got, fmt.Sprintf("%d at %s", mail.Count, clock(out.NextMillis)))
	}
	require.Equal(t, []string{"1 at 10:00:00", "2 at 10:15:00", "1 at 10:30:00", "1 at 11:00:00"}, got)
}

// TestWithdrawnMailDelaysNothing: who gets such mails again begins anew.
func TestWithdrawnMailDelaysNothing(t *testing.T) {
	o := newOffice(t, "acme")
	o.hire("ann", core.RoleAdmin)
	o.provide(floating("a", 1, 1), floating("b", 1, 1))
	for _, role := range []core.Role{core.RoleViewer, core.RoleAdmin} {
		passed(o, license.OpUpdateUser, &license.UpdateUser{By: platform, ID: "user-ann", Role: role})
	}
	o.provide(floating("c", 1, 1))
	sent := o.sent()
	require.Len(t, sent, 2)
	require.Equal(t, o.now, sent[1].NextMillis)
	var state license.OutboxState
	ask(t, o.m, "", license.QueryOutboxState.Op, nil, &state)
	require.EqualValues(t, 2, state.Mails)
}

// TestWaitingMailCountsAllItsLicenses, and lists twenty, each with its own fees.
func TestWaitingMailCountsAllItsLicenses(t *testing.T) {
	o := newOffice(t, "acme")
	o.hire("ann", core.RoleOwner)
	var fees []int64
	for _, count := range []int{1, 15, 4, 3} {
		put := &license.PutLicenses{}
		for range count {
			fees = append(fees, int64(len(fees)+1))
			l := floating(fmt.Sprint("p", len(fees)), 1, 1)
			l.CommitFeeMinor, l.Currency = int64(len(fees)), "JPY"
			put.Licenses = append(put.Licenses, l)
		}
		passed(o, license.OpLicenses, put)
	}
	var mail struct {
		Count    int
		Licenses []struct {
			Fee int64 `json:"commit_fee_monthly"`
		}
	}
	require.NoError(t, json.Unmarshal(o.sent()[1].Payload, &mail))
	require.Equal(t, 22, mail.Count)
	var listed []int64
	for _, l := range mail.Licenses {
		listed = append(listed, l.Fee)
	}
	require.Equal(t, fees[1:21], listed)
}
