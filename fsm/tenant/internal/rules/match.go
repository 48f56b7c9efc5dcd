package rules

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/users"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Requester is who wants seats, or has them.
type Requester struct {
	Key                 *keys.Key
	User, Host, Project string // in lower case

	Version string // of the application; empty: any
	// Products are those that it would take, in order, if one of them has a weight; nil: it takes a pool's own.
	Products []string

	Sent, SentHost, SentProject string // the same, as they were sent
}

func NewRequester(k *keys.Key, user, host, project string) *Requester {
	a := &Requester{Key: k, Sent: user, SentHost: host, SentProject: project}
	a.Lower()
	return a
}

func (a *Requester) Lower() {
	a.User, a.Host, a.Project = core.LowerName(a.Sent), core.LowerName(strings.TrimSuffix(a.SentHost, ".")), core.LowerName(a.SentProject)
}

func (a *Requester) trait(t license.Trait) string {
	switch t {
	case license.TraitUser:
		return a.User
	case license.TraitHost:
		return a.Host
	case license.TraitProject:
		return a.Project
	case license.TraitKey:
		return string(a.Key.ID)
	default:
		return ""
	}
}

// Set are a product's seat rules in memory.
type Set struct {
	license.SeatRules
	Number        uint64
	Reserves      []uint32 // indexes of the reservations
	Closed        bool     // it has a rule that includes
	Counts        bool     // it has a reservation or a limit
	ReservedSeats int64
	restricted    []string // the groups that a rule takes something from

	// The indexes of the rules by whom they name, so that a checkout needn't read a thousand rules for others. Those in
	// tried name groups, patterns or everybody.
	naming map[Subject][]uint32
	Tried  []Subject
	// Of the rules that take from users: their indexes by the digest of whom they name, and their patterns.
	restricting  map[uint64][]uint32
	userPatterns []string

	// Only the rules of a pool with weights have these, see weight_rules.go.
	Components []Component // in order of product
	costliest  *Set        // of those
}

// Subject is whom a rule names.
type Subject struct {
	By   license.Trait
	Name string
}

func NewSet(r *license.SeatRules, number uint64) *Set {
	p := &Set{SeatRules: *r, Number: number, ReservedSeats: ReservedBy(r), naming: make(map[Subject][]uint32)}
	for i := range p.Rules {
		s := Subject{p.Rules[i].By, p.Rules[i].Name}
		if p.naming[s] == nil && (s.By == "" || s.By == license.TraitGroup || strings.Contains(s.Name, "*")) {
			p.Tried = append(p.Tried, s)
		}
		p.naming[s] = append(p.naming[s], uint32(i))
		if p.Rules[i].Kind == license.RuleReserve {
			p.Reserves = append(p.Reserves, uint32(i))
		}
		if s.By == license.TraitGroup && Restricts(&p.Rules[i]) {
			p.restricted = append(p.restricted, s.Name)
		}
		if s.By == license.TraitUser && Restricts(&p.Rules[i]) {
			entry := digest(s.Name)
			container.Set(&p.restricting, entry, append(p.restricting[entry], uint32(i)))
			if strings.Contains(s.Name, "*") {
				p.userPatterns = append(p.userPatterns, s.Name)
			}
		}
		p.Counts = p.Counts || countsSeats(&p.Rules[i])
		p.Closed = p.Closed || p.Rules[i].Kind == license.RuleInclude
	}
	return p
}

func Restricts(r *license.SeatRule) bool {
	return r.Kind == license.RuleExclude || r.Kind == license.RuleMax || r.Kind == license.RulePriority && r.Number < 0
}

func countsSeats(r *license.SeatRule) bool {
	return r.Kind == license.RuleReserve || r.Kind == license.RuleMax
}

// CountsLike reports whether rule uses by other rules mean the same by these, whatever their numbers of seats.
func (p *Set) CountsLike(other *Set) bool {
	at := func(p *Set, i int) (r license.SeatRule) {
		if i < len(p.Rules) && countsSeats(&p.Rules[i]) {
			r = p.Rules[i]
			r.Number = 0
		}
		return r
	}
	for i := range max(len(p.Rules), len(other.Rules)) {
		if at(p, i) != at(other, i) {
			return false
		}
	}
	return p.componentsCountLike(other)
}

// Cost returns how many rules and patterns have to be tried on somebody, each for one unit of the work budget.
func (p *Set) Cost(t *Book) int {
	tried := len(p.Tried)
	for _, s := range p.Tried {
		if g := t.Groups[s.Name]; g != nil && s.By == license.TraitGroup {
			tried += g.patterns()
		}
	}
	if p.costliest != nil {
		return tried + p.costliest.Cost(t)
	}
	return tried
}

// Match is what a product's rules say about a requester.
type Match struct {
	Refusal  string // the Reason why the product is closed to it; empty: it is not
	Reserves []uint32
	Limits   []Limit
	Priority int64

	// What the limits of a product with a weight count.
	Units    int64  // its weight
	Count    int64  // its seats; 0: as many as the units make
	ShareKey string // of the leases that it shares with
}

// About returns the indexes of the rules that name a requester, in order, and those of them that only may.
func (p *Set) About(in Scope, a *Requester) (rules, doubtful []uint32) {
	if len(p.Rules) == 0 {
		return nil, nil
	}
	for _, by := range [...]license.Trait{license.TraitUser, license.TraitHost, license.TraitProject, license.TraitKey} {
		if name := a.trait(by); name != "" && !strings.Contains(name, "*") {
			rules = append(rules, p.naming[Subject{by, name}]...)
		}
	}
	for _, s := range p.Tried {
		m := in.names(s, a)
		if m != users.Outside {
			rules = append(rules, p.naming[s]...)
		}
		if m == users.Doubtful {
			doubtful = append(doubtful, p.naming[s]...)
		}
	}
	slices.Sort(rules)
	if more := p.byAlias(in, a); more != nil {
		more = slices.DeleteFunc(more, func(i uint32) bool { _, named := slices.BinarySearch(rules, i); return named })
		rules, doubtful = append(rules, more...), append(doubtful, more...)
		slices.Sort(rules)
		rules = slices.Compact(rules)
	}
	slices.Sort(doubtful)
	return rules, doubtful
}

// Match applies the rules to a requester of a pool. A rule that only may name it takes all that it would, and gives nothing.
func (p *Set) Match(in Scope, a *Requester) (f Match) {
	if in.People.Barred(a.User) {
		f.Refusal = core.WhyPersonLeft.Text()
	}
	included, ranked, overridden, lowest := !p.Closed, false, false, int64(math.MaxInt64)
	rules, doubtful := p.About(in, a)
	for _, i := range rules {
		r := &p.Rules[i]
		_, doubt := slices.BinarySearch(doubtful, i)
		switch {
		case r.Kind == license.RuleMax:
			overridden = overridden || r.Overrides && !doubt
			if name := a.trait(r.Per); name != "" || r.Per != license.TraitProject { // without a project, it is in none
				f.Limits = append(f.Limits, Limit{i, name})
			}
		case r.Kind == license.RuleExclude && doubt && r.By == license.TraitGroup && in.names(Subject{r.By, r.Name}, a) == users.Doubtful:
			f.Refusal = cmp.Or(f.Refusal, core.WhyMaybeExcluded.Text(r.Name))
		case r.Kind == license.RuleExclude:
			f.Refusal = core.WhyExcluded.Text(r.By, r.Name)
		case r.Kind == license.RulePriority && !ranked:
			lowest, ranked = min(lowest, r.Number), !doubt
		case r.Kind == license.RuleReserve && !doubt:
			f.Reserves = append(f.Reserves, i)
		case r.Kind == license.RuleInclude && !doubt:
			included = true
		}
	}
	f.Priority = lowest
	if !ranked {
		f.Priority = min(lowest, 0)
	}
	if overridden {
		f.Limits = slices.DeleteFunc(f.Limits, func(limit Limit) bool { return p.Rules[limit.Rule].Per != "" && !p.Rules[limit.Rule].Overrides })
	}
	if !included && f.Refusal == "" {
		f.Refusal = core.WhyNotIncluded.Text()
	}
	return f
}

// names returns whether a requester is, or belongs to, a rule's subject.
func (t Scope) names(s Subject, a *Requester) users.Membership {
	var inside bool
	switch s.By {
	case "":
		inside = true
	case license.TraitGroup:
		g := t.Groups[s.Name]
		inside = g != nil && g.lists(a)
		if g == nil || inside {
			break
		}
		if t.Pooled {
			return t.People.Membership(a.User, g.SSOGroups)
		}
		inside = strings.Contains(a.User, "@") && t.People.InSSOGroup(a.User, g.SSOGroups)
	default:
		inside = matches(s.Name, a.trait(s.By))
	}
	if inside {
		return users.Inside
	}
	return users.Outside
}

// matches reports whether a name fits a pattern in which * stands for any text. No pattern fits a name
// that is missing.
func matches(pattern, name string) bool {
	first, pattern, more := strings.Cut(pattern, "*")
	rest, fits := strings.CutPrefix(name, first)
	if !fits || name == "" || !more {
		return fits && name != "" && rest == ""
	}
	for {
		var part string
		part, pattern, more = strings.Cut(pattern, "*")
		if !more {
			return strings.HasSuffix(rest, part)
		}
		_, rest, fits = strings.Cut(rest, part)
		if !fits {
			return false
		}
	}
}

type Limit struct {
	Rule uint32
	Name string
}

var None = &Set{}

func ReservedBy(r *license.SeatRules) (seats int64) {
	for i := range r.Rules {
		if r.Rules[i].Kind == license.RuleReserve {
			seats += r.Rules[i].Number
		}
	}
	return seats
}

// IncludesMachines reports whether a rule may include a checkout for something else than its user.
func (p *Set) IncludesMachines(t *Book) bool {
	return slices.ContainsFunc(p.Rules, func(r license.SeatRule) bool {
		if r.Kind != license.RuleInclude || r.By != license.TraitGroup {
			return r.Kind == license.RuleInclude && r.By != license.TraitUser
		}
		g := t.Groups[r.Name]
		return g != nil && len(g.hosts.Plain)+len(g.hosts.patterns) > 0
	})
}
