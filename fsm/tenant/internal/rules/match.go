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

// Requester identifies who requests or holds seats.
type Requester struct {
	Key                 *keys.Key
	User, Host, Project string // in lower case

	Person  string // what User's seats are counted under: see people.Person.Key
	Version string // of the application; empty: any
	// Products lists the acceptable products in order, if one of them has a weight; nil: only the pool's own product.
	Products []string

	Sent, SentHost, SentProject string // User, Host and Project as they were sent
}

// NewRequester returns a requester with its names normalized for matching. An empty person is the user.
func NewRequester(k *keys.Key, user, person, host, project string) *Requester {
	a := &Requester{Key: k, Person: person, Sent: user, SentHost: host, SentProject: project}
	a.Lower()
	return a
}

// Lower sets User, Host and Project to the sent names in lower case, without the host's trailing dot.
func (a *Requester) Lower() {
	a.User, a.Host, a.Project = core.LowerName(a.Sent), core.LowerName(strings.TrimSuffix(a.SentHost, ".")), core.LowerName(a.SentProject)
	a.Person = cmp.Or(a.Person, a.User)
}

// OtherPerson returns Person as it is stored: empty if it is User.
func (a *Requester) OtherPerson() string {
	if a.Person == a.User {
		return ""
	}
	return a.Person
}

// countedAs returns the name of a requester's counter in a limit for each user, host, project or key.
func (a *Requester) countedAs(t license.Trait) string {
	if t == license.TraitUser {
		return a.Person
	}
	return a.trait(t)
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

// Set holds a product's seat rules, indexed for matching.
type Set struct {
	license.SeatRules
	Number        uint64
	Reserves      []uint32 // indexes of the reservations
	Closed        bool     // it has an include rule for the whole product
	Counts        bool     // it has a reservation or a limit
	ReservedSeats int64
	restricted    []string // the groups that a rule restricts

	Lists map[core.LicenseID]*List // of the licenses that have include rules of their own

	// naming holds the indexes of the rules by subject, so that a checkout does not read the rules for others. Tried lists
	// the subjects that must be tested one by one: groups, patterns and everybody.
	naming map[Subject][]uint32
	Tried  []Subject
	// The indexes of the rules for full hostnames, by short name.
	fullHosts map[string][]uint32
	// For the rules that restrict users: their indexes by the digest of their subject, and their patterns.
	restricting  map[uint64][]uint32
	userPatterns []string

	// Only the rules of a pool with weights have these, see components.go.
	Components []Component // in order of product
	costliest  *Set        // the component with the most subjects in Tried
}

// Subject is whom a rule names.
type Subject struct {
	By   license.Trait
	Name string
}

// NewSet indexes a product's seat rules.
func NewSet(r *license.SeatRules, number uint64) *Set {
	p := &Set{SeatRules: *r, Number: number, ReservedSeats: ReservedBy(r), Lists: listsOf(r), naming: make(map[Subject][]uint32)}
	for i := range p.Rules {
		s := Subject{p.Rules[i].By, p.Rules[i].Name}
		if p.naming[s] == nil && (s.By == "" || s.By == license.TraitGroup || strings.Contains(s.Name, "*")) {
			p.Tried = append(p.Tried, s)
		}
		p.naming[s] = append(p.naming[s], uint32(i))
		if short := shortName(s.Name); s.By == license.TraitHost && short != "" {
			container.Set(&p.fullHosts, short, append(p.fullHosts[short], uint32(i)))
		}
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
		p.Closed = p.Closed || p.Rules[i].Kind == license.RuleInclude && p.Rules[i].LicenseID == ""
	}
	return p
}

// Restricts reports whether a rule excludes its subject, limits its seats, or gives it a negative priority.
func Restricts(r *license.SeatRule) bool {
	return r.Kind == license.RuleExclude || r.Kind == license.RuleMax || r.Kind == license.RulePriority && r.Number < 0
}

func countsSeats(r *license.SeatRule) bool {
	return r.Kind == license.RuleReserve || r.Kind == license.RuleMax
}

// CountsLike reports whether rule usage counted under other is valid under p: their reservations and limits differ at most in their numbers of seats.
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

// Cost returns the number of subjects and patterns that a match has to test. Each costs one unit of the work budget.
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

// Match is the result of applying a product's rules to a requester.
type Match struct {
	Refusal  string // the Reason why the requester may not use the product; empty: it may
	Reserves []uint32
	Limits   []Limit
	Priority int64

	// What the limits of a product with a weight count.
	Units    int64  // its weight
	Count    int64  // its seats; 0: derived from the units
	ShareKey string // of the leases that it shares with
}

// About returns the sorted indexes of the rules that name or may name a requester. doubtful is the subset that is uncertain.
func (p *Set) About(in Scope, a *Requester) (rules, doubtful []uint32) {
	if len(p.Rules) == 0 {
		return nil, nil
	}
	for _, by := range [...]license.Trait{license.TraitUser, license.TraitHost, license.TraitProject, license.TraitKey} {
		if name := a.trait(by); name != "" && !strings.Contains(name, "*") {
			rules = append(rules, p.naming[Subject{by, name}]...)
		}
	}
	if in.shortensHosts() {
		rules = append(rules, p.byOtherHostname(a.Host)...)
	}
	other := in.aliasesOf(a)
	for _, name := range other.Same {
		if !strings.Contains(name, "*") {
			rules = append(rules, p.naming[Subject{license.TraitUser, name}]...)
		}
	}
	for _, s := range p.Tried {
		m := in.names(s, a)
		for i := 0; i < len(other.Same) && m != users.Inside; i++ {
			m = max(m, in.names(s, &Requester{Key: a.Key, User: other.Same[i]}))
		}
		if m != users.Outside {
			rules = append(rules, p.naming[s]...)
		}
		if m == users.Doubtful {
			doubtful = append(doubtful, p.naming[s]...)
		}
	}
	slices.Sort(rules)
	if len(other.Kept) > 0 {
		slices.Sort(doubtful)
		kept := p.byKeptName(in, other.Kept, without(slices.Clone(rules), doubtful))
		slices.Sort(kept)
		doubtful = without(doubtful, kept)
		rules = append(rules, kept...)
		slices.Sort(rules)
		rules = slices.Compact(rules)
	}
	if more := p.byAlias(in, a, &other); more != nil {
		more = without(more, rules)
		rules, doubtful = append(rules, more...), append(doubtful, more...)
		slices.Sort(rules)
		rules = slices.Compact(rules)
	}
	slices.Sort(doubtful)
	return rules, doubtful
}

// without removes from some indexes those that a sorted list has.
func without(indexes, sorted []uint32) []uint32 {
	return slices.DeleteFunc(indexes, func(i uint32) bool { _, found := slices.BinarySearch(sorted, i); return found })
}

// Match applies the rules to a requester. A doubtful rule imposes all of its restrictions, but grants nothing.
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
			if name := a.countedAs(r.Per); name != "" || r.Per != license.TraitProject { // a limit per project ignores a checkout without a project
				f.Limits = append(f.Limits, Limit{i, name})
			}
		case r.Kind == license.RuleExclude && doubt && r.By == license.TraitGroup && in.names(Subject{r.By, r.Name}, a) == users.Doubtful:
			f.Refusal = cmp.Or(f.Refusal, core.WhyMaybeExcluded.Text(r.Name))
		case r.Kind == license.RuleExclude && doubt:
			f.Refusal = in.orShared(a, core.WhyExcluded.Text(r.By, r.Name))
		case r.Kind == license.RuleExclude:
			f.Refusal = core.WhyExcluded.Text(r.By, r.Name)
		case r.Kind == license.RulePriority && !ranked:
			lowest, ranked = min(lowest, r.Number), !doubt
		case r.Kind == license.RuleReserve && !doubt:
			f.Reserves = append(f.Reserves, i)
		case r.Kind == license.RuleInclude && !doubt && r.LicenseID == "":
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
		f.Refusal = in.orShared(a, core.WhyNotIncluded.Text())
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
		inside = g != nil && (g.lists(a) || t.shortensHosts() && g.listsOtherHostname(a.Host))
		if g == nil || inside {
			break
		}
		if t.Pooled {
			return t.People.Membership(a.User, g.SSOGroups)
		}
		inside = strings.Contains(a.User, "@") && t.People.InSSOGroup(a.User, g.SSOGroups)
	case license.TraitHost:
		inside = matches(s.Name, a.Host) || t.shortensHosts() && matches(s.Name, shortName(a.Host))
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

// Limit identifies a counter of a max rule. Name is the user, host or project if the rule counts each separately.
type Limit struct {
	Rule uint32
	Name string
}

// None is the empty rule set. It must not be modified.
var None = &Set{}

// ReservedBy returns the total number of seats that the rules reserve.
func ReservedBy(r *license.SeatRules) (seats int64) {
	for i := range r.Rules {
		if r.Rules[i].Kind == license.RuleReserve {
			seats += r.Rules[i].Number
		}
	}
	return seats
}

// IncludesMachines reports whether an include rule may match a checkout by something other than its user.
func (p *Set) IncludesMachines(t *Book) bool {
	return slices.ContainsFunc(p.Rules, func(r license.SeatRule) bool {
		if r.LicenseID != "" {
			return false
		}
		if r.Kind != license.RuleInclude || r.By != license.TraitGroup {
			return r.Kind == license.RuleInclude && r.By != license.TraitUser
		}
		g := t.Groups[r.Name]
		return g != nil && len(g.hosts.Plain)+len(g.hosts.patterns) > 0
	})
}
