//go:build unix

package tenant_test

import (
	"cmp"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tinylib/msgp/msgp"
	"golang.org/x/sys/unix"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// BenchmarkLimits prints the processor time of commands and queries for a tenant at a tenth of its limits and at the limits: of the
// changes that concern most of its seats, and of every sample. For work that is done in steps, that is the longest entry. A query
// is timed whole, although a long one holds the machine only for a stretch at a time.
//
//	go test ./fsm/tenant -run '^$' -bench Limits -benchtime 1x -v
func BenchmarkLimits(b *testing.B) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	var costs [2]map[string]time.Duration
	for b.Loop() {
		for i, tenths := range []int{1, 10} {
			w := &crowded{desk: quietDesk(b, b.TempDir()).open("acme"), tenths: tenths, costs: map[string]time.Duration{}}
			w.fill()
			w.crashes()
			w.checkOut()
			w.change()
			w.sample()
			costs[i] = w.costs
			require.NoError(b, w.m.Close())
		}
	}
	reportCosts(b, costs)
	b.ReportMetric(float64(costs[1][besideTickets])/float64(costs[1][withoutTickets]), "beside-tickets-ratio")
}

func reportCosts(b *testing.B, costs [2]map[string]time.Duration) {
	names := slices.SortedFunc(maps.Keys(costs[1]), func(x, y string) int { return cmp.Compare(costs[1][y], costs[1][x]) })
	for _, name := range names {
		fmt.Fprintf(b.Output(), "%10s %10s  %s\n", costs[0][name].Round(100), costs[1][name].Round(100), name)
	}
	b.ReportMetric(costs[1][names[0]].Seconds()*1000, "longest-ms")
}

const (
	withoutTickets = "checkout and return"
	besideTickets  = "checkout and return beside blocked tickets"
)

// crowded is a tenant at some tenths of its limits. Its product cad has all kinds of rules and most leases.
type crowded struct {
	*desk
	tenths int
	costs  map[string]time.Duration
}

func (w *crowded) of(limit int) int { return limit * w.tenths / 10 }

func threadTime() time.Duration {
	var now unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &now)
	return time.Duration(now.Nano())
}

// timed applies an entry, and those that go on with its work.
func (w *crowded) timed(name string, command []byte) {
	for ; command != nil; command = w.m.Due(w.now) {
		require.NoError(w.t, w.m.WriteBehind())
		w.index, w.log = w.index+1, nil
		began := threadTime()
		_, err := w.m.Apply(w.index, w.now, [][]byte{command}, true)
		w.costs[name] = max(w.costs[name], threadTime()-began)
		require.NoError(w.t, err)
	}
}

func (w *crowded) do(name string, op fsm.Op, body msgp.Marshaler) {
	w.timed(name, encode(op, w.name, 1, body))
}

func (w *crowded) rules(ci int64) license.SeatRules {
	rules := []license.SeatRule{maxFor("ci*", ci)}
	for i := 1; i < w.of(core.MaxSeatRules); i++ {
		rule := maxFor(fmt.Sprint("u", i), 100_000)
		if i <= w.of(200) {
			rule.By, rule.Name = license.TraitGroup, fmt.Sprint("dept", i)
		}
		rules = append(rules, rule)
	}
	return license.SeatRules{ProductID: "cad", Rules: rules}
}

func (w *crowded) group(i int) *license.PutGroup {
	g := license.Group{Name: fmt.Sprint("dept", i)}
	for user := i; user < 100_000; user += w.of(core.MaxGroups) {
		g.Users = append(g.Users, fmt.Sprint("u", user))
	}
	return &license.PutGroup{By: platform, Group: g}
}

func (w *crowded) fill() {
	products, leases := w.of(core.MaxRuledProducts)-2, w.of(100_000)
	product := func(i int) core.ProductID { return core.ProductID(fmt.Sprint("p", i)) }
	carryOutMany(w.desk, license.OpKey, w.of(core.MaxKeys)-2, func(i int) *license.PutKey {
		return &license.PutKey{By: platform, Key: license.Key{ID: core.KeyID(fmt.Sprint("key-", i)), Hash: keyHash(fmt.Sprint(i)), Scopes: core.ScopeCheckout}}
	})
	carryOutMany(w.desk, license.OpGroup, w.of(core.MaxGroups), w.group)
	carryOutMany(w.desk, license.OpProvision, products, func(i int) *license.Provision {
		return &license.Provision{License: w.revision(core.LicenseID(fmt.Sprint("lic-", i)), 5, 0, licensedProduct(product(i)), lingersLong)}
	})
	carryOutMany(w.desk, license.OpSeatRules, products, func(i int) *license.PutSeatRules {
		rule := license.SeatRule{Kind: license.RuleMax, By: license.TraitGroup, Name: "dept0", Number: 3}
		return &license.PutSeatRules{By: platform, Rules: license.SeatRules{ProductID: product(i), Rules: []license.SeatRule{rule}}}
	})
	carryOutMany(w.desk, license.OpCheckout, products, func(i int) *license.Checkout {
		c := w.wish(fmt.Sprint("u", i), 1)
		c.ProductID = product(i)
		return c
	})
	carryOutMany(w.desk, license.OpReturn, products, func(i int) *license.Return {
		return &license.Return{Caller: license.Caller{KeyHash: keyHash("k1")}, LeaseID: core.LeaseID(i + 1)}
	})
	w.provide("old", int64(leases)+100, int64(leases), metered(core.UnitSeatHour), until(midnight))
	w.provide("new", int64(leases)/2, int64(leases), metered(core.UnitSeatHour), from(midnight))
	carryOut(w.desk, license.OpSeatRules, &license.PutSeatRules{By: platform, Rules: w.rules(50)})
	carryOutMany(w.desk, license.OpCheckout, leases, func(i int) *license.Checkout { return w.wish(fmt.Sprint("u", i), 1) })
	w.seats("ci", 50)
}

// checkOut compares checkouts with and without a queue that waits for its limit.
func (w *crowded) checkOut() {
	median := func() time.Duration {
		var times []time.Duration
		for range 501 {
			began := threadTime()
			w.giveBack(w.seat("u1", 1))
			times = append(times, threadTime()-began)
		}
		slices.Sort(times)
		return times[len(times)/2]
	}
	w.costs[withoutTickets] = median()
	w.enqueueJobs()
	w.costs[besideTickets] = median()
}

func (w *crowded) enqueueJobs() {
	carryOutMany(w.desk, license.OpCheckout, w.of(core.MaxWaiting), func(i int) *license.Checkout { return w.patientWish(fmt.Sprint("ci-job", i), 1) })
}

// crashes has programs die and start again under each kind of meter: one while short jobs take overage in turn, and then many of one user.
func (w *crowded) crashes() {
	for _, unit := range []core.OverageUnit{core.UnitUse, core.UnitPersonDay, core.UnitPeakDay, core.UnitSeatHour} {
		by, _ := unit.Metering()
		w.provide(core.LicenseID(by), 2, 10, licensedProduct(core.ProductID(by)), metered(unit))
		start := func(user string) core.LeaseID {
			w.now++
			c := w.wish(user, 1)
			c.ProductID = core.ProductID(by)
			return carryOut(w.desk, license.OpCheckout, c).Lease.ID
		}
		dead := start("ann")
		start("ann")
		for i := range w.of(5000) {
			w.giveBack(start(fmt.Sprint("job", i, "@acme")))
		}
		require.NoError(w.t, w.m.Flush())
		w.do("a crash among short jobs, by "+by, license.OpReturn.Op, &license.Return{Caller: license.Caller{KeyHash: keyHash("k1")}, LeaseID: dead, Crashed: true})

		programs := w.of(10_000)
		w.provide(core.LicenseID(by), int64(programs+programs/2), int64(programs))
		w.service(core.ProductID(by), programs, minute)
		w.pass(second)
		w.service(core.ProductID(by), programs, 2*minute)
		for range 2 {
			w.now += minute
			w.timed("all programs of one user die, by "+by, w.m.Due(w.now))
		}
	}
}

func (w *crowded) change() {
	amend := func(name string, id core.LicenseID, commit int) {
		w.do(name, license.OpProvision.Op, &license.Provision{License: w.revision(id, int64(commit), int64(w.of(100_000)))})
	}
	w.now += 2 * minute
	w.timed("all tickets lapse", w.m.Due(w.now))
	w.enqueueJobs()
	w.do("edit a group that every product names", license.OpGroup.Op, w.group(0))
	w.do("edit a group of the largest product", license.OpGroup.Op, w.group(1))
	rules := w.rules(50)
	slices.Reverse(rules.Rules)
	w.do("replace its rules", license.OpSeatRules.Op, &license.PutSeatRules{By: platform, Rules: rules})
	amend("more seats", "old", w.of(120_000))
	w.do("raise the limit that all tickets wait for", license.OpSeatRules.Op, &license.PutSeatRules{By: platform, Rules: w.rules(1_000_000)})
	w.now += 2 * minute
	w.timed("all offers expire", w.m.Due(w.now))
	w.now = midnight
	w.timed("a successor with half the seats begins", w.m.Due(w.now))
	amend("an amendment commits all of them", "new", w.of(100_000))
}

// sample runs every sample. Most of them find little to do, and show what a look for it costs.
func (w *crowded) sample() {
	for _, s := range querySamples() {
		name := map[bool]core.TenantID{true: w.name}[s.ofTenant]
		began := threadTime()
		_, err := w.m.Query(encode(s.op, name, 1, s.body))
		w.costs[s.name] = threadTime() - began
		require.NoError(w.t, err, s.name)
	}
	for _, s := range samples() {
		if !slices.ContainsFunc([]string{"OpTenant", "OpTerms", "OpFence", "OpSettle", "OpEndTenant"}, func(name string) bool { return strings.HasPrefix(s.name, name) }) {
			w.timed(s.name, encode(s.op, map[bool]core.TenantID{true: w.name}[s.ofTenant], 1, s.body))
		}
	}
	w.do("revoke the key of all leases", license.OpRevokeKey.Op, &license.RevokeKey{By: platform, ID: "k1", ReleaseLeases: true})
}
