package supply

import (
	"cmp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Catalog holds once what the licenses of many tenants have in common. Its zero value is empty.
type Catalog struct {
	texts       map[string]string
	constraints map[string]*license.VersionRange
	weights     map[license.Weights][]Weight
}

// Add gives a license the table's next number and an empty line of its own. Its constraint must be valid. Order must follow.
func (cat *Catalog) Add(t *Table, p *Line, l *License) {
	l.number, l.line = uint32(len(t.LicenseByNumber))+1, p
	p.table, p.number, p.licenses = t, l.number, []*License{l}
	cat.Intern(l)
	t.LicenseByNumber = append(t.LicenseByNumber, l)
	t.Licenses[l.ID] = l
	l.minClient = t.MinClientOf(l.VendorID, l.ProductID)
	t.Products[l.ProductID], t.Usual = append(t.Products[l.ProductID], l), Usual{}
	p.Survey()
}

// Intern interns the license's strings, since many licenses share those of a few vendors.
func (cat *Catalog) Intern(l *License) {
	l.VendorID = core.VendorID(cat.share(string(l.VendorID)))
	l.Currency = core.Currency(cat.share(string(l.Currency)))
	l.Status = core.LicenseStatus(cat.share(string(l.Status)))
	l.Constraint = cat.share(l.Constraint)
	l.Versions, _ = cat.Constraint(l.Constraint, fsm.LatestFormat)
	l.lastVersion, l.lastVerdict = "", core.OK
	l.Seats.Weights, l.Seats.Attributes = license.Weights(cat.share(string(l.Seats.Weights))), cat.share(l.Seats.Attributes)
	cat.listWeights(l)
}

// share returns the interned copy of a string that many licenses have in common.
func (cat *Catalog) share(text string) string {
	if shared, ok := cat.texts[text]; ok {
		return shared
	}
	container.Set(&cat.texts, text, text)
	return text
}

// Constraint parses a version range once for all licenses that use it.
func (cat *Catalog) Constraint(text string, f fsm.Format) (*license.VersionRange, error) {
	if text == "" {
		return nil, nil
	}
	if c := cat.constraints[text]; c != nil {
		return c, nil
	}
	c, err := license.ParseVersionRange(text, f)
	if err != nil {
		return nil, err
	}
	container.Set(&cat.constraints, text, c)
	return c, nil
}

// weightsOf parses valid weights once for all licenses that have them.
func (cat *Catalog) weightsOf(text license.Weights) []Weight {
	if text == "" || cat.weights[text] != nil {
		return cat.weights[text]
	}
	var all []Weight
	for _, w := range text.List() {
		constraint, _ := cat.Constraint(w.Versions, fsm.LatestFormat)
		all = append(all, Weight{w, constraint})
	}
	container.Set(&cat.weights, text, all)
	return all
}

// listWeights gives a license the weights of its terms, and lists it under their products.
func (cat *Catalog) listWeights(l *License) {
	t, older := l.line.table, func(a, b *License) int { return cmp.Compare(a.number, b.number) }
	for _, w := range l.weights {
		container.SetList(t.Weighing, w.ProductID, container.Placed(t.Weighing[w.ProductID], l, -1, older))
	}
	l.weights = cat.weightsOf(l.Seats.Weights)
	for _, w := range l.weights {
		container.Set(&t.Weighing, w.ProductID, container.Placed(t.Weighing[w.ProductID], l, 1, older))
	}
}
