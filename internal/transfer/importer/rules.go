package importer

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// aimed is an option with the lines of a feature that it is for.
type aimed struct {
	*option
	grants []*grant
}

// applyOptions hands each option to its features.
func (r *reader) applyOptions() {
	if len(r.optionFiles) == 0 {
		r.options = slices.DeleteFunc(r.reserved, func(o *option) bool { return !o.shownBy.counts })
	}
	licensed := len(r.grants) > 0
	if !licensed {
		r.assumeFeatures()
	}
	// A pool's rules hold for all that draws on it.
	all := slices.DeleteFunc(r.sortedFeatures(), func(f *feature) bool { return len(f.grants) == 0 && len(f.drawn) > 0 })
	foreign := r.foreignFiles()
	for _, o := range r.options {
		features := all
		switch {
		case !o.all:
			if features = r.featuresNamed(o.feature); len(features) == 0 {
				r.note(o.Place, LeftOut, "no seats of %s are imported", o.feature)
				if !foreign[o.File] {
					r.plan.Strays = append(r.plan.Strays, identifier(o.feature, "product"))
				}
			}
		case foreign[o.File]:
			features = nil
			r.note(o.Place, LeftOut, "is taken for another daemon's, since its file names no feature that is imported")
		case len(all) == 0 && !licensed:
			r.note(o.Place, NotUnderstood, "%s is for all features, but the files name none: add the license file or a status report", o.keyword)
		case !licensed:
			r.note(o.Place, Differs, "%s is only for the features that the options name: add the license file or a status report", o.keyword)
		}
		for _, f := range features {
			r.aim(o, f)
		}
	}
	for _, f := range r.sortedFeatures() {
		r.joinIncludes(f)
	}
}

// assumeFeatures takes the features that options name, for lack of a license file.
func (r *reader) assumeFeatures() {
	for _, p := range r.Packed {
		r.place(&grant{name: p.Component, pack: &grant{name: p.Package}})
	}
	r.linkPools()
	for _, o := range r.options {
		if !o.all && r.packed[lower(o.feature)] == nil {
			r.feature(o.feature, o.Place)
		}
	}
}

// foreignFiles returns those of several options files that name features, but none that is imported.
func (r *reader) foreignFiles() map[string]bool {
	foreign := map[string]bool{}
	for _, o := range r.options {
		if was, seen := foreign[o.File]; !o.all && (was || !seen) {
			foreign[o.File] = len(r.optionFiles) > 1 && len(r.featuresNamed(o.feature)) == 0
		}
	}
	return foreign
}

// aim finds the lines of a feature that an option is for.
func (r *reader) aim(o *option, f *feature) {
	grants := f.reach()
	if !o.all && !strings.EqualFold(o.feature, f.name) { // it names a package
		grants = slices.DeleteFunc(grants, func(g *grant) bool { return g.pack == nil || !strings.EqualFold(g.pack.name, o.feature) })
		if f.component == nil && len(grants) == len(f.reach()) {
			r.note(o.Place, Differs, "is for all seats of %s, since the tenant has those of its packages in one pool", f.name)
		}
	}
	switch {
	case o.attribute == "":
	case len(grants) == 0 || grants[0].origin != fromLicense:
		r.note(o.Place, Differs, "is for all seats of %s: without the license file, %s selects no pool", f.name, brief(o.attribute))
	default:
		if grants = slices.DeleteFunc(grants, func(g *grant) bool { return !o.selects(g) }); len(grants) == 0 {
			r.note(o.Place, LeftOut, "no line of %s has %s=%s", f.name, brief(o.attribute), brief(o.value))
			return
		}
	}
	if len(f.drawn) == 0 {
		r.record(o, f, grants)
	} else {
		r.aimAtPools(o, f, grants)
	}
}

// aimAtPools hands on an option for a feature with weights. Its own rules hold across all of its pools, so what is for
// some of them, or depends on a pool's licenses, goes to its pools in packages, which serve nothing else.
func (r *reader) aimAtPools(o *option, f *feature, grants []*grant) {
	pools := poolsOf(grants)
	packed := slices.DeleteFunc(slices.Clone(pools), func(p *feature) bool { return p.component == nil })
	to := []*feature{f}
	switch {
	case !o.who && o.kind != setIdle:
		if to = packed; slices.Contains(pools, f) {
			to = append(to, f)
		}
		if len(to) < len(pools) && !o.all {
			r.note(o.Place, NoCounterpart, "%s is for a whole pool, so it does nothing where %s draws on a suite or on tokens", o.keyword, f.name)
		}
	case o.kind == ruleReserve && len(packed) > 0 && len(poolsOf(f.reach())) > 1:
		if to = packed[:1]; len(pools) > 1 {
			r.note(o.Place, Differs, "%s has several pools: the seats are kept in that of the package %s", f.name, packed[0].pack)
		}
	case len(grants) < len(f.reach()) && len(packed) == len(pools):
		to = packed
	}
	if len(to) > 1 && !o.exempts() && slices.Contains([]optionKind{ruleReserve, ruleMax, setLowWater, setRoamCount, setOverdraft}, o.kind) {
		r.note(o.Place, Differs, "%s counts in each of the %d pools of %s", o.keyword, len(to), f.name)
	}
	for _, p := range to {
		r.record(o, p, slices.DeleteFunc(slices.Clone(grants), func(g *grant) bool { return g.pool != p && (p != f || o.kind == setLinger || o.kind == setBorrowHours) }))
	}
}

// record gives a feature an option that is for some of the lines in its reach.
func (r *reader) record(o *option, f *feature, grants []*grant) {
	if o.kind >= setLinger && (len(grants) == 0 || len(r.grants) == 0) {
		r.note(o.Place, NoCounterpart, "%s is a term of the license: it needs the license file, and the vendor's key", o.keyword)
		return
	}
	if o.kind == setLinger || o.kind == setBorrowHours {
		for _, g := range grants {
			if o.kind == setLinger {
				g.linger = o
			} else {
				g.borrow = o
			}
		}
		return
	}
	if len(grants) < len(f.reach()) && (o.kind == ruleReserve || o.kind >= rulePriority) {
		r.note(o.Place, Differs, "is for all seats of %s, whose pools become one", f.name)
	}
	switch last := f.settings[o.kind]; {
	case o.who:
		f.rules = append(f.rules, aimed{o, grants})
	case last == nil || last.all || !o.all:
		f.settings[o.kind] = o
	}
	if o.kind == setIdle {
		r.note(o.Place, Differs, "%s: an idle seat is taken back only when somebody waits for it", o.keyword)
	}
}

// joinIncludes makes one list of a feature's includes and those of its pools, or a checkout would have to be on both.
func (r *reader) joinIncludes(f *feature) {
	isInclude := func(a aimed) bool { return a.kind == ruleInclude }
	own, pools := slices.DeleteFunc(slices.Clone(f.rules), func(a aimed) bool { return !isInclude(a) }), poolsOf(f.drawn)
	listed := slices.DeleteFunc(slices.Clone(pools), func(p *feature) bool { return !slices.ContainsFunc(p.rules, isInclude) })
	if len(own) == 0 || len(listed) == 0 {
		return
	}
	if len(f.grants) == 0 && !slices.ContainsFunc(pools, func(p *feature) bool { return p.component == nil }) {
		f.rules = slices.DeleteFunc(f.rules, isInclude)
		for _, a := range own {
			for _, p := range poolsOf(a.grants) {
				p.rules = append(p.rules, aimed{a.option, slices.DeleteFunc(slices.Clone(a.grants), func(g *grant) bool { return g.pool != p })})
			}
		}
		return
	}
	for _, p := range listed {
		for _, a := range p.rules {
			if isInclude(a) && a.all {
				f.rules = append(f.rules, aimed{a.option, f.reach()})
			}
		}
		for _, a := range slices.Concat(own, p.rules) {
			if isInclude(a) && !a.all {
				r.note(a.Place, Differs, "whoever uses %s with a seat of %s must be included in both", f.name, p.name)
			}
		}
	}
}

// rulesOf returns the seat rules of a feature.
func (r *reader) rulesOf(f *feature, p *Product) (rules Rules) {
	var seats int64
	if len(p.Licenses) > 0 {
		seats = SeatsOn(p.Licenses, p.Licenses[0].Start)
	}
	var reserved int64
	all, byLine := f.rules, !slices.Contains(r.Unmatched, f.name)
	if !byLine {
		all = r.withReservations(f, p)
	}
	for _, a := range all {
		ofLines := byLine && a.kind == ruleInclude && !slices.ContainsFunc(a.grants, func(g *grant) bool { return g.pool != f })
		if !r.coversAll(f, a) {
			if ofLines {
				continue
			}
			r.note(a.Place, NoCounterpart, "%s for some of the seats of %s, whose pools become one, restricts nobody; a reservation keeps seats for somebody", a.keyword, f.name)
			continue
		}
		if a.exempts() {
			continue
		}
		if a.kind == ruleInclude && !ofLines && len(a.grants) < len(f.reach()) {
			r.note(a.Place, Differs, "is for all seats of %s, whose pools become one", f.name)
		}
		for _, who := range r.whoOf(a.option) {
			r.addRule(&rules, f, a.option, who)
			if a.kind == ruleReserve {
				if reserved += a.number; seats > 0 && reserved > seats {
					r.note(a.Place, Differs, "more seats of %s are reserved than the %d that there are", f.name, seats)
				}
			}
		}
	}
	r.noteOverlaps(f)
	r.addExceptions(f, &rules)
	if o := f.settings[setIdle]; o != nil {
		rules.IdleSeconds = r.bounded(o.Place, "idle_timeout_seconds", o.number, int64(core.MaxTTL/time.Second))
	}
	rules.BorrowLowWater = r.lowWater(f, seats)
	var lists [][]Rule
	if byLine {
		lists = r.includesByLine(f, p, len(rules.Include))
	}
	if rules.count()+len(slices.Concat(lists...)) > core.MaxSeatRules {
		rules.Include, rules.Exclude = r.intoGroup(rules.Include, p.ID+"-include"), r.intoGroup(rules.Exclude, p.ID+"-exclude")
		for i := range lists {
			lists[i] = r.intoGroup(lists[i], fmt.Sprint(p.ID, "-include-", i+1))
		}
	}
	rules.Include = append(rules.Include, slices.Concat(lists...)...)
	if rules.count() > core.MaxSeatRules {
		r.note(f.rules[0].Place, NotUnderstood, "%s has more than %d rules: put users and hosts into groups", f.name, core.MaxSeatRules)
	}
	return rules
}

// includesByLine returns the include rules of each license, or nil if all are the same as the product's, which has so many.
func (r *reader) includesByLine(f *feature, p *Product, ofProduct int) (lists [][]Rule) {
	narrower := false
	for _, l := range p.Licenses {
		var own Rules
		for _, a := range f.rules {
			if a.kind == ruleInclude && slices.Contains(a.grants, l.line) && !l.OnlyWeights() {
				for _, who := range r.whoOf(a.option) {
					r.addRule(&own, f, a.option, who)
				}
			}
		}
		switch n := len(own.Include); {
		case n > 0 && n != ofProduct:
			narrower = true
		case l.Start > r.today: // or it would have the rules of a license that ends before it
			own.Include = []Rule{{User: "*"}}
		default:
			continue
		}
		for i := range own.Include {
			own.Include[i].Source, own.Include[i].Key = l.Source, l.Key
		}
		lists = append(lists, own.Include)
	}
	if !narrower {
		return nil
	}
	return lists
}

// withReservations returns the rules of an Unmatched feature. If includes are for some of its lines and leave others open, a
// reservation of those lines' seats takes their place.
func (r *reader) withReservations(f *feature, p *Product) []aimed {
	var made []aimed
	replaced, counted := map[*option]bool{}, map[*option]int64{}
	for _, g := range f.grants {
		includes := slices.DeleteFunc(slices.Clone(f.rules), func(a aimed) bool { return a.kind != ruleInclude || !slices.Contains(a.grants, g) })
		if len(includes) == 0 || len(f.drawn) > 0 || g.seats == 0 || g.start > r.today || r.coversAll(f, includes[0]) {
			continue
		}
		o := *includes[0].option
		if o.kind, o.number = ruleReserve, g.seats; len(includes) > 1 || o.byAddress() {
			if o.joined = r.groupOfAll(includes, p.ID+"-include"); o.joined == "" {
				continue
			}
		}
		for _, a := range includes {
			r.note(a.Place, Differs, "the tenant has no license of %s for %s alone, so INCLUDE only reserves %d seats: import again once it has", f.name, g.Place, g.seats)
			if replaced[a.option] = true; g.end != Forever {
				r.note(a.Place, Differs, "the reservation outlasts its line: import again after %s", g.end)
			}
		}
		for _, a := range f.rules { // a RESERVE may keep some of them already
			if a.kind == ruleReserve && slices.Contains(a.grants, g) && (len(a.grants) < len(f.grants) || a.whoType == o.whoType && a.name == o.name) {
				kept := min(a.number-counted[a.option], o.number)
				o.number, counted[a.option] = o.number-kept, counted[a.option]+kept
			}
		}
		if o.number > 0 {
			made = append(made, aimed{&o, []*grant{g}})
		}
	}
	return append(slices.DeleteFunc(slices.Clone(f.rules), func(a aimed) bool { return replaced[a.option] }), made...)
}

// groupOfAll returns a group of all whom some rules name, or "" if the files don't list them as users and hosts.
func (r *reader) groupOfAll(rules []aimed, name string) string {
	var users, hosts []string
	for _, a := range rules {
		if a.byAddress() {
			return ""
		}
		switch who := r.whoOf(a.option)[0]; {
		case who.User != "":
			users = append(users, who.User)
		case who.Host != "":
			hosts = append(hosts, who.Host)
		default:
			at := slices.IndexFunc(r.groups.defined, func(key groupKey) bool { return r.groups.get(key).Name == who.Group })
			if at < 0 {
				return ""
			}
			g := r.groups.get(r.groups.defined[at])
			users, hosts = append(users, g.Users...), append(hosts, g.Hosts...)
		}
	}
	g := r.groups.get(groupKey{name: name, file: fmt.Sprint(users, hosts)}) // one for each list
	g.Users, g.Hosts, g.Emptied = users, hosts, len(users)+len(hosts) == 0
	return g.Name
}

func (s *Rules) count() int {
	return len(s.Reserve) + len(s.Max) + len(s.Include) + len(s.Exclude) + len(s.Priority)
}

// coversAll reports whether a rule may hold for the one pool that a feature's lines become. A
// restriction of some of them must not shut anybody out of the others.
func (r *reader) coversAll(f *feature, a aimed) bool {
	if a.kind == ruleReserve || a.kind == rulePriority || len(a.grants) == len(f.reach()) {
		return true
	}
	return a.kind != ruleMax && !slices.ContainsFunc(f.reach(), func(g *grant) bool {
		return !slices.ContainsFunc(f.rules, func(b aimed) bool {
			return b.kind == a.kind && slices.Contains(b.grants, g) && (a.kind == ruleInclude || b.whoType == a.whoType && b.name == a.name)
		})
	})
}

// addRule adds a rule. Of several for the same people reservations add up; otherwise the first counts.
func (r *reader) addRule(rules *Rules, f *feature, o *option, who Who) {
	list := rules.Lists()[o.kind]
	at := slices.IndexFunc(*list, func(rule Rule) bool { return rule.Who == who })
	rule := Rule{Who: who}
	switch o.kind {
	case ruleReserve, ruleMax:
		rule.Seats = new(r.bounded(o.Place, "the number of seats", o.number, core.MaxSeats))
	case rulePriority:
		// In RLM 1 comes first, and any priority before none.
		rule.Level = new(min(core.MaxPriority+1-r.bounded(o.Place, "a priority", o.number, core.MaxPriority), core.MaxPriority))
	default:
	}
	switch {
	case at < 0:
		*list = append(*list, rule)
	case o.kind == ruleReserve:
		*(*list)[at].Seats = min(*(*list)[at].Seats+*rule.Seats, core.MaxSeats)
	case o.kind == ruleMax && *(*list)[at].Seats != *rule.Seats:
		r.note(o.Place, LeftOut, "an earlier MAX of %s counts for %s", f.name, who)
	}
}

// noteOverlaps explains rules that work together in another way here.
func (r *reader) noteOverlaps(f *feature) {
	includeAll := slices.ContainsFunc(f.rules, func(a aimed) bool { return a.kind == ruleInclude && a.all })
	for _, a := range f.rules {
		if a.kind == ruleInclude && !a.all && includeAll {
			r.note(a.Place, Differs, "INCLUDE and INCLUDEALL become one list: whoever is on either may use the product")
		}
	}
}

// addExceptions lets a higher MAX override a later one for each user, host or project, and adds the exemptions.
func (r *reader) addExceptions(f *feature, rules *Rules) {
	for _, a := range f.rules {
		if a.kind != ruleMax || !r.coversAll(f, a) {
			continue
		}
		for _, who := range r.whoOf(a.option) {
			own := slices.IndexFunc(rules.Max, func(m Rule) bool { return m.Who == who })
			each := slices.IndexFunc(rules.Max, func(m Rule) bool { return m.Per == lower(a.whoType) })
			switch {
			case a.exempts():
				r.exempt(rules, a.option, who)
			case own < 0 || each < 0 || *rules.Max[own].Seats <= *rules.Max[each].Seats || rules.Max[own].Overrides:
			case own > each:
				r.note(a.Place, LeftOut, "an earlier MAX of %s counts for %s: put exceptions before it", f.name, rules.Max[each].Who)
			default:
				rules.Max[own].Overrides = true
				for _, m := range rules.Max {
					if m.Per != "" && m.Per != lower(a.whoType) {
						r.note(a.Place, Differs, "also exempts from the limit for %s", m.Who)
					}
				}
			}
		}
	}
}

// exempt lifts somebody's own limit, and those for each user, host or project.
func (r *reader) exempt(rules *Rules, o *option, who Who) {
	rules.Max = slices.DeleteFunc(rules.Max, func(m Rule) bool { return m.Who == who })
	if slices.ContainsFunc(rules.Max, func(m Rule) bool { return m.Per == "" && !m.Exempts() }) {
		r.note(o.Place, Differs, "%s: a MAX that names them in another way, such as by a group, still applies", o.keyword)
	}
	if slices.ContainsFunc(rules.Max, func(m Rule) bool { return m.Per != "" }) {
		rules.Max = append(rules.Max, Rule{Who: who, Seats: new(int64(core.MaxSeats)), Overrides: true})
	}
}

// lowWater returns how many of so many seats can't be borrowed. RLM says how many can.
func (r *reader) lowWater(f *feature, seats int64) int64 {
	if o := f.settings[setLowWater]; o != nil {
		return r.bounded(o.Place, "borrow_lowwater", o.number, core.MaxSeats)
	}
	var floor int64
	for _, g := range f.grants {
		if most, err := parseNumber(g.attributes["MAX_ROAM_COUNT"]); err == nil && g.start <= r.today {
			floor += max(g.seats-most, 0)
			r.note(g.Place, Differs, "max_roam_count becomes borrow_lowwater, which the tenant can change")
		}
	}
	if o := f.settings[setRoamCount]; o != nil {
		if seats == 0 {
			r.note(o.Place, NoCounterpart, "ROAM_MAX_COUNT becomes borrow_lowwater only with the number of seats: add the license file or a status report")
		}
		floor = max(floor, seats-o.number)
	}
	return min(floor, seats)
}

// intoGroup replaces the rules for single users and hosts by one for a group of them.
func (r *reader) intoGroup(rules []Rule, name string) (rest []Rule) {
	var g *Group
	for _, rule := range rules {
		if rule.User == "" && rule.Host == "" || g != nil && len(g.Users)+len(g.Hosts) == core.MaxGroupEntries {
			rest = append(rest, rule)
			continue
		}
		if g == nil {
			g = r.groups.get(groupKey{name: name})
			rest = append(rest, Rule{Group: g.Name, Source: rule.Source, Key: rule.Key})
		}
		if rule.User != "" {
			g.Users = append(g.Users, rule.User)
		} else {
			g.Hosts = append(g.Hosts, rule.Host)
		}
	}
	return rest
}
