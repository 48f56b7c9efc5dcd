//go:build unix

package tenant_test

import (
	"fmt"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// BenchmarkJobsAndWeights is BenchmarkLimits for full queues of the largest jobs, and for the most weights with the most rules.
//
//	go test ./fsm/tenant -run '^$' -bench JobsAndWeights -benchtime 1x -v
func BenchmarkJobsAndWeights(b *testing.B) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	costs := [2]map[string]time.Duration{{}, {}}
	for b.Loop() {
		for i, tenths := range []int{1, 10} {
			for _, work := range []func(*crowded){(*crowded).jobs, (*crowded).weights} {
				w := &crowded{desk: quietDesk(b, b.TempDir()).open("acme"), tenths: tenths, costs: costs[i]}
				work(w)
				require.NoError(b, w.m.Close())
			}
		}
	}
	reportCosts(b, costs)
}

func (w *crowded) ask(name string, query []byte) {
	began := threadTime()
	_, err := w.m.Query(query)
	w.costs[name] = threadTime() - began
	require.NoError(w.t, err)
}

// jobs wait for the last of their products, while the others have free seats.
func (w *crowded) jobs() {
	var items []license.Item
	waiting := w.of(core.MaxWaiting) - 1
	for i := range core.MaxWith + 1 {
		items = append(items, item(core.ProductID(fmt.Sprint("p", i)), 1))
		w.provide(core.LicenseID(items[i].ProductID), max(1, int64(waiting*min(1, core.MaxWith-i))), 0, licensedProduct(items[i].ProductID))
	}
	last := items[core.MaxWith].ProductID
	scarce := w.seatOf(last, "x", 1)
	job := func(i int) *license.Checkout {
		c := w.patientJob("ci", items...)
		c.Intent = intentOf(fmt.Sprint(i))
		return c
	}
	enqueue := func(from int) {
		for i := from; i < from+waiting; i++ {
			w.do("a job joins", license.OpCheckout.Op, job(i))
		}
	}
	rule := func(name string, product core.ProductID, most int64) {
		w.do(name, license.OpSeatRules.Op, &license.PutSeatRules{By: platform, Rules: license.SeatRules{ProductID: product, Rules: []license.SeatRule{limitOf(most)}}})
	}
	enqueue(0)
	w.do("the last job asks again", license.OpCheckout.Op, job(waiting-1))
	w.do("a checkout beside jobs", license.OpCheckout.Op, w.wishFor("p0", "ann", 1))
	w.ask("list a license's jobs", encode(license.QueryQueue.Op, w.name, 1, &license.ListQueue{LicenseID: "p16", Limit: 100}))
	w.ask("list what lingers beside jobs", encode(license.QueryQueue.Op, w.name, 1, &license.ListQueue{LicenseID: "p16", Lingering: true}))
	w.do("a job gets its offer", license.OpReturn.Op, &license.Return{Caller: license.Caller{KeyHash: keyHash("k1")}, LeaseID: scarce.ID})
	w.do("a job takes its offer", license.OpCheckout.Op, job(0))
	rule("a limit stalls all jobs", "p0", 1)
	w.do("seats for all jobs", license.OpProvision.Op, &license.Provision{License: w.revision(core.LicenseID(last), int64(waiting), 0)})
	rule("all jobs get offers", "p0", 1_000_000)
	rule("all offers to jobs are reviewed", "p1", 1_000_000)
	w.now += 2 * minute
	w.timed("all jobs lapse", w.m.Due(w.now))
}

func (w *crowded) weights() {
	var weights []license.Weight
	for i := range w.of(core.MaxWeights) {
		weights = append(weights, license.Weight{ProductID: core.ProductID(fmt.Sprint("p", i)), Units: 2, Versions: fmt.Sprintf(">=1.%d <2027", i%core.MaxWeightRanges)})
	}
	provide := func(name string, id core.LicenseID, changes ...func(*license.License)) {
		changes = append(changes, licensedProduct("tokens"), weighing(weights...))
		w.do(name, license.OpProvision.Op, &license.Provision{License: w.revision(id, 1_000_000, 0, changes...)})
	}
	provide("a license with the most weights", "old", until(midnight))
	carryOut(w.desk, license.OpGroup, w.group(0))
	rules := []license.SeatRule{{Kind: license.RuleMax, By: license.TraitGroup, Name: "dept0", Number: 1000}}
	for i := 1; i < w.of(core.MaxSeatRules); i++ {
		rules = append(rules, maxFor(fmt.Sprint("u", i), 1000))
	}
	setRules := func(name string, product core.ProductID) {
		w.do(name, license.OpSeatRules.Op, &license.PutSeatRules{By: platform, Rules: license.SeatRules{ProductID: product, Rules: rules}})
	}
	for _, one := range weights {
		setRules("each weight gets the most rules", one.ProductID)
	}
	wish := func(i int) *license.Checkout {
		c := w.wishFor(weights[i%len(weights)].ProductID, fmt.Sprint("u", i), 1)
		c.AppVersion = fmt.Sprint("2.", i%3)
		return c
	}
	carryOutMany(w.desk, license.OpCheckout, w.of(20_000), wish)
	w.do("a checkout by a weight", license.OpCheckout.Op, wish(0))
	slices.Reverse(rules)
	setRules("replace the rules of a weight", "p0")
	w.do("edit a group that every weight names", license.OpGroup.Op, w.group(0))
	weights[0].Units = 1
	provide("an add-on with other weights", "more", addOn)
	provide("a successor with other weights", "new", from(midnight))
	w.now = midnight
	w.timed("a successor with other weights begins", w.m.Due(w.now))
	w.ask("list the runs", encode(license.QueryRuns.Op, w.name, 1, &license.ListRuns{LicenseID: "old", Month: november}))
}
