package promises

import (
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/frozen"
)

const (
	second = int64(1000)
	minute = 60 * second
	hour   = 60 * minute
	day    = 24 * hour

	ttl       = day
	beatEvery = 20*hour + 7*second // all programs at once, at changing times of day
	pollEvery = 25 * second
)

var (
	firstDay = time.Date(2026, 11, 27, 10, 0, 0, 0, time.UTC).UnixMilli()
	products = []core.ProductID{"cad", "sim"}
)

// variant is one way to live through a history.
type variant struct {
	format, finalFormat fsm.Format
	only                string    // the promise to judge; empty: all
	whole               bool      // contracts are not cut
	calm                bool      // the machine is never restarted or moved
	budget              int       // of work for a command; 0: the real one
	trace               io.Writer // gets all replies, and the state after each entry; may be nil
	verbose             bool
}

// world is a customer, its programs and its vendor.
type world struct {
	variant
	home                   *group
	epoch                  uint32
	step                   int
	now, elected, upgraded int64
	graceSince             int64 // the upgrade from format 2, which has no grace periods
	log                    []frozen.Entry
	waited                 int64 // when a checkout last was ready to wait

	contracts []*contract
	licenses  map[core.LicenseID]*sold
	pools     map[core.ProductID][]*sold
	cuts      []int64
	sold      int64                       // tickets that have asked since then know all licenses and rules
	weighed   bool                        // a license has had weights
	heaviest  map[[2]core.ProductID]int64 // the highest weight that a pool has had for a product

	keys     [2]license.Key
	settings license.Rules
	rules    map[core.ProductID]license.SeatRules
	team     []string

	programs []*program // those with a ticket or a lease
	granted  []*program
	left     []*program // as they were in another pool, or by another weight
	byName   map[string]*program
	byIntent map[[16]byte]*program
	byLease  map[core.LeaseID]*program

	seen        *view
	beforeBeats *view
	unseen      int64 // unit milliseconds of leases that have changed their pool or weight within an outage, or with a person's period
	passed      int64 // what those may have had meanwhile
	looked      int64
	runs        map[runKey][3]int64 // checkouts, and milliseconds of seats and of units
	everRuled   bool
	lingered    bool // a seat has, at some time
	samples     map[core.ProductID][]sample
	earlier     []license.Overage // charged before the upgrade
	outcomes    []outcome
	story       []string
}

// breach is a broken promise.
type breach struct {
	promise, what, detail string
}

// broken ends the world's life, unless only another promise is judged.
func (w *world) broken(promise, what, format string, args ...any) {
	if w.only == "" || w.only == promise || promise == "C3" {
		panic(&breach{promise, what, fmt.Sprintf(format, args...)})
	}
}

// judged reports whether the promises hold by now. Before an upgrade they don't.
func (w *world) judged() bool { return w.format == w.finalFormat }

func (w *world) say(format string, args ...any) {
	if w.verbose {
		w.story = append(w.story, fmt.Sprintf("      %s  ", clock(w.now))+fmt.Sprintf(format, args...))
	}
}

func newWorld(v variant) *world {
	return &world{
		variant: v, home: newGroup(1, v.budget), epoch: 1, now: firstDay, seen: &view{},
		licenses: map[core.LicenseID]*sold{}, pools: map[core.ProductID][]*sold{}, rules: map[core.ProductID]license.SeatRules{},
		byName: map[string]*program{}, byIntent: map[[16]byte]*program{}, byLease: map[core.LeaseID]*program{},
		samples: map[core.ProductID][]sample{}, heaviest: map[[2]core.ProductID]int64{}, runs: map[runKey][3]int64{},
	}
}

func (w *world) live(steps []step) {
	do(w, license.OpTenant, &license.PutTenant{Epoch: 1, URL: "https://acme.example"})
	w.newKey(0)
	w.newKey(1)
	w.setTeam("ann", "ben")
	for _, s := range append(slices.Clip(steps), step{"in the end the administrator clears all seats", (*world).clear}) {
		if w.step++; w.verbose {
			w.story = append(w.story, fmt.Sprintf("%3d. %s", w.step, s.text))
		}
		s.act(w)
		w.look()
		w.claim()
		w.note(outcome{what: "leases, tickets and lingering seats", numbers: [4]int64{int64(len(w.seen.leases)), int64(len(w.seen.tickets)), sum(w.seen.lingering)}})
	}
	w.judgeCharges()
	w.judgeRuns()
}

// view is what the public lists show at one time.
type view struct {
	licenses           []license.LicenseState
	leases             []license.Lease
	tickets, lingering []license.Ticket
}

func (v *view) String() (text string) {
	for _, l := range v.licenses {
		if shown := details("in use", l.CommitInUse, "overage", l.OverageInUse, "held", l.Held, "reserved", l.Reserved, "waiting", l.Waiting); shown != "" {
			text += fmt.Sprint(l.License.ID, shown, ". ")
		}
	}
	return text
}

func (v *view) lease(id core.LeaseID) *license.Lease {
	if at := slices.IndexFunc(v.leases, func(l license.Lease) bool { return l.ID == id }); at >= 0 {
		return &v.leases[at]
	}
	return nil
}

func (v *view) ticket(p *program) *license.Ticket {
	if at := slices.IndexFunc(v.tickets, func(t license.Ticket) bool { return t.Intent == p.wish.Intent }); at >= 0 {
		return &v.tickets[at]
	}
	return nil
}

func sum(tickets []license.Ticket) (seats int64) {
	for _, t := range tickets {
		seats += t.Count
	}
	return seats
}

// look lets the leader do what is due, then reads the lists and judges them.
func (w *world) look() {
	w.catchUp()
	access := license.Access{NowMillis: w.now}
	v := &view{
		licenses: ask(w, license.QueryLicenses, &license.ListLicenses{Access: access, Limit: 100}).Items,
		leases:   ask(w, license.QueryLeases, &license.ListLeases{Access: access, Limit: 200}).Items,
		tickets:  ask(w, license.QueryQueue, &license.ListQueue{Access: access, Limit: 100}).Items,
	}
	for _, l := range v.licenses {
		if l.Held == 0 {
			continue
		}
		for _, t := range ask(w, license.QueryQueue, &license.ListQueue{Access: access, LicenseID: l.License.ID, Lingering: true, Limit: 100}).Items {
			if t.Number == 0 || !slices.ContainsFunc(v.lingering, func(o license.Ticket) bool { return o.Number == t.Number }) {
				v.lingering = append(v.lingering, t)
			}
		}
	}
	before := w.seen
	w.convert(v)
	w.countRuns(v)
	w.seen, w.lingered = v, w.lingered || len(v.lingering) > 0
	w.programs = slices.DeleteFunc(w.programs, func(p *program) bool { return w.gone(p, before) })
	if w.judged() {
		w.judgeLists()
		w.judgeJobs()
		w.judgeOrder(before)
		w.judgeReturning()
	}
	w.measure(w.now, false)
}

// next returns when, after a time, something happens that an outsider can foresee.
func (w *world) next(after, until int64) int64 {
	soonest := func(times ...int64) {
		for _, at := range times {
			if at > after {
				until = min(until, at)
			}
		}
	}
	if len(w.programs) > 0 || len(w.seen.lingering) > 0 {
		for _, l := range w.licenses {
			soonest(l.StartMillis, l.end(), w.graceEnd(l))
		}
		soonest(w.cuts...)
	}
	for _, p := range w.programs {
		switch {
		case p.granted():
			soonest(p.lease.ExpiresMillis, w.elected+p.lease.TTLMillis/3, p.lease.IssuedMillis+int64(w.metering(p.lease.ProductID).FreeMinutes)*minute)
			if p.beats() {
				soonest((after/beatEvery + 1) * beatEvery)
			}
		case !p.dead:
			soonest(p.polled + pollEvery)
		}
	}
	for _, t := range slices.Concat(w.seen.tickets, w.seen.lingering) {
		soonest(t.ExpiresMillis)
	}
	return until
}

// pass lets time pass, in which programs send heartbeats and keep their places.
func (w *world) pass(until int64) {
	for w.now < until {
		w.now = w.next(w.now, until)
		w.look()
		if w.now%beatEvery == 0 {
			w.beat(w.programs...)
			if w.judged() {
				w.judgeStaying()
			}
		}
		for _, p := range slices.Clone(w.programs) {
			if !p.granted() && !p.dead && p.polled+pollEvery <= w.now {
				w.poll(p)
			}
		}
		w.claim()
	}
}

// outage lets time pass without a leader.
func (w *world) outage(millis int64) {
	until, unsure := w.now+millis, false
	for at := w.next(w.now, until); at < until; at = w.next(at, until) {
		for _, l := range w.licenses { // nobody sees where its leases go
			unsure = unsure || at == l.StartMillis || at == l.end()
		}
		w.measure(at, unsure)
	}
	w.now = until
	w.elect()
	w.look()
	w.beat(w.programs...)
}

func (w *world) newKey(slot int) {
	k := license.Key{ID: core.KeyID(fmt.Sprintf("key-%d-%d", slot, w.step)), AppName: "App", Scopes: core.ScopeCheckout | core.ScopeReturn}
	copy(k.Hash[:], k.ID)
	w.keys[slot] = k
	do(w, license.OpKey, &license.PutKey{By: platform, Key: k})
}

// rotateKey gives a key a new secret, which its programs learn.
func (w *world) rotateKey(slot int) {
	k := &w.keys[slot]
	copy(k.Hash[20:], fmt.Sprintf("%04d", w.step))
	do(w, license.OpRotateKey, &license.RotateKey{By: platform, ID: k.ID, Hash: k.Hash})
	for _, p := range w.programs {
		if p.key == k.ID {
			p.wish.Caller.KeyHash, p.job[0].wish.Caller.KeyHash = k.Hash, k.Hash
		}
	}
}

// replaceKey revokes a key, which is the end of its programs.
func (w *world) replaceKey(slot int, release bool) {
	for _, p := range w.programs {
		if p.key == w.keys[slot].ID {
			p.dead, p.ended = true, release && !p.lease.Borrowed()
		}
	}
	do(w, license.OpRevokeKey, &license.RevokeKey{By: platform, ID: w.keys[slot].ID, ReleaseLeases: release})
	w.newKey(slot)
}

func (w *world) setTeam(users ...string) {
	w.team = users
	do(w, license.OpGroup, &license.PutGroup{By: platform, Group: license.Group{Name: "team", Users: users}})
}

func (w *world) setRules(rules license.SeatRules) {
	if w.format < 3 {
		rules.Rules = slices.DeleteFunc(slices.Clone(rules.Rules), func(r license.SeatRule) bool { return r.Overrides })
	}
	if ack := try(w, license.OpSeatRules, &license.PutSeatRules{By: platform, Rules: rules}); ack.Code != core.OK {
		w.say("refused: %s", ack.Detail)
		return
	}
	w.rules[rules.ProductID], w.sold, w.everRuled = rules, w.now+1, true
}

func (w *world) setSettings(settings license.Rules) {
	if w.format < 3 {
		settings.DenyWaiting, settings.DenyKept = false, false
	}
	w.settings = settings
	do(w, license.OpRules, &license.SetRules{By: platform, Rules: settings})
}

// endHold has the administrator end a ticket or lingering seats.
func (w *world) endHold(t license.Ticket, lingering bool) {
	if w.format < 3 {
		return
	}
	end := &license.EndHold{By: platform, Intent: t.Intent}
	if lingering {
		end = &license.EndHold{By: platform, Number: t.Number}
	}
	do(w, license.OpEndHold, end)
	w.look()
	if slices.ContainsFunc(w.seen.lingering, func(o license.Ticket) bool { return lingering && o.Number == t.Number }) ||
		!lingering && w.seen.ticket(w.byIntent[t.Intent]) != nil {
		w.broken("S4", "an administrator can't end what keeps a seat", "%+v", t)
	}
}

// clear lets the dead leases expire and the programs stop, then ends all that an administrator can end. Only borrowed seats may be left.
func (w *world) clear() {
	w.drain()
	if slices.ContainsFunc(w.programs, func(p *program) bool { return p.dead }) {
		w.pass(w.now + ttl + minute)
	}
	for _, t := range w.seen.tickets {
		w.endHold(t, false)
	}
	for _, p := range slices.Clone(w.programs) {
		if !p.lease.Borrowed() {
			w.stop(p) // a release would be forgiven like a crash
		}
		w.release(p)
	}
	for _, t := range w.seen.lingering {
		w.endHold(t, true)
	}
	for _, product := range append([]core.ProductID{"cad"}, components...) {
		w.setRules(license.SeatRules{ProductID: product})
	}
	w.look()
	for _, l := range w.seen.licenses {
		if w.format >= 3 && (l.Held+l.Reserved+l.Waiting+l.OverageInUse > 0 || l.CommitInUse != l.Borrowed) {
			w.broken("S4", "seats are kept after an administrator has ended everything", "%+v", l)
		}
	}
}
