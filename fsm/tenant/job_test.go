package tenant_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// jobDesk has so many seats of solver and of hpc, in licenses with those ids.
func jobDesk(t *testing.T, solvers, cores int64) *desk {
	d := poolDesk(t)
	d.provide("solver", solvers, 0, licensedProduct("solver"))
	d.provide("hpc", cores, 0, licensedProduct("hpc"))
	return d
}

func item(product core.ProductID, count int64) license.Item {
	return license.Item{ProductID: product, Count: count}
}

func (d *desk) job(user string, items ...license.Item) *license.Checkout {
	c := d.wishFor(items[0].ProductID, user, items[0].Count)
	c.Options = &license.CheckoutOptions{With: items[1:]}
	return c
}

// patientJob is a job that waits, without overage. Its ticket goes by the user's name.
func (d *desk) patientJob(user string, items ...license.Item) *license.Checkout {
	c := d.patientWish(user, items[0].Count)
	c.ProductID, c.Options.With = items[0].ProductID, items[1:]
	return c
}

func (d *desk) place(c *license.Checkout) int64 {
	d.t.Helper()
	return inquire(d, license.QueryQueue, &license.ListQueue{Access: d.asKey("k1"), Intent: c.Intent}).Items[0].Place
}

// claim takes the seats that must be offered to a ticket.
func (d *desk) claim(c *license.Checkout) core.LeaseID {
	d.t.Helper()
	require.Zero(d.t, d.place(c))
	r := carryOut(d, license.OpCheckout, c)
	require.Nil(d.t, r.Ticket)
	return r.Lease.ID
}

func TestJobGetsAllOrNone(t *testing.T) {
	d := jobDesk(t, 0, 8)
	d.provide("solver", 0, 2)
	d.skip()
	refused := d.try(d.job("ann", item("solver", 1), item("hpc", 9)))
	require.Equal(t, []any{core.LicenseUnavailable, core.ProductID("hpc")}, []any{refused.Code, refused.Lease.ProductID})
	require.Equal(t, []any{core.ProductID("hpc"), int64(9)}, func(a license.Audit) []any { return []any{a.ProductID, a.Count} }(d.records()[0]))
	require.Equal(t, core.ProductNotFound, d.try(d.job("ann", item("solver", 1), item("typo", 1))).Code)
	require.Zero(t, d.inUse("solver")+d.cost())
	require.EqualValues(t, 1, carryOut(d, license.OpPreview, d.job("ann", item("hpc", 8), item("solver", 1))).Lease.OverageCount)

	c := d.job("ann", item("solver", 1), item("hpc", 8))
	r := carryOut(d, license.OpCheckout, c)
	require.Equal(t, []any{r.Lease.ID + 1, int64(8), r.Lease.ID}, []any{r.With[0].ID, r.With[0].Count, r.With[0].Extra.Job})
	d.reopen()
	again := carryOut(d, license.OpCheckout, c)
	require.Equal(t, []any{true, r.Lease, r.With}, []any{again.Replayed, again.Lease, again.With})
	d.work(3*day, r.Lease.ID)
	require.EqualValues(t, 8, d.inUse("hpc"))
	d.giveBack(r.With[0].ID)
	require.Zero(t, d.inUse("solver")+d.inUse("hpc"))
	d.giveBack(r.Lease.ID)
	require.Len(t, d.charges(), 1)
}

func TestPartsOfAJobInOnePool(t *testing.T) {
	d := poolDesk(t)
	d.tokens("lic-1", 10, 0)
	require.Equal(t, core.LicenseUnavailable, d.try(d.job("ann", item("solver", 1), item("mesher", 3))).Code)
	turnDown(d, license.OpCheckout, d.patientJob("ann", item("solver", 1), item("mesher", 3)), core.LicenseUnavailable, core.WhyNeverEnough.Text())
	bob := d.seatOf("mesher", "bob", 1)
	ann := d.patientJob("ann", item("solver", 1), item("mesher", 2))
	require.EqualValues(t, 1, d.enqueue(ann).Place, "it doesn't stand behind itself")
	require.EqualValues(t, 1, d.state("lic-1").Waiting)
	require.EqualValues(t, 1, inquire(d, license.QueryFreeSeats, &license.ListFreeSeats{}).Items[0].Waiting)
	require.Equal(t, core.LicenseUnavailable, d.try(d.wishFor("mesher", "cem", 1)).Code)
	d.giveBack(bob.ID)
	d.reopen()
	d.claim(ann)
	require.EqualValues(t, 9, d.inUse("lic-1"))

	d.provide("suite", 1, 0, licensedProduct("suite"), licensedTerms(license.SeatTerms{Share: core.ShareUser}),
		weighing(license.Weight{ProductID: "cad", Units: 1}, license.Weight{ProductID: "fem", Units: 1}))
	dan := carryOut(d, license.OpCheckout, d.job("dan", item("cad", 1), item("fem", 1)))
	eve := d.patientJob("eve", item("cad", 1), item("fem", 1))
	d.enqueue(eve)
	d.giveBack(dan.Lease.ID)
	d.claim(eve)
	require.EqualValues(t, 1, d.inUse("suite"))
}

func TestJobKeepsToACapOverAllItsProducts(t *testing.T) {
	d := jobDesk(t, 0, 0)
	d.provide("solver", 0, 5)
	d.provide("hpc", 0, 5)
	d.setRules(license.Rules{Caps: []license.Cap{{KeyID: "k1", MaxUses: 4, MaxMinor: -1}}})
	require.Equal(t, core.OverageCapReached, d.try(d.job("ann", item("solver", 2), item("hpc", 3))).Code)
	require.Empty(t, d.charges())
	carryOut(d, license.OpCheckout, d.job("ann", item("solver", 2), item("hpc", 2)))
}

func TestCrashedJobIsOneUse(t *testing.T) {
	d := poolDesk(t)
	d.tokens("lic-1", 0, 20)
	dead := carryOut(d, license.OpCheckout, d.job("ann", item("solver", 1), item("mesher", 2)))
	d.pass(minute)
	carryOut(d, license.OpReturn, &license.Return{Caller: license.Caller{KeyHash: keyHash("k1")}, LeaseID: dead.Lease.ID, Crashed: true})
	require.Zero(t, d.inUse("lic-1"))
	carryOut(d, license.OpCheckout, d.job("ann", item("solver", 1), item("mesher", 3)))
	require.EqualValues(t, 11*10, d.cost(), "only the third mesher is new")
}

func TestJobsInOppositeOrderDontBlockEachOther(t *testing.T) {
	d := jobDesk(t, 1, 8)
	d.rulesOf("solver", license.SeatRule{Kind: license.RulePriority, By: license.TraitUser, Name: "ann", Number: 1})
	d.rulesOf("hpc", license.SeatRule{Kind: license.RulePriority, By: license.TraitUser, Name: "bob", Number: 2})
	solver, cores := d.seatOf("solver", "x", 1), d.seatOf("hpc", "y", 8)
	ann, bob := d.patientJob("ann", item("solver", 1), item("hpc", 8)), d.patientJob("bob", item("hpc", 8), item("solver", 1))
	require.Equal(t, []license.Item{item("hpc", 8)}, d.enqueue(ann).With)
	d.enqueue(bob)
	require.Len(t, inquire(d, license.QueryQueue, &license.ListQueue{LicenseID: "hpc"}).Items, 2)
	d.giveBack(solver.ID)
	require.EqualValues(t, 1, d.state("solver").Held)
	d.giveBack(cores.ID)
	d.giveBack(d.claim(ann)) // each has no priority for one of its products
	d.claim(bob)
}

func TestSeatsAreKeptForTheFirstJobOnly(t *testing.T) {
	d := jobDesk(t, 1, 20)
	d.provide("other", 1, 0, licensedProduct("other"))
	solver := d.seatOf("solver", "x", 1)
	jobs := make([]*license.Checkout, 40)
	for i := range jobs {
		jobs[i] = d.patientJob(fmt.Sprint("u", i), item("solver", 1), item("hpc", 8))
		d.enqueue(jobs[i])
	}
	require.Nil(t, carryOut(d, license.OpCheckout, d.patientJob("ann", item("other", 1), item("hpc", 8))).Ticket)
	bob := d.seatOf("hpc", "bob", 5)
	d.giveBack(solver.ID)
	d.provide("solver", 3, 0)
	require.EqualValues(t, 1, d.state("solver").Held)
	turnDown(d, license.OpCheckout, d.wishFor("hpc", "cem", 1), core.LicenseUnavailable, core.WhySeatsKept.Text())
	d.giveBack(bob.ID)
	for _, c := range jobs {
		d.giveBack(d.claim(c))
	}
}

func TestJobUnderALimitKeepsNothing(t *testing.T) {
	d := jobDesk(t, 5, 8)
	d.rulesOf("solver", license.SeatRule{Kind: license.RuleMax, Per: license.TraitUser, Number: 1})
	own, cores := d.seatOf("solver", "ann", 1), d.seatOf("hpc", "x", 4)
	ann, bob := d.patientJob("ann", item("solver", 1), item("hpc", 4)), d.patientJob("bob", item("solver", 1), item("hpc", 8))
	d.enqueue(ann)
	d.giveBack(d.seatOf("hpc", "y", 4).ID)
	d.enqueue(bob)
	turnDown(d, license.OpCheckout, d.wishFor("hpc", "y", 1), core.LicenseUnavailable, core.WhySeatsKept.Text())
	d.reopen()
	d.giveBack(cores.ID)
	d.giveBack(d.claim(bob))
	d.giveBack(own.ID)
	d.claim(ann)
}

func TestJobEndsAsAWhole(t *testing.T) {
	d := jobDesk(t, 1, 8)
	start := func() license.LeaseResult {
		return carryOut(d, license.OpCheckout, d.job("ann", item("solver", 1), item("hpc", 8)))
	}
	r := start()
	carryOut(d, license.OpRelease, &license.Release{Actor: "boss", LeaseID: r.With[0].ID})
	require.Zero(t, d.inUse("solver"))

	r = start()
	carryOut(d, license.OpHeartbeat, &license.Heartbeat{Caller: license.Caller{KeyHash: keyHash("k1")}, LeaseID: r.Lease.ID, Idle: true})
	bob := d.patientWish("bob", 1)
	bob.ProductID = "hpc"
	d.giveBack(carryOut(d, license.OpCheckout, bob).Lease.ID)
	beat := d.beat(r.Lease.ID)
	require.Equal(t, []any{core.LeaseReleased, core.WhyReclaimed.Text()}, []any{beat.Code, beat.Detail})
	require.Zero(t, d.inUse("solver"))

	r = start()
	cem := d.patientJob("cem", item("solver", 1), item("hpc", 1))
	d.enqueue(cem)
	carryOut(d, license.OpLeaveQueue, &license.LeaveQueue{Caller: cem.Caller, Intent: cem.Intent[:]})
	require.Zero(t, d.state("solver").Waiting+d.state("hpc").Waiting)

	d.provide("hpc", 8, 0, licensedStatus(core.LicenseRevoked))
	require.Equal(t, d.now+day, d.beat(r.Lease.ID).Lease.Extra.GraceMillis)
	d.work(12*hour, r.Lease.ID)
	d.pass(12 * hour)
	require.Equal(t, core.LicenseNotActive, d.beat(r.Lease.ID).Code)
}

// TestNoJobStarves has jobs with various needs wait beside a stream of checkouts that take every seat they can get.
func TestNoJobStarves(t *testing.T) {
	for seed := range uint64(10) {
		random, d := rand.New(rand.NewPCG(seed, 0)), jobDesk(t, 2, 8)
		d.tokens("tokens", 9, 0)
		most := []license.Item{item("solver", 1), item("hpc", 8), item("mesher", 2)}
		waiting, ends := map[int]*license.Checkout{}, map[int][]core.LeaseID{}
		for step := 0; step < 30 || len(waiting) > 0; step++ {
			require.Less(t, step, 150, "seed %d: %d jobs still wait", seed, len(waiting))
			d.pass(1000)
			if step < 30 {
				var items []license.Item
				for _, i := range random.Perm(3)[:2+random.IntN(2)] {
					items = append(items, item(most[i].ProductID, 1+random.Int64N(most[i].Count)))
				}
				waiting[step] = d.patientJob(fmt.Sprint("job", step), items...)
			}
			for _, id := range ends[step] {
				d.giveBack(id)
			}
			end := step + 1 + random.IntN(3)
			for _, one := range most {
				if r := d.try(d.wishFor(one.ProductID, "small", 1)); r.Code == core.OK {
					ends[end] = append(ends[end], r.Lease.ID)
				}
			}
			for i := 29; i >= 0; i-- {
				if waiting[i] != nil {
					if r := carryOut(d, license.OpCheckout, waiting[i]); r.Ticket == nil {
						ends[end] = append(ends[end], r.Lease.ID)
						delete(waiting, i)
					}
				}
			}
			require.True(t, d.inUse("solver") <= 2 && d.inUse("hpc") <= 8 && d.inUse("tokens") <= 9)
		}
	}
}

func limitOf(seats int64) license.SeatRule {
	return license.SeatRule{Kind: license.RuleMax, Number: seats}
}

// Others take the room under each limit as soon as it is free, and the two are never free at once by themselves.
func TestJobUnderTwoLimitsIsServed(t *testing.T) {
	onHost := license.SeatRule{Kind: license.RuleMax, By: license.TraitHost, Name: "farm", Number: 1}
	for name, second := range map[string]core.ProductID{"of two products": "hpc", "of one product": "solver"} {
		t.Run(name, func(t *testing.T) {
			d := jobDesk(t, 5, 5)
			if d.rulesOf("solver", maxFor("a*", 1), onHost); second == "hpc" {
				d.rulesOf("solver", maxFor("a*", 1))
				d.rulesOf("hpc", onHost)
			}
			rivals := []func() *license.Checkout{
				func() *license.Checkout { return d.wishFor("solver", "abe", 1) },
				func() *license.Checkout { c := d.wishFor(second, "bob", 1); c.Caller.Hostname = "farm"; return c },
			}
			running := []license.LeaseResult{d.try(rivals[0]()), d.try(rivals[1]())}
			job := d.patientJob("ann", item("solver", 1), item("hpc", 1))
			job.Caller.Hostname = "farm"
			for turn := 0; carryOut(d, license.OpCheckout, job).Ticket != nil; turn++ {
				require.Less(t, turn, 4, "the job is passed again and again")
				if r := &running[turn%2]; r.Code == core.OK {
					d.giveBack(r.Lease.ID)
					carryOut(d, license.OpCheckout, job)
					d.provide("solver", 6+int64(turn), 0, licensedProduct("solver")) // reviews the queue
					d.reopen()
					*r = d.try(rivals[turn%2]())
				}
			}
		})
	}
}

func TestPartsThatShareASeatNeedRoomForOne(t *testing.T) {
	d := jobDesk(t, 1, 2)
	d.suite("premium", 5, "cad", "fem")
	d.rulesOf("premium", maxFor("a*", 1))
	abe, x, y := d.seatOf("cad", "abe", 1), d.seatOf("hpc", "x", 1), d.seatOf("hpc", "y", 1)
	job := d.patientJob("ann", item("cad", 1), item("fem", 1), item("hpc", 2))
	d.enqueue(job)
	d.giveBack(abe.ID)
	d.giveBack(x.ID)
	d.enqueue(job)
	turnDown(d, license.OpCheckout, d.wishFor("hpc", "z", 1), core.LicenseUnavailable, core.WhySeatsKept.Text())
	d.giveBack(y.ID)
	d.claim(job)
}

func TestRoomUnderALimitIsKeptForOneJob(t *testing.T) {
	d := jobDesk(t, 5, 50)
	d.rulesOf("solver", maxFor("a*", 1))
	d.rulesOf("hpc", limitOf(10))
	d.seatOf("solver", "abe", 1)
	cores := d.seatOf("hpc", "x", 10)
	jobs := []*license.Checkout{d.patientJob("a1", item("hpc", 4), item("solver", 1)), d.patientJob("a2", item("hpc", 4), item("solver", 1))}
	d.enqueue(jobs[0])
	d.enqueue(jobs[1])
	d.giveBack(cores.ID)
	d.seatOf("hpc", "y", 6)
	turnDown(d, license.OpCheckout, d.wishFor("hpc", "y", 1), core.SeatLimitReached, core.WhySeatsKept.Text())
	bob := d.patientWish("bob", 4)
	bob.ProductID = "hpc"
	d.enqueue(bob)
	for _, c := range jobs {
		carryOut(d, license.OpLeaveQueue, &license.LeaveQueue{Caller: c.Caller, Intent: c.Intent[:]})
	}
	d.claim(bob)
}

// Both tickets would fit under the limits that they are parked at, but for what the job keeps.
func TestTicketsBehindAJobDontWakeEachOtherForever(t *testing.T) {
	d := jobDesk(t, 1, 50)
	d.rulesOf("hpc", maxFor("a*", 3), license.SeatRule{Kind: license.RuleMax, By: license.TraitHost, Name: "farm", Number: 2})
	d.provide("solver", 3, 0)
	d.seatOf("solver", "x", 1)
	cores := d.seatOf("hpc", "y", 50)
	for _, c := range []*license.Checkout{d.patientJob("a0", item("hpc", 2), item("solver", 3)), d.patientWish("a1", 1), d.patientWish("a2", 2)} {
		c.ProductID, c.Caller.Hostname = "hpc", "farm"
		d.enqueue(c)
	}
	d.giveBack(cores.ID)
	require.EqualValues(t, 2, d.state("hpc").Held)
	require.Nil(t, d.m.Due(d.now))
}

func TestPartsOfAJobHaveTheirOwnLimits(t *testing.T) {
	d := poolDesk(t)
	d.tokens("lic-1", 10, 0)
	d.rulesOf("mesher", limitOf(1))
	bob := d.seatOf("solver", "bob", 1)
	ann := d.patientJob("ann", item("solver", 1), item("mesher", 1))
	d.enqueue(ann)
	d.giveBack(bob.ID)
	d.claim(ann)
	d.rulesOf("tokens", limitOf(6))
	turnDown(d, license.OpCheckout, d.patientJob("cem", item("solver", 1), item("mesher", 1)), core.LicenseUnavailable, core.WhyNeverEnough.Text())
}

func TestPartLeavesAnotherItsOnlyPool(t *testing.T) {
	d := poolDesk(t)
	d.tokens("both", 5, 0)
	d.provide("spare", 2, 0, licensedProduct("spare"), weighing(mesher2))
	r := carryOut(d, license.OpCheckout, d.job("ann", item("mesher", 1), item("solver", 1)))
	require.Equal(t, []core.LicenseID{"spare", "both"}, []core.LicenseID{r.Lease.LicenseID, r.With[0].LicenseID})
}

func TestJobTakesOneSeatOfOneSuite(t *testing.T) {
	d := poolDesk(t)
	d.suite("basic", 1, "cad")
	d.suite("premium", 1, "cad", "fem")
	carryOut(d, license.OpCheckout, d.job("ann", item("cad", 1), item("fem", 1)))
	require.Equal(t, []int64{0, 1}, []int64{d.inUse("basic"), d.inUse("premium")})
}

func TestLingeringSeatsServeOnePartOfAJob(t *testing.T) {
	d := poolDesk(t)
	d.tokens("lic-1", 10, 0, licensedTerms(license.SeatTerms{LingerSeconds: 600}), weighing(solver5, mesher2))
	d.rulesOf("tokens", license.SeatRule{Kind: license.RuleReserve, By: license.TraitUser, Name: "ci", Number: 5})
	d.giveBack(d.seatOf("solver", "ann", 1).ID)
	require.Equal(t, core.LicenseUnavailable, d.try(d.job("ann", item("solver", 1), item("mesher", 1))).Code)
	require.EqualValues(t, 5, d.state("lic-1").Held)
	d.seatOf("solver", "ci", 1)
}

func TestJobTakesItsOfferAtACap(t *testing.T) {
	d := poolDesk(t)
	d.tokens("lic-1", 2, 7)
	d.setRules(license.Rules{Caps: []license.Cap{{LicenseID: "lic-1", MaxUses: 5, MaxMinor: -1}}})
	d.rulesOf("mesher", limitOf(1))
	bob := d.seatOf("mesher", "bob", 1)
	ann := d.patientJob("ann", item("solver", 1), item("mesher", 1))
	ann.AllowOverage = true
	d.enqueue(ann)
	d.giveBack(bob.ID)
	d.claim(ann)
	require.EqualValues(t, 5*10, d.cost())
}

func TestJobThatWouldWaitTakesIdleSeatsBeforeOverage(t *testing.T) {
	d := jobDesk(t, 1, 8)
	d.provide("hpc", 8, 8)
	carryOut(d, license.OpHeartbeat, &license.Heartbeat{Caller: license.Caller{KeyHash: keyHash("k1")}, LeaseID: d.seatOf("hpc", "bob", 8).ID, Idle: true})
	ann := d.patientJob("ann", item("solver", 1), item("hpc", 8))
	ann.AllowOverage = true
	require.Zero(t, carryOut(d, license.OpCheckout, ann).With[0].OverageCount)
}

func TestReleaseOfAnEndedPartEndsItsJob(t *testing.T) {
	d := jobDesk(t, 1, 8)
	r := carryOut(d, license.OpCheckout, d.job("ann", item("solver", 1), item("hpc", 8)))
	carryOut(d, license.OpHeartbeat, &license.Heartbeat{Caller: license.Caller{KeyHash: keyHash("k1")}, LeaseID: r.Lease.ID, Idle: true})
	bob := d.patientWish("bob", 1)
	bob.ProductID = "solver"
	carryOut(d, license.OpCheckout, bob)
	require.Equal(t, core.LeaseReleased, submit(d, license.OpRelease, &license.Release{Actor: "boss", LeaseID: r.Lease.ID}).Code)
	require.Zero(t, d.inUse("hpc"))
}

func TestJobGetsRoomUnderALimitFromIdleLeases(t *testing.T) {
	d := jobDesk(t, 5, 8)
	d.rulesOf("hpc", limitOf(1))
	carryOut(d, license.OpHeartbeat, &license.Heartbeat{Caller: license.Caller{KeyHash: keyHash("k1")}, LeaseID: d.seatOf("hpc", "bob", 1).ID, Idle: true})
	require.Nil(t, carryOut(d, license.OpCheckout, d.patientJob("ann", item("solver", 1), item("hpc", 1))).Ticket)
}

func TestSeatsAreKeptForAPartInOnePool(t *testing.T) {
	d := jobDesk(t, 1, 1)
	d.tokens("tokens", 7, 0)
	d.seatOf("hpc", "x", 1)
	d.enqueue(d.patientJob("ann", item("solver", 1), item("mesher", 1), item("hpc", 1)))
	d.seatOf("tokens", "bob", 5)
}

func TestNothingIsKeptForAJobWhoseLicenseHasEnded(t *testing.T) {
	d := jobDesk(t, 1, 8)
	d.seatOf("solver", "x", 1)
	d.enqueue(d.patientJob("ann", item("solver", 1), item("hpc", 8)))
	d.provide("solver", 1, 0, licensedStatus(core.LicenseRevoked))
	d.seatOf("hpc", "bob", 8)
}

func TestSeatsThatNoJobKeepsAreShownAsFree(t *testing.T) {
	d := jobDesk(t, 1, 8)
	d.seatOf("solver", "x", 1)
	bob := d.patientWish("bob", 1)
	bob.ProductID = "solver"
	d.enqueue(bob)
	d.enqueue(d.patientJob("ann", item("solver", 1), item("hpc", 8)))
	hpc := inquire(d, license.QueryFreeSeats, &license.ListFreeSeats{}).Items[0]
	require.Equal(t, []any{core.LicenseID("hpc"), int64(8)}, []any{hpc.LicenseID, hpc.Commit})
}

func TestNoRoomIsKeptForAJobThatCanNeverFit(t *testing.T) {
	d := jobDesk(t, 5, 50)
	d.rulesOf("hpc", limitOf(10))
	d.seatOf("hpc", "x", 3)
	d.enqueue(d.patientJob("ann", item("hpc", 8), item("solver", 1)))
	d.rulesOf("hpc", limitOf(5))
	d.seatOf("hpc", "bob", 2)
}
