package tenant_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestCrashWithTwoPrices has a service whose programs all die and start again, on cheap overage and then on dear.
func TestCrashWithTwoPrices(t *testing.T) {
	for name, c := range map[string]struct {
		committed, programs, seats int64
		others                     int
		cost, cheap, dear          int64
	}{
		"its restarts":            {committed: 4, programs: 4, seats: 1},
		"its restarts and others": {committed: 4, programs: 4, seats: 1, others: 3, cost: 2*3 + 100, cheap: 2, dear: 1},
		"some committed restarts": {committed: 6, programs: 4, seats: 1, others: 3, cost: 3, cheap: 1},
		"bystanders of one lease": {committed: 8, programs: 1, seats: 4, others: 4},
	} {
		t.Run(name, func(t *testing.T) {
			d := poolDesk(t)
			d.provide("base", c.committed, 10, priced(100))
			d.provide("cheap", 0, 2, addOn, priced(3))
			start := func() (ids []core.LeaseID) {
				for range c.programs {
					ids = append(ids, d.seat("ci", c.seats))
				}
				return ids
			}
			dead := start()
			d.pass(second)
			start()
			d.seats("u", c.others)
			for _, id := range dead {
				d.crash(id)
			}
			require.Equal(t, c.cost, d.cost())
			require.Equal(t, c.cheap, d.state("cheap").OverageInUse)
			require.Equal(t, c.dear, d.state("base").OverageInUse)
		})
	}
}

func TestDearerChargeIsTakenBack(t *testing.T) {
	for name, c := range map[string]struct {
		committed, seats int64
		included         int32
		story            func(d *desk)
	}{
		"beside an included use": {committed: 1, seats: 1, included: 1, story: func(d *desk) {
			d.seat("ann", 1)
			d.seat("ben", 1)
		}},
		"of a second restart": {committed: 2, seats: 2, story: func(d *desk) {
			d.seat("ann", 1)
			d.seat("ann", 1)
		}},
		"after the restart has ended": {committed: 4, seats: 2, story: func(d *desk) {
			again := d.seat("ann", 2)
			d.seats("b", 2)
			d.pass(second)
			d.giveBack(again)
			d.pass(second)
			d.seats("c", 3)
		}},
		"of a lease that has ended": {committed: 1, seats: 1, story: func(d *desk) {
			d.seat("ann", 1)
			d.giveBack(d.seat("ben", 1))
		}},
		"of a larger lease": {committed: 1, seats: 1, story: func(d *desk) {
			d.seat("ann", 1)
			d.seat("ben", 2)
		}},
	} {
		for _, unit := range []core.OverageUnit{core.UnitUse, core.UnitPersonDay} {
			t.Run(name+"/"+unit.Noun(), func(t *testing.T) {
				included := func(l *license.License) { l.Seats.Metering.IncludedUses = c.included }
				returned, dead := twins(t, c.seats, func(d *desk) {
					d.provide("base", c.committed, 9, metered(unit), priced(100), included)
					d.provide("cheap", 0, 1, addOn, metered(unit), priced(3), included)
				}, c.story)
				require.Equal(t, returned, dead)
			})
		}
	}
}

func TestPersonGetsTheCheaperOverageThatACrashTook(t *testing.T) {
	for name, ben := range map[string]func(d *desk){
		"who stays":      func(d *desk) { d.seat("ben", 1) },
		"with two seats": func(d *desk) { d.seat("ben", 2) },
		"who has left":   func(d *desk) { d.giveBack(d.seat("ben", 1)) },
	} {
		t.Run(name, func(t *testing.T) {
			var desks []*desk
			returned, dead := twins(t, 1, func(d *desk) {
				d.provide("base", 1, 9, metered(core.UnitPersonDay), priced(100))
				d.provide("cheap", 0, 1, addOn, metered(core.UnitPersonDay), priced(3))
				desks = append(desks, d)
			}, func(d *desk) {
				d.seat("ann", 1)
				ben(d)
			})
			require.Equal(t, returned, dead)
			require.Equal(t, desks[0].state("cheap").OverageInUse, desks[1].state("cheap").OverageInUse)
		})
	}
}

func TestCrashOfASiteWithTwoPrices(t *testing.T) {
	const site = 400
	for _, unit := range []core.OverageUnit{core.UnitUse, core.UnitPeakDay} {
		d := poolDesk(t)
		d.provide("base", site, 2*site, metered(unit), priced(100))
		d.provide("cheap", 0, site, addOn, metered(unit), priced(3))
		d.crowd("a", site)
		d.pass(second)
		d.crowd("a", site)
		d.crowd("b", site)
		require.EqualValues(t, 103*site, d.cost(), unit.Noun())
		for id := range core.LeaseID(site) {
			d.crash(id + 1)
		}
		require.EqualValues(t, 3*site, d.cost(), unit.Noun())
	}
}

func TestWhoGetsTheCheaperPriceGetsItsSeat(t *testing.T) {
	d := poolDesk(t)
	d.provide("base", 0, 9, priced(100))
	d.provide("cheap", 0, 2, addOn, priced(3))
	dead := d.seat("ann", 1)
	d.pass(second)
	d.seat("ann", 1)
	d.seat("ben", 1)
	d.crash(dead)
	d.seat("cem", 1)
	require.EqualValues(t, 3+3+100, d.cost())
}

func TestDearerChargeStaysIfTheCheaperLicenseHadEnded(t *testing.T) {
	returned, dead := twins(t, 1, func(d *desk) {
		d.provide("base", 1, 9, priced(100))
		d.provide("cheap", 0, 1, addOn, priced(3), until(d.now+10*second))
	}, func(d *desk) {
		d.seat("ann", 1)
		d.pass(20 * second)
		d.seat("ben", 1)
	})
	require.Equal(t, returned, dead)
}

func TestTwoCrashesUnderAPeakWithTwoPrices(t *testing.T) {
	d := poolDesk(t)
	d.provide("base", 3, 9, metered(core.UnitPeakDay), priced(100))
	d.provide("cheap", 0, 1, addOn, metered(core.UnitPeakDay), priced(3))
	ann, ben := d.seat("ann", 2), d.seat("ben", 1)
	d.pass(second)
	d.seat("ben", 1)
	d.pass(second)
	d.seat("ann", 2)
	d.crash(ben)
	d.crash(ann)
	require.Zero(t, d.cost())
}

func TestUseAtThePriceZeroFreesNoIncludedUse(t *testing.T) {
	d, included := poolDesk(t), func(l *license.License) { l.Seats.Metering.IncludedUses = 1 }
	d.provide("base", 1, 9, priced(100), included)
	dead := d.seat("ann", 1)
	d.seat("ben", 1)
	d.provide("free", 0, 1, addOn, priced(0), included)
	d.pass(second)
	d.seat("ann", 1)
	d.crash(dead)
	d.provide("free", 0, 0, addOn, priced(0), included)
	d.seat("cem", 1)
	require.EqualValues(t, 100, d.cost())
}
