package manage

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/transfer/importer"
)

// poolMatch finds the lines of a product among the licenses that its vendor has issued.
type poolMatch struct {
	*importJob
	issued []issuedLicense
	// others are the licenses that are not over, and for which no line was found.
	others []issuedLicense
	pairs  []licensePair
	// added have no license yet. instead have none either, but are only right together with what the pairs are to become.
	added, instead []importer.License

	gone    []string // licenses that would come back
	blocked string   // why the licenses can't be overwritten
	remarks []string
	// doubtful says that the files are taken to replace licenses, and might add to them.
	doubtful bool
}

// licensePair is a license, and what the files say of it.
type licensePair struct {
	have issuedLicense
	want importer.License
}

func (j *importJob) matchPool(lines []importer.License, issued []issuedLicense) *poolMatch {
	m := &poolMatch{importJob: j, issued: issued, others: slices.DeleteFunc(slices.Clone(issued), j.isOver)}
	slices.SortStableFunc(m.others, func(a, b issuedLicense) int { return importer.ByDays(a.License, b.License) })
	// A license keeps the key of the line that it was made for, also once it is overwritten by another.
	lines = m.pair(lines, func(p licensePair) bool { return p.have.Key != "" && p.have.Key == p.want.Key && j.agree(p) })
	lines = m.pair(lines, func(p licensePair) bool { return (p.have.amended || p.have.Reported) && j.agree(p) })
	lines = m.pair(lines, func(p licensePair) bool { return p.have.Key != "" && p.have.Key == p.want.Key })
	seated := m.matchSums(slices.DeleteFunc(slices.Clone(lines), importer.License.OnlyWeights))
	m.matchNew(m.pair(seated, func(p licensePair) bool { // a vendor may have entered an order by hand
		return !j.addOn && p.have.Key == "" && p.have.AddOn && p.have.Seats == p.want.Seats && p.have.Period(j.today) == p.want.Period(j.today)
	}))
	m.added = append(m.added, slices.DeleteFunc(lines, func(l importer.License) bool { return !l.OnlyWeights() })...)
	m.findGone()
	m.block(slices.DeleteFunc(slices.Clone(m.others), func(l issuedLicense) bool { return !j.isReplaced(l) }))
	for _, p := range m.pairs {
		if p.have.Start <= j.today && p.want.Start > j.today && m.blocked == "" {
			m.blocked = "let " + p.have.ID + " end before " + p.want.Start + " first"
		}
	}
	return m
}

func (j *importJob) isOver(l issuedLicense) bool {
	return l.Status == core.LicenseRevoked || l.End < j.today
}

// isReplaced reports whether the files say that other lines take the place of a license's.
func (j *importJob) isReplaced(l issuedLicense) bool {
	return !j.isOver(l) && (l.displaced || !l.amended && slices.Contains(j.plan.Replaced, l.Key))
}

// block stops the import if some licenses would have to go.
func (m *poolMatch) block(licenses []issuedLicense) {
	if len(licenses) > 0 && m.blocked == "" {
		m.blocked = "revoke " + licenseStates(licenses) + " first"
	}
}

func (j *importJob) describe(l importer.License) string {
	return l.Period(j.today) + ": " + l.Describe()
}

// agree reports whether a license is as the files say. They may leave its weights to another file.
func (j *importJob) agree(p licensePair) bool {
	if len(p.want.Weights) == 0 {
		p.have.Weights = nil
	}
	return j.describe(p.have.License) == j.describe(p.want)
}

// outdated reports whether a license is as an earlier release has read the files.
func (j *importJob) outdated(p licensePair) bool {
	if len(p.want.Weights) > 0 && p.have.Terms.Share == "none" {
		p.want.Terms.Share = "none" // of SUITE_RESERVED
	}
	p.want = p.want.Former()
	return p.have.Key == "" && j.agree(p)
}

// pair gives lines the first of the other licenses that fits, and returns those that get none.
func (m *poolMatch) pair(lines []importer.License, fits func(licensePair) bool) (rest []importer.License) {
	for _, line := range lines {
		at := slices.IndexFunc(m.others, func(l issuedLicense) bool { return fits(licensePair{l, line}) })
		if at < 0 {
			rest = append(rest, line)
			continue
		}
		m.pairs, m.others = append(m.pairs, licensePair{m.others[at], line}), slices.Delete(m.others, at, at+1)
	}
	return rest
}

// inTheWay returns the other licenses, of lines or not, that have a day in common with one of some lines.
func (m *poolMatch) inTheWay(lines []importer.License, ofLines bool) (issued []issuedLicense, plain []importer.License) {
	for _, l := range m.others {
		if (l.Key != "") == ofLines && (ofLines || !l.AddOn) && !l.OnlyWeights() && slices.ContainsFunc(lines, l.Overlaps) {
			issued, plain = append(issued, l), append(plain, l.License)
		}
	}
	return issued, plain
}

// further reports whether new lines are taken for a further order without asking. Any line may be a renewal, a reduced
// contract or an old edition of a license that ends. So the licenses in its way must be permanent, and the line must be
// one that adds up, ends, has fewer seats than they, and is no older than they are.
func (m *poolMatch) further(lines, licenses []importer.License) bool {
	rival := func(l issuedLicense) bool {
		return !l.OnlyWeights() && slices.ContainsFunc(lines, func(line importer.License) bool {
			return line.Overlaps(l.License) && (l.End != importer.Forever || line.Issued < l.Issued)
		})
	}
	return m.onConflict != conflictOverwrite && !slices.ContainsFunc(m.others, rival) &&
		!slices.ContainsFunc(lines, func(l importer.License) bool { return l.Replaces || l.Reported || l.End == importer.Forever }) &&
		importer.MostSeats(lines, m.today) < importer.MostSeats(licenses, m.today)
}

// matchSums finds lines in the licenses that were made by hand or by an earlier release, each of which has the sum of
// all lines in its period. It returns the further lines.
func (m *poolMatch) matchSums(lines []importer.License) []importer.License {
	stock, plain := m.inTheWay(lines, false)
	if len(stock) == 0 {
		return lines
	}
	recognized := func(have issuedLicense, sum importer.License) bool {
		return m.agree(licensePair{have, sum}) || m.outdated(licensePair{have, sum})
	}
	chosen, rest := importer.Among(lines, plain, m.today, func(chosen []importer.License) bool { return slices.EqualFunc(stock, importer.Sum(chosen), recognized) })
	if chosen == nil {
		if m.addOn || m.further(lines, plain) {
			return lines
		}
		chosen, rest, m.doubtful = lines, nil, len(m.pairs) == 0
		olds, _ := m.inTheWay(lines, true) // whose seats the sum of the lines may hold too
		m.block(olds)
	}
	sums := importer.Sum(chosen)
	if len(stock) > len(sums) {
		m.blocked = "revoke " + stock[len(stock)-1].ID + " first"
	}
	for i, sum := range sums {
		if sum.Key = ""; i >= len(stock) {
			m.instead = append(m.instead, sum)
			continue
		}
		m.pair([]importer.License{sum}, func(p licensePair) bool { return p.have.ID == stock[i].ID })
	}
	if slices.ContainsFunc(chosen, func(l importer.License) bool { return !slices.ContainsFunc(sums, l.SameTerms) }) {
		m.remarks = append(m.remarks, "lines share a license, with their highest version and stricter terms")
	}
	return rest
}

// matchNew decides whether lines without a license add to the licenses of other lines, or replace them.
func (m *poolMatch) matchNew(lines []importer.License) {
	olds, plain := m.inTheWay(lines, true)
	if m.addOn {
		olds = slices.DeleteFunc(olds, func(l issuedLicense) bool { return !m.isReplaced(l) })
	}
	// Files that have a line that was imported are a new edition of those files. A report's seats, or those that have been
	// amended since, may include the lines'.
	order := !m.addOn && !m.edition && len(m.pairs) == 0 && m.further(lines, plain) &&
		!slices.ContainsFunc(olds, func(l issuedLicense) bool { return l.Reported || l.amended })
	switch {
	case len(olds) > 0 && !order:
		m.doubtful = !m.addOn
		for _, alike := range []func(licensePair) bool{
			m.agree,
			func(p licensePair) bool { return p.have.End == p.want.End },
			func(p licensePair) bool { return p.have.Start > m.today || p.want.Start <= m.today },
			func(licensePair) bool { return true },
		} {
			lines = m.pair(lines, func(p licensePair) bool {
				return alike(p) && slices.ContainsFunc(olds, func(l issuedLicense) bool { return l.ID == p.have.ID })
			})
		}
		m.block(slices.DeleteFunc(olds, func(l issuedLicense) bool {
			return !slices.ContainsFunc(m.others, func(o issuedLicense) bool { return o.ID == l.ID })
		}))
		fallthrough
	case slices.ContainsFunc(lines, func(l importer.License) bool { return l.Replaces }):
		m.instead = append(m.instead, lines...)
	default:
		m.added = lines
	}
}

// findGone looks for what was revoked or overwritten, which must not come back unasked.
func (m *poolMatch) findGone() {
	lines := slices.Concat(m.instead, m.added)
	for _, l := range m.issued {
		state, replaced := string(l.Status), slices.ContainsFunc(m.issued, func(o issuedLicense) bool { return !m.isOver(o) && o.Overlaps(l.License) })
		if !m.isOver(l) {
			state = "overwritten in"
		}
		if slices.ContainsFunc(lines, func(line importer.License) bool {
			switch {
			case l.Key != "" && l.Key == line.Key:
				return m.isOver(l) || !m.addOn
			case m.addOn || !m.isOver(l):
				return false
			case l.Key != "":
				return m.agree(licensePair{l, line})
			}
			return !l.AddOn && !replaced && l.Overlaps(line)
		}) {
			m.gone, m.instead, m.added = append(m.gone, state+" "+l.ID), lines, nil
		}
	}
}

// difference says how the licenses differ from the files; nil: they don't, though some may be missing.
func (m *poolMatch) difference() []string {
	var have, want []string
	for _, p := range m.pairs {
		switch {
		case m.agree(p):
		case m.outdated(p) && m.onConflict != conflictOverwrite:
			m.remarks = append(m.remarks, "is of an earlier release: --on-conflict overwrite gives it decimal versions, weights and attributes")
		default:
			have, want = append(have, m.describe(p.have.License)), append(want, m.describe(p.want))
		}
	}
	if len(have) == 0 && len(m.gone) == 0 && m.blocked == "" {
		return nil
	}
	for _, l := range m.instead {
		want = append(want, m.describe(l))
	}
	if m.blocked != "" {
		for _, l := range m.others {
			have = append(have, m.describe(l.License))
		}
	}
	if lines := importer.Difference(append(have, m.gone...), want); len(lines) > 0 {
		return lines
	}
	return []string{m.blocked}
}

// remark lists the licenses of the lines, and says what the tenant has beside them.
func (m *poolMatch) remark(made []issuedLicense) string {
	var own []issuedLicense
	remarks := slices.Clone(m.remarks)
	for _, p := range m.pairs {
		if own = append(own, p.have); len(p.have.Weights) > 0 && len(p.want.Weights) == 0 {
			remarks = append(remarks, "keeps weights that the files don't have")
		}
	}
	if m.doubtful {
		remarks = append(remarks, "if the files are a further order, use --add-on")
	}
	for _, l := range m.others {
		remarks = append(remarks, fmt.Sprintf("the tenant also has %s (%s, commit_qty %d), which the files don't", l.ID, l.Period(m.today), l.Seats))
	}
	return strings.TrimPrefix(strings.Join(append([]string{licenseStates(append(own, made...))}, slices.Compact(remarks)...), "; "), "; ")
}
