package tenant

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/alerts"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/notices"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/seats"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
)

func init() {
	handleGroup(license.OpReview, (*Machine).applyReview)
	answer(license.QueryUnreviewed, (*question).unreviewed)
}

// noteUnreviewed notes that a tenant's log has new records, so that the query need not look at every
// tenant. The list is not part of the state. Vendors' accounts are not reviewed.
func (s *state) noteUnreviewed(t *tenant) {
	if !t.unreviewed && t.isCustomer() {
		t.unreviewed = true
		s.unreviewed = append(s.unreviewed, t)
	}
}

// unreviewed answers QueryUnreviewed.
func (q *question) unreviewed(ask *license.ListUnreviewed) (*license.Review, error) {
	m, review := q.m, &license.Review{}
	var names []core.TenantID
	m.reading(func() {
		waiting := m.state.unreviewed
		names = make([]core.TenantID, min(len(waiting), txn.PageSize(ask.Tenants)))
		for i := range names {
			names[i] = waiting[i].name
		}
		if review.More = len(names) < len(waiting); ask.Only != "" {
			names, review.More = []core.TenantID{ask.Only}, false
		}
	})
	found := 0
	if ask.Ends {
		return q.endings(ask)
	}
	for _, name := range names {
		if found >= license.MaxFindings {
			review.More = true
			break
		}
		log, more, err := alerts.Review(q.m.alertsOf(name), ask)
		if err != nil {
			return nil, err
		}
		review.More = review.More || more
		if log.Through > 0 {
			review.Logs = append(review.Logs, log)
			found += log.Size()
		}
	}
	return review, nil
}

// endings finds the licenses that are about to end and weren't announced yet, and the alerts that are
// over. It looks through all licenses of the group, some at a time.
func (q *question) endings(ask *license.ListUnreviewed) (*license.Review, error) {
	m, review := q.m, &license.Review{}
	for number, found := 0, 0; !review.More; number++ {
		m.mu.RLock()
		over := m.closed || number >= len(m.state.byNumber)
		var t *tenant
		if !over {
			t = m.state.byNumber[number]
		}
		m.mu.RUnlock()
		if over {
			break
		}
		if !t.isCustomer() {
			continue // a vendor's account
		}
		log, err := alerts.Endings(m.alertsOf(t.name), t.name, ask)
		if err != nil {
			return nil, err
		}
		if log.Size() > 0 {
			found += log.Size()
			review.Logs, review.More = append(review.Logs, log), found >= license.MaxFindings
		}
	}
	return review, nil
}

// alertsOf reads a tenant's alerts, whatever its epoch, as long as the tenant is here.
func (m *Machine) alertsOf(name core.TenantID) txn.Reader[alerts.View] {
	return func(look func(alerts.View) error) (code core.Code, err error) {
		code = core.StalePlacement
		m.reading(func() {
			if t := m.state.tenants[name]; t != nil && !m.closed {
				code, err = core.OK, look(view{m.state, t, m.store}.alerts())
			}
		})
		return code, err
	}
}

// applyReview stores the reviews of some tenants.
func (m *Machine) applyReview(r *license.Review) (*license.Ack, error) {
	s := m.state
	var behind []*tenant
	for i := range r.Logs {
		t := s.tenants[r.Logs[i].TenantID]
		if t == nil {
			continue
		}
		advanced, err := m.on(t).alerts().ApplyReview(&r.Logs[i], r.Salt)
		if err != nil {
			return nil, err
		}
		if !advanced {
			continue
		}
		s.auditor.Forget(&t.audit, r.Logs[i].Through)
		if t.unreviewed = false; t.alerts.Unreviewed(&t.audit) {
			behind = append(behind, t)
		}
	}
	s.unreviewed = slices.DeleteFunc(s.unreviewed, func(t *tenant) bool { return !t.unreviewed })
	for _, t := range behind { // after those that have waited longer
		s.noteUnreviewed(t)
	}
	return m.acked(core.OK, ""), nil
}

// inventory implements alerts.Inventory.
type inventory struct {
	s     *state
	t     *tenant
	store *fsm.Store
}

func (i inventory) Rules() *license.Rules { return &i.t.Settings }

func (i inventory) Keys() int { return len(i.t.Keys.ByNumber) }

func (i inventory) Key(id core.KeyID) (*license.Key, uint32) {
	if k := i.t.Keys.ByID[id]; k != nil {
		return &k.Key, k.Number
	}
	return nil, 0
}

func (i inventory) License(id core.LicenseID) *license.License {
	if l := i.t.Licenses[id]; l != nil {
		return &l.License
	}
	return nil
}

func (i inventory) LicenseAt(index int) *license.License {
	if index >= len(i.t.LicenseByNumber) {
		return nil
	}
	return &i.t.LicenseByNumber[index].License
}

func (i inventory) Followed(id core.LicenseID) bool { return followed(i.t.Licenses[id]) }

func (i inventory) OverageMarks(id core.LicenseID) (marks []*mails.Warning) {
	of := i.t.Licenses[id]
	if of == nil {
		return nil
	}
	mark := func(l *supply.License, used, limit int64) {
		if percent := notices.Reached(0, used, limit); percent > 0 {
			marks = append(marks, view{i.s, i.t, i.store}.notices().Describe(l, i.s.Month(), &mails.Warning{Meter: mails.MeterSeats, Percent: percent, Used: notices.Count(used), Limit: notices.Count(limit)}))
		}
	}
	if p := seats.PoolOf(of); notices.MarksAddUp(p, i.store.Format()) {
		mark(p.Lead(), notices.OveragePeak(p, i.s.Month()), p.Limit().MaxOverage)
		return marks
	}
	for _, l := range i.t.Products[of.ProductID] {
		if seats.PoolOf(l) == seats.PoolOf(of) && l.Usage.Month.Period == i.s.Month() {
			mark(l, l.Usage.Month.OveragePeak, l.Entitlement().OverageCapacity())
		}
	}
	return marks
}

func (i inventory) Short(id core.LicenseID) bool {
	of := i.t.Licenses[id]
	if of == nil {
		return false
	}
	full, its := len(of.Line().InForce()) > 0, seats.PoolOf(of).Unavailable()
	for _, l := range of.Line().InForce() {
		shown := i.s.engine.Decider.ShownWith(l, its[l])
		used, limit := l.Occupied().Overage, l.Entitlement().OverageCapacity()
		if p := seats.PoolOf(l); notices.MarksAddUp(p, i.store.Format()) {
			used, limit = p.Occupied().Overage, p.Limit().MaxOverage
		}
		if seats.PoolOf(of).Lacking() > 0 || notices.Reached(0, used, limit) > 0 {
			return true
		}
		full = full && shown.Available() <= 0
	}
	return full
}

func (i inventory) Release(product core.ProductID, binary string) string {
	return i.t.releaseOf(product, binary)
}
