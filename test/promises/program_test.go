package promises

import (
	"cmp"
	"math/rand/v2"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// program is one run of an application.
type program struct {
	name     string
	slot     int // of its key
	wish     license.Checkout
	patience int64 // for how long it waits
	slow     bool  // it takes an offer only with its next request

	key           core.KeyID
	format        fsm.Format // in which it began
	arrival       int        // its number among all programs
	began, polled int64
	lease         license.Lease  // as it was granted, but for its expiry
	product       core.ProductID // that it was granted; its lease names the pool, and counts units
	job           []*program     // all parts
	*fate
	declined       bool     // the settings declined overage for it, since it waited
	expired        int64    // when its lease did
	again, earlier *program // the runs after and before a crash

	warned  int64    // when its grace is over, as its last heartbeat said
	dropped int64    // since when its heartbeats have found no weight for it
	behind  *program // whose dead lease and restart both had committed seats when it got overage
}

// fate is what the parts of a job have in common.
type fate struct {
	reweighed bool // the weight of one of its leases has changed while it was dead
	idle      bool
	dead      bool // it sends nothing any more
	ended     bool // its lease was returned or released
	lost      bool // one of its leases has ended by itself
}

func (p *program) granted() bool { return p.lease.Count > 0 }

func (p *program) beats() bool { return p.granted() && !p.dead && !p.ended && !p.lease.Borrowed() }

// products returns those that may serve it.
func (p *program) products() []core.ProductID {
	all := []core.ProductID{p.wish.ProductID}
	for _, f := range p.wish.Options.Fallbacks {
		all = append(all, core.ProductID(f))
	}
	return all
}

// outcome is what twins must agree on.
type outcome struct {
	step      int
	at        int64
	who, what string
	code      core.Code
	numbers   [4]int64
}

func (w *world) note(o outcome) {
	o.step, o.at = w.step, w.now
	w.outcomes = append(w.outcomes, o)
}

// on acts on a program that has a ticket or a lease, and is alive.
func (w *world) on(name string, act func(*program)) {
	if p := w.byName[name]; p != nil && w.has(p) && !p.dead {
		act(p)
	}
}

// has reports whether any part of a program has a ticket or a lease.
func (w *world) has(p *program) bool {
	return slices.ContainsFunc(w.programs, func(o *program) bool { return o.fate == p.fate })
}

func (w *world) start(plan program) *program {
	if len(w.programs) >= 40 || plan.wish.Options.With != nil && w.format < 3 {
		return nil
	}
	p := &program{name: plan.name, slot: plan.slot, wish: plan.wish, patience: plan.patience, slow: plan.slow, began: w.now, format: w.format, fate: &fate{}}
	p.key, p.wish.Caller.KeyHash = w.keys[p.slot].ID, w.keys[p.slot].Hash
	p.arrival = len(w.byIntent)
	p.wish.Intent = [16]byte{byte(p.arrival), byte(p.arrival >> 8), 1}
	p.divide()
	w.byName[p.name], w.byIntent[p.wish.Intent] = p, p
	w.programs = append(w.programs, p)
	w.checkOut(p, false)
	return p
}

func (w *world) request(p *program, continues bool) license.LeaseResult {
	wish, options := p.wish, *p.wish.Options
	if options.Continues = continues; options.Waits {
		w.waited = w.now
	}
	if wish.Options = &options; !options.Waits && options.Project == "" && options.BorrowMillis == 0 && options.Fallbacks == nil && options.With == nil && options.Replaces == 0 {
		wish.Options = nil
	}
	return try(w, license.OpCheckout, &wish)
}

func (w *world) checkOut(p *program, continues bool) {
	before, polled := w.seen, p.polled
	var free []map[core.ProductID]room
	if w.judged() {
		free = w.roomsOfParts(p)
	}
	r := w.request(p, continues)
	p.polled = w.now
	l := &r.Lease
	switch {
	case r.Code != core.OK:
		w.say("%s is refused: %s %s", p.name, r.Code, r.Detail)
		if w.judged() && (r.Code != core.TicketExpired || before.ticket(p) != nil) && r.Code != core.Overloaded {
			w.judgeWant(p, free, "a checkout is refused beside a free seat")
		}
	case r.Ticket != nil:
		if t := before.ticket(p); t == nil || t.Place == 0 {
			w.say("%s waits in place %d", p.name, r.Ticket.Place)
			// Overage may have been capped or denied since the offer, and a ticket of format 2 tells its version with its next request.
			capped, untold := p.wish.AllowOverage && !w.mayPay(p), polled <= w.upgraded && p.format != w.format
			if t != nil && w.judged() && !capped && !w.yields(p) && w.licenses[t.LicenseID].inForce(w.now) && (!untold || w.hasVersion(w.licenses[t.LicenseID], p, true)) {
				w.broken("S4", "an offer can't be taken", "by %s, of %s", p.name, t.LicenseID)
			}
		}
		w.judgeWant(p, free, "a checkout has to wait beside a free seat")
	default:
		w.judgeWhole(p, &r)
		for i, lease := range append([]license.Lease{*l}, r.With...) {
			w.take(p.job[i], lease)
		}
	}
	for _, part := range p.job {
		l = &part.lease
		w.note(outcome{who: part.name, what: "seats, overage, own seats, expiry " + string(l.ProductID), code: r.Code, numbers: [4]int64{l.Count, l.OverageCount, own(l), l.ExpiresMillis}})
	}
	if w.look(); !p.granted() || !w.judged() {
		return
	}
	taken := map[core.ProductID]int64{}
	for i, part := range p.job {
		pool := part.lease.ProductID
		w.judgeGrant(part, w.adds(part, before))
		w.judgeChoice(part, free[i])
		w.judgeCaps(part)
		w.judgeSharing(part, before)
		if r := free[i][pool]; r.product == part.product || !w.weighed {
			r.committed, r.unused = r.committed-taken[pool], r.unused-taken[pool]
			w.judgeOverage(part, r)
		}
		taken[pool] += own(&part.lease)
	}
}

// take notes the lease of a program.
func (w *world) take(p *program, lease license.Lease) {
	l := &p.lease
	p.product, p.lease, w.byLease[lease.ID], w.granted = lease.ProductID, lease, p, append(w.granted, p)
	p.declined = p.wish.Options.Waits && w.settings.DenyWaiting
	if inUnits(l); p.product != l.ProductID {
		w.addToRun(runOf(p, w.now), 1, 0, 0)
	}
	if p != p.job[0] {
		w.programs = append(w.programs, p)
	}
	if w.verbose {
		w.say("%s gets %d of %s until %s%s", p.name, l.Count, l.LicenseID, clock(l.ExpiresMillis), details("overage", l.OverageCount, "shared", l.Count-own(l), "parts", extra(l).Parts))
	}
}

// retry repeats a checkout whose reply was lost.
func (w *world) retry(p *program) {
	if !p.granted() {
		w.checkOut(p, false)
	} else if w.seen.lease(p.lease.ID) == nil { // its intent may be forgotten
		return
	} else if r := w.request(p, false); r.Code == core.OK && r.Lease.ID != p.lease.ID {
		w.broken("M2", "a retry gets another lease", "%s", p.name)
	} else {
		p.ended = p.lost
	}
}

func (w *world) poll(p *program) {
	if w.now-p.began > p.patience {
		w.stop(p)
	} else if slices.Contains(w.programs, p) {
		w.checkOut(p, true)
	}
}

// claim lets those who watch their tickets take what is offered.
func (w *world) claim() {
	for range 100 { // format 2 may go on offering
		at := slices.IndexFunc(w.seen.tickets, func(t license.Ticket) bool {
			p := w.byIntent[t.Intent]
			return t.Place == 0 && !p.slow && !p.dead
		})
		if at < 0 {
			return
		}
		w.checkOut(w.byIntent[w.seen.tickets[at].Intent], true)
	}
}

// beat sends the heartbeats of those programs that have a lease.
func (w *world) beat(programs ...*program) {
	var replies []license.LeaseResult
	var beating []*program
	for _, p := range programs {
		if p = p.job[0]; p.beats() && !slices.Contains(beating, p) {
			beating, replies = append(beating, p), append(replies, w.extend(p, 0))
		}
	}
	if len(beating) > 0 {
		w.beforeBeats = w.seen
		w.look()
	}
	for i, p := range beating {
		w.judgeJobsHeartbeat(p, &replies[i])
	}
}

func (w *world) extend(p *program, borrowMillis int64) license.LeaseResult {
	r := try(w, license.OpHeartbeat, &license.Heartbeat{Caller: p.wish.Caller, LeaseID: p.lease.ID, Idle: p.idle, BorrowMillis: borrowMillis})
	if p.ended = p.lost && r.Code != core.LeaseNotFound; r.Code == core.OK {
		w.judgeWhole(p, &r)
		for _, part := range p.job {
			part.lease.ExpiresMillis = r.Lease.ExpiresMillis
		}
	} else {
		w.say("%s is not extended: %s %s", p.name, r.Code, r.Detail)
		p.dead = borrowMillis == 0
	}
	w.note(outcome{who: p.name, what: "extension", code: r.Code, numbers: [4]int64{p.lease.ExpiresMillis}})
	return r
}

func (w *world) borrowLonger(p *program, millis int64) {
	if until := p.lease.ExpiresMillis; p.lease.Borrowed() && w.extend(p, millis).Code == core.OK && p.lease.ExpiresMillis > until {
		w.say("%s has its seats until %s", p.name, clock(p.lease.ExpiresMillis))
		w.look()
		w.judgeBorrowing(p, until)
	}
}

// stop returns a program's lease, or leaves the queue.
func (w *world) stop(p *program) {
	if p.dead || !w.has(p) {
		return
	}
	if p.ended = true; p.granted() {
		end(w, p, license.OpReturn, &license.Return{Caller: p.wish.Caller, LeaseID: w.anyLease(p)})
	} else {
		w.say("%s leaves the queue", p.name)
		do(w, license.OpLeaveQueue, &license.LeaveQueue{Caller: p.wish.Caller, Intent: p.wish.Intent[:]})
	}
	w.look()
}

// crash kills a program and starts it again, which a client library may begin with a return of the dead lease.
func (w *world) crash(p *program, returns bool) {
	if !p.granted() || p.lease.Borrowed() {
		return
	}
	p.dead = true
	if w.pass(w.now + second); returns && w.has(p) {
		end(w, p, license.OpReturn, &license.Return{Caller: p.wish.Caller, LeaseID: p.lease.ID, Crashed: true})
		w.look()
	}
	if again := w.start(*p); again != nil {
		for i, part := range p.job {
			part.again, again.job[i].earlier = again.job[i], part
		}
	}
}

// lineDown lets time pass in which no program reaches the leader. Then those whose leases have expired come back, in any order.
func (w *world) lineDown(millis int64, seed uint64) {
	cutOff := slices.DeleteFunc(slices.Clone(w.programs), func(p *program) bool { return p != p.job[0] || !p.beats() || p.lost })
	for _, p := range w.programs {
		p.dead = p.dead || !p.lease.Borrowed()
	}
	w.pass(w.now + millis)
	r := rand.New(rand.NewPCG(seed, 0))
	for _, i := range r.Perm(len(cutOff)) {
		p, how := *cutOff[i], []comeback{regains, replaces, restarts}[r.IntN(3)]
		w.say("%s %s", p.name, how)
		p.wish = how.replacing(p.lease.ID, p.wish)
		w.start(p)
		p.wish.Options.Replaces, p.wish.Options.Regains = 0, false // for its next start
	}
}

// release has the administrator end a lease.
func (w *world) release(p *program) {
	if p.granted() && !p.lease.Borrowed() && w.has(p) {
		p.dead = true // the meters take it for a crash
		end(w, p, license.OpRelease, &license.Release{Actor: "admin", LeaseID: w.anyLease(p)})
		w.look()
	}
}

// gone reports whether the lists no longer have a program, and judges that.
func (w *world) gone(p *program, before *view) bool {
	if !p.granted() {
		return w.seen.ticket(p) == nil
	}
	was, is := before.lease(p.lease.ID), w.seen.lease(p.lease.ID)
	listed, due := is != nil, p.lease.ExpiresMillis
	if w.verbose && listed && was != nil && !slices.Equal(parts(was), parts(is)) {
		w.say("%s now has {license, seats, overage} %v", p.name, parts(is))
	}
	switch {
	case listed && (p.ended || w.now >= max(due, w.elected+cmp.Or(p.lease.TTLMillis, ttl)/3)):
		w.broken("S4", "a lease outlives its end", "%s", p.name)
	case listed, p.ended:
	case w.now >= due && !p.beats():
		w.say("the lease of %s has expired", p.name)
		p.expired = w.now
	case p.idle && (len(before.tickets) > 0 || w.waited == w.now):
		w.say("%s was idle, and has lost its lease", p.name)
		p.lost = p.inJob()
	default:
		w.broken("S2", "a lease is lost", "%s", p.name)
	}
	return !listed
}

func extra(l *license.Lease) license.LeaseExtra { return *cmp.Or(l.Extra, &license.LeaseExtra{}) }

// own returns the seats of a lease that no other one holds.
func own(l *license.Lease) int64 {
	if l.Extra == nil {
		return l.Count
	}
	return l.Count - l.Extra.SharedCount
}

// parts returns a lease's own seats by license.
func parts(l *license.Lease) []license.LeasePart {
	if l.Extra != nil && len(l.Extra.Parts) > 0 {
		return l.Extra.Parts
	}
	return []license.LeasePart{{LicenseID: l.LicenseID, Count: own(l), OverageCount: l.OverageCount}}
}
