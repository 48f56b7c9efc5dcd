package importer

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// place puts a line into its pool. The seats that a package has of a component are a pool of their own, so that the
// package's rules reach no others.
func (r *reader) place(g *grant) {
	g.pool = r.feature(g.name, g.Place)
	if component := g.pool; g.pack != nil {
		if !slices.Contains(r.Merged, lower(g.name)) {
			g.pool = r.feature(g.pack.name+"/"+g.name, g.Place)
			g.pool.pack, g.pool.component = g.pack.name, component
			g.weights = []weight{{name: g.name, units: 1}}
		}
		if pools := r.packed[lower(g.pack.name)]; !slices.Contains(pools, g.pool) {
			r.packed[lower(g.pack.name)] = append(pools, g.pool)
		}
	}
	g.pool.grants = append(g.pool.grants, g)
}

// weight says that a feature takes units of a line's pool.
type weight struct {
	name, version string // "": the line's
	units         int64
	end           string // "": the line's
}

// suiteWeights returns the weights of a suite's components.
func (r *reader) suiteWeights(b *bundle) (weights []weight) {
	for _, c := range b.components {
		if c.times > 1 {
			r.note(b.Place, Differs, "a component of a suite takes one of its seats, whatever its count is")
		}
		if !strings.EqualFold(c.name, b.name) {
			weights = r.withWeight(b.Place, weights, weight{name: c.name, version: c.version, units: 1})
		}
	}
	return weights
}

// withWeight adds a weight to a line's, which have one for each product and end.
func (r *reader) withWeight(at Place, weights []weight, w weight) []weight {
	switch i := slices.IndexFunc(weights, func(o weight) bool { return strings.EqualFold(o.name, w.name) && o.end == w.end }); {
	case i < 0 && len(weights) == core.MaxWeights:
		r.note(at, NotUnderstood, "a pool serves %d products at most", core.MaxWeights)
	case i < 0:
		return append(slices.Clip(weights), w)
	case weights[i].units != w.units:
		r.note(at, NoCounterpart, "a product has one weight in a pool, and %s has the weight %d already", w.name, weights[i].units)
	case weights[i].version != "" && decimal(w.version) > decimal(weights[i].version):
		weights = slices.Clone(weights)
		weights[i] = w
	}
	return weights
}

// tokenPart matches one of the licenses that a token of RLM stands for: <product version count>.
var tokenPart = regexp.MustCompile(`< *([^\s<>]+) +(\d[\d.]*) +(\d+) *>`)

// weighToken gives the product of a token a weight in the pools that it stands for.
func (r *reader) weighToken(t *grant) {
	if t.start > r.today {
		r.note(t.Place, NoCounterpart, "a token that has not begun gets no weight: import it again from %s", t.start)
		return
	}
	if !r.weigh(t, t, 1, t.end, map[*grant]bool{}) {
		return
	}
	r.feature(t.name, t.Place)
	if t.share != core.ShareNone || t.lingerSeconds+t.borrowHours+t.namedUsers+t.beyond > 0 || t.noRoaming || len(t.texts()) > 0 {
		r.note(t.Place, Differs, "a token has the terms and options of the license that it stands for")
	}
	r.noteAttributes(t)
}

// weigh follows a token, which t takes so many times until a day, to the lines that have seats. It reports whether there are any.
func (r *reader) weigh(t, by *grant, times int64, end string, seen map[*grant]bool) (found bool) {
	seen[by] = true
	parts := tokenPart.FindAllStringSubmatch(by.attributes["TOKEN"], -1)
	if len(parts) == 0 || len(parts) != strings.Count(by.attributes["TOKEN"], "<") {
		r.note(by.Place, NotUnderstood, `want token="<product version count>"`)
		return false
	}
	if len(parts) > 1 {
		r.note(t.Place, NoCounterpart, "a token for several products at once: let the application take those in one checkout")
		return false
	}
	name, least := parts[0][1], decimal(parts[0][2])
	count, _ := parseNumber(parts[0][3]) // too large is 0
	if times *= count; times < 1 || times > core.MaxSeatsPerCheckout {
		r.note(t.Place, NotUnderstood, "a token stands for 1 to %d seats", core.MaxSeatsPerCheckout)
		return false
	}
	if f := r.features[lower(name)]; f != nil && !strings.EqualFold(name, t.name) {
		lines := slices.DeleteFunc(slices.Clone(f.grants), func(g *grant) bool { return decimal(g.version) < least })
		w := weight{name: t.name, version: t.version, units: times}
		if slices.ContainsFunc(lines, func(g *grant) bool { return g.end > end }) {
			w.end = end
		}
		for _, g := range lines {
			found, g.weights = true, r.withWeight(t.Place, g.weights, w)
		}
	}
	for _, next := range r.tokens {
		if strings.EqualFold(next.name, name) && decimal(next.version) >= least && next.start <= r.today && !seen[next] {
			found = r.weigh(t, next, times, min(end, next.end), seen) || found
		}
	}
	if !found && t == by {
		r.note(t.Place, NoCounterpart, "no seats of %s %s are imported for this token: add the file that has them", brief(name), parts[0][2])
	}
	return found
}

// tokenLicenses returns a license without seats for each day on which tokens end before their pool does. It has their
// weights, and otherwise the terms of the pool's first license.
func (r *reader) tokenLicenses(f *feature, first License, id func(name string) string) (licenses []License) {
	byEnd := map[string][]weight{}
	for _, g := range f.grants {
		for _, w := range g.weights {
			if w.end >= first.Start {
				byEnd[w.end] = r.withWeight(g.Place, byEnd[w.end], w)
			}
		}
	}
	first.Seats, first.Overage, first.Replaces, first.Terms.NamedUsers, first.Terms.NamedChangeDays = 0, 0, false, 0, 0
	for _, end := range slices.Sorted(maps.Keys(byEnd)) {
		first.End, first.Key, first.Weights = end, Digest("tokens "+end), weightsUntil(end, byEnd[end], id)
		licenses = append(licenses, first)
	}
	return licenses
}

// weightsUntil returns the weights that have an end, as the API takes them.
func weightsUntil(end string, weights []weight, id func(name string) string) (list []Weight) {
	for _, w := range weights {
		if w.end == end {
			list = append(list, Weight{id(w.name), w.units, versionRange(w.version)})
		}
	}
	slices.SortFunc(list, func(a, b Weight) int { return strings.Compare(a.ProductID, b.ProductID) })
	return list
}

// OnlyWeights reports whether a license has no seats, but the weights of tokens that end with it.
func (l License) OnlyWeights() bool { return l.Seats+l.Overage == 0 && len(l.Weights) > 0 }

// noteSplitSeats notes the lines of packages that have seats of a feature beside another pool. The license manager may
// have counted those together.
func (r *reader) noteSplitSeats() {
	pools := map[string]int{}
	for _, p := range r.plan.Products {
		if len(p.Licenses) > 0 {
			pools[lower(cmp.Or(p.Component, p.Name))]++
		}
	}
	for _, p := range r.plan.Products {
		for _, l := range p.Licenses {
			if pools[lower(p.Component)] > 1 {
				r.note(l.Source, Differs, "some of its components have other seats too, and one checkout takes all of its seats from one pool")
			}
		}
	}
}

// linkPools tells each feature which lines of other pools it draws on.
func (r *reader) linkPools() {
	for _, f := range r.sortedFeatures() {
		for _, g := range f.grants {
			for _, w := range g.weights {
				line := g
				if f.component == nil {
					line = new(*g)
					line.version = cmp.Or(w.version, g.version)
				}
				user := r.feature(w.name, g.Place)
				user.drawn = append(user.drawn, line)
			}
			if first := f.grants[0]; !slices.Equal(g.weights, first.weights) {
				r.note(g.Place, Differs, "the lines of %s become one pool, whose seats all serve the products and versions of any of them", f.name)
			}
		}
	}
}

// poolsOf returns the pools of some lines, in order.
func poolsOf(grants []*grant) (pools []*feature) {
	for _, g := range grants {
		if !slices.Contains(pools, g.pool) {
			pools = append(pools, g.pool)
		}
	}
	return pools
}
