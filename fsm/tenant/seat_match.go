package tenant

import (
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
)

// asker is who wants seats, or has them.
type asker struct {
	key                 *key
	user, host, project string // in lower case

	sent, sentHost, sentProject string // the same, as they were sent
}

func newAsker(k *key, user, host, project string) *asker {
	lower := cloudlicenses.LowerName
	return &asker{k, lower(user), lower(strings.TrimSuffix(host, ".")), lower(project), user, host, project}
}

func (l *lease) asker() *asker {
	project := ""
	if l.extra != nil {
		project = l.extra.Project
	}
	return newAsker(l.key, l.user, l.hostname, project)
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
	number   uint64
	reserves []uint32 // indexes of the reservations
	closed   bool     // it has a rule that includes
}

func newProductRules(r *license.SeatRules, number uint64) *productRules {
	p := &productRules{SeatRules: *r, number: number}
	for i := range p.Rules {
		if p.Rules[i].Kind == license.RuleReserve {
			p.reserves = append(p.reserves, uint32(i))
		}
		p.closed = p.closed || p.Rules[i].Kind == license.RuleInclude
	}
	return p
}

// fit is what a product's rules say about an asker.
type fit struct {
	refusal  string // the Reason why the product is closed to it; empty: it is not
	reserves []uint32
	limits   []tallyKey
	priority int64
}

func (p *productRules) fit(t *tenant, a *asker) (f fit) {
	included, ranked := !p.closed, false
	for i := range p.Rules {
		r := &p.Rules[i]
		if !t.names(r, a) {
			continue
		}
		switch r.Kind {
		case license.RuleReserve:
			f.reserves = append(f.reserves, uint32(i))
		case license.RuleMax:
			if name := a.trait(r.Per); name != "" || r.Per != license.TraitProject { // without a project, it is in none
				f.limits = append(f.limits, tallyKey{uint32(i), name})
			}
		case license.RuleInclude:
			included = true
		case license.RuleExclude:
			f.refusal = cloudlicenses.WhyExcluded.Text(r.By, r.Name)
		case license.RulePriority:
			if !ranked {
				f.priority, ranked = r.Number, true
			}
		}
	}
	if !included && f.refusal == "" {
		f.refusal = cloudlicenses.WhyNotIncluded.Text()
	}
	return f
}

// names reports whether a rule is about an asker.
func (t *tenant) names(r *license.SeatRule, a *asker) bool {
	switch r.By {
	case "":
		return true
	case license.TraitGroup:
		g := t.seats.groups[r.Name]
		return g != nil && g.has(t, a)
	default:
		return matches(r.Name, a.trait(r.By))
	}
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

// group is a license.Group in memory.
type group struct {
	license.Group
	number       uint64
	users, hosts nameSet
}

func newGroup(g *license.Group, number uint64) *group {
	return &group{*g, number, newNameSet(g.Users), newNameSet(g.Hosts)}
}

func (g *group) has(t *tenant, a *asker) bool {
	if g.users.has(a.user) || g.hosts.has(a.host) {
		return true
	}
	at := strings.LastIndexByte(a.user, '@')
	if at < 0 {
		return false
	}
	for domain, more := a.user[at+1:], true; more; _, domain, more = strings.Cut(domain, ".") {
		if slices.Contains(g.EmailDomains, domain) {
			return true
		}
	}
	u := t.users.byEmail[a.user]
	return u != nil && u.User.SSO && u.User.Status != cloudlicenses.UserDisabled && slices.ContainsFunc(g.SSOGroups, func(name string) bool {
		_, found := slices.BinarySearch(u.Groups, name)
		return found
	})
}

// nameSet looks up plain names, and tries patterns one by one.
type nameSet struct {
	plain    map[string]bool
	patterns []string
}

func newNameSet(names []string) (s nameSet) {
	for _, name := range names {
		if strings.Contains(name, "*") {
			s.patterns = append(s.patterns, name)
		} else {
			setIn(&s.plain, name, true)
		}
	}
	return s
}

func (s *nameSet) has(name string) bool {
	return s.plain[name] || slices.ContainsFunc(s.patterns, func(pattern string) bool { return matches(pattern, name) })
}
