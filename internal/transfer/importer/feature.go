package importer

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// feature is what becomes a product.
type feature struct {
	name string
	at   Place // of its first mention
	// grants are the lines of its own pool, and drawn those of the pools in which it has a weight.
	grants, drawn []*grant
	// pack and component are set if it is the pool of a package's seats of a feature.
	pack      string
	component *feature
	// rules are the lines that name somebody, and settings the last line of each other kind.
	rules    []aimed
	settings map[optionKind]*option
}

func (r *reader) feature(name string, at Place) *feature {
	if r.features[lower(name)] == nil {
		r.features[lower(name)] = &feature{name: name, at: at, settings: map[optionKind]*option{}}
	}
	return r.features[lower(name)]
}

// reach returns the lines for which a feature's rules hold.
func (f *feature) reach() []*grant { return slices.Concat(f.grants, f.drawn) }

func (r *reader) sortedFeatures() (features []*feature) {
	for _, name := range slices.Sorted(maps.Keys(r.features)) {
		features = append(features, r.features[name])
	}
	return features
}

// settleGrants finds the lines that the license manager would serve, and sorts them by feature.
func (r *reader) settleGrants() {
	grants, upgrades := r.withoutCopies(r.grants), r.withoutCopies(r.upgrades)
	best := r.bestOrigins(grants)
	grants = r.withoutSuperseded(r.unpack(grants))
	first := map[string]*grant{}
	var outranked, counted []*grant
	for _, g := range grants {
		switch name := lower(g.name); {
		case g.origin < best[name]:
			outranked = append(outranked, g)
		case r.countable(g):
			if counted = append(counted, g); g.exclusive && (first[name] == nil || r.sortsBefore(g, first[name])) {
				first[name] = g
			}
		}
	}
	for _, g := range counted {
		if served := first[lower(g.name)]; g.exclusive && served != g {
			r.note(g.Place, LeftOut, "only one FEATURE line of %s counts (%s); INCREMENT lines add up", g.name, served.Place)
			r.replaced(g)
			continue
		}
		r.noteAttributes(g)
		r.place(g)
	}
	for _, u := range upgrades {
		r.upgrade(u)
	}
	for _, f := range r.sortedFeatures() {
		r.countOnce(f)
	}
	for _, t := range r.tokens {
		r.weighToken(t)
	}
	r.linkPools()
	for _, b := range r.packages {
		if !b.used {
			r.note(b.Place, LeftOut, "no FEATURE or INCREMENT line enables this PACKAGE")
		}
	}
	for _, g := range outranked {
		if f := r.features[lower(g.name)]; f != nil && g.origin == fromUsage && g.seats != r.seatsToday(f) {
			r.note(g.Place, Differs, "the server had %d seats of %s, but the other files give %d, which count", g.seats, g.name, r.seatsToday(f))
		}
	}
}

// sortsBefore reports whether FlexNet moves a FEATURE line before an earlier one. Its releases differ in how
// they order versions, but all put the newest line of a version first.
func (r *reader) sortsBefore(g, earlier *grant) bool {
	return g.File == earlier.File && decimal(g.version) == decimal(earlier.version) && g.issued > earlier.issued && g.start <= r.today
}

func (r *reader) seatsToday(f *feature) (seats int64) {
	for _, g := range f.reach() {
		if g.start <= r.today {
			seats += g.seats
		}
	}
	return seats
}

// bestOrigins returns the best origin of each feature.
func (r *reader) bestOrigins(grants []*grant) map[string]origin {
	best := map[string]origin{}
	for _, g := range grants {
		best[lower(g.name)] = max(best[lower(g.name)], g.origin)
		if b := r.packageOf(g); b != nil {
			for _, c := range b.components {
				best[lower(c.name)] = fromLicense
			}
		}
	}
	return best
}

func (r *reader) withoutCopies(grants []*grant) (once []*grant) {
	seen := map[string][]*grant{}
	for _, g := range grants {
		others := seen[g.identity]
		at := slices.IndexFunc(others, g.repeats)
		switch g.counts = at < 0; {
		case !g.counts && (g.server != others[at].server || g.seats != others[at].seats):
			r.note(g.Place, LeftOut, "is taken for the seats of %s, reported once more", others[at].Place)
		case !g.counts:
			r.note(g.Place, LeftOut, "is a copy of %s", others[at].Place)
		case len(others) > 0:
			r.note(g.Place, Differs, "adds to the seats of %s, which another server reports; if the two are one, leave a report out", others[0].Place)
		}
		if g.counts {
			seen[g.identity], once = append(others, g), append(once, g)
		}
	}
	return once
}

// packageOf returns the last PACKAGE line that a line enables, unless another supersedes it; or nil.
func (r *reader) packageOf(g *grant) (found *bundle) {
	for _, b := range r.packages {
		if g.origin == fromLicense && strings.EqualFold(b.name, g.name) && (b.version == "" || decimal(b.version) == decimal(g.version)) &&
			(found == nil || !found.supersedes || found.issued <= b.issued) {
			found = b
		}
	}
	return found
}

// unpack replaces packages by their components. A suite stays one feature, on which its components draw.
func (r *reader) unpack(grants []*grant) (unpacked []*grant) {
	for _, g := range grants {
		b := r.packageOf(g)
		switch {
		case b == nil: // the PACKAGE line of a suite may have come with an earlier order
			g.share = r.suiteShare(g, nil)
			unpacked = append(unpacked, g)
			continue
		case b.suite:
			g.share, g.weights = r.suiteShare(g, b), r.suiteWeights(b)
			unpacked = append(unpacked, g)
		default:
			for _, c := range b.components {
				part := *g
				part.pack, part.name, part.version = g, c.name, cmp.Or(c.version, g.version)
				part.seats, part.times = min(g.seats, core.MaxSeats+1)*c.times, c.times
				unpacked = append(unpacked, &part)
			}
		}
		b.used = true
	}
	return unpacked
}

// withoutSuperseded applies SUPERSEDE, SUPERSEDE_SIGN and replace: the lines that they name end when the new
// one begins.
func (r *reader) withoutSuperseded(grants []*grant) []*grant {
	byName := map[string][]*grant{}
	for _, g := range grants {
		byName[lower(g.name)] = append(byName[lower(g.name)], g)
		if g.pack != nil {
			byName[lower(g.pack.name)] = append(byName[lower(g.pack.name)], g)
		}
		if r.Dialect == RLM {
			byName["* "+lower(g.daemon)] = append(byName["* "+lower(g.daemon)], g)
		}
	}
	gone := map[*grant]bool{}
	for _, g := range grants {
		for _, old := range g.superseded(byName) {
			switch {
			case gone[old], old.origin != fromLicense:
			case g.start > max(r.today, old.start):
				if old.end >= g.start {
					old.end = addDays(g.start, -1)
					r.note(old.Place, Differs, "ends on %s, since %s supersedes it", old.end, g.Place)
				}
			default:
				gone[old] = true
				r.replaced(old)
				r.note(old.Place, LeftOut, "is superseded by %s", g.Place)
			}
		}
	}
	return slices.DeleteFunc(grants, func(g *grant) bool { return gone[g] })
}

// superseded returns the lines that g names by their signature, or by their name if they were issued earlier.
func (g *grant) superseded(byName map[string][]*grant) (lines []*grant) {
	for entry := range strings.SplitSeq(squeezed(g.attributes["SUPERSEDE_SIGN"]), ",") {
		name, signature, _ := strings.Cut(entry, ":")
		for _, old := range byName[lower(name)] {
			if signature != "" && signature == squeezed(cmp.Or(old.attributes["SIGN"], old.attributes["SIGN2"], old.attributes["KEY"])) {
				lines = append(lines, old)
			}
		}
	}
	list, supersedes := g.attributes["SUPERSEDE"]
	if replaced, ok := g.attributes["REPLACE"]; ok {
		list, supersedes = replaced, true
	}
	if !supersedes {
		return lines
	}
	for name := range strings.FieldsSeq(strings.ReplaceAll(cmp.Or(list, cmp.Or(g.pack, g).name), ",", " ")) {
		name, version, _ := strings.Cut(name, ":")
		if name == "*" { // all of its ISV
			name += " " + g.daemon
		}
		for _, old := range byName[lower(name)] {
			if old.issued < g.issued && (version == "" || decimal(version) == decimal(old.version)) {
				lines = append(lines, old)
			}
		}
	}
	return lines
}

// countable reports whether a line has seats now or later, and notes why not. It keeps tokens for later.
func (r *reader) countable(g *grant) bool {
	_, token := g.attributes["TOKEN"]
	_, metered := g.attributes["METER_COUNTER"]
	switch name := lower(g.name); {
	case g.end < r.today:
		r.note(g.Place, LeftOut, "expired on %s", g.end)
	case g.start > g.end:
		r.note(g.Place, LeftOut, "ends before it starts")
	case r.Dialect == RLM && name == "rlm_roam":
		r.roamDays[lower(g.daemon)] = cmp.Or(g.borrowHours/24, defaultRoamDays)
	case r.Dialect == RLM && strings.HasPrefix(name, "rlm_"):
		r.note(g.Place, NoCounterpart, "%s is a license for RLM itself", g.name)
	case token:
		r.tokens = append(r.tokens, g)
	case metered:
		r.note(g.Place, NoCounterpart, "meters that count down: overage is counted up, and billed")
	case g.seats == 0 && r.Uncounted == 0:
		r.note(g.Place, NoCounterpart, "uncounted: every license has a number of seats; give one with --uncounted")
	default:
		return true
	}
	return false
}

// featuresNamed returns the feature of a name, and the pools that have seats of a package of that name.
func (r *reader) featuresNamed(name string) []*feature {
	pools := r.packed[lower(name)]
	if f := r.features[lower(name)]; f != nil && !slices.Contains(pools, f) {
		return append([]*feature{f}, pools...)
	}
	return pools
}
