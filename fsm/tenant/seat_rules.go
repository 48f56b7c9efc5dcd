package tenant

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/timers"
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
	for _, l := range t.products[product] {
		if m.state.pooling && !l.pool.pooled {
			m.merge(l)
		}
	}
	if old := t.rules.ByProduct[product]; old != nil {
		m.store.Delete(layout.Key48(nil, layout.PrefixSeatRules, t.number, old.Number))
		delete(t.rules.ByProduct, product)
	} else if p.Rules.Empty() {
		return m.acked(core.OK, ""), nil
	}
	if !p.Rules.Empty() {
		rules := rules.NewSet(&p.Rules, m.nextNumber(t))
		container.Set(&t.rules.ByProduct, product, rules)
		m.put(layout.Key48(nil, layout.PrefixSeatRules, t.number, rules.Number), &p.Rules)
		action = actionSetRules
	}
	m.entry = license.Audit{Action: action, Result: audit.Success, ProductID: product, Actor: actor, Address: p.By.Address}
	if lic := m.state.licenseOf(t, &license.Checkout{ProductID: product}); lic != nil {
		m.entry.LicenseID = lic.ID
	}
	m.recordAudit(t)
	m.recount(t, product)
	return m.acked(core.OK, ""), nil
}

// refuseSeatRules returns the Reason why rules don't fit the tenant, or "".
func (s *state) refuseSeatRules(t *tenant, r *license.SeatRules) string {
	old := t.rules.ByProduct[r.ProductID]
	switch known := s.known(t, r.ProductID); {
	case old == nil && !r.Empty() && known != r.ProductID: // they would hold for no checkout
		return core.WhySpelled.In("product_id", known)
	case len(r.Rules) > core.MaxSeatRules:
		return core.WhyTooMany.In("rules", core.MaxSeatRules)
	case old == nil && !r.Empty() && len(t.rules.ByProduct) >= core.MaxRuledProducts:
		return core.WhyTooMany.In("products", core.MaxRuledProducts)
	}
	seen := make(map[license.RuleKind]int)
	for i := range r.Rules {
		rule := &r.Rules[i]
		at := string(rule.Kind) + "/" + strconv.Itoa(seen[rule.Kind]) + "/"
		seen[rule.Kind]++
		switch {
		case rule.By == license.TraitGroup && t.rules.Groups[rule.Name] == nil:
			return core.WhyGroupMissing.In(at+"group", rule.Name)
		case rule.By == license.TraitKey && t.keys.ByID[core.KeyID(rule.Name)] == nil:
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

// reservable returns the committed seats of a product: its own, or else the most that any pool has for it by a weight.
func (s *state) reservable(t *tenant, product core.ProductID) (seats int64, licensed bool) {
	if lic, code, _ := s.findLicense(t, "", product); code == core.OK {
		return lic.pool.limit.CommitQty, true
	}
	for _, l := range t.weighing[product] {
		if l.serving {
			seats, licensed = max(seats, l.pool.limit.CommitQty/l.weightOf(product).Units), true
		}
	}
	return seats, licensed
}

// recount has the pools of a product follow its rules. Unless tallies mean the same as before, they are dropped.
func (m *Machine) recount(t *tenant, product core.ProductID) {
	for _, p := range t.poolsFor(product) {
		before := p.rules()
		if p.adoptTerms(); !m.state.pooling {
			m.recountAtOnce(p)
			m.limitLingering(p)
			m.stir(p)
		} else if p.pooled { // the others are reviewed when they are merged
			if !p.rules().CountsLike(before) {
				p.dropTallies()
			}
			m.unsettle(p)
		}
	}
}

// regroup has the pools reviewed whose rules name a group, or with "" any, from the number of a license on. It returns the number at
// which its effort ran out; 0: it is done.
func (m *Machine) regroup(t *tenant, from uint32, group string) (next uint32) {
	for _, l := range t.licenseByNumber[from-1:] {
		if m.effort <= 0 {
			return l.number
		}
		p := l.pool
		if m.effort -= 1 + len(p.rules().Components) + len(p.rules().Tried)/scanShare; p.number == l.number && p.pooled && p.rules().NamesGroup(group) {
			m.unsettle(p)
			m.effort -= changeCost
		}
	}
	return 0
}

// regroupLater has a timer go on from the number of a license, for any group; 0: not at all.
func (s *state) regroupLater(t *tenant, next uint32) {
	if t.seats.regrouping = (regrouping{}); next != 0 {
		t.seats.regrouping = regrouping{next, s.Now}
	}
	s.touchTenant(t)
	s.timeRegrouping(t)
}

func (s *state) timeRegrouping(t *tenant) {
	at := calendar.Never
	if t.seats.regrouping.License != 0 {
		at = t.seats.regrouping.DueMillis
	}
	s.timers.Set(timers.ID{Kind: timers.Regroup, Tenant: t.number, Number: 0}, at)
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
		page.Items, page.Next = pageByName(v.tenant.rules.ByProduct, ask, func(r *rules.Set) (license.SeatRules, int) {
			return r.SeatRules, len(r.Rules)
		})
		return nil
	})
	return page, err
}

// followGroup has the pools reviewed whose rules name a group.
func (m *Machine) followGroup(t *tenant, name string) {
	if next := m.regroup(t, 1, name); next != 0 {
		m.state.regroupLater(t, min(next, cmp.Or(t.seats.regrouping.License, next)))
	}
}

// groups answers QueryGroups. A group's record is only ever replaced, so replies can refer to it.
func (q *question) groups(ask *license.ListByName) (page *license.GroupPage, err error) {
	page = &license.GroupPage{}
	page.Code, err = q.read(func(v view) error {
		page.Items, page.Next = pageByName(v.tenant.rules.Groups, ask, func(g *rules.Group) (license.Group, int) {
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
		g := v.tenant.rules.Groups[ask.Name]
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
