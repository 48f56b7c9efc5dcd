package promises

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// step is one event of a history. It does nothing where it doesn't apply, so any step can be left out.
type step struct {
	text string
	act  func(*world)
}

// author writes the history of a seed. Each history has its own choice of features, and of how often steps occur.
type author struct {
	*rand.Rand
	features map[string]bool
	metering map[core.ProductID]license.Metering
	weighs   bool // it has weights and jobs
	started  int
	running  []string
}

func pick[T any](a *author, of ...T) T { return of[a.IntN(len(of))] }

// sometimes returns one of the values in one of n cases if the history has the feature, and otherwise zero.
func sometimes[T any](a *author, feature string, n int, of ...T) (value T) {
	if _, decided := a.features[feature]; !decided {
		a.features[feature] = a.IntN(5) < 2
	}
	if a.features[feature] && a.IntN(n) == 0 {
		return pick(a, of...)
	}
	return value
}

func history(seed uint64, upgrades, weighs bool) []step {
	a := &author{Rand: rand.New(rand.NewPCG(seed, 0)), features: map[string]bool{}, metering: map[core.ProductID]license.Metering{}, weighs: weighs}
	var steps []step
	for _, product := range products {
		a.metering[product] = license.Metering{
			Unit:        pick(a, core.UnitUse, core.UnitUse, core.UnitPersonHour, core.UnitPersonDay, core.UnitPersonMonth, core.UnitPeakDay, core.UnitPeakMonth, core.UnitSeatHour, core.UnitSeatHour),
			FreeMinutes: sometimes[int32](a, "free minutes", 1, 10, 90), IncludedUses: sometimes[int32](a, "included uses", 1, 1, 2, 30),
		}
		steps = append(steps, sale(a.terms(product), 0, pick[int64](a, 0, 0, 400, 30)))
	}
	var kinds []func() step
	for _, k := range []struct {
		weight int
		always bool
		write  func() step
	}{
		{30, true, a.start}, {14, true, a.stop}, {16, true, a.wait}, {4, true, a.cut}, {3, true, a.sell}, {1, true, a.restart},
		{4, false, a.amend}, {3, false, a.addOn}, {2, false, a.end}, {2, false, a.suspend}, {5, false, a.crash}, {4, false, a.use},
		{4, false, a.rules}, {2, false, a.settings}, {3, false, a.administer}, {1, false, a.key}, {2, false, a.outage},
	} {
		if k.always || a.IntN(5) < 3 {
			kinds = append(kinds, slices.Repeat([]func() step{k.write}, k.weight)...)
		}
	}
	for range 100 {
		steps = append(steps, pick(a, kinds...)())
	}
	if upgrades {
		steps = slices.Insert(steps, 10+a.IntN(60), step{"the cluster is upgraded", (*world).upgrade})
	}
	if seed%5 == 0 { // a successor has another meter
		a.metering["cad"] = license.Metering{Unit: core.OverageUnit(a.IntN(7)), IncludedUses: pick[int32](a, 0, 2)}
		steps = append(steps, sale(a.terms("cad"), 1, 0))
		for range 30 {
			steps = append(steps, pick(a, kinds...)())
		}
	}
	return steps
}

func (a *author) product() core.ProductID {
	if sometimes(a, "two products", 4, true) {
		return "sim"
	}
	return "cad"
}

func (a *author) terms(product core.ProductID) license.License {
	l := license.License{
		VendorID: "vector", ProductID: product, ProductName: "Tool", Status: core.LicenseProvisioned,
		CommitQty: pick[int64](a, 1, 1, 2, 2, 3, 5), MaxOverage: pick[int64](a, 0, 0, 1, 2, 4, 8), Currency: "EUR",
		OverageFeeMinor: 100 + sometimes[int64](a, "prices", 2, 50, 200), Constraint: sometimes(a, "versions", 3, "<2.0.0", ">=2.0.0"),
		Seats: license.SeatTerms{
			Metering: a.metering[product], Share: sometimes(a, "share", 2, core.ShareUser, core.ShareHost, core.ShareUserHost),
			LingerSeconds: sometimes[int32](a, "linger", 1, 0, 120, 7200, 30*86400), BorrowDays: sometimes[int32](a, "borrow", 1, 0, 5, 30, 30),
			NamedUsers:  sometimes[int32](a, "named users", 2, 1, 2, 4),
			ExpiryGrace: sometimes(a, "grace", 2, license.NoGrace, 3600, 2*86400), RevocationGrace: sometimes(a, "grace", 2, license.NoGrace, 3*86400),
		},
	}
	if a.weighs {
		a.weigh(&l)
	}
	return l
}

func sale(terms license.License, begins, lasts int64) step {
	return step{"the vendor sells", func(w *world) { w.sell(terms, begins, lasts) }}
}

func (a *author) sell() step {
	return sale(a.terms(a.product()), pick[int64](a, 0, 0, 1, 1, 3), pick[int64](a, 0, 0, 0, 2, 30, 365))
}

func (a *author) addOn() step {
	terms := a.terms(a.product())
	terms.AddOn = true
	return sale(terms, pick[int64](a, 0, 0, 1), pick[int64](a, 0, 1, 3, 90))
}

// contractStep is a step that concerns one of the running contracts.
func (a *author) contractStep(text string, act func(*world, *contract)) step {
	product, n := a.product(), a.IntN(6)
	return step{text, func(w *world) { w.with(product, n, func(c *contract) { act(w, c) }) }}
}

func (a *author) cut() step {
	days := pick[int64](a, 1, 1, 1, 2)
	return a.contractStep("a contract is cut in two", func(w *world, c *contract) { w.cut(c, days) })
}

func (a *author) amend() step {
	to := a.terms("cad")
	change := pick(a,
		func(l *sold) { l.CommitQty = to.CommitQty },
		func(l *sold) { l.CommitQty, l.MaxOverage = to.CommitQty, to.MaxOverage },
		func(l *sold) { l.CommitQty, l.MaxOverage = l.CommitQty+l.MaxOverage, 0 },
		func(l *sold) { l.Constraint, l.OverageFeeMinor = to.Constraint, to.OverageFeeMinor },
		func(l *sold) { to.Seats.Metering = l.Seats.Metering; l.Seats = to.Seats })
	return a.contractStep("the vendor amends", func(w *world, c *contract) { w.amend(c, change) })
}

func (a *author) end() step {
	if a.IntN(2) == 0 {
		return a.contractStep("the vendor brings an end forward", func(w *world, c *contract) { w.endBy(c, 0) })
	}
	follows, terms := a.IntN(2) == 0, a.terms("cad")
	return a.contractStep("the vendor revokes", func(w *world, c *contract) {
		w.amend(c, func(l *sold) { l.Status, l.revoked = core.LicenseRevoked, w.now })
		if w.look(); follows && c.last().ProductID == "cad" {
			w.sell(terms, 0, 0)
		}
	})
}

func (a *author) suspend() step {
	status := pick(a, core.LicenseSuspended, core.LicenseProvisioned, core.LicenseProvisioned)
	return a.contractStep("the vendor sets a status", func(w *world, c *contract) { w.amend(c, func(l *sold) { l.Status = status }) })
}

var users = []string{"ann", "ben", "cat", "dan", "ci"}

func (a *author) start() step {
	a.started++
	who := a.IntN(len(users))
	p := program{name: fmt.Sprint("p", a.started), slot: sometimes(a, "two keys", 3, 1)}
	o := &license.CheckoutOptions{Project: sometimes(a, "projects", 2, "x"), BorrowMillis: sometimes(a, "borrow", 6, day/2, 3*day, 20*day)}
	p.wish = license.Checkout{
		Caller: license.Caller{Hostname: fmt.Sprint("ws-", who/2+sometimes(a, "hosts", 4, 1)), Fingerprint: "app"}, IntentByClient: true,
		ProductID: a.asked(), User: users[who], Count: 1 + sometimes[int64](a, "counts", 3, 1, 1, 2), TTLMillis: ttl,
		AppVersion: sometimes(a, "versions", 1, "1.0.0", "2.0.0"), AllowOverage: a.IntN(4) > 0, Options: o,
	}
	if sometimes(a, "two products", 3, true) {
		o.Fallbacks = []string{string(products[1-max(0, slices.Index(products, p.wish.ProductID))])}
	}
	if a.weighs && o.BorrowMillis == 0 && a.IntN(5) < 2 {
		o.With = a.further(p.wish.ProductID)
	}
	if o.BorrowMillis == 0 && (sometimes(a, "queue", 2, true) || a.IntN(8) == 0 || o.With != nil && a.IntN(2) == 0) {
		o.Waits, p.patience, p.slow, p.wish.AllowOverage = true, pick(a, minute, 3*minute), a.IntN(3) == 0, a.IntN(3) == 0
	}
	a.running = append(a.running, p.name)
	text := fmt.Sprintf("%s: %s on %s wants %d of %s", p.name, p.wish.User, p.wish.Caller.Hostname, p.wish.Count, p.wish.ProductID) +
		details("or", o.Fallbacks, "with", o.With, "version", p.wish.AppVersion, "project", o.Project, "other key", p.slot == 1, "no overage", !p.wish.AllowOverage,
			"waits", o.Waits, "slowly", p.slow, "borrows hours", o.BorrowMillis/hour)
	return step{text, func(w *world) { w.start(p) }}
}

// programStep is a step of one of the programs that may be running.
func (a *author) programStep(text string, last bool, act func(*world, *program)) step {
	if len(a.running) == 0 {
		return a.start()
	}
	at := a.IntN(len(a.running))
	name := a.running[at]
	if last {
		a.running = slices.Delete(a.running, at, at+1)
	}
	return step{name + " " + text, func(w *world) { w.on(name, func(p *program) { act(w, p) }) }}
}

func (a *author) stop() step { return a.programStep("stops", true, (*world).stop) }

func (a *author) crash() step {
	switch a.IntN(5) {
	case 0:
		return a.programStep("dies", true, func(_ *world, p *program) { p.dead = true })
	case 1:
		return a.programStep("crashes, returns its lease and starts again", false, func(w *world, p *program) { w.crash(p, true) })
	case 2:
		return a.programStep("repeats its checkout", false, (*world).retry)
	}
	return a.programStep("crashes and starts again", false, func(w *world, p *program) { w.crash(p, false) })
}

func (a *author) use() step {
	if millis := sometimes(a, "borrow", 2, 4*day, 25*day); millis > 0 {
		return a.programStep(fmt.Sprintf("borrows for %d days from now", millis/day), false, func(w *world, p *program) { w.borrowLonger(p, millis) })
	}
	return a.programStep("becomes idle, or busy again", false, func(w *world, p *program) {
		p.idle = !p.idle
		w.beat(p)
		if p.dead { // a heartbeat that is refused changes nothing
			p.idle = !p.idle
		}
	})
}

func duration(millis int64) time.Duration { return time.Duration(millis) * time.Millisecond }

func (a *author) wait() step {
	switch a.IntN(16) {
	case 0, 1, 2:
		return step{"time passes until just before midnight", func(w *world) { w.pass(w.midnight(1) - 20*second) }}
	case 3:
		a.running = nil
		millis := pick(a, 3*day, 25*day, 150*day, 400*day)
		return step{fmt.Sprintf("all programs stop, and %d days pass", millis/day), func(w *world) {
			w.drain()
			for _, p := range slices.Clone(w.programs) {
				w.stop(p)
			}
			w.pass(w.now + millis)
		}}
	}
	millis := pick(a, second, 10*second, 40*second, 40*second, 5*minute, 25*minute, 100*minute, 100*minute, 7*hour, 26*hour, 26*hour, pick(a, 2*day, 8*day))
	return step{fmt.Sprint(duration(millis), " pass"), func(w *world) { w.pass(w.now + millis) }}
}

func (a *author) outage() step {
	millis := pick(a, 0, 45*second, 20*minute, 3*hour, 30*hour)
	return step{fmt.Sprint("there is no leader for ", duration(millis)), func(w *world) { w.outage(millis) }}
}

// withLineDown adds to a history three outages of the customer's line, each of which outlasts the leases.
func withLineDown(steps []step, seed uint64) []step {
	a := &author{Rand: rand.New(rand.NewPCG(seed, 2))}
	for range 3 {
		millis := pick(a, ttl+minute, ttl+3*hour, ttl+30*hour)
		down := step{fmt.Sprint("the line is down for ", duration(millis)), func(w *world) { w.lineDown(millis, seed) }}
		steps = slices.Insert(steps, 10+a.IntN(len(steps)-10), down)
	}
	return steps
}

func (a *author) restart() step {
	return pick(a, step{"the machine restarts", func(w *world) { w.restart(false) }},
		step{"the machine is restored from a snapshot", func(w *world) { w.restart(true) }},
		step{"the tenant moves to another group", (*world).move})
}

func (a *author) rules() step {
	rules := license.SeatRules{ProductID: a.asked(), BorrowLowWater: sometimes[int64](a, "borrow", 4, 1), IdleMillis: pick(a, 0, 0, 30*second)}
	n := func() int64 { return pick[int64](a, 1, 1, 2, 3) }
	for _, r := range []license.SeatRule{
		{Kind: license.RuleReserve, By: license.TraitUser, Name: "ci", Number: n()},
		{Kind: license.RuleReserve, By: license.TraitGroup, Name: "team", Number: 1},
		{Kind: license.RuleMax, Per: license.TraitUser, Number: n()},
		{Kind: license.RuleMax, By: license.TraitUser, Name: "ci", Number: 3, Overrides: true},
		pick(a, license.SeatRule{Kind: license.RuleMax, By: license.TraitProject, Name: "x", Number: n()},
			license.SeatRule{Kind: license.RuleMax, By: license.TraitGroup, Name: "team", Number: n()}),
		pick(a, license.SeatRule{Kind: license.RuleExclude, By: license.TraitUser, Name: pick(a, users...)},
			license.SeatRule{Kind: license.RuleExclude, By: license.TraitProject, Name: "x"},
			license.SeatRule{Kind: license.RuleInclude, By: license.TraitGroup, Name: "team"}),
		{Kind: license.RulePriority, By: license.TraitUser, Name: pick(a, users...), Number: pick[int64](a, -5, 5)},
	} {
		if a.IntN(4) == 0 {
			rules.Rules = append(rules.Rules, r)
		}
	}
	return step{fmt.Sprintf("the seat rules of %s are %v%s", rules.ProductID, rules.Rules, details("floor", rules.BorrowLowWater, "idle after ms", rules.IdleMillis)),
		func(w *world) { w.setRules(rules) }}
}

func (a *author) settings() step {
	s := license.Rules{DenyOverage: a.IntN(6) == 0, DenyWaiting: a.IntN(4) == 0, DenyKept: a.IntN(4) == 0}
	uses := pick[int64](a, 0, 0, 2, 20)
	return a.contractStep("the settings change"+details("deny", s.DenyOverage, "deny waiting", s.DenyWaiting, "deny while kept", s.DenyKept, "cap", uses),
		func(w *world, c *contract) {
			s := s
			if uses > 0 {
				s.Caps = []license.Cap{{LicenseID: w.current(c).ID, MaxUses: uses, MaxMinor: -1}}
			}
			w.setSettings(s)
		})
}

func (a *author) administer() step {
	some, n := []string{pick(a, "ann", "ben"), pick(a, "cat", "dan")}[:1+a.IntN(2)], a.IntN(6)
	switch a.IntN(5) {
	case 0:
		return step{fmt.Sprint("the team is ", some), func(w *world) { w.setTeam(some...) }}
	case 1:
		return a.contractStep(fmt.Sprint("the named users are ", some), func(w *world, c *contract) {
			r := try(w, license.OpNamedUsers, &license.PutNamedUsers{By: platform, LicenseID: w.current(c).ID, Users: some})
			w.say("of %s %s", w.current(c).ID, r.Detail)
		})
	case 2:
		return a.programStep("is released", true, (*world).release)
	}
	return step{"the administrator ends a ticket or lingering seats", func(w *world) {
		if all := slices.Concat(w.seen.tickets, w.seen.lingering); len(all) > 0 {
			w.endHold(all[n%len(all)], n%len(all) >= len(w.seen.tickets))
		}
	}}
}

func (a *author) key() step {
	slot := a.IntN(2)
	return pick(a, step{fmt.Sprint("key ", slot, " is rotated"), func(w *world) { w.rotateKey(slot) }},
		step{fmt.Sprint("key ", slot, " is revoked"), func(w *world) { w.replaceKey(slot, false) }},
		step{fmt.Sprint("key ", slot, " is revoked, with its leases"), func(w *world) { w.replaceKey(slot, true) }})
}
