package tenant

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

// asker is who wants seats, or has them.
type asker struct {
	key                 *keys.Key
	user, host, project string // in lower case

	version string // of the application; empty: any
	// products are those that it would take, in order, if one of them has a weight; nil: it takes a pool's own.
	products []string

	sent, sentHost, sentProject string // the same, as they were sent
}

func newAsker(k *keys.Key, user, host, project string) *asker {
	a := &asker{key: k, sent: user, sentHost: host, sentProject: project}
	a.lower()
	return a
}

func (a *asker) lower() {
	a.user, a.host, a.project = core.LowerName(a.sent), core.LowerName(strings.TrimSuffix(a.sentHost, ".")), core.LowerName(a.sentProject)
}

// asker is small enough to be inlined, so that what is not kept needs no allocation.
func (l *lease) asker() *asker { return l.describe(new(asker)) }

func (l *lease) describe(a *asker) *asker {
	if *a = (asker{key: l.key, version: l.version(), sent: l.user, sentHost: l.hostname}); l.extra != nil {
		if a.sentProject = l.extra.Project; l.extra.Weighed != nil {
			a.products = []string{l.extra.Weighed.Product}
		}
	}
	a.lower()
	return a
}

func (a *asker) trait(t license.Trait) string {
	switch t {
	case license.TraitUser:
		return a.user
	case license.TraitHost:
		return a.host
	case license.TraitProject:
		return a.project
	case license.TraitKey:
		return string(a.key.ID)
	default:
		return ""
	}
}

// productRules are a product's seat rules in memory.
type productRules struct {
	license.SeatRules
	number        uint64
	reserves      []uint32 // indexes of the reservations
	closed        bool     // it has a rule that includes
	counts        bool     // it has a reservation or a limit
	reservedSeats int64
	restricted    []string // the groups that a rule takes something from

	// The indexes of the rules by whom they name, so that a checkout needn't read a thousand rules for others. Those in
	// tried name groups, patterns or everybody.
	naming map[ruleSubject][]uint32
	tried  []ruleSubject
	// Of the rules that take from users: their indexes by the digest of whom they name, and their patterns.
	restricting  map[uint64][]uint32
	userPatterns []string

	// Only the rules of a pool with weights have these, see weight_rules.go.
	components []component   // in order of product
	costliest  *productRules // of those
}

// ruleSubject is whom a rule names.
type ruleSubject struct {
	by   license.Trait
	name string
}

func newProductRules(r *license.SeatRules, number uint64) *productRules {
	p := &productRules{SeatRules: *r, number: number, reservedSeats: reservedBy(r), naming: make(map[ruleSubject][]uint32)}
	for i := range p.Rules {
		s := ruleSubject{p.Rules[i].By, p.Rules[i].Name}
		if p.naming[s] == nil && (s.by == "" || s.by == license.TraitGroup || strings.Contains(s.name, "*")) {
			p.tried = append(p.tried, s)
		}
		p.naming[s] = append(p.naming[s], uint32(i))
		if p.Rules[i].Kind == license.RuleReserve {
			p.reserves = append(p.reserves, uint32(i))
		}
		if s.by == license.TraitGroup && restricts(&p.Rules[i]) {
			p.restricted = append(p.restricted, s.name)
		}
		if s.by == license.TraitUser && restricts(&p.Rules[i]) {
			entry := digest(s.name)
			if container.Set(&p.restricting, entry, append(p.restricting[entry], uint32(i))); strings.Contains(s.name, "*") {
				p.userPatterns = append(p.userPatterns, s.name)
			}
		}
		p.counts = p.counts || countsSeats(&p.Rules[i])
		p.closed = p.closed || p.Rules[i].Kind == license.RuleInclude
	}
	return p
}

func restricts(r *license.SeatRule) bool {
	return r.Kind == license.RuleExclude || r.Kind == license.RuleMax || r.Kind == license.RulePriority && r.Number < 0
}

func countsSeats(r *license.SeatRule) bool {
	return r.Kind == license.RuleReserve || r.Kind == license.RuleMax
}

// countsLike reports whether tallies by other rules mean the same by these, whatever their numbers of seats.
func (p *productRules) countsLike(other *productRules) bool {
	at := func(p *productRules, i int) (r license.SeatRule) {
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

// cost returns the effort of finding out what the rules say about somebody.
func (p *productRules) cost(t *tenant) int {
	tried := len(p.tried)
	for _, s := range p.tried {
		if g := t.seats.groups[s.name]; g != nil && s.by == license.TraitGroup {
			tried += g.patterns()
		}
	}
	if p.costliest != nil {
		return tried*patternCost + p.costliest.cost(t)
	}
	return tried * patternCost
}

// fit is what a product's rules say about an asker.
type fit struct {
	refusal  string // the Reason why the product is closed to it; empty: it is not
	reserves []uint32
	limits   []tallyKey
	priority int64

	// What the limits of a product with a weight count.
	units    int64  // its weight
	count    int64  // its seats; 0: as many as the units make
	shareKey string // of the leases that it shares with
}

// about returns the indexes of the rules that name an asker, in order, and those of them that only may.
func (p *productRules) about(in *pool, a *asker) (rules, doubtful []uint32) {
	if len(p.Rules) == 0 {
		return nil, nil
	}
	for _, by := range [...]license.Trait{license.TraitUser, license.TraitHost, license.TraitProject, license.TraitKey} {
		if name := a.trait(by); name != "" && !strings.Contains(name, "*") {
			rules = append(rules, p.naming[ruleSubject{by, name}]...)
		}
	}
	for _, s := range p.tried {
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

// fit applies the rules to an asker of a pool. A rule that only may name it takes all that it would, and gives nothing.
func (p *productRules) fit(in *pool, a *asker) (f fit) {
	if in.tenant.users.Barred(a.user) {
		f.refusal = core.WhyPersonLeft.Text()
	}
	included, ranked, overridden, lowest := !p.closed, false, false, int64(math.MaxInt64)
	rules, doubtful := p.about(in, a)
	for _, i := range rules {
		r := &p.Rules[i]
		_, doubt := slices.BinarySearch(doubtful, i)
		switch {
		case r.Kind == license.RuleMax:
			overridden = overridden || r.Overrides && !doubt
			if name := a.trait(r.Per); name != "" || r.Per != license.TraitProject { // without a project, it is in none
				f.limits = append(f.limits, tallyKey{i, name})
			}
		case r.Kind == license.RuleExclude && doubt && r.By == license.TraitGroup && in.names(ruleSubject{r.By, r.Name}, a) == users.Doubtful:
			f.refusal = cmp.Or(f.refusal, core.WhyMaybeExcluded.Text(r.Name))
		case r.Kind == license.RuleExclude:
			f.refusal = core.WhyExcluded.Text(r.By, r.Name)
		case r.Kind == license.RulePriority && !ranked:
			lowest, ranked = min(lowest, r.Number), !doubt
		case r.Kind == license.RuleReserve && !doubt:
			f.reserves = append(f.reserves, i)
		case r.Kind == license.RuleInclude && !doubt:
			included = true
		}
	}
	if f.priority = lowest; !ranked {
		f.priority = min(lowest, 0)
	}
	if overridden {
		f.limits = slices.DeleteFunc(f.limits, func(limit tallyKey) bool { return p.Rules[limit.rule].Per != "" && !p.Rules[limit.rule].Overrides })
	}
	if !included && f.refusal == "" {
		f.refusal = core.WhyNotIncluded.Text()
	}
	if p.components != nil {
		p.fitComponent(in, a, &f)
	}
	return f
}

// names returns whether an asker is, or belongs to, a rule's subject.
func (p *pool) names(s ruleSubject, a *asker) users.Membership {
	var inside bool
	switch t := p.tenant; s.by {
	case "":
		inside = true
	case license.TraitGroup:
		g := t.seats.groups[s.name]
		if inside = g != nil && g.lists(a); g == nil || inside {
			break
		}
		if p.pooled {
			return t.users.Membership(a.user, g.SSOGroups)
		}
		inside = strings.Contains(a.user, "@") && t.users.InSSOGroup(a.user, g.SSOGroups)
	default:
		inside = matches(s.name, a.trait(s.by))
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
		if part, pattern, more = strings.Cut(pattern, "*"); !more {
			return strings.HasSuffix(rest, part)
		}
		if _, rest, fits = strings.Cut(rest, part); !fits {
			return false
		}
	}
}

// lists reports whether the group has an asker without the word of the provider.
func (g *group) lists(a *asker) bool {
	if g.users.has(a.user) || g.hosts.has(a.host) {
		return true
	}
	at := strings.LastIndexByte(a.user, '@')
	if at < 0 {
		return false
	}
	for domain, more := a.user[at+1:], true; more; _, domain, more = strings.Cut(domain, ".") {
		if g.domains.plain[domain] {
			return true
		}
	}
	return false
}

// nameSet looks up plain names, and tries patterns one by one.
type nameSet struct {
	plain    map[string]bool
	patterns []string
}

func (s *nameSet) has(name string) bool {
	return s.plain[name] || slices.ContainsFunc(s.patterns, func(pattern string) bool { return matches(pattern, name) })
}

// usesSSOGroups reports whether any group takes its members from the groups of single sign-on.
func (t *tenant) usesSSOGroups() bool {
	for _, g := range t.seats.groups {
		if len(g.SSOGroups) > 0 {
			return true
		}
	}
	return false
}

// namedGroups returns the provider's groups that the tenant's own refer to.
func (t *tenant) namedGroups() (named map[string]bool) {
	for _, g := range t.seats.groups {
		for _, name := range g.SSOGroups {
			container.Set(&named, name, true)
		}
	}
	return named
}
