package tenant_test

import (
	"flag"
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

var seatWorlds = flag.Int("worlds", 60, "how many worlds TestSeatsLikeModel plays")

// seatCases are what the generator must reach, by the names that the model gives them.
var seatCases = []string{
	"seats kept for a ticket", "ticket passed by right", "ahead by priority", "waits for its limit", "waiting can't help",
	"offer claimed", "offer of overage", "offer of a fallback", "offer taken back", "offer expired",
	"ticket left", "ticket expired", "ticket is gone", "ticket saved by a new leader", "fallback", "fallback before overage",
	"borrowed", "borrowing against the terms", "borrowing below the floor", "borrowed until the contract ends", "extended", "extension refused",
	"returned early", "borrowed lease stays",
	"reserved seat", "over a limit", "excluded", "not included", "group by user", "group by host", "group by domain", "group by claim", "group in use",
	"shared by user", "shared by host", "shared by user_host", "shared seats pass on",
	"back ahead of the queue", "lingering overage goes on", "lingering seat is reserved", "lingers after an expiry", "lingering ends for a ticket",
	"room kept under a limit", "lingering cut short", "sharing goes on under new rules", "counts beyond its license",
	"reclaimed", "not idle for long enough", "not named", "named too lately", "name taken off",
	"charged: checkout", "free minutes are over", "ended within its free minutes", "partly included", "metered use continued", "cap reached",
}

// reach counts a case if it has come about, and reports whether it has.
func (m *model) reach(is bool, name string) bool {
	if is {
		m.reached[name]++
	}
	return is
}

// TestSeatsLikeModel compares the machine with the model in worlds that use all of docs/reference/seats.md, across restarts
// and snapshots, and demands that every case has come about. `-worlds 2000` looks further.
func TestSeatsLikeModel(t *testing.T) {
	reached, played := map[string]int{}, 0
	for n := range runs(*seatWorlds) {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			played++
			g, r, m := generatorFor(uint64(2*n+1)), newRig(t, fsm.Options{WriteEvery: -1, FlushEvery: -1, MemTableBytes: 256 << 10}), newModel()
			m.reached = reached
			for _, steps := range g.founding() {
				applyLikeModel(t, g, r, m, r.now, steps)
			}
			for i := range 240 {
				stamp, steps := g.entry()
				applyLikeModel(t, g, r, m, stamp, steps)
				requireSeats(t, r.m, m)
				switch i {
				case 60 + n%30:
					r.reopen()
				case 150 + n%30:
					r.move("moved")
				}
			}
			requireLikeModel(t, r.m, m)
			r.reopen()
		})
	}
	if t.Failed() || played < 60 { // fewer worlds, as with -short, miss some cases
		return
	}
	cases := slices.Clone(seatCases)
	for unit := core.UnitUse + 1; unit.Valid(); unit++ {
		cases = append(cases, "charged: "+unit.Noun(), "paid already: "+unit.Noun(), "charged again: "+unit.Noun())
	}
	for _, name := range slices.Sorted(maps.Keys(reached)) {
		t.Logf("%7d %s", reached[name], name)
	}
	require.Empty(t, slices.DeleteFunc(cases, func(name string) bool { return reached[name] > 0 }), "the generator never reached these")
}

// applyLikeModel applies an entry to both, and compares the results.
func applyLikeModel(t rapid.TB, g *generator, r *rig, m *model, stamp int64, steps []step) {
	t.Helper()
	r.now = stamp
	commands := make([][]byte, len(steps))
	for i, s := range steps {
		commands[i] = encodeIn(modelFormat, s.op, s.tenant, s.epoch, s.body)
	}
	results := r.apply(commands...)
	for i, want := range m.apply(stamp, steps) {
		want, got := likeModel(t, g, steps[i], want, results[i])
		require.Equal(t, want, got, "entry %d, command %d: %+v", r.index, i, steps[i].body)
	}
	require.Empty(t, m.broken, "entry %d", r.index)
}

// likeModel decodes a result, shows it to the generator, and leaves out what the model doesn't say.
func likeModel(t rapid.TB, g *generator, s step, expected any, result []byte) (any, any) {
	switch want := expected.(type) {
	case license.LeaseResult:
		got := decodeLease(t, result)
		g.saw(s, got)
		if got.Detail = ""; got.Code != core.OK {
			got.Lease, want.Lease = license.Lease{}, license.Lease{}
		}
		if got.Ticket != nil {
			got.Ticket.EstimateMillis = 0
		}
		if want.Replayed && want.Lease.OverageCount == unsaid {
			got.Lease.OverageCount = unsaid
		}
		return want, got
	case license.AdjustResult:
		var got license.AdjustResult
		decode(t, result, &got)
		g.sawAdjustment(s.tenant, got.Code == core.OK && !got.Replayed)
		got.Detail = ""
		return want, got
	case license.KeyResult:
		got := decodeKey(t, result)
		if got.Detail, got.Key.LastUsedMillis = "", 0; got.Code != core.OK {
			got.Key = license.KeyState{}
		}
		return fmt.Sprintf("%+v", want), fmt.Sprintf("%+v", got) // as text, in which an empty list is like none
	case license.NamedUsers:
		var got license.NamedUsers
		decode(t, result, &got)
		got.Detail = ""
		return fmt.Sprintf("%+v", want), fmt.Sprintf("%+v", got)
	case license.Ack:
		if isEndpointOp(s.op) {
			return nil, nil // it made one
		}
		got := decodeAck(t, result)
		got.Detail = ""
		return want, got
	}
	return nil, nil
}

// requireSeats compares pools, live leases, queues, named users and this month's charges.
func requireSeats(t rapid.TB, machine *tenant.Machine, m *model) {
	t.Helper()
	for name, of := range m.tenants {
		var licenses license.LicensePage
		ask(t, machine, name, license.QueryLicenses.Op, &license.ListLicenses{Limit: 100}, &licenses)
		for _, got := range licenses.Items {
			l := of.license(got.License.ID)
			inUse, taken := of.pool(l), seatsOf(of.takers(l), nil)
			want := got
			want.CommitInUse, want.OverageInUse, want.Held = inUse.Commit, inUse.Overage, taken.InUse()-inUse.InUse()
			want.Waiting, want.Borrowed = int64(len(of.queue(l))), of.borrowed(l)
			want.Reserved = min(seatsIn(of.unused(l)), max(0, l.CommitQty-taken.Commit))
			require.Equal(t, want, got, "%s %s", name, l.ID)
			if l.Seats.NamedUsers > 0 {
				var named license.NamedUsers
				ask(t, machine, name, license.QueryNamedUsers.Op, &license.ListByName{Name: string(l.ID)}, &named)
				require.Equal(t, l.namedUsers().Users, append([]license.NamedUser(nil), named.Users...))
			}
		}
		var live []license.Lease
		for _, l := range of.leases {
			if shown := l.shown(); l.End == core.EndNone {
				shown.ExpiresMillis = m.effective(l)
				live = append(live, shown)
			}
		}
		var leases license.LeasePage
		ask(t, machine, name, license.QueryLeases.Op, &license.ListLeases{Limit: 100}, &leases)
		require.Equal(t, live, leases.Items, "live leases of %s", name)
		requireQueue(t, machine, m, name)
		requireCharges(t, machine, name, of, monthOf(m.clock))
	}
}

func requireQueue(t rapid.TB, machine *tenant.Machine, m *model, name core.TenantID) {
	t.Helper()
	var want, got []license.Ticket
	for _, h := range m.tenants[name].holds {
		if h.count > 0 {
			want = append(want, m.showTicket(m.tenants[name], h))
		}
	}
	var page license.TicketPage
	ask(t, machine, name, license.QueryQueue.Op, &license.ListQueue{Limit: 100}, &page)
	for _, ticket := range page.Items {
		ticket.EstimateMillis = 0
		got = append(got, ticket)
	}
	require.Equal(t, want, got, "tickets of %s", name)
}

func requireCharges(t rapid.TB, machine *tenant.Machine, name core.TenantID, of *modelTenant, month string) {
	t.Helper()
	var want, got []license.Overage
	for _, o := range of.overage {
		if monthOf(o.AtMillis) == month {
			want = append(want, o)
		}
	}
	for query, more := (license.ListOverage{Month: month, Limit: 100}), true; more; more = query.Cursor != "" {
		var page license.OveragePage
		ask(t, machine, name, license.QueryOverage.Op, &query, &page)
		got, query.Cursor = append(got, page.Items...), page.Next
	}
	require.Equal(t, want, got, "overage of %s in %s", name, month)
}

// The invariants below don't ask how a seat was decided, so they hold even against a mistake that model and machine share.

// modelExcess says by how many seats a license has promised more than it has: to leases, offers and lingering
// seats, to those and reservations together, and to borrowers.
type modelExcess struct{ commit, overage, reserved, borrowed int64 }

func (t *modelTenant) excess(l *modelLicense) modelExcess {
	taken := seatsOf(t.takers(l), nil)
	return modelExcess{
		max(0, taken.Commit-l.CommitQty), max(0, taken.Overage-l.capacity()),
		max(0, taken.Commit+seatsIn(t.unused(l))-l.CommitQty), max(0, t.borrowed(l)-t.borrowable(l)),
	}
}

// passedUnderNewRules is where leases still share although a reservation made since names only one of them.
const passedUnderNewRules = "shared seats pass on under new rules"

// checked runs a command or the passing of time. Only new terms or rules may add to an excess, and leases that
// share take as many seats as the largest of them.
func (m *model) checked(body any, run func()) {
	before := map[*modelLicense]modelExcess{}
	for _, t := range m.tenants {
		for _, l := range t.licenses {
			before[l] = t.excess(l)
		}
	}
	passed := m.reached[passedUnderNewRules]
	run()
	switch body.(type) {
	case *license.Provision, *license.PutLicenses, *license.PutSeatRules, *license.PutGroup:
		return
	}
	for _, t := range m.tenants {
		for _, l := range t.licenses {
			was, is := before[l], t.excess(l)
			if m.reached[passedUnderNewRules] > passed {
				is.reserved = 0 // the reservation gets the next seat
			}
			if is.commit > was.commit || is.overage > was.overage || is.reserved > was.reserved || is.borrowed > was.borrowed {
				m.broken = append(m.broken, fmt.Sprintf("%s %+v: the excess grew from %+v to %+v by %T%+v", l.ID, l.Seats, was, is, body, body))
			}
			for _, lease := range t.live(l) {
				m.checkLease(t, lease)
			}
		}
	}
}

func (m *model) checkLease(t *modelTenant, l *modelLease) {
	seats, largest := int64(0), int64(0)
	for _, o := range t.sharing(l.license, l.shareKey) {
		seats, largest = seats+o.commit()+o.OverageCount, max(largest, o.Count)
	}
	if seats != largest || min(l.commit(), l.OverageCount, l.extra.SharedCount, l.uncounted) < 0 || l.uncounted > l.OverageCount || l.extra.Borrowed && l.commit() != l.Count {
		m.broken = append(m.broken, fmt.Sprintf("the seats of %+v, or the %d of those it shares with, don't add up", *l, seats))
	}
}

// checkLimits: a new lease that takes seats leaves its limits kept.
func (m *model) checkLimits(t *modelTenant, l *modelLease) {
	leases := slices.DeleteFunc(t.takers(l.license), func(o modelTaker) bool { return o.hold != nil })
	if l.extra.SharedCount < l.Count && m.overLimit(t, l.license, l.asker(), leases, 0) {
		m.broken = append(m.broken, fmt.Sprintf("%+v is over a limit", *l))
	}
}
