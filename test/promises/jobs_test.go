package promises

import (
	"fmt"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Each further product of a job is a program to the other judges. The first sends the requests, and all share its fate.

// further returns other products for a job, in any order.
func (a *author) further(first core.ProductID) (items []license.Item) {
	all := append([]core.ProductID{"cad"}, components...)
	for _, i := range a.Perm(len(all))[:1+a.IntN(2)] {
		if all[i] != first {
			items = append(items, license.Item{ProductID: all[i], Count: pick[int64](a, 1, 1, 2), Version: sometimes(a, "versions", 2, "1.0.0", "2.0.0")})
		}
	}
	return items
}

func (p *program) inJob() bool { return len(p.job) > 1 }

// divide gives a new program its parts.
func (p *program) divide() {
	job := []*program{p}
	for _, item := range p.wish.Options.With {
		part := *p
		part.name, part.wish.ProductID, part.wish.Count, part.wish.AppVersion = fmt.Sprint(p.name, "+", item.ProductID), item.ProductID, item.Count, item.Version
		part.wish.Options = &license.CheckoutOptions{Project: p.wish.Options.Project, Waits: p.wish.Options.Waits}
		job = append(job, &part)
	}
	for _, part := range job {
		part.job = job
	}
}

// anyLease returns that of one of a program's parts: a request about any is about all.
func (w *world) anyLease(p *program) core.LeaseID { return p.job[w.step%len(p.job)].lease.ID }

// end sends a request that ends a job. If it has lost a part, the request may be refused, and ends the rest all the same.
func end[P any, PM fsm.Message[P]](w *world, p *program, c license.Command[P, license.LeaseResult], payload PM) {
	r := try[P, license.LeaseResult, PM](w, c, payload)
	p.ended = r.Code != core.LeaseNotFound // after a day, the rest is left to expire
	if p.dead = p.dead || !p.ended; r.Code != core.OK && !p.lost {
		w.broken("C3", "a valid command is refused", "%T: %s %s", payload, r.Code, r.Detail)
	}
}

// judgeWhole judges the reply that grants or extends a job.
func (w *world) judgeWhole(p *program, r *license.LeaseResult) {
	if len(r.With) != len(p.job)-1 {
		w.broken("S1", "a job has only some of its products", "%s has %d further ones", p.name, len(r.With))
	}
	for i, l := range r.With {
		if part := p.job[i+1]; l.ProductID != part.wish.ProductID || l.Count != part.wish.Count || extra(&l).Job != r.Lease.ID || l.ExpiresMillis != r.Lease.ExpiresMillis {
			w.broken("S1", "a lease of a job is not what was asked for", "%s has %+v", part.name, l)
		}
	}
}

// judgeJobsHeartbeat accepts a refusal if one part gives a reason for it.
func (w *world) judgeJobsHeartbeat(p *program, r *license.LeaseResult) {
	var unfounded any
	excused := false
	for i, part := range p.job {
		if r.Code == core.OK {
			w.judgeHeartbeat(part, &license.LeaseResult{Lease: append([]license.Lease{r.Lease}, r.With...)[i]})
			continue
		}
		func() {
			defer func() {
				if b := recover(); b != nil {
					unfounded = b
				}
			}()
			w.judgeHeartbeat(part, r)
			excused = true
		}()
	}
	if _, judged := unfounded.(*breach); unfounded != nil && !(judged && excused) {
		panic(unfounded)
	}
}

// fitsAll reports whether there is surely room for all parts of a job, whichever of its pools each takes. Of those that
// have a choice, one may take what another needs, so there must be no two.
func (w *world) fitsAll(p *program, rooms []map[core.ProductID]room) bool {
	choices := 0
	for _, part := range p.job {
		if w.wants(part, "cad") > 0 && w.wants(part, "sim") > 0 {
			choices++
		}
	}
	for choice := range 1 << len(p.job) {
		pool := func(i int) core.ProductID { return products[choice>>i&1] }
		units, fits := map[core.ProductID]int64{}, choices < 2
		for i, part := range p.job {
			units[pool(i)] += w.wants(part, pool(i))
		}
		for i := range p.job {
			r := rooms[i][pool(i)]
			fits = fits && r.open && (r.committed >= units[pool(i)] || r.all >= units[pool(i)] && w.mayPay(p))
		}
		if fits {
			return true
		}
	}
	return false
}

// judgeJobs finds a deadlock: jobs wait although nobody has a seat or an offer, and one of them could be served.
func (w *world) judgeJobs() {
	v := w.seen
	if len(v.leases)+len(v.lingering) > 0 || slices.ContainsFunc(v.tickets, func(t license.Ticket) bool {
		p := w.byIntent[t.Intent]
		return t.Place == 0 || p.dead || p.polled < w.sold || !w.couldEver(p)
	}) {
		return
	}
	if len(v.tickets) > 0 {
		w.broken("S4", "all who wait block each other", "%s", v)
	}
}

// ruled reports whether any product has rules.
func (w *world) ruled() bool {
	for _, rules := range w.rules {
		if len(rules.Rules) > 0 {
			return true
		}
	}
	return false
}
