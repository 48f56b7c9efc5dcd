package tenant_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// crowd lets so many users check out, a hundred in each millisecond.
func (d *desk) crowd(name string, users int) {
	for at := 0; at < users; at += 100 {
		d.now++
		carryOutMany(d, license.OpCheckout, min(100, users-at), func(i int) *license.Checkout { return d.wish(fmt.Sprint(name, at+i, "@acme"), 1) })
	}
}

// crowdFor returns a number of charges that a search from one end does not get through.
func crowdFor(unit core.OverageUnit) int {
	if unit == core.UnitUse {
		return 5500
	}
	return 400
}

// TestCrashAmongManyCharges plays each story with and without a dead lease of Ann's, which then expires.
func TestCrashAmongManyCharges(t *testing.T) {
	for name, c := range map[string]struct {
		committed int64
		before    func(d *desk, many int) // the dead lease's checkout
		story     func(d *desk, many int)
	}{
		"the restart is charged": {committed: 1, story: func(d *desk, many int) {
			d.seat("ann", 1)
			d.crowd("u", many)
		}},
		"a bystander is charged": {committed: 2, story: func(d *desk, many int) {
			d.seat("ann", 1)
			d.crowd("u", many)
		}},
		"after many earlier charges": {committed: 1, before: func(d *desk, many int) { d.crowd("e", many) }, story: func(d *desk, many int) {
			d.seat("ann", 1)
			d.crowd("u", 300)
		}},
		"the bystander's seat passes on": {committed: 2, story: func(d *desk, many int) {
			d.seat("ann", 1)
			ben := d.seat("ben", 1)
			d.crowd("u", many)
			d.pass(second)
			d.giveBack(ben)
			d.pass(second)
			d.crowd("v", 300)
		}},
		"short jobs follow each other": {committed: 2, story: func(d *desk, many int) {
			d.seat("ann", 1)
			for i := range 500 {
				job := d.seat(fmt.Sprint("job", i, "@acme"), 1)
				d.now += 10
				d.giveBack(job)
				d.now += 10
			}
		}},
		"a second restart": {committed: 2, story: func(d *desk, many int) {
			d.giveBack(d.seat("ann", 1))
			d.pass(second)
			d.seat("ann", 1)
			d.crowd("u", many)
		}},
		"across the end of a month": {committed: 2, before: func(d *desk, many int) { d.pass(endOfMonth(d.now) - d.now - minute) }, story: func(d *desk, many int) {
			d.seat("ann", 1)
			d.crowd("u", 400)
			d.pass(2 * minute)
			d.crowd("v", 400)
		}},
	} {
		for _, unit := range []core.OverageUnit{core.UnitUse, core.UnitSeatHour, core.UnitPeakDay, core.UnitPeakMonth, core.UnitPersonHour, core.UnitPersonMonth} {
			by, period := unit.Metering()
			t.Run(name+"/"+by+period, func(t *testing.T) {
				t.Parallel()
				many := crowdFor(unit)
				cost := func(crash bool) int64 {
					d := poolDesk(t)
					d.provide("lic", c.committed, 20_000, metered(unit), priced(1))
					if c.before != nil {
						c.before(d, many)
					}
					first := d.seat("ann", 1)
					if d.pass(second); !crash {
						d.giveBack(first)
					}
					c.story(d, many)
					if d.pass(minute); crash {
						d.crash(first)
					}
					d.pass(minute)
					return d.cost()
				}
				require.LessOrEqual(t, cost(true), cost(false))
			})
		}
	}
}

// TestCrashOfASite has every program of a site die and start again, and as many others check out then.
func TestCrashOfASite(t *testing.T) {
	for _, unit := range []core.OverageUnit{core.UnitUse, core.UnitPeakDay, core.UnitPersonDay} {
		t.Run(unit.Noun(), func(t *testing.T) {
			t.Parallel()
			d, site := poolDesk(t), crowdFor(unit)
			d.provide("lic", 2*int64(site), int64(site), metered(unit), priced(1))
			d.crowd("a", site)
			d.pass(second)
			d.crowd("a", site)
			for i := range site {
				d.seat(fmt.Sprint("b", i, "@acme"), 1)
			}
			require.EqualValues(t, site, d.cost())
			for id := range core.LeaseID(site) {
				d.crash(id + 1)
			}
			require.Zero(t, d.cost())
		})
	}
}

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

func endOfMonth(at int64) int64 {
	year, month, _ := time.UnixMilli(at).UTC().Date()
	return time.Date(year, month+1, 1, 0, 0, 0, 0, time.UTC).UnixMilli()
}
