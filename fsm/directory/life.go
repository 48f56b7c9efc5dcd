package directory

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	handle(OpChangeTenant, (*state).changeTenant)
	handle(OpTenantSettled, (*state).tenantSettled)
	handle(OpBeginRemoval, (*state).beginRemoval)
	handle(OpTenantRemoved, (*state).tenantRemoved)
	answer(QueryLife, (*state).lifeOf)
	answer(QueryUnsettled, (*state).unsettled)
	answer(QueryPlans, (*state).plans)
}

// lives holds the tenants that have changed since their creation.
type lives struct {
	byID    map[core.TenantID]*Life
	ids     []core.TenantID // sorted
	removed []core.TenantID // sorted: those that are tombstones
}

func newLives() lives { return lives{byID: map[core.TenantID]*Life{}} }

func (s *state) addLife(l *Life) {
	g := &s.lives
	g.byID[l.ID] = l
	g.ids = insertSorted(g.ids, l.ID)
	if l.RemovedMillis != 0 {
		s.bury(l)
	}
}

// bury makes a life a tombstone: neither its id nor one that looks like it is ever assigned
// again.
func (s *state) bury(l *Life) {
	s.lives.removed = insertSorted(s.lives.removed, l.ID)
	s.registrations.looks[l.ID.Skeleton()]++
}

// buried reports whether the id belonged to a tenant that was deleted.
func (s *state) buried(id core.TenantID) bool {
	l := s.lives.byID[id]
	return l != nil && l.RemovedMillis != 0
}

// life returns a tenant's life, or a new one if the tenant has never changed.
func (s *state) life(t *Tenant) *Life {
	if l := s.lives.byID[t.ID]; l != nil {
		return l
	}
	plan := core.Plan(t.Plan)
	return &Life{ID: t.ID, Plan: plan, Plans: []PlanSpan{{plan, t.VerifiedMillis}}}
}

func (s *state) putLife(l *Life) {
	if s.lives.byID[l.ID] == nil {
		s.addLife(l)
	}
	s.put(keyLife(l.ID), l)
}

func refuseLife(code core.Code, detail string) *LifeResult {
	return &LifeResult{Code: code, Detail: detail}
}

// changeTenant records a tenant's new plan or status. The status takes effect here
// immediately, the plan only once the tenant's group has accepted it.
func (s *state) changeTenant(c *ChangeTenant) *LifeResult {
	t := s.tenants[c.ID]
	if t == nil {
		return refuseLife(core.TenantNotFound, "")
	}
	l := s.life(t)
	status, refusal := s.nextStatus(t, l, c)
	if refusal != nil {
		return refusal
	}
	plan := l.Plan
	if c.Plan != "" {
		if !c.Plan.Valid() {
			return refuseLife(core.InvalidField, core.WhyUnknown.In("plan"))
		}
		if l.Settled < l.Revision && l.Plan != core.Plan(t.Plan) && c.Plan != l.Plan {
			return refuseLife(core.Overloaded, core.WhyPlanChanging.Text())
		}
		plan = c.Plan
	}
	if status == t.Status && plan == l.Plan {
		return &LifeResult{Tenant: *t, Life: *l}
	}
	switch status {
	case t.Status:
	case core.TenantDeleting:
		l.Before, l.DeleteMillis = t.Status, s.meta.ClockMillis+max(0, c.GraceMillis)
		if s.hasDeals() {
			l.LeftMillis = s.meta.ClockMillis
		}
	default:
		l.Before, l.DeleteMillis = "", 0
	}
	if plan != l.Plan {
		l.Chosen = c.Chosen
	}
	l.Revision++
	left := s.leaves(t.ID)
	l.Plan, l.Actor, t.Status = plan, c.Actor, status
	s.putLife(l)
	s.put(keyTenant(t.ID), t)
	if s.leaves(t.ID) != left {
		s.reviewTenant(t.ID)
	}
	return &LifeResult{Tenant: *t, Life: *l}
}

// nextStatus returns the status that a change leads to, or a refusal.
func (s *state) nextStatus(t *Tenant, l *Life, c *ChangeTenant) (core.TenantStatus, *LifeResult) {
	deleting := t.Status == core.TenantDeleting
	switch {
	case t.Status == core.TenantPending:
		return "", refuseLife(core.VerificationPending, core.WhyTenantUnverified.Text())
	case l.Removing, l.EndedMillis != 0:
		return "", refuseLife(core.TenantNotFound, core.WhyDeletionFinal.Text())
	case c.Cancel && deleting:
		return l.Before, nil
	case c.Cancel, c.Status == "", c.Status == t.Status:
		return t.Status, nil
	case deleting:
		return "", refuseLife(core.InvalidField, core.WhyTenantDeleting.In("status"))
	case c.Status == core.TenantActive, c.Status == core.TenantSuspended, c.Status == core.TenantDeleting:
		return c.Status, nil
	}
	return "", refuseLife(core.InvalidField, core.WhyNotOneOf.In("status", core.TenantActive, core.TenantSuspended, core.TenantDeleting))
}

// tenantSettled records that the tenant's group has handled a revision.
func (s *state) tenantSettled(c *TenantSettled) *LifeResult {
	t, l := s.tenants[c.ID], s.lives.byID[c.ID]
	if t == nil || l == nil {
		return refuseLife(core.TenantNotFound, "")
	}
	if c.Revision == l.Revision && l.Settled < l.Revision {
		l.Settled = l.Revision
		if c.PlanRefused {
			l.Plan = core.Plan(t.Plan)
		} else if l.Plan != core.Plan(t.Plan) {
			l.beginPlan(core.Plan(t.Plan), s.meta.ClockMillis)
			t.Plan = string(l.Plan)
			s.put(keyTenant(t.ID), t)
		}
		s.putLife(l)
		if !c.PlanRefused && t.Status == core.TenantActive {
			s.tryUnfit(t.ID)
			if s.out.Format() >= 2 { // a vendor may have been accepted meanwhile
				s.deliver(slices.Clone(s.licenses.byTenant[t.ID]))
			}
		}
	}
	return &LifeResult{Tenant: *t, Life: *l}
}

// removedBefore begins a removal that was due by a time, and reports whether it has. After an outage or a restore, that has to
// come before the ends of the tenant's contracts, or it would owe another term than the one that it left.
func (s *state) removedBefore(id core.TenantID, atMillis int64) bool {
	l := s.lives.byID[id]
	if !s.hasDeals() || l == nil || l.Removing || l.DeleteMillis == 0 || l.DeleteMillis > atMillis {
		return false
	}
	code := s.beginRemoval(&BeginRemoval{ID: id}).Code
	return code == core.OK || code == core.Overloaded
}

// beginRemoval makes a deletion final. That ends the tenant's licenses and its plan, although
// its records may have to wait for their invoice. It ends many licenses in parts, and is overloaded
// until none is left.
func (s *state) beginRemoval(c *BeginRemoval) *LifeResult {
	t, l := s.tenants[c.ID], s.lives.byID[c.ID]
	switch {
	case t == nil || l == nil:
		return refuseLife(core.TenantNotFound, "")
	case l.Removing:
	case t.Status != core.TenantDeleting || l.Settled < l.Revision || l.DeleteMillis > s.meta.ClockMillis || t.Move != nil:
		return refuseLife(core.InvalidField, core.WhyNotDueYet.In("status"))
	default:
		if s.out.Format() >= 2 && l.EndedMillis == 0 {
			l.EndedMillis = max(l.DeleteMillis, monthOf(s.meta.ClockMillis)-1) // earlier months may be invoiced
			s.putLife(l)
		}
		if l.EndedMillis != 0 && !s.endLicensesOf(c.ID, l.EndedMillis) {
			return refuseLife(core.Overloaded, core.WhyLicensesEnd.Text())
		}
		l.Removing = true
		s.putLife(l)
	}
	return &LifeResult{Tenant: *t, Life: *l}
}

// tenantRemoved leaves only the tombstone. The domain can be registered again. Of a tenant with
// many licenses it ends some at a time, and is overloaded until none is left.
func (s *state) tenantRemoved(c *TenantRemoved) *Ack {
	if s.buried(c.ID) {
		return &Ack{}
	}
	t, l := s.tenants[c.ID], s.lives.byID[c.ID]
	if t == nil || l == nil || !l.Removing {
		return &Ack{Code: core.TenantNotFound, Detail: core.WhyNothingUnderWay.Text()}
	}
	if !s.endLicensesOf(c.ID, cmp.Or(l.EndedMillis, s.meta.ClockMillis)) {
		return &Ack{Code: core.Overloaded, Detail: core.WhyLicensesEnd.Text()}
	}
	l.RemovedMillis = max(1, s.meta.ClockMillis)
	l.Actor = ""
	s.bury(l)
	s.put(keyLife(l.ID), l)
	if r := s.registrations.byID[c.ID]; r != nil {
		s.removeRegistration(r)
	}
	s.removeTenant(t)
	s.partCustomers(c.ID)
	return &Ack{}
}

// removeTenant removes a tenant from the tables. Its tombstone keeps similar ids from being
// assigned.
func (s *state) removeTenant(t *Tenant) {
	delete(s.tenants, t.ID)
	if at, found := slices.BinarySearch(s.tenantIDs, t.ID); found {
		s.tenantIDs = slices.Delete(s.tenantIDs, at, at+1)
	}
	s.perGroup[t.Group]--
	s.registrations.looks[t.ID.Skeleton()]--
	s.out.Delete(keyTenant(t.ID))
}

// lifeOf answers QueryLife.
func (s *state) lifeOf(q *GetTenant) *LifeResult {
	if t := s.tenants[q.ID]; t != nil {
		return &LifeResult{Tenant: *t, Life: *s.life(t)}
	}
	return refuseLife(core.TenantNotFound, "")
}

// unsettled answers QueryUnsettled.
func (s *state) unsettled(q *ListUnsettled) *Unsettled {
	result := &Unsettled{}
	from, found := slices.BinarySearch(s.lives.ids, q.Cursor)
	if found {
		from++
	}
	for _, id := range s.lives.ids[from:] {
		t, l := s.tenants[id], s.lives.byID[id]
		if t == nil {
			continue
		}
		due := t.Status == core.TenantDeleting && l.DeleteMillis <= q.NowMillis && t.Move == nil
		if l.Settled >= l.Revision && !l.Removing && !due {
			continue
		}
		if len(result.Items) == maxUnfinished {
			result.Next = result.Items[len(result.Items)-1].Tenant.ID
			break
		}
		result.Items = append(result.Items, LifeResult{Tenant: *t, Life: *l})
	}
	return result
}

// plans answers QueryPlans.
func (s *state) plans(q *List) *PlanPage {
	live, more := after(s.tenantIDs, q)
	gone, moreGone := after(s.lives.removed, q)
	ids := slices.Concat(live, gone)
	slices.Sort(ids)
	more = more || moreGone
	if limit := pageLimit(q); len(ids) > limit {
		ids, more = ids[:limit], true
	}
	page := &PlanPage{}
	for _, id := range ids {
		h := PlanHistory{ID: id}
		switch t := s.tenants[id]; {
		case t != nil && t.VerifiedMillis == 0: // it has no plan yet
		case t != nil:
			l := s.life(t)
			h.Plans, h.Fees, h.RemovedMillis = l.Plans, l.Fees, l.EndedMillis
		default:
			l := s.lives.byID[id]
			h.Plans, h.Fees, h.RemovedMillis = l.Plans, l.Fees, cmp.Or(l.EndedMillis, l.RemovedMillis)
		}
		page.Items = append(page.Items, h)
	}
	if more {
		page.Next = string(ids[len(ids)-1])
	}
	return page
}

func keyLife(id core.TenantID) []byte { return append([]byte{kindLife}, id...) }
