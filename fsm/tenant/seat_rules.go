package tenant

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	handle(license.OpSeatRules, (*Machine).applySeatRules)
	answer(license.QueryGroups, (*question).groups)
	answer(license.QueryGroupEntries, (*question).groupEntries)
	answer(license.QuerySeatRules, (*question).seatRules)
}

// Actions in audit records.
const (
	actionSetRules    = "seat_rules.set"
	actionDeleteRules = "seat_rules.delete"
)

// applySeatRules replaces a product's rules. Its leases and holds count for the new ones at once.
func (m *Machine) applySeatRules(t *tenant, p *license.PutSeatRules) (*license.Ack, error) {
	_, actor, code := m.asker(t, &p.By, core.ActManageSettings)
	if code != core.OK {
		return m.acked(code, ""), nil
	}
	if detail := m.state.refuseSeatRules(t, &p.Rules); detail != "" {
		return m.acked(core.InvalidField, detail), nil
	}
	product, action := p.Rules.ProductID, actionDeleteRules
	m.state.engine.Pools.MergeProduct(&t.Tenant, product)
	if old := t.Rules.ByProduct[product]; old != nil {
		m.store.Delete(layout.Key48(nil, layout.PrefixSeatRules, t.Number, old.Number))
		delete(t.Rules.ByProduct, product)
	} else if p.Rules.Empty() {
		return m.acked(core.OK, ""), nil
	}
	if !p.Rules.Empty() {
		rules := rules.NewSet(&p.Rules, m.state.NextNumber(&t.Tenant))
		container.Set(&t.Rules.ByProduct, product, rules)
		m.put(layout.Key48(nil, layout.PrefixSeatRules, t.Number, rules.Number), &p.Rules)
		action = actionSetRules
	}
	m.entry = license.Audit{Action: action, Result: audit.Success, ProductID: product, Actor: actor, Address: p.By.Address}
	if lic := m.state.engine.Decider.LicenseOf(&t.Table, &license.Checkout{ProductID: product}); lic != nil {
		m.entry.LicenseID = lic.ID
	}
	m.recordAudit(t)
	m.state.engine.Pools.FollowRules(&t.Tenant, product)
	return m.acked(core.OK, ""), nil
}

// refuseSeatRules returns the Reason why rules don't fit the tenant, or "".
func (s *state) refuseSeatRules(t *tenant, r *license.SeatRules) string {
	old := t.Rules.ByProduct[r.ProductID]
	switch known := s.engine.Decider.Known(&t.Table, r.ProductID); {
	case old == nil && !r.Empty() && known != r.ProductID: // they would hold for no checkout
		return core.WhySpelled.In("product_id", known)
	case len(r.Rules) > core.MaxSeatRules:
		return core.WhyTooMany.In("rules", core.MaxSeatRules)
	case old == nil && !r.Empty() && len(t.Rules.ByProduct) >= core.MaxRuledProducts:
		return core.WhyTooMany.In("products", core.MaxRuledProducts)
	}
	seen := make(map[license.RuleKind]int)
	for i := range r.Rules {
		rule := &r.Rules[i]
		at := string(rule.Kind) + "/" + strconv.Itoa(seen[rule.Kind]) + "/"
		seen[rule.Kind]++
		switch {
		case rule.By == license.TraitGroup && t.Rules.Groups[rule.Name] == nil:
			return core.WhyGroupMissing.In(at+"group", rule.Name)
		case rule.By == license.TraitKey && t.Keys.ByID[core.KeyID(rule.Name)] == nil:
			return core.WhyKeyMissing.In(at + "key_id")
		case rule.Kind != license.RulePriority && (rule.Number < 0 || rule.Number > core.MaxSeats):
			return core.WhyOutOfRange.In(at+"seats", 0, core.MaxSeats)
		}
	}
	// A license may shrink below what is reserved; other changes of its rules must still be possible.
	if most, licensed := s.reservable(t, r.ProductID); licensed && rules.ReservedBy(r) > max(most, cmp.Or(old, rules.None).ReservedSeats) {
		return core.WhyReservesTooMany.In("reserve", rules.ReservedBy(r), most)
	}
	return ""
}

// reservable returns the committed seats of a product in all of its pools. Before format 4, only one pool counts.
func (s *state) reservable(t *tenant, product core.ProductID) (seats int64, licensed bool) {
	if lic := s.engine.Decider.LicenseOf(&t.Table, &license.Checkout{ProductID: product}); s.Format >= 4 && lic != nil && lic.Line().Committed(product) > 0 {
		return lic.Line().Committed(product), true
	}
	if lic, code, _ := s.engine.Decider.FindLicense(&t.Table, "", product); code == core.OK {
		return lic.Line().Limit().CommitQty, true
	}
	for _, l := range t.Weighing[product] {
		if l.Serving() {
			seats, licensed = max(seats, l.Line().Limit().CommitQty/l.WeightOf(product).Units), true
		}
	}
	return seats, licensed
}

// maxPageEntries ends a page of rules or groups early, so that it stays small.
const maxPageEntries = 10_000

// pageByName answers a ListByName from a map. show returns an item, and how many entries it has.
func pageByName[K ~string, V, T any](all map[K]V, ask *license.ListByName, show func(V) (T, int)) (items []T, next string) {
	last, entries, search := "", 0, fsm.ParseSearch(ask.Search)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if string(name) <= ask.Cursor || ask.Name != "" && string(name) != ask.Name || !search.Finds(string(name)) {
			continue
		}
		if len(items) == txn.PageSize(ask.Limit) || entries >= maxPageEntries {
			return items, last
		}
		item, size := show(all[name])
		items, last, entries = append(items, item), string(name), entries+size
	}
	return items, ""
}

// seatRules answers QuerySeatRules. Rules are only ever replaced, so replies can refer to them.
func (q *question) seatRules(ask *license.ListByName) (page *license.SeatRulesPage, err error) {
	page = &license.SeatRulesPage{}
	page.Code, err = q.read(func(v view) error {
		page.Items, page.Next = pageByName(v.tenant.Rules.ByProduct, ask, func(r *rules.Set) (license.SeatRules, int) {
			return r.SeatRules, len(r.Rules)
		})
		return nil
	})
	return page, err
}

// groups answers QueryGroups. A group's record is only ever replaced, so replies can refer to it.
func (q *question) groups(ask *license.ListByName) (page *license.GroupPage, err error) {
	page = &license.GroupPage{}
	page.Code, err = q.read(func(v view) error {
		page.Items, page.Next = pageByName(v.tenant.Rules.Groups, ask, func(g *rules.Group) (license.Group, int) {
			if page.Counts = append(page.Counts, g.Counts); ask.Brief {
				return license.Group{Name: g.Stored.Name}, 0
			}
			return g.Stored, g.Size()
		})
		return nil
	})
	if page.Code == core.OK && ask.Name != "" && len(page.Items) == 0 {
		page.Code = core.NotFound
	}
	return page, err
}

// groupEntries answers QueryGroupEntries.
func (q *question) groupEntries(ask *license.ListByName) (page *license.EntryPage, err error) {
	page, search, missing := &license.EntryPage{}, fsm.ParseSearch(ask.Search), false
	list := sortedList[rules.GroupEntry]{
		name:  func(e rules.GroupEntry) string { return string(e.GroupEntry) },
		finds: func(e rules.GroupEntry) bool { return search.Finds(e.Name()) },
		take:  func(e rules.GroupEntry) { page.Items = append(page.Items, e.GroupEntry) },
	}
	page.Next, page.Code, err = list.page(q, ask.Cursor, ask.Limit, func(v view) (entries container.Sorted[rules.GroupEntry]) {
		g := v.tenant.Rules.Groups[ask.Name]
		if missing = g == nil; missing {
			return entries
		}
		return g.Entries
	})
	if page.Code == core.OK && missing {
		page.Code = core.NotFound
	}
	return page, err
}
