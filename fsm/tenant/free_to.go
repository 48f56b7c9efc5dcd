package tenant

import (
	"math"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// maxRulesShown bounds the rules that a user is shown of a license.
const maxRulesShown = 20

// maxRulesTried bounds the rules of products with a weight that one read tries.
const maxRulesTried = 10_000

// behindAll is the position of a checkout that does not wait.
var behindAll = position{math.MinInt64, math.MaxUint64}

// freeTo returns what a user could check out of a license under their address, and by which rules. It knows
// no host, project or key, so rules about those neither give nor take.
func (s *state) freeTo(l *supply, id core.UserID, effort *int) license.FreeSeats {
	p, set, a := l.pool, rules.None, rules.NewRequester(&keys.Key{}, "", "", "")
	if u := l.tenant.users.ByID(id); u != nil { // no rule names a service account
		set, a = p.rules(), rules.NewRequester(a.Key, u.Email, "", "")
	}
	f := set.Match(p.scope(), a)
	f.Limits = slices.DeleteFunc(f.Limits, func(limit rules.Limit) bool {
		per := set.Rule(limit.Rule).Per
		return per != "" && per != license.TraitUser
	})
	var own []*hold
	if p.seating != nil {
		own = p.seating.lingeringFor(a.User, &f)
	}
	free := s.freeBy(l, id, &f, own)
	free.Units = p.hasWeights()
	naming, doubtful := set.About(p.scope(), a)
	naming = slices.DeleteFunc(naming, func(i uint32) bool {
		_, doubt := slices.BinarySearch(doubtful, i)
		return doubt && !rules.Restricts(&set.Rules[i])
	})
	for _, i := range naming[:min(len(naming), maxRulesShown)] {
		free.Rules = append(free.Rules, set.Rules[i])
	}
	if free.Refusal, free.Detail = s.closedTo(l, a, &f, own); free.Refusal != core.OK {
		free.Commit, free.Overage = 0, 0
		return free
	}
	free.Closed = p.closedProducts(set, a, effort)
	for _, limit := range f.Limits {
		room := p.seating.roomUnder(limit) - p.keptForJob(limit, &behindAll)
		for _, h := range own {
			room += h.Commit + h.Overage
		}
		if free.Room == 0 || room < free.Room {
			free.Room = max(0, room)
		}
		free.Commit = max(0, min(free.Commit, room))
		free.Overage = max(0, min(free.Overage, room-free.Commit))
	}
	return free
}

// closedTo returns the refusal that an asker gets of a license, whatever is free.
func (s *state) closedTo(l *supply, a *rules.Requester, f *rules.Match, own []*hold) (core.Code, string) {
	p := l.pool
	if !l.inForce(s.Now) {
		return core.LicenseNotActive, l.whyInactive(s.Now)
	}
	if code, detail := l.tenant.refuseStanding(); code != core.OK {
		return code, detail
	}
	switch {
	case f.Refusal != "" && (f.Refusal != core.WhyNotIncluded.Text() || !p.rules().IncludesMachines(&p.tenant.rules)):
		return core.SeatNotAllowed, f.Refusal
	case p.seating == nil || a.User == "":
		return core.OK, ""
	case !l.admits(a.User):
		return core.SeatNotAllowed, core.WhyNotNamed.Text(p.places())
	}
	if _, detail := p.overLimit(f, own, 1, &ahead{behind: &behindAll}); detail != "" {
		return core.SeatLimitReached, detail
	}
	return core.OK, ""
}

// closedProducts returns the products with a weight whose rules refuse an asker, who may still check out the pool's own.
// Once the effort is spent, the rest count as open.
func (p *pool) closedProducts(rules *rules.Set, a *rules.Requester, effort *int) (closed []core.ProductID) {
	for _, c := range rules.Components {
		if *effort -= 1 + len(c.Rules); *effort < 0 {
			break
		}
		if its := c.Match(p.scope(), a).Refusal; its != "" && (its != core.WhyNotIncluded.Text() || !c.IncludesMachines(&p.tenant.rules)) {
			closed = append(closed, c.ProductID)
		}
	}
	return closed
}

// hasWeights reports whether the seats of a pool are units.
func (p *pool) hasWeights() bool {
	return len(p.lead.weights) > 0 || slices.ContainsFunc(p.force, func(l *supply) bool { return len(l.weights) > 0 })
}
