package tenant_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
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

// crowdFor returns how many others check out. By use, that is more than one dead lease can look at.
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
			for i := range 1200 {
				job := d.seat(fmt.Sprint("job", i, "@acme"), 1)
				d.now += 10
				d.giveBack(job)
				d.now += 10
			}
		}},
		"the holder's short jobs follow each other": {committed: 1, story: func(d *desk, many int) {
			for i := range 1200 {
				job := d.wish("ann", 1)
				job.Caller.Hostname = fmt.Sprint("runner", i)
				id := carryOut(d, license.OpCheckout, job).Lease.ID
				d.now += 10
				d.giveBack(id)
				d.now += 10
			}
		}},
		"jobs follow each other within a millisecond": {committed: 2, story: func(d *desk, many int) {
			d.seat("ann", 1)
			for i := range 900 {
				d.giveBack(d.seat(fmt.Sprint("job", i, "@acme"), 1))
				d.now += int64(i % 3 / 2)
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
				returned, dead := twins(t, 1, func(d *desk) {
					if d.provide("lic", c.committed, 20_000, metered(unit)); c.before != nil {
						c.before(d, many)
					}
				}, func(d *desk) { c.story(d, many) })
				require.LessOrEqual(t, dead, returned)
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

func endOfMonth(at int64) int64 {
	year, month, _ := time.UnixMilli(at).UTC().Date()
	return time.Date(year, month+1, 1, 0, 0, 0, 0, time.UTC).UnixMilli()
}

// twins plays a story in which Ann has returned her first lease, and one in which it is dead, and returns what each has cost.
func twins(t *testing.T, seats int64, setUp, story func(d *desk)) (returned, dead int64) {
	t.Helper()
	cost := func(crash bool) int64 {
		d := poolDesk(t)
		setUp(d)
		first := d.seat("ann", seats)
		if d.pass(second); !crash {
			d.giveBack(first)
		}
		story(d)
		if d.pass(minute); crash {
			d.crash(first)
			d.reopen()
		}
		for due := d.m.Due(d.now); due != nil; due = d.m.Due(d.now) {
			d.apply(due)
		}
		d.pass(minute)
		return d.cost()
	}
	return cost(false), cost(true)
}

func TestCrashByPerson(t *testing.T) {
	for name, c := range map[string]struct {
		committed int64
		story     func(d *desk)
	}{
		"the restart ends first": {1, func(d *desk) {
			again := d.seat("ann", 1)
			d.pass(second)
			d.giveBack(again)
		}},
		"the same user with another key": {2, func(d *desk) {
			d.key("k2", core.ScopeCheckout)
			d.seat("ann", 1)
			c := d.wish("ann", 1)
			c.Caller.KeyHash, c.Caller.Hostname = keyHash("k2"), "ws-2"
			carryOut(d, license.OpCheckout, c)
		}},
		"a bystander before the holder's second lease": {2, func(d *desk) {
			for _, user := range []string{"ann", "ben", "ann"} {
				d.pass(second)
				d.seat(user, 1)
			}
		}},
	} {
		t.Run(name, func(t *testing.T) {
			returned, dead := twins(t, 1, func(d *desk) { d.provide("lic", c.committed, 5, metered(core.UnitPersonMonth)) }, c.story)
			require.Equal(t, returned, dead)
		})
	}
}

// TestUseEndsWithItsRestart has Ann start again and finish while her dead lease is still there.
func TestUseEndsWithItsRestart(t *testing.T) {
	for _, unit := range []core.OverageUnit{core.UnitUse, core.UnitSeatHour, core.UnitPeakDay, core.UnitPeakMonth, core.UnitPersonHour, core.UnitPersonDay, core.UnitPersonMonth} {
		for committed := range int64(3) {
			for i := range 8 {
				others, terms := i/2, license.SeatTerms{Metering: license.Metering{Unit: unit}, Share: []core.Share{core.ShareNone, core.ShareUser}[i%2]}
				t.Run(fmt.Sprint(unit.Noun(), "/", committed, "/", others, "/", terms.Share), func(t *testing.T) {
					returned, dead := twins(t, 1, func(d *desk) { d.provide("lic", committed, 5, licensedTerms(terms), priced(10)) }, func(d *desk) {
						again := d.seat("ann", 1)
						d.pass(second)
						d.giveBack(again)
						d.pass(second)
						d.seats("u", others)
						d.reopen()
						d.pass(90 * minute)
					})
					if unit == core.UnitUse && committed == 0 {
						returned -= 10 // a return ends the first use, and a crash does not
					}
					require.Equal(t, returned, dead)
				})
			}
		}
	}
}

var crashUnits = []core.OverageUnit{core.UnitUse, core.UnitPersonHour, core.UnitPersonDay, core.UnitSeatHour, core.UnitPeakDay, core.UnitPeakMonth}

func (d *desk) seatElsewhere(user string) core.LeaseID {
	c := d.wish(user, 1)
	c.Caller.Hostname = "ws-2"
	return carryOut(d, license.OpCheckout, c).Lease.ID
}

// TestCrashOfASeatThatIsShared has Cat share the dead lease's seat for some of the time. Ben is on another host.
func TestCrashOfASeatThatIsShared(t *testing.T) {
	for _, story := range []string{
		"+ann -ann +ben 5h +cat 150m",
		"+ann -ann +ben 30m +cat 3h -ben",
		"+ann -ann +ben 30m +cat 5h +dan -cat",
		"+ann -ann +ben 30m +cat 5h -cat",
		"+ann -ann +ben 90m -ben 1h +cat 1h",
		"+ann -ann 5h +cat +ben 3h",
		"+ann -ann +cat 1h -cat +ben 3h",
		"+cat 1h +Ann 90m -cat 3h",
		"+Ann 90m -Ann 1h +cat 1h",
		"+Ann 150m +cat 3h",
	} {
		for _, unit := range crashUnits {
			t.Run(story+"/"+unit.Noun(), func(t *testing.T) {
				terms := license.SeatTerms{Metering: license.Metering{Unit: unit}, Share: core.ShareHost}
				returned, dead := twins(t, 1, func(d *desk) { d.provide("lic", 1, 5, licensedTerms(terms), priced(10)) }, func(d *desk) {
					leases := map[string]core.LeaseID{}
					for step := range strings.FieldsSeq(story) {
						switch who := step[1:]; {
						case step == "+ben", step == "+Ann": // her restart on another host
							leases[who] = d.seatElsewhere(strings.ToLower(who))
						case step[0] == '+':
							leases[who] = d.seat(who, 1)
						case step[0] == '-':
							d.giveBack(leases[who])
						default:
							span, err := time.ParseDuration(step)
							require.NoError(t, err)
							d.pass(span.Milliseconds())
						}
						d.pass(second)
					}
				})
				require.Equal(t, returned, dead)
			})
		}
	}
}

func TestCrashOfALeaseThatIsSharedInPart(t *testing.T) {
	for _, unit := range crashUnits {
		for i := range 4 {
			var sam core.LeaseID
			older, stays, terms := i%2 == 0, i/2 == 0, license.SeatTerms{Metering: license.Metering{Unit: unit}, Share: core.ShareHost}
			d := poolDesk(t)
			if d.provide("lic", 3, 9, licensedTerms(terms)); older {
				sam = d.seat("sam", 1)
			}
			dead := d.seat("ann", 3)
			if d.pass(second); !older {
				sam = d.seat("sam", 1)
			}
			again := d.wish("ann", 2)
			again.Caller.Hostname = "ws-2"
			id := carryOut(d, license.OpCheckout, again).Lease.ID
			d.pass(3 * hour)
			if d.giveBack(id); !stays {
				d.giveBack(sam)
			}
			d.crash(dead)
			require.Zero(t, d.cost(), "%s, older %v, stays %v", unit.Noun(), older, stays)
		}
	}
}

func TestCrashBesideALingeringSeat(t *testing.T) {
	for _, host := range []string{"ws-1", "ws-2"} {
		d := poolDesk(t)
		d.provide("lic", 1, 5, lingersLong, func(l *license.License) { l.Seats.Metering.Unit = core.UnitPersonHour })
		d.giveBack(d.seat("dan", 1))
		d.seat("ann", 1)
		d.pass(second)
		again := d.wish("ann", 1)
		again.Caller.Hostname = host
		id := carryOut(d, license.OpCheckout, again).Lease.ID
		d.work(12*hour, id)
		d.now += 12 * hour
		d.beat(id) // the dead lease is overdue, and has not expired yet
		d.reopen()
		d.work(6*hour, id)
		require.Zero(t, d.cost(), host)
	}
}

func TestCrashUnderALicenseThatIsSuspended(t *testing.T) {
	for _, suspended := range [][]core.LicenseID{{"lic"}, {"more"}, {"lic", "more"}} {
		for _, unit := range crashUnits {
			t.Run(fmt.Sprint(suspended, "/", unit.Noun()), func(t *testing.T) {
				_, dead := twins(t, 1, func(d *desk) {
					d.provide("lic", 1, 0, metered(unit))
					d.provide("more", 1, 5, addOn, metered(unit))
				}, func(d *desk) {
					d.seat("ann", 1)
					d.seat("ben", 1)
					d.pass(90 * minute)
					for _, id := range suspended {
						d.provide(id, 1, d.licenses[id].MaxOverage, licensedStatus(core.LicenseSuspended))
					}
				})
				if slices.Contains(suspended, "more") || unit == core.UnitUse {
					require.Zero(t, dead)
				} else {
					require.EqualValues(t, 10, dead, "two work on, and one committed seat is in force")
				}
			})
		}
	}
}

func TestRestartGoesOnWithASuspendedSeat(t *testing.T) {
	for _, unit := range crashUnits {
		for _, before := range []bool{true, false} {
			d := poolDesk(t)
			d.provide("lic", 1, 5, metered(unit), priced(10))
			d.provide("more", 1, 0, addOn, metered(unit))
			d.seat("zoe", 1)
			dead := d.seat("ann", 1)
			if d.pass(second); before {
				d.seat("ann", 1)
			}
			d.pass(second)
			d.provide("more", 1, 0, licensedStatus(core.LicenseSuspended))
			if d.pass(second); !before {
				d.seat("ann", 1)
			}
			d.crash(dead)
			d.pass(3 * hour)
			require.Equal(t, before, d.cost() == 0, "%s: only a checkout before the suspension could have had the seat", unit.Noun())
		}
	}
}

func TestCrashBeforeACommitmentShrinks(t *testing.T) {
	for _, unit := range crashUnits {
		returned, dead := twins(t, 1, func(d *desk) { d.provide("lic", 2, 5, metered(unit)) }, func(d *desk) {
			d.seat("ann", 1)
			ben := d.seat("ben", 1)
			d.pass(150 * minute)
			d.giveBack(ben)
			d.provide("lic", 1, 5)
			d.pass(10 * minute)
		})
		require.Equal(t, returned, dead, unit.Noun())
	}
}

func TestRestartedSeatLingersOnce(t *testing.T) {
	for _, goesOn := range []bool{true, false} {
		d := poolDesk(t)
		d.provide("lic", 2, 0, lingersLong)
		dead := d.seat("ann", 1)
		d.pass(second)
		if again := d.seat("ann", 1); !goesOn {
			d.giveBack(again)
		}
		d.crash(dead)
		d.seat("ben", 1)
		require.NotEqual(t, core.OK, d.try(d.wish("cem", 1)).Code)
	}
}

func TestCrashOfABusyUser(t *testing.T) {
	for _, unit := range []core.OverageUnit{core.UnitUse, core.UnitPeakDay} {
		_, dead := twins(t, 1, func(d *desk) {
			d.provide("lic", 2, 5, metered(unit))
			d.provide("other", 5, 5, licensedProduct("cam"), metered(unit))
		}, func(d *desk) {
			d.seat("ann", 1)
			d.seat("ben", 1)
			for range 10_100 {
				job := d.wish("ann", 1)
				job.ProductID, d.now = "cam", d.now+1
				d.giveBack(carryOut(d, license.OpCheckout, job).Lease.ID)
			}
		})
		require.Zero(t, dead, unit.Noun())
	}
}

func TestCrashOfALargeLease(t *testing.T) {
	for _, unit := range []core.OverageUnit{core.UnitUse, core.UnitPeakDay, core.UnitPersonDay, core.UnitSeatHour} {
		var last *desk
		returned, dead := twins(t, 1000, func(d *desk) { d.provide("lic", 2000, 1200, metered(unit)) }, func(d *desk) {
			last = d
			d.seat("ann", 1000)
			d.crowd("b", 1200)
		})
		require.Equal(t, returned, dead, unit.Noun())
		require.EqualValues(t, 200, last.state("lic").OverageInUse, unit.Noun())
	}
}

func TestCrashAddsNoCostToRandomStories(t *testing.T) {
	for _, unit := range []core.OverageUnit{core.UnitUse, core.UnitPersonHour, core.UnitPeakDay, core.UnitSeatHour} {
		for seed := range uint64(runs(100)) {
			t.Run(fmt.Sprint(unit.Noun(), "/", seed), func(t *testing.T) {
				committed, seats := int64(1+seed%4), int64(1+seed/4%2)
				returned, dead := twins(t, seats, func(d *desk) {
					d.provide("lic", committed, 50, metered(unit))
				}, func(d *desk) {
					r := rand.New(rand.NewPCG(seed, 0))
					others := []core.LeaseID{d.seat("ann", seats)}
					for range 7 {
						switch d.pass(second); r.IntN(5) {
						case 0:
							d.pass(40 * minute)
						case 1:
							if len(others) > 0 {
								i := r.IntN(len(others))
								d.giveBack(others[i])
								others = slices.Delete(others, i, i+1)
							}
						default:
							others = append(others, d.seat([]string{"ann", "ben", "cem", "dan"}[r.IntN(4)], 1+r.Int64N(2)))
						}
					}
				})
				require.LessOrEqual(t, dead, returned)
			})
		}
	}
}

func TestBystanderOfTwoCrashes(t *testing.T) {
	for _, unit := range []core.OverageUnit{core.UnitUse, core.UnitPersonDay, core.UnitPeakDay} {
		d := poolDesk(t)
		d.provide("lic", 3, 5, metered(unit))
		dead := d.seats("a", 2)
		d.pass(second)
		d.seats("a", 2)
		d.giveBack(d.seat("cem", 1))
		d.crash(dead[0])
		d.crash(dead[1])
		require.Zero(t, d.cost(), unit.Noun())
	}
}

// service lets one user check out on so many hosts.
func (d *desk) service(product core.ProductID, hosts int, ttl int64) {
	for range hosts / 100 {
		d.now++
		carryOutMany(d, license.OpCheckout, 100, func(i int) *license.Checkout {
			c := d.wish("ci", 1)
			c.ProductID, c.Caller.Hostname = product, fmt.Sprint(d.index, "-", i)
			c.Intent, c.TTLMillis = intentOf(c.Caller.Hostname), ttl
			return c
		})
	}
}

func TestCrashOfAService(t *testing.T) {
	const programs = 1500
	for _, unit := range []core.OverageUnit{core.UnitUse, core.UnitPersonDay, core.UnitPeakDay, core.UnitSeatHour} {
		for _, committed := range []int64{programs, programs + programs/2} {
			t.Run(fmt.Sprint(unit.Noun(), "/", committed), func(t *testing.T) {
				d := poolDesk(t)
				d.provide("lic", committed, programs, metered(unit))
				d.service("cad", programs, 5*minute)
				d.pass(second)
				d.service("cad", programs, hour)
				d.now += 5 * minute
				for due := d.m.Due(d.now); due != nil; due = d.m.Due(d.now) {
					d.apply(due)
				}
				require.Zero(t, d.cost())
				require.Zero(t, d.state("lic").OverageInUse)
			})
		}
	}
}

func TestCrashesAcrossAMonthsEndAreRoundedOnce(t *testing.T) {
	d := poolDesk(t)
	d.provide("lic", 60, 200, metered(core.UnitSeatHour), priced(1))
	d.pass(endOfMonth(d.now) - d.now - 10*minute - second)
	dead := d.seats("a", 60)
	d.pass(second)
	d.seats("a", 60)
	d.seats("b", 60)
	for range 11 {
		d.pass(minute)
	}
	for _, id := range dead {
		d.crash(id)
	}
	require.EqualValues(t, 10+2, d.cost(), "60 seats for ten minutes, and for one of the next month, whose second hour has begun")
}

func TestSeveralCrashesAddNoUse(t *testing.T) {
	type program struct {
		user  string
		seats int64
		lease core.LeaseID
	}
	uses := func(t *testing.T, unit core.OverageUnit, seed uint64, crash bool) (uses int64) {
		r, d := rand.New(rand.NewPCG(seed, 1)), newDesk(t, "acme")
		if d.provide("base", 1+r.Int64N(4), 60, metered(unit), priced(100)); seed%2 == 1 {
			d.provide("cheap", 0, 1+r.Int64N(2), addOn, metered(unit), priced(3))
		}
		var running []program
		var dead []core.LeaseID
		for step := range 3 + r.IntN(8) {
			d.pass(second)
			switch kind, i := r.IntN(8), r.IntN(max(1, len(running))); {
			case kind < 2 && len(running) > 0:
				p := &running[i]
				if dead = append(dead, p.lease); !crash {
					d.giveBack(p.lease)
				}
				p.lease = d.seat(p.user, p.seats)
			case kind < 4 && len(running) > 0:
				d.giveBack(running[i].lease)
				running = slices.Delete(running, i, i+1)
			default:
				p := program{user: fmt.Sprint("u", step, "@acme"), seats: 1 + r.Int64N(4)/3}
				p.lease = d.seat(p.user, p.seats)
				running = append(running, p)
			}
		}
		for _, id := range dead {
			if d.pass(second); crash {
				d.crash(id)
			}
		}
		for _, o := range d.charges() {
			uses += o.Uses
		}
		return uses
	}
	for _, unit := range []core.OverageUnit{core.UnitUse, core.UnitPersonDay, core.UnitPeakDay} {
		for seed := range uint64(runs(200)) {
			t.Run(fmt.Sprint(unit.Noun(), "/", seed), func(t *testing.T) {
				require.LessOrEqual(t, uses(t, unit, seed, true), uses(t, unit, seed, false))
			})
		}
	}
}

// TestCrashOfAServiceOnOneHost has one person with more leases than are committed.
func TestCrashOfAServiceOnOneHost(t *testing.T) {
	for batch, elsewhere := range map[int]int{100: 0, 400: 0, 200: 10_000} { // so many more checkouts that its restarts are forgotten
		d := poolDesk(t)
		d.provide("lic", 300, 1000, metered(core.UnitPersonDay), priced(1))
		for _, ttl := range []int64{5 * minute, hour} {
			for range 400 / batch {
				carryOutMany(d, license.OpCheckout, batch, func(i int) *license.Checkout {
					c := d.wish("ci", 1)
					c.Intent, c.TTLMillis = intentOf(fmt.Sprint(d.index, "-", i)), ttl
					return c
				})
				d.pass(second)
			}
		}
		d.provide("other", 10_000, 0, licensedProduct("sim"), metered(core.UnitPersonDay))
		d.service("sim", elsewhere, hour)
		d.crowd("u", 10)
		d.now += 5 * minute
		for due := d.m.Due(d.now); due != nil; due = d.m.Due(d.now) {
			d.apply(due)
		}
		require.EqualValues(t, 110, d.state("lic").OverageInUse, batch)
		require.EqualValues(t, 1+10, d.cost(), batch)
	}
}
