package manage

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
	"github.com/cloudlicenses/cloudlicenses/internal/transfer/importer"
)

// compareTenant finds the changes of groups and seat rules.
func (j *importJob) compareTenant(ctx context.Context, a *publicAPI, withVendor bool) error {
	licenses, err := mgmt.All(a.ListLicenses(ctx, mgmt.ListLicensesParams{}))
	if err != nil {
		return err
	}
	vendors := map[string][]string{} // of each product
	for _, l := range licenses {
		for _, id := range productsOf(&l) {
			if j.know(id); !slices.Contains(vendors[id], l.VendorID) {
				vendors[id] = append(vendors[id], l.VendorID)
			}
		}
	}
	all, err := mgmt.All(a.ListSeatRules(ctx))
	if err != nil {
		return err
	}
	existing := map[string]importer.Rules{}
	for _, remote := range all {
		if existing[remote.ProductID], err = recode[importer.Rules](remote); err != nil {
			return err
		}
	}
	switch {
	case !j.hasLicenses():
		err = j.planForPackages(licenses, existing)
	case !withVendor:
		err = j.mergePackages(j.looksMerged(licenses))
	}
	if err == nil {
		err = j.matchLines(licenses, withVendor)
	}
	var groups map[string]importer.Group
	if err == nil {
		groups, err = j.compareGroups(ctx, a, existing)
	}
	if err != nil {
		return err
	}
	for _, p := range j.plan.Products {
		id, licensed := j.productID(p.ID)
		// Rules go by the product's id alone, so those of an id that several vendors have may be another's.
		c, next := j.compareRules(a, id, existing[id], p.Rules, j.otherLicenses(id, licenses), j.plan.HasOptions && (len(vendors[id]) < 2 || len(p.Rules.Describe()) > 0))
		if c != nil && !licensed && (!withVendor || len(p.Licenses) == 0) {
			c.Remark = "no license of this product yet; if it has another id, use --product"
		}
		if err := j.compareNamed(ctx, a, j.liveLicenses(id, licenses), existing[id].Include, next.Include, groups); err != nil {
			return err
		}
	}
	return nil
}

// productsOf returns a tenant's license's product, and those that have a weight in it.
func productsOf(l *mgmt.AnyLicense) []string {
	ids := []string{l.ProductID}
	for _, w := range l.Weights {
		ids = append(ids, w.ProductID)
	}
	return ids
}

// looksMerged returns what mergePackages needs, for a tenant, who does not see what made a license.
func (j *importJob) looksMerged(licenses []mgmt.AnyLicense) func(*importer.Product, string, []importer.License) bool {
	return func(pool *importer.Product, id string, own []importer.License) bool {
		var seats int64
		var former bool
		for _, l := range licenses {
			if l.ProductID == pool.ID || len(l.Weights) == 1 && packageOf(l.ProductID, id) != "" {
				return false
			}
			if l.ProductID == id && mgmt.Value(l.StartDate) <= j.today && j.today <= cmp.Or(mgmt.Value(l.EndDate), importer.Forever) {
				seats, former = seats+l.CommitQty, former || !l.AddOn && !strings.HasPrefix(mgmt.Value(l.Version), "decimal ")
			}
		}
		return former || seats > importer.SeatsOn(own, j.today)
	}
}

// planForPackages plans options without a license file again, with the tenant's pools of the packages and components that
// they name. Their vendor's other products may be those of another daemon, so it only lists those that have rules.
func (j *importJob) planForPackages(licenses []mgmt.AnyLicense, existing map[string]importer.Rules) error {
	names, vendors := map[string]string{}, map[string]bool{}
	for _, p := range j.plan.Products {
		names[strings.ToLower(p.ID)] = p.Name
	}
	name := func(id string) string { return cmp.Or(names[strings.ToLower(id)], id) }
	named := func(id string) bool { return names[strings.ToLower(id)] != "" }
	for _, l := range licenses {
		vendors[l.VendorID] = vendors[l.VendorID] || slices.ContainsFunc(productsOf(&l), named)
		if len(l.Weights) != 1 {
			continue
		}
		component := l.Weights[0].ProductID
		if pack := packageOf(l.ProductID, component); pack != "" && (named(pack) || named(component)) {
			vendors[l.VendorID], j.options.Packed = true, append(j.options.Packed, importer.Packed{Package: name(pack), Component: name(component)})
		}
	}
	err := j.planAgain(len(j.options.Packed) > 0)
	for _, p := range j.plan.Products {
		names[strings.ToLower(p.ID)] = p.Name
	}
	for _, l := range licenses {
		for _, id := range productsOf(&l) {
			if _, ok := existing[id]; ok && vendors[l.VendorID] && !named(id) && !slices.Contains(j.unnamed, id) {
				j.unnamed = append(j.unnamed, id)
			}
		}
	}
	return err
}

// compareRules records the change of a product's rules, if it has or gets any. If the files are not whole, they say nothing
// of the kinds of rules that they lack. They never do of the licenses in others. It also returns the rules as they will be.
func (j *importJob) compareRules(a *publicAPI, id string, have, want importer.Rules, others []string, whole bool) (*importChange, importer.Rules) {
	want.Include = j.withLicenseIDs(id, want.Include)
	exists := len(have.Describe()) > 0
	c := &importChange{Kind: "seat rules", Name: id}
	switch none := len(want.Describe()) == 0; {
	case none && !exists:
		return nil, want
	case none:
		c.Remark = "the files have none for this product"
	}
	if !whole {
		want.BorrowLowWater, want.IdleSeconds = cmp.Or(want.BorrowLowWater, have.BorrowLowWater), cmp.Or(want.IdleSeconds, have.IdleSeconds)
	}
	next := want
	for i, list := range have.Lists() {
		var stay, own []importer.Rule
		for _, rule := range *list {
			if rule.Foreign() {
				c.Remark = "keeps the rules that no options file can have"
			}
			if rule.Foreign() || slices.Contains(others, rule.LicenseID) || !whole && len(*want.Lists()[i]) == 0 {
				stay = append(stay, rule)
			} else {
				own = append(own, rule)
			}
		}
		*list, *next.Lists()[i] = own, append(stay, *want.Lists()[i]...)
	}
	if exists {
		c.Difference = importer.Difference(have.Describe(), want.Describe())
	}
	c.make = func(ctx context.Context) error {
		known := next
		known.Include = slices.DeleteFunc(j.withLicenseIDs(id, next.Include), func(r importer.Rule) bool { return r.Key != "" })
		if j.putAgain[id] = nil; len(known.Include) < len(next.Include) {
			j.putAgain[id] = c.make
		}
		rules, err := recode[mgmt.NewSeatRules](known)
		if err == nil {
			_, err = a.PutSeatRules(ctx, id, rules)
		}
		return err
	}
	j.add(c, exists)
	return c, next
}

// compareGroups records the changes of groups, and returns those that exist.
func (j *importJob) compareGroups(ctx context.Context, a *publicAPI, existing map[string]importer.Rules) (map[string]importer.Group, error) {
	remote, err := mgmt.All(a.ListSeatGroups(ctx))
	if err != nil {
		return nil, err
	}
	list, err := recode[[]importer.Group](remote)
	if err != nil {
		return nil, err
	}
	groups := map[string]importer.Group{}
	for _, g := range list {
		groups[g.Name] = g
	}
	ours, theirs := j.groupUsers(existing)
	for i := range j.plan.Groups {
		want := &j.plan.Groups[i]
		c := &importChange{Kind: "group"}
		if name := j.groupName(want, groups, ours, theirs); name != want.Name {
			c.Remark = fmt.Sprintf("in place of %s, which the rules of %s name", want.Name, theirs[want.Name])
			j.renameGroup(want, name)
		}
		have, exists := groups[want.Name]
		// Its line may have been deleted, and a right that the files no longer give must not stay.
		dropped := want.Undefined && j.plan.HasOptions && theirs[want.Name] == "" && j.favors(want.Name)
		switch members := want.Describe(); {
		case exists && (len(members) > 0 || want.Emptied || dropped && ours[want.Name] != "" && j.onConflict == conflictOverwrite):
			// The files know nothing of these, so they stay.
			want.EmailDomains, want.SSOGroups = have.EmailDomains, have.SSOGroups
			c.Difference = importer.Difference(have.Describe(), members)
		case dropped && len(have.Describe()) > 0:
			c.Remark = "keeps its members, which no file lists; importing again with --on-conflict overwrite takes them away"
		case exists && len(have.Describe()) > 0:
			c.Remark = "keeps its members, since no file lists any; a GROUP line without members takes them away"
		case !exists && len(members) == 0:
			c.Remark = cmp.Or(c.Remark, "has no members yet")
		}
		c.Name, c.make = want.Name, func(ctx context.Context) error {
			group, err := recode[mgmt.NewSeatGroup](want)
			if err == nil {
				_, err = a.PutSeatGroup(ctx, want.Name, group)
			}
			return err
		}
		j.add(c, exists)
	}
	return groups, nil
}

// favors reports whether planned rules give a group's members what others don't get, and none restricts them.
func (j *importJob) favors(group string) (favored bool) {
	names := func(r importer.Rule) bool { return r.Group == group }
	for _, p := range j.plan.Products {
		if slices.ContainsFunc(slices.Concat(p.Rules.Exclude, p.Rules.Max), func(r importer.Rule) bool { return names(r) && !r.Exempts() }) {
			return false
		}
		favored = favored || slices.ContainsFunc(slices.Concat(p.Rules.Include, p.Rules.Reserve, p.Rules.Priority, p.Rules.Max), names)
	}
	return favored
}

// groupUsers returns for each group a product whose rules name it: one that the files name, and another.
func (j *importJob) groupUsers(existing map[string]importer.Rules) (ours, theirs map[string]string) {
	named := map[string]bool{}
	for _, p := range j.plan.Products {
		named[strings.ToLower(p.ID)] = true
	}
	for _, id := range j.plan.Strays {
		named[id] = true
	}
	ours, theirs = map[string]string{}, map[string]string{}
	for _, id := range slices.Sorted(maps.Keys(existing)) {
		rules, users := existing[id], theirs
		if named[strings.ToLower(id)] {
			users = ours
		}
		for _, list := range rules.Lists() {
			for _, rule := range *list {
				users[rule.Group] = id
			}
		}
	}
	return ours, theirs
}

// groupName returns the name that a group gets. Its own is taken if other products' rules go by other members: then it
// has a number, and keeps that from one import to the next.
func (j *importJob) groupName(want *importer.Group, groups map[string]importer.Group, ours, theirs map[string]string) string {
	same := func(name string) bool {
		g, exists := groups[name]
		return exists && len(importer.Difference(g.Describe(), want.Describe())) == 0
	}
	listed := len(want.Describe()) > 0 || want.Emptied
	fits := !listed || same(want.Name)
	if theirs[want.Name] == "" || fits && ours[want.Name] != "" {
		return want.Name
	}
	for n := 2; ; n++ {
		name := fmt.Sprintf("%s-%d", want.Name, n)
		_, exists := groups[name]
		switch {
		case slices.ContainsFunc(j.plan.Groups, func(g importer.Group) bool { return g.Name == name }):
		case !exists && fits:
			return want.Name
		case !exists, listed && same(name), ours[name] != "" && theirs[name] == "":
			return name
		}
	}
}

func (j *importJob) renameGroup(g *importer.Group, name string) {
	for _, p := range j.plan.Products {
		for _, list := range p.Rules.Lists() {
			for i := range *list {
				if (*list)[i].Group == g.Name {
					(*list)[i].Group = name
				}
			}
		}
	}
	g.Name = name
}
