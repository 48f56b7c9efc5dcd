package rules

import (
	"iter"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// List holds the include rules of one license. A nil List includes everybody.
type List struct{ set *Set }

func listsOf(r *license.SeatRules) (lists map[core.LicenseID]*List) {
	var includes map[core.LicenseID][]license.SeatRule
	for _, rule := range r.Rules {
		if id := rule.LicenseID; id != "" {
			rule.LicenseID = ""
			container.Set(&includes, id, append(includes[id], rule))
		}
	}
	for id, rules := range includes {
		list := &List{NewSet(&license.SeatRules{Rules: rules}, 0)}
		if list.set.naming[Subject{license.TraitUser, "*"}] != nil {
			list = nil
		}
		container.Set(&lists, id, list)
	}
	return lists
}

// Includes reports whether a requester may have seats of the list's license.
func (l *List) Includes(in Scope, a *Requester) bool {
	return l == nil || l.set.Match(in, a).Refusal == ""
}

// ByUser reports whether the user alone decides who is included.
func (l *List) ByUser(in Scope) bool { return l == nil || !l.set.IncludesMachines(in.Book) }

// Places adds up the named places that a pool's licenses keep for others than a requester.
type Places struct {
	lists []*List
	count int
	cost  int // of matching one name
}

// Add counts the places of a license, if its list is of users and lacks the requester.
func (p *Places) Add(in Scope, a *Requester, l *List, places int) {
	if places > 0 && !l.Includes(in, a) && l.ByUser(in) {
		p.lists, p.count, p.cost = append(p.lists, l), p.count+places, p.cost+1+l.set.Cost(in.Book)
	}
}

// mostPlaceMatches bounds the work of Need. A pool that would take more keeps only seats.
const mostPlaceMatches = 10_000

// Need reports whether the licenses still need all free places of a pool that has the given named users, in any order.
func (p *Places) Need(in Scope, free int, named iter.Seq[string], size int) bool {
	if p.count < max(free, 1) || size*p.cost > mostPlaceMatches {
		return false
	}
	unfilled, a := p.count, &Requester{Key: &keys.Key{}}
	for a.User = range named {
		if slices.ContainsFunc(p.lists, func(l *List) bool { return l.Includes(in, a) }) {
			unfilled--
		}
	}
	return unfilled >= free
}

// Without returns the rules that name none of the subjects. A product or license that would lose its last include stays
// closed by one for the user nobody.
func (p *Set) Without(subjects []Subject, nobody string) []license.SeatRule {
	rest := slices.DeleteFunc(slices.Clone(p.Rules), func(r license.SeatRule) bool { return slices.Contains(subjects, Subject{r.By, r.Name}) })
	for _, was := range p.Rules {
		if was.Kind == license.RuleInclude && !slices.ContainsFunc(rest, func(r license.SeatRule) bool { return r.Kind == was.Kind && r.LicenseID == was.LicenseID }) {
			rest = append(rest, license.SeatRule{Kind: was.Kind, By: license.TraitUser, Name: nobody, LicenseID: was.LicenseID})
		}
	}
	return rest
}
