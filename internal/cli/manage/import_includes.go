package manage

import (
	"cmp"
	"context"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
	"github.com/cloudlicenses/cloudlicenses/internal/transfer/importer"
)

// lineKey identifies a planned license.
type lineKey struct{ product, key string }

// liveLicenses returns those of a tenant's licenses that are of a product and not over.
func (j *importJob) liveLicenses(product string, licenses []mgmt.AnyLicense) (live []issuedLicense) {
	for _, l := range licenses {
		if l.ProductID != product {
			continue
		}
		e := &l.Entitlement // where a vendor sees the terms
		e.CommitQty, e.MaxOverage, e.SeatTerms, e.Weights, e.Attributes = l.CommitQty, l.MaxOverage, l.SeatTerms, l.Weights, l.Attributes
		l.Product.Version, l.Contract.StartDate, l.Contract.EndDate = l.Version, l.StartDate, l.EndDate
		if issued := issuedOf(&l); !j.isOver(issued) {
			live = append(live, issued)
		}
	}
	return live
}

// matchLines plans again if an include is for a line without a license of its own. A tenant doesn't see which line
// a license was made for, and finds it by its terms.
func (j *importJob) matchLines(licenses []mgmt.AnyLicense, withVendor bool) error {
	for _, p := range j.plan.Products {
		id, _ := j.productID(p.ID)
		if !withVendor {
			m := &poolMatch{importJob: j, others: j.liveLicenses(id, licenses)}
			m.pair(m.pair(p.Licenses, j.agree), func(p licensePair) bool { // the vendor may have extended it, or lacked the options
				have, want := p.have.License, p.want
				return have.Overlaps(want) && have.Seats == want.Seats && have.Version == want.Version && have.Terms.NamedUsers == want.Terms.NamedUsers
			})
			for _, pair := range m.pairs {
				j.licenseIDs[lineKey{id, pair.want.Key}] = pair.have.ID
			}
		}
		if slices.ContainsFunc(p.Rules.Include, func(r importer.Rule) bool {
			_, found := j.licenseIDs[lineKey{id, r.Key}]
			return r.Key != "" && !found
		}) {
			j.options.Unmatched = append(j.options.Unmatched, p.Name)
		}
	}
	return j.planAgain(len(j.options.Unmatched) > 0)
}

// withLicenseIDs returns rules with licenses in the place of lines, as far as those exist.
func (j *importJob) withLicenseIDs(product string, rules []importer.Rule) []importer.Rule {
	rules = slices.Clone(rules)
	for i, r := range rules {
		if id := j.licenseIDs[lineKey{product, r.Key}]; r.Key != "" && id != "" {
			rules[i] = importer.Rule{Who: r.Who, LicenseID: id}
		}
	}
	return rules
}

// otherLicenses returns a product's licenses that the files have no line for, unless all of those are over. One that is
// over may have passed its rules on.
func (j *importJob) otherLicenses(product string, licenses []mgmt.AnyLicense) (ids []string) {
	ours := slices.Collect(maps.Values(j.licenseIDs))
	for _, l := range licenses {
		if l.ProductID == product && !slices.Contains(ours, l.LicenseID) {
			ids = append(ids, l.LicenseID)
		}
	}
	if !slices.ContainsFunc(j.liveLicenses(product, licenses), func(l issuedLicense) bool { return slices.Contains(ids, l.ID) }) {
		return nil
	}
	return ids
}

// compareNamed frees the named places of those who are no longer included. If a license for named users is open to
// everybody, only those go whom this import takes off a list.
func (j *importJob) compareNamed(ctx context.Context, a *publicAPI, live []issuedLicense, have, want []importer.Rule, groups map[string]importer.Group) error {
	named := slices.DeleteFunc(slices.Clone(live), func(l issuedLicense) bool { return l.Terms.NamedUsers == 0 })
	if len(named) == 0 || len(want) == 0 || !j.plan.HasOptions {
		return nil
	}
	next := maps.Clone(groups)
	for _, g := range j.plan.Groups {
		if len(g.Describe()) > 0 || g.Emptied {
			next[g.Name] = g
		}
	}
	before, _ := namedBy(have, live, groups)
	after, open := namedBy(want, live, next)
	list, err := a.GetNamedUsers(ctx, named[0].ID, mgmt.GetNamedUsersParams{})
	if err != nil {
		return err
	}
	var leaving []string
	for _, u := range list.Users {
		leaving = append(leaving, u.User)
	}
	if len(leaving) == 0 && list.Total > 0 { // the names are hidden
		leaving = slices.Clone(before)
	}
	was, stays := matcher(before), matcher(after)
	leaving = slices.DeleteFunc(leaving, func(user string) bool { return stays(user) || open && !was(user) })
	if len(leaving) == 0 {
		return nil
	}
	j.last = append(j.last, &importChange{Kind: "named users", Name: named[0].ID, Difference: importer.Difference(leaving, nil), make: func(ctx context.Context) error {
		for some := range slices.Chunk(leaving, core.MaxListChange) {
			if err := a.ChangeNamedUsers(ctx, named[0].ID, mgmt.NamedUsersChange{Remove: some}); err != nil {
				return err
			}
		}
		return nil
	}})
	return nil
}

// namedBy returns the users whom rules include in the licenses for named users, and whether one of those has no rules.
// A rule that goes by anything but a list of users counts as "*".
func namedBy(includes []importer.Rule, live []issuedLicense, groups map[string]importer.Group) (users []string, open bool) {
	ruled := func(id string) bool {
		return slices.ContainsFunc(includes, func(r importer.Rule) bool { return r.LicenseID == id && r.Key == "" })
	}
	unruled := slices.ContainsFunc(live, func(l issuedLicense) bool { return l.Terms.NamedUsers > 0 && !ruled(l.ID) })
	for _, r := range includes {
		floating := slices.ContainsFunc(live, func(l issuedLicense) bool { return l.ID == r.LicenseID && l.Terms.NamedUsers == 0 })
		switch g := groups[r.Group]; {
		case floating, r.LicenseID+r.Key == "" && !unruled:
		case r.Group != "" && len(g.Hosts)+len(g.EmailDomains)+len(g.SSOGroups) == 0:
			users = append(users, g.Users...)
		default:
			users = append(users, cmp.Or(r.User, "*"))
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(users))), unruled && !ruled("")
}

// matcher returns whether a user is among some sorted names, in which * stands for any text.
func matcher(names []string) func(user string) bool {
	var patterns []string
	for _, name := range names {
		if strings.Contains(name, "*") {
			patterns = append(patterns, strings.ReplaceAll(regexp.QuoteMeta(name), `\*`, ".*"))
		}
	}
	pattern, err := regexp.Compile("^(?:" + strings.Join(patterns, "|") + ")$")
	return func(user string) bool {
		_, listed := slices.BinarySearch(names, user)
		return listed || err != nil || pattern.MatchString(user) // in doubt, a name stays
	}
}
