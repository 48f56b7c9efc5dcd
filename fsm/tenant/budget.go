package tenant

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/seats"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
)

// No checkout looks at a budget. The group's leader adds up the overage records of tenants that have
// any, and reports what it has found (internal/billing/invoicing/budgets.go).

func init() {
	handle(license.OpBudget, (*Machine).applyBudget)
	handle(license.OpDeleteBudget, (*Machine).applyDeleteBudget)
	handle(license.OpBudgetsSpent, (*Machine).applyBudgetsSpent)
	answer(license.QueryBudgets, (*question).budgets)
	answer(license.QueryBudgeted, (*question).budgeted)
}

// Actions in audit records. User is the budget's name, unless it is a key's.
const (
	actionSetBudget    = "budget.set"
	actionDeleteBudget = "budget.delete"
)

// mailedBudgets limits how many budgets one mail lists.
const mailedBudgets = 20

func (m *Machine) applyBudget(t *tenant, p *license.PutBudget) (*license.BudgetResult, error) {
	_, actor, code := m.asker(t, &p.By, core.ActManageBilling)
	if code != core.OK {
		return &license.BudgetResult{Code: code}, nil
	}
	want, name := &p.Budget, core.LowerName(p.Budget.Name)
	at := slices.IndexFunc(t.budgets, func(b license.Budget) bool {
		return b.Axis == want.Axis && b.Currency == want.Currency && core.LowerName(b.Name) == name
	})
	switch {
	case want.Axis == core.CostByKey && t.Keys.ByID[core.KeyID(want.Name)] == nil:
		return &license.BudgetResult{Code: core.InvalidField, Detail: core.WhyKeyMissing.In("id")}, nil
	case at >= 0 && t.budgets[at].Minor == want.Minor:
		return &license.BudgetResult{Number: t.budgets[at].Number}, nil
	case at < 0 && len(t.budgets) >= core.MaxBudgets:
		return &license.BudgetResult{Code: core.InvalidField, Detail: core.WhyTooMany.In("budgets", core.MaxBudgets)}, nil
	}
	// A change takes a number too, by which the leader notices it.
	number := m.state.NextNumber(&t.Tenant)
	if at < 0 {
		at, t.budgets = len(t.budgets), append(t.budgets, license.Budget{Number: number, Axis: want.Axis, Name: want.Name, Currency: want.Currency})
	}
	b := &t.budgets[at]
	b.Minor, b.MailedMonth, b.MailedPercent = want.Minor, 0, 0 // another amount has other marks
	m.put(layout.Key48(nil, layout.PrefixBudget, t.Number, b.Number), b)
	m.auditBudget(t, actionSetBudget, b, actor, &p.By)
	return &license.BudgetResult{Number: b.Number}, nil
}

func (m *Machine) applyDeleteBudget(t *tenant, p *license.DeleteBudget) (*license.Ack, error) {
	_, actor, code := m.asker(t, &p.By, core.ActManageBilling)
	if at, found := t.findBudget(p.Number); found && code == core.OK {
		m.store.Delete(layout.Key48(nil, layout.PrefixBudget, t.Number, p.Number))
		m.auditBudget(t, actionDeleteBudget, &t.budgets[at], actor, &p.By)
		t.budgets = slices.Delete(t.budgets, at, at+1)
	}
	return m.acked(code, ""), nil
}

func (m *Machine) auditBudget(t *tenant, action string, b *license.Budget, actor string, by *license.By) {
	m.entry = license.Audit{Action: action, Result: audit.Success, User: b.Name, Actor: actor, Address: by.Address}
	if b.Axis == core.CostByKey {
		m.entry.User, m.entry.KeyID = "", core.KeyID(b.Name)
	}
	m.recordAudit(t)
}

func (t *tenant) findBudget(number uint64) (at int, found bool) {
	return slices.BinarySearchFunc(t.budgets, number, func(b license.Budget, n uint64) int { return cmp.Compare(b.Number, n) })
}

func (t *tenant) budgetLabel(b *license.Budget) string {
	if k := t.Keys.ByID[core.KeyID(b.Name)]; k != nil && b.Axis == core.CostByKey {
		return cmp.Or(k.AppName, b.Name)
	}
	return b.Name
}

// applyBudgetsSpent sends those who pay one mail about the budgets that have reached a new mark.
func (m *Machine) applyBudgetsSpent(t *tenant, p *license.BudgetsSpent) (*license.Ack, error) {
	letter := mails.Budget{TenantID: t.name, TenantURL: t.url}
	for _, spent := range p.Items {
		at, found := t.findBudget(spent.Number)
		if !found || p.Month != m.state.Month() {
			continue
		}
		b := &t.budgets[at]
		mark := b.Mark(spent.Minor)
		if mark <= b.Mailed(p.Month) {
			continue
		}
		b.MailedMonth, b.MailedPercent = p.Month, mark
		m.put(layout.Key48(nil, layout.PrefixBudget, t.Number, b.Number), b)
		if letter.Count++; letter.Count <= mailedBudgets {
			letter.Budgets = append(letter.Budgets, mails.ReachedBudget{Axis: b.Axis, Name: t.budgetLabel(b), Percent: mark, Spent: txn.Amount(spent.Minor, b.Currency), Amount: txn.Amount(b.Minor, b.Currency), Currency: b.Currency})
		}
	}
	if letter.Count > 0 {
		for _, u := range t.users.Recipients(active((*license.User).Pays)) {
			letter.UserID, letter.Email, letter.Name = u.ID, u.Email, u.Name
			m.on(t).Mail(mails.KindBudget, &letter, 0)
		}
	}
	return m.acked(core.OK, ""), nil
}

func (l *loader) budget(key, value []byte) error {
	var b license.Budget
	t, number, err := l.numbered(key, value, &b)
	if err != nil || b.Number != number {
		return cmp.Or(err, seats.ErrRecord)
	}
	t.budgets = append(t.budgets, b)
	return nil
}

func (h *stateHasher) budgets(t *tenant) {
	for i := range t.budgets {
		h.Add(&t.budgets[i])
	}
}

// budgets answers QueryBudgets.
func (q *question) budgets(*license.ListBudgets) (all *license.Budgets, err error) {
	all = &license.Budgets{}
	all.Code, err = q.read(func(v view) error {
		for i := range v.tenant.budgets {
			b := &v.tenant.budgets[i]
			all.Items = append(all.Items, license.NamedBudget{Budget: *b, Label: v.tenant.budgetLabel(b)})
		}
		return nil
	})
	return all, err
}

// maxBudgeted is the longest list that a message can have.
const maxBudgeted = 1 << 16

// budgeted answers QueryBudgeted.
func (q *question) budgeted(*license.ListBudgets) (*license.Budgeted, error) {
	q.m.mu.RLock()
	defer q.m.mu.RUnlock()
	s := q.m.state
	found := &license.Budgeted{Month: s.Month()}
	open := func(b license.Budget) bool { return b.Mailed(found.Month) < 100 }
	for _, t := range s.byNumber {
		if slices.ContainsFunc(t.budgets, open) && s.tenants[t.name] == t && len(found.Items) < maxBudgeted {
			found.Items = append(found.Items, license.BudgetedTenant{TenantID: t.name, Revision: t.OverageSequence + t.Sequence})
		}
	}
	return found, nil
}
