package importer

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// upgrade applies an UPGRADE line, which moves seats of the lines before it to its version. One that has expired
// still cuts them, so that a file gives the same licenses before and after that day.
func (r *reader) upgrade(u *grant) {
	short, found := false, false
	for _, f := range r.featuresNamed(u.name) {
		lines := slices.Clone(f.grants)
		slices.Reverse(lines)
		later := func(g *grant) int {
			if g.File == u.File && g.Line <= u.Line {
				return 0
			}
			return 1
		}
		slices.SortStableFunc(lines, func(a, b *grant) int { return later(a) - later(b) })
		left := u.seats
		for _, g := range lines {
			named := g
			if !strings.EqualFold(g.name, u.name) {
				named = g.pack
			}
			if named == nil || !strings.EqualFold(named.name, u.name) || left == 0 && u.seats > 0 || (u.seats == 0) != (g.seats == 0) ||
				decimal(named.version) < decimal(u.from) || decimal(named.version) >= decimal(u.version) || g.start > u.end || u.start > g.end {
				continue
			}
			if left < u.seats && r.Dialect == FlexNet && u.end >= r.today {
				r.note(u.Place, Differs, "upgrades the seats of several lines, where FlexNet may take those of one only")
			}
			times := int64(1)
			if named == g.pack {
				times = g.times
			}
			taken := min(left, g.seats/times)
			found, left = true, left-taken
			r.cut(g, u, taken*times)
		}
		short = short || left > 0 && left < u.seats
	}
	switch {
	case u.end < r.today:
		r.note(u.Place, LeftOut, "expired on %s", u.end)
	case !found:
		r.note(u.Place, LeftOut, "no line has seats of %s for this UPGRADE: add the file that has them", u.name)
	case short:
		r.note(u.Place, Differs, "the files have fewer than %d seats of %s for this UPGRADE", u.seats, u.name)
	}
}

// cut takes seats out of a line, and gives them an upgrade's version on its days.
func (r *reader) cut(g, u *grant, seats int64) {
	piece := func(part, start, end string) *grant {
		p := *g
		p.identity, p.seats, p.start, p.end, p.replaces = g.identity+part+u.identity, seats, start, end, true
		return &p
	}
	pieces := []*grant{piece(" during ", max(g.start, u.start), min(g.end, u.end))}
	if u.start > g.start {
		pieces = append(pieces, piece(" before ", g.start, addDays(u.start, -1)))
	}
	if u.end < g.end {
		pieces = append(pieces, piece(" after ", addDays(u.end, 1), g.end))
	}
	r.raise(pieces[0], u)
	f := g.pool
	if g.seats -= seats; g.seats == 0 {
		r.replaced(g)
		f.grants = slices.DeleteFunc(f.grants, func(o *grant) bool { return o == g })
	} else { // what is counted for the whole line is shared out
		names := g.namedUsers * seats / (g.seats + seats)
		for _, p := range pieces {
			p.overdraft, p.beyond, p.namedUsers = 0, max(g.beyond-g.seats, 0), max(names, min(g.namedUsers, 1))
		}
		g.beyond, g.namedUsers = min(g.beyond, g.seats), g.namedUsers-names
	}
	f.grants = append(f.grants, slices.DeleteFunc(pieces, func(p *grant) bool { return p.end < r.today })...)
}

// raise gives seats an upgrade's version, or the one that its package has for them.
func (r *reader) raise(g, u *grant) {
	b := r.packageOf(u)
	g.version = u.version
	if g.pack != nil && strings.EqualFold(g.pack.name, u.name) {
		g.pack = new(*g.pack)
		g.pack.version = u.version
	}
	if b == nil {
		return
	}
	if b.used = true; b.suite {
		g.weights = r.suiteWeights(b)
		return
	}
	for _, c := range b.components {
		if strings.EqualFold(c.name, g.name) {
			g.version = cmp.Or(c.version, u.version)
		} else if r.features[lower(c.name)] == nil {
			r.note(u.Place, NoCounterpart, "an UPGRADE adds no component to a package, so it gives no seats of %s", c.name)
		}
	}
}

// countOnce joins the uncounted lines of a feature that have a day in common, or each would get the seats of --uncounted.
func (r *reader) countOnce(f *feature) {
	var last *grant
	for _, g := range slices.SortedStableFunc(slices.Values(f.grants), func(a, b *grant) int { return strings.Compare(a.start, b.start) }) {
		switch {
		case g.seats > 0:
		case last == nil || last.end < g.start:
			last = g
		default:
			if last.end = max(last.end, g.end); decimal(g.version) > decimal(last.version) {
				last.version = g.version
			}
			r.note(g.Place, Differs, "shares the seats and terms of the uncounted line %s, with the later end and the higher version", last.Place)
			f.grants = slices.DeleteFunc(f.grants, func(o *grant) bool { return o == g })
		}
	}
}

// licensesOf returns a license for each line of a feature; id returns a feature's product.
func (r *reader) licensesOf(f *feature, id func(name string) string) []License {
	licenses, keys := []License{}, map[string]int{}
	room := int64(core.MaxSeats) // for overage
	if o := f.settings[setOverdraft]; o != nil {
		room = o.number
	}
	for _, g := range f.grants {
		keys[g.identity]++
		l := License{
			Start: max(g.start, r.today), End: g.end, Version: versionRange(g.version), Terms: r.termsOf(g), Attributes: g.texts(), Source: g.Place,
			Key: g.key(keys[g.identity]), Issued: g.issued, Replaces: g.replaces, Reported: g.origin != fromLicense, version: g.version, line: g,
		}
		if l.Seats = r.bounded(g.Place, "the number of seats", g.seats-g.beyond, core.MaxSeats); g.seats == 0 {
			l.Seats = r.Uncounted
		}
		left := room
		for _, other := range licenses {
			if other.Overlaps(l) {
				left -= other.Overage
			}
		}
		l.Overage = r.bounded(g.Place, "max_overage", min(g.overdraft+g.beyond, max(left, 0)), core.MaxSeats-l.Seats)
		l.Weights = weightsUntil("", g.weights, id)
		for entry := range strings.FieldsSeq(strings.ReplaceAll(cmp.Or(g.attributes["REPLACE"], g.attributes["SUPERSEDE"]), ",", " ")) {
			name, version, _ := strings.Cut(entry, ":")
			l.Supersedes = append(l.Supersedes, [2]string{lower(id(name)), versionRange(version)})
		}
		if strings.Count(strings.TrimRight(g.version, ".0"), ".") > 1 {
			r.note(g.Place, Differs, "versions compare as decimals, so %s becomes %s", g.version, l.Version)
		}
		if len(licenses) > 0 && !maps.Equal(licenses[0].Attributes, l.Attributes) {
			r.note(g.Place, Differs, "the lines of %s have different texts of the vendor: a checkout gets that of the line that serves it, and can't choose", f.name)
		}
		licenses = append(licenses, l)
	}
	if len(licenses) == 0 {
		return licenses
	}
	slices.SortStableFunc(licenses, ByDays)
	return append(licenses, r.tokenLicenses(f, licenses[0], id)...)
}

// key returns the Key of a line's nth license in a pool.
func (g *grant) key(n int) string { return Digest(fmt.Sprint(g.identity, " ", n)) }

// replaced records that other lines have taken the place of one.
func (r *reader) replaced(g *grant) { r.plan.Replaced = append(r.plan.Replaced, g.key(1)) }

// ByDays orders licenses by their first day, and then the longest first.
func ByDays(a, b License) int {
	return cmp.Or(strings.Compare(a.Start, b.Start), strings.Compare(b.End, a.End))
}

// Digest returns a short text that stands for a long one. Licenses keep it, so it must stay the same in every release.
func Digest(text string) string { return fmt.Sprintf("%.5x", sha256.Sum256([]byte(text))) }

// SeatsOn adds up the committed seats that licenses have on a day.
func SeatsOn(licenses []License, day string) (seats int64) {
	for _, l := range licenses {
		if l.Start <= day && day <= l.End {
			seats += l.Seats
		}
	}
	return seats
}
