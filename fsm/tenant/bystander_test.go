package tenant_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func (d *desk) crash(id core.LeaseID) {
	d.t.Helper()
	carryOut(d, license.OpReturn, &license.Return{Caller: license.Caller{KeyHash: keyHash("k1")}, LeaseID: id, Crashed: true})
}

// TestBystanderPaysNothingForACrash has two committed seats. Ann's program dies, and starts again on the second.
func TestBystanderPaysNothingForACrash(t *testing.T) {
	for name, c := range map[string]struct {
		rules         []license.SeatRule
		free          int32
		meanwhile     func(d *desk, again core.LeaseID)
		cost, overage int64
	}{
		"one":       {meanwhile: func(d *desk, _ core.LeaseID) { d.seat("ben", 1) }},
		"two":       {meanwhile: func(d *desk, _ core.LeaseID) { d.seats("u", 2) }, cost: 500, overage: 1},
		"two seats": {meanwhile: func(d *desk, _ core.LeaseID) { d.seat("ben", 2) }, cost: 500, overage: 1},
		"one after the other": {meanwhile: func(d *desk, _ core.LeaseID) {
			d.giveBack(d.seat("ben", 1))
			d.seat("cem", 1)
		}},
		"before another of the holder": {meanwhile: func(d *desk, _ core.LeaseID) {
			d.giveBack(d.seat("ben", 1))
			d.seat("ann", 1)
		}},
		"the restart has ended": {meanwhile: func(d *desk, again core.LeaseID) {
			d.seat("ben", 1)
			d.giveBack(again)
		}},
		"after the restart has ended": {meanwhile: func(d *desk, again core.LeaseID) {
			d.giveBack(d.seat("ben", 1))
			d.giveBack(again)
			d.seats("u", 3)
		}, cost: 500, overage: 1},
		"within its free minutes": {free: 30, meanwhile: func(d *desk, _ core.LeaseID) { d.seats("u", 2) }, cost: 500, overage: 1},
		"both seats are reserved": {rules: []license.SeatRule{reserve("a*", 2)}, meanwhile: func(d *desk, _ core.LeaseID) { d.seat("ben", 1) }, cost: 500, overage: 1},
		"reserved for it too":     {rules: []license.SeatRule{reserve("a*", 2)}, meanwhile: func(d *desk, _ core.LeaseID) { d.seat("abe", 1) }},
		"one seat is reserved":    {rules: []license.SeatRule{reserve("a*", 1)}, meanwhile: func(d *desk, _ core.LeaseID) { d.seat("ben", 1) }},
	} {
		t.Run(name, func(t *testing.T) {
			d := poolDesk(t)
			d.provide("lic", 2, 2, priced(500), licensedTerms(license.SeatTerms{Metering: license.Metering{FreeMinutes: c.free}}))
			if c.rules != nil {
				d.setSeatRules(c.rules...)
			}
			dead := d.seat("ann", 1)
			d.pass(second)
			c.meanwhile(d, d.seat("ann", 1))
			d.reopen()
			d.crash(dead)
			d.pass(hour)
			require.Equal(t, c.cost, d.cost())
			require.Equal(t, c.overage, d.state("lic").OverageInUse)
		})
	}
}

func TestCrashWithoutARestartRelievesNobody(t *testing.T) {
	d := poolDesk(t)
	d.provide("lic", 2, 2, priced(500))
	dead := d.seat("ann", 1)
	d.pass(second)
	d.seat("ann", 1)
	d.seat("ben", 1)
	d.work(second, dead) // so the two ran side by side
	d.crash(dead)
	require.EqualValues(t, 500, d.cost())
}

func TestOneRestartRelievesOneBystander(t *testing.T) {
	d := poolDesk(t)
	d.provide("lic", 3, 2, priced(500))
	one, other := d.seat("ann", 1), d.seat("ann", 1)
	d.pass(second)
	d.seat("ann", 1)
	d.seats("u", 2)
	d.crash(one)
	d.crash(other)
	require.EqualValues(t, 500, d.cost())
}

func TestBystanderGoesOnWithAPaidUse(t *testing.T) {
	d := poolDesk(t)
	d.provide("lic", 1, 2, priced(500))
	first, dead := d.seat("cem", 1), d.seat("ann", 1)
	d.pass(second)
	d.giveBack(first)
	d.seat("ann", 1)
	d.seat("ben", 1)
	d.crash(dead)
	require.EqualValues(t, 500, d.cost())
}

func TestBystanderThatIsARestartItself(t *testing.T) {
	d := poolDesk(t)
	d.provide("lic", 3, 3, priced(500))
	ann, ben := d.seat("ann", 1), d.seat("ben", 1)
	d.pass(second)
	for _, user := range []string{"ann", "ben", "cem"} {
		d.seat(user, 1)
	}
	d.crash(ann)
	d.crash(ben)
	require.Zero(t, d.cost())
	require.Zero(t, d.state("lic").OverageInUse)
}

func TestBystandersOfManyCrashes(t *testing.T) {
	d := poolDesk(t)
	d.provide("lic", 600, 300, priced(1))
	dead := d.seats("a", 300)
	d.pass(second)
	d.seats("a", 300)
	d.seats("b", 300)
	for _, id := range dead {
		d.crash(id)
	}
	require.Zero(t, d.cost())
}

func TestBystanderPaysBeyondASmallerCommitment(t *testing.T) {
	d := poolDesk(t)
	d.provide("lic", 2, 3, priced(500))
	dead := d.seat("ann", 1)
	d.pass(second)
	d.seat("ann", 1)
	d.provide("lic", 1, 4)
	d.seat("ben", 1)
	d.crash(dead)
	require.EqualValues(t, 500, d.cost())
	require.EqualValues(t, 1, d.state("lic").CommitInUse)
}

func TestBystanderTakesNoSeatThatIsReserved(t *testing.T) {
	d := poolDesk(t)
	d.provide("lic", 2, 2, priced(500))
	d.setSeatRules(license.SeatRule{Kind: license.RuleReserve, By: license.TraitHost, Name: "lab", Number: 1})
	inLab := func(user string) license.LeaseResult {
		wish := d.wish(user, 1)
		wish.Caller.Hostname, wish.AllowOverage = "lab", false
		return d.try(wish)
	}
	dead := inLab("ann").Lease.ID
	d.pass(second)
	again := d.seat("ann", 1)
	d.seat("ben", 1)
	d.giveBack(again)
	d.seat("cem", 1)
	d.crash(dead)
	require.EqualValues(t, 500, d.cost())
	require.Equal(t, core.OK, inLab("dan").Code)
}

func TestRestartOnNamedSeatsThatHaveEnded(t *testing.T) {
	d := poolDesk(t)
	d.provide("base", 1, 2, priced(500))
	d.provide("old", 1, 0, addOn, until(midnight), licensedTerms(license.SeatTerms{NamedUsers: 5}))
	dead := d.seat("ann", 1)
	d.pass(second)
	again := d.seat("ann", 1)
	d.giveBack(d.seat("ben", 1))
	d.giveBack(again)
	d.pass(midnight - d.now + second)
	carryOut(d, license.OpNamedUsers, &license.PutNamedUsers{By: platform, LicenseID: "old"})
	d.reopen()
	d.crash(dead)
	require.Zero(t, d.state("base").CommitInUse)
}

func TestCrashTakesBackTheDearerOverage(t *testing.T) {
	d := poolDesk(t)
	d.provide("base", 1, 5, priced(100))
	d.provide("cheap", 0, 1, addOn, priced(3))
	dead := d.seat("ann", 1)
	d.pass(second)
	d.seat("ann", 1)
	d.seat("ben", 1)
	d.crash(dead)
	require.EqualValues(t, 3, d.cost())
	require.Zero(t, d.state("base").OverageInUse)
}

func TestBystanderOfAProgramThatDiesTwice(t *testing.T) {
	d := poolDesk(t)
	d.provide("lic", 4, 9, priced(500))
	var leases []core.LeaseID
	for range 3 {
		leases = append(leases, d.seat("ann", 2))
		d.pass(second)
	}
	d.seat("ben", 1)
	d.crash(leases[0])
	d.crash(leases[1])
	require.Zero(t, d.cost())
}
