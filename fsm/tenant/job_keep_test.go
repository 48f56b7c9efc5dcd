package tenant_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func (d *desk) waitFor(product core.ProductID, user string, count int64) *license.Checkout {
	c := d.patientWish(user, count)
	c.ProductID = product
	d.enqueue(c)
	return c
}

func TestJobKeepsNothingWhileItLacksAnotherProduct(t *testing.T) {
	d := jobDesk(t, 1, 64)
	solver := d.seatOf("solver", "a", 1)
	job := d.patientJob("job", item("hpc", 64), item("solver", 1))
	d.enqueue(job)
	require.Zero(t, d.state("hpc").Held)
	idle, busy := d.seatOf("hpc", "b", 8), d.seatOf("hpc", "c", 8)
	d.idle(idle.ID)
	d.giveBack(solver.ID)
	require.Equal(t, []int64{16, 48, 1}, []int64{d.inUse("hpc"), d.state("hpc").Held, d.state("solver").Held})
	d.reopen()
	d.giveBack(busy.ID)
	d.claim(job)
}

func TestJobLetsCoresGoWhenTheLastSolverIsTaken(t *testing.T) {
	d := jobDesk(t, 1, 64)
	d.seatOf("hpc", "a", 8)
	d.enqueue(d.patientJob("job", item("hpc", 64), item("solver", 1)))
	require.EqualValues(t, 56, d.state("hpc").Held)
	d.seatOf("solver", "b", 1)
	require.Zero(t, d.state("hpc").Held)
}

func TestJobTakesAllItLacksFromAnIdleJob(t *testing.T) {
	d := jobDesk(t, 1, 8)
	running := carryOut(d, license.OpCheckout, d.job("a", item("solver", 1), item("hpc", 8))).Lease
	job := d.patientJob("job", item("solver", 1), item("hpc", 8))
	d.enqueue(job)
	d.idle(running.ID)
	d.claim(job)
}

func TestHolderWaitsBehindAnUrgentTicket(t *testing.T) {
	d := jobDesk(t, 1, 64)
	d.rulesOf("hpc", license.SeatRule{Kind: license.RulePriority, By: license.TraitUser, Name: "urgent", Number: 100})
	var running []core.LeaseID
	var waiting []*license.Checkout
	for range 8 {
		running = append(running, d.seatOf("hpc", "sweep", 8).ID)
	}
	for i := range 20 {
		c := d.patientWish(fmt.Sprint("run", i), 8)
		c.ProductID, c.User = "hpc", "sweep"
		d.enqueue(c)
		waiting = append(waiting, c)
	}
	urgent := d.waitFor("hpc", "urgent", 32)
	for _, id := range running[:4] {
		require.EqualValues(t, 2, d.enqueue(waiting[0]).Place)
		d.giveBack(id)
	}
	d.claim(urgent)
	for i, id := range running[4:] {
		d.giveBack(id)
		d.claim(waiting[i])
	}
}

func TestHolderTakesNoSeatsThatAreKeptForAJob(t *testing.T) {
	d := jobDesk(t, 1, 64)
	cores := d.seatOf("hpc", "a", 8)
	job := d.patientJob("job", item("solver", 1), item("hpc", 64))
	d.enqueue(job)
	turnDown(d, license.OpCheckout, d.wishFor("hpc", "a", 8), core.LicenseUnavailable, core.WhySeatsKept.Text())
	next := d.waitFor("hpc", "a", 8)
	d.giveBack(cores.ID)
	d.giveBack(d.claim(job))
	d.claim(next)
}

func TestReservedSeatIsKeptForOnePartOfAJob(t *testing.T) {
	d := poolDesk(t)
	d.tokens("tokens", 9, 0)
	d.rulesOf("tokens", license.SeatRule{Kind: license.RuleReserve, By: license.TraitUser, Name: "ci", Number: 1})
	last := d.seatOf("mesher", "ann", 1)
	job := d.patientJob("ci", item("mesher", 1), item("tokens", 1), item("solver", 1))
	d.enqueue(job)
	d.waitFor("tokens", "later", 1)
	require.EqualValues(t, 6, d.state("tokens").Held)
	d.giveBack(last.ID)
	d.claim(job)
}

// twoJobs has a running job with all tokens and the only GPU, and two that wait. There are tokens for one of them.
func twoJobs(t *testing.T, running ...license.Item) (d *desk, lease core.LeaseID, first, second *license.Checkout) {
	d = poolDesk(t)
	d.key("k2", core.ScopeCheckout)
	d.tokens("tokens", 10, 0)
	d.provide("gpu", 1, 0, licensedProduct("gpu"))
	lease = carryOut(d, license.OpCheckout, d.job("ann", running...)).Lease.ID
	first, second = d.patientJob("first", item("mesher", 1), item("solver", 1)), d.patientJob("second", item("gpu", 1), item("solver", 1))
	first.Caller.KeyHash = keyHash("k2")
	d.enqueue(first)
	d.enqueue(second)
	return d, lease, first, second
}

func TestJobsStartInOrderWhicheverPoolIsSettledFirst(t *testing.T) {
	for _, running := range [][]license.Item{{item("gpu", 1), item("tokens", 10)}, {item("tokens", 10), item("gpu", 1)}} {
		for name, end := range map[string]func(*desk, core.LeaseID){"returned": (*desk).giveBack, "idle": (*desk).idle} {
			d, lease, first, second := twoJobs(t, running...)
			end(d, lease)
			require.Positive(t, d.place(second), name)
			require.Nil(t, carryOut(d, license.OpCheckout, first).Ticket, name)
		}
	}
}

func TestJobWithARevokedKeyHoldsNobodyUp(t *testing.T) {
	d, lease, _, second := twoJobs(t, item("tokens", 10), item("gpu", 1))
	carryOut(d, license.OpRevokeKey, &license.RevokeKey{By: platform, ID: "k2"})
	d.giveBack(lease)
	d.claim(second)
}

// passingDesk is a jobDesk of format 4.
func passingDesk(t *testing.T, solvers, cores int64) *desk {
	d := memoryDeskIn(t, 4, "acme")
	d.provide("solver", solvers, 0, licensedProduct("solver"))
	d.provide("hpc", cores, 0, licensedProduct("hpc"))
	return d
}

func TestFormat4HolderGoesBeforeTheJobThatWaitsForIt(t *testing.T) {
	d := passingDesk(t, 1, 64)
	solver, cores := d.seatOf("solver", "x", 1), d.seatOf("hpc", "a", 8)
	job := d.patientJob("job", item("solver", 1), item("hpc", 64))
	d.enqueue(job)
	d.waitFor("solver", "stranger", 1)
	holder := d.waitFor("solver", "a", 1)
	d.giveBack(solver.ID)
	second, more := d.claim(holder), d.seatOf("hpc", "a", 8)
	turnDown(d, license.OpCheckout, d.wishFor("hpc", "b", 1), core.LicenseUnavailable, core.WhySeatsKept.Text())
	d.giveAllBack([]core.LeaseID{second, more.ID, cores.ID})
	d.claim(job)
}

// Each lease that ends is replaced if that is possible, so no product is ever free by chance.
func TestJobsDontStarve(t *testing.T) {
	for seed := range uint64(40) {
		r := rand.New(rand.NewPCG(seed, 0))
		d := jobDesk(t, 1+3*r.Int64N(2), 34)
		d.provide("mesher", 1, 0, licensedProduct("mesher"))
		if seed%4 == 0 {
			d.tokens("tokens", 10, 0, weighing(solver5, license.Weight{ProductID: "hpc", Units: 1}))
		}
		d.seatOf("mesher", "forever", 1)
		users := 1 + 50*r.IntN(2)
		var running []core.LeaseID
		fill := func() {
			for range 20 {
				one := []license.Item{item("solver", 1), item("hpc", 8)}[r.IntN(2)]
				if got := d.try(d.wishFor(one.ProductID, fmt.Sprint("u", r.IntN(users)), one.Count)); got.Code == core.OK {
					running = append(running, got.Lease.ID)
				}
			}
		}
		fill()
		for i := range 1 + 20*r.IntN(2) {
			d.enqueue(d.patientJob(fmt.Sprint("stuck", i), item("hpc", 2), item("mesher", 1)))
		}
		job := d.patientJob("job", item("solver", 1), item("hpc", 16+r.Int64N(19)))
		d.enqueue(job)
		for ended := 0; d.place(job) > 0; ended++ {
			require.Less(t, ended, 60, "seed %d", seed)
			d.giveBack(running[0])
			running = running[1:]
			fill()
		}
	}
}

// takeWaiting takes seats with a checkout that would wait.
func (d *desk) takeWaiting(product core.ProductID, user string, count int64) core.LeaseID {
	d.t.Helper()
	c := d.wishFor(product, user, count)
	c.AllowOverage, c.Options = false, &license.CheckoutOptions{Waits: true}
	r := carryOut(d, license.OpCheckout, c)
	require.Nil(d.t, r.Ticket)
	return r.Lease.ID
}

func TestFormat4WaitingHoldersPass(t *testing.T) {
	d := passingDesk(t, 5, 64)
	d.provide("gpu", 4, 0, licensedProduct("gpu"))
	cores, gpu := d.seatOf("hpc", "a", 8).ID, d.seatOf("gpu", "b", 1).ID
	j, k := d.waitFor("hpc", "j", 64), d.patientJob("k", item("solver", 1), item("gpu", 4))
	d.enqueue(k)
	for range 3 { // each step begins before the last one ends
		next := d.takeWaiting("hpc", "a", 8)
		d.giveBack(cores)
		cores = next
	}
	a := d.waitFor("gpu", "a", 1) // k doesn't depend on a
	d.giveAllBack([]core.LeaseID{d.takeWaiting("hpc", "b", 8), gpu})
	d.giveBack(d.claim(k))
	d.giveAllBack([]core.LeaseID{d.claim(a), cores})
	d.claim(j)
}

func TestJobsKeepNoSeatsThatTheyHaveNotWaitedFor(t *testing.T) {
	d := jobDesk(t, 20, 64)
	d.tokens("tokens", 100, 0, weighing(solver5, license.Weight{ProductID: "hpc", Units: 1}))
	d.seatOf("hpc", "x", 64)
	d.seatOf("hpc", "y", 100)
	for i := range 30 {
		d.enqueue(d.patientJob(fmt.Sprint("u", i), item("solver", 1), item("hpc", 8)))
	}
	require.Equal(t, 20, d.fit("ann"))
}

// The jobs that can't start spend each command's budget.
func TestOverageIsPromotedBesideManyWideJobs(t *testing.T) {
	d, items := jobDesk(t, 1, 64), []license.Item{item("hpc", 32)}
	var weights []license.Weight
	for i := range 7 {
		id := core.ProductID(fmt.Sprint("p", i))
		items, weights = append(items, item(id, 1)), append(weights, license.Weight{ProductID: id, Units: 1})
		d.provide(core.LicenseID(id), 5, 0, licensedProduct(id))
	}
	d.tokens("tokens", 8, 10, weighing(weights...), metered(core.UnitSeatHour))
	d.seatOf("hpc", "a", 56)
	committed := d.seatOf("tokens", "x", 8)
	d.seatOf("tokens", "y", 4)
	for i := range 100 {
		d.enqueue(d.patientJob(fmt.Sprint("j", i), items...))
	}
	d.giveBack(committed.ID)
	for range 50 {
		d.tick()
	}
	require.Nil(t, d.m.Due(d.now))
	require.Zero(t, d.state("tokens").OverageInUse)
}
