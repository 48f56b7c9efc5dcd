package tenant_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	cl "github.com/cloudlicenses/cloudlicenses"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
)

// watched returns a rig whose one license has no seats, and is watched by a viewer. The function gives the license seats.
func watched(t *testing.T) (*rig, func(r *rig, epoch uint32)) {
	r, l := newRig(t, fastStore()), sampleLicense()
	l.Total, l.CommitQty, l.MaxOverage, l.EndMillis, l.Revision = 0, 0, 0, 0, 1
	r.apply(encode(license.OpTenant.Op, "acme", 1, &license.PutTenant{Epoch: 1, Plan: cl.PlanEnterprise, DataKey: []byte("key")}))
	require.Empty(t, do(r, "acme", license.OpProvision, &license.Provision{License: l}))
	require.Empty(t, do(r, "acme", license.OpPutUser, &license.PutUser{By: platform, ID: "user-1", Email: "vera@acme.example", Name: "Vera", Role: cl.RoleViewer, PasswordHash: []byte("hash")}))
	require.Empty(t, do(r, "acme", license.OpLogin, &license.Login{Email: "vera@acme.example", PasswordOK: true, PasswordSum: sum("hash"), Session: sum("s")}))
	require.Empty(t, do(r, "acme", license.OpWatchSeats, &license.WatchSeats{By: license.By{Session: sum("s")}, LicenseID: l.ID}))
	return r, func(r *rig, epoch uint32) {
		l.Total, l.CommitQty, l.Revision = l.Total+1, l.CommitQty+1, l.Revision+1
		require.Equal(t, cl.OK, decodeAck(t, r.apply(encode(license.OpProvision.Op, "acme", epoch, &license.Provision{License: l}))[0]).Code)
	}
}

func freeSeatMails(t *testing.T, r *rig) (count int) {
	for _, o := range outbox(t, r.m) {
		if o.Kind == license.MailSeatFree {
			count++
		}
	}
	return count
}

// TestWatchAndRequestAreKept through a restart and a move, and end once.
func TestWatchAndRequestAreKept(t *testing.T) {
	r, addSeat := watched(t)
	require.Empty(t, do(r, "acme", license.OpRequestSeats, &license.RequestSeats{By: platform, ID: "request-1", LicenseID: sampleLicense().ID, CommitQty: 3}))
	r.reopen()
	to := emptyGroup(t, fastStore())
	m := beginTransfer(t, r, to, "acme", 2)
	m.page()
	m.complete()
	m.settle(to)
	addSeat(to, 2)
	to.reopen()
	addSeat(to, 2)
	require.Equal(t, 1, freeSeatMails(t, to))
	var found license.SeatRequests
	askAt(t, to.m, "acme", 2, license.QuerySeatRequests.Op, &license.ListSeatRequests{}, &found)
	require.Equal(t, []any{license.RequestGranted, int64(1)}, []any{found.Items[0].Status, found.Items[0].GrantedQty})
}

func TestWatchLapses(t *testing.T) {
	r, addSeat := watched(t)
	r.now += cl.WatchLife.Milliseconds()
	addSeat(r, 1)
	require.Zero(t, freeSeatMails(t, r))
}
