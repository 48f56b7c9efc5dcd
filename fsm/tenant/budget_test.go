package tenant_test

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// budgetSamples has one row per command about budgets. Append only.
func budgetSamples() []sample {
	return []sample{
		{"OpBudget", license.OpBudget.Op, true, &license.PutBudget{By: platform, Budget: license.Budget{
			Number: 1, Axis: core.CostByPerson, Name: "alice", Currency: "EUR", Minor: 100_000, MailedMonth: 24322, MailedPercent: 80,
		}}},
		{"OpDeleteBudget", license.OpDeleteBudget.Op, true, &license.DeleteBudget{By: platform, Number: 1}},
		{"OpBudgetsSpent", license.OpBudgetsSpent.Op, true, &license.BudgetsSpent{Month: 24322, Items: []license.BudgetSpent{{Number: 1, Minor: 80_000}}}},
	}
}

// budgetQuerySamples has one row per query about causes and budgets. Append only.
func budgetQuerySamples() []sample {
	return []sample{
		{"QueryBudgets", license.QueryBudgets.Op, true, &license.ListBudgets{}},
		{"QueryBudgeted", license.QueryBudgeted.Op, false, &license.ListBudgets{}},
		{"QueryCausedSums", license.QueryCausedSums.Op, true, &license.SumCaused{Month: 24322, After: 1, Limit: 5}},
		{"QueryCauses", license.QueryCauses.Op, true, &license.GetCauses{Causes: []uint64{1}, Keys: []core.KeyID{"key-1"}}},
		{"QueryNextUses", license.QueryNextUses.Op, true, &license.ListNextUses{LicenseID: "lic-1", Cursor: "lic-0", Limit: 5, NowMillis: epochStart}},
	}
}

// TestCausesAreForgottenAlike charges more people than a tenant remembers. A restarted replica must give the
// next records the same numbers, and every record keeps its person.
func TestCausesAreForgottenAlike(t *testing.T) {
	const people = 20_010
	r := newRig(t, fsm.Options{})
	chargedOnce(r, people)
	var checkouts [][]byte
	for i := range people {
		checkouts = append(checkouts, encode(license.OpCheckout.Op, "acme", 1, &license.Checkout{
			Caller: license.Caller{KeyHash: keyHash("k")}, ProductID: "cad", User: strconv.Itoa(i % (people - 5)), Count: 1, TTLMillis: 60_000, AllowOverage: true, Intent: serial(uint64(i + 2)),
		}))
	}
	r.apply(checkouts...)
	r.reopen()
	var last license.CausedSums
	ask(t, r.m, "acme", license.QueryCausedSums.Op, &license.SumCaused{Month: license.PeriodOf(license.ByMonth, time.UnixMilli(r.now)), After: people}, &last)
	require.Equal(t, []license.CausedSum{{Cause: people + 1, KeyID: "key-1", Currency: "EUR", Minor: 50_000, LicenseID: "lic-1"}}, last.Items)
	var found license.Causes
	ask(t, r.m, "acme", license.QueryCauses.Op, &license.GetCauses{Causes: []uint64{6, people + 1, 0}}, &found)
	require.Equal(t, []license.Cause{{User: "4"}, {User: "4"}, {}}, found.Causes)
}

// TestBudgetMarks checks that each mark counts once a month, also after a restart and a move.
func TestBudgetMarks(t *testing.T) {
	r := newRig(t, fastStore())
	chargedOnce(r, 1)
	r.apply(encode(license.OpBudget.Op, "acme", 1, &license.PutBudget{By: platform, Budget: license.Budget{Axis: core.CostByKey, Name: "key-1", Currency: "EUR", Minor: 101}}))
	month := license.PeriodOf(license.ByMonth, time.UnixMilli(r.now))
	mailed := func(month uint32, spent int64) int64 {
		r.apply(encode(license.OpBudgetsSpent.Op, "acme", 1, &license.BudgetsSpent{Month: month, Items: []license.BudgetSpent{{Number: 1, Minor: spent}, {Number: 2}}}))
		r.reopen()
		var all license.Budgets
		ask(t, r.m, "acme", license.QueryBudgets.Op, &license.ListBudgets{}, &all)
		return all.Items[0].Budget.Mailed(month)
	}
	require.Equal(t, []int64{0, 80, 100, 100}, []int64{mailed(month, 80), mailed(month, 81), mailed(month, 101), mailed(month, 90)})
	r.now += 31 * 24 * hour
	require.Equal(t, []int64{0, 80}, []int64{mailed(month+1, 0), mailed(month+1, 100)})

	to := emptyGroup(t, fastStore())
	to.now = r.now
	move := beginTransfer(t, r, to, "acme", 2)
	move.complete()
	sent := belongings(t, r, "acme")
	move.settle(to)
	require.Equal(t, sent, belongings(t, to, "acme"))
}

func (d *desk) budget(axis core.CostAxis, name string, currency core.Currency, minor int64) license.BudgetResult {
	d.t.Helper()
	return submit(d, license.OpBudget, &license.PutBudget{By: operator, Budget: license.Budget{Axis: axis, Name: name, Currency: currency, Minor: minor}})
}

// TestBudgetIsOfAnAxisANameAndACurrency sets, changes and deletes budgets.
func TestBudgetIsOfAnAxisANameAndACurrency(t *testing.T) {
	d := memoryDesk(t, "acme")
	viewer := d.user("vera", core.RoleViewer)
	d.skip()
	require.Equal(t, []license.BudgetResult{{Number: 1}, {Number: 1}, {Number: 2}, {Code: core.InvalidField, Detail: core.WhyKeyMissing.In("id")}}, []license.BudgetResult{
		d.budget(core.CostByPerson, "Alice", "EUR", 100), d.budget(core.CostByPerson, "alice", "EUR", 100), d.budget(core.CostByKey, "k1", "EUR", 200), d.budget(core.CostByKey, "k2", "EUR", 200),
	})
	d.requireLogged(
		license.Audit{Action: "budget.set", Result: succeeded, User: "Alice", Actor: "platform", Address: "10.0.0.9"},
		license.Audit{Action: "budget.set", Result: succeeded, KeyID: "k1", Actor: "platform", Address: "10.0.0.9"})
	d.budget(core.CostByProject, "k1", "EUR", 300)
	d.budget(core.CostByPerson, "alice", "USD", 400)
	d.budget(core.CostByPerson, "bob", "EUR", 500)
	carryOut(d, license.OpBudgetsSpent, &license.BudgetsSpent{Month: november, Items: []license.BudgetSpent{{Number: 1, Minor: 100}}})
	require.Equal(t, license.BudgetResult{Number: 1}, d.budget(core.CostByPerson, "ALICE", "EUR", 150))
	d.skip()

	require.Equal(t, core.ForbiddenRole, submit(d, license.OpDeleteBudget, &license.DeleteBudget{By: viewer, Number: 1}).Code)
	for range 2 {
		carryOut(d, license.OpDeleteBudget, &license.DeleteBudget{By: operator, Number: 5})
	}
	d.requireLogged(license.Audit{Action: "budget.delete", Result: succeeded, User: "bob", Actor: "platform", Address: "10.0.0.9"})
	d.reopen()
	require.Equal(t, []license.NamedBudget{
		{Budget: license.Budget{Number: 1, Axis: core.CostByPerson, Name: "Alice", Currency: "EUR", Minor: 150}, Label: "Alice"},
		{Budget: license.Budget{Number: 2, Axis: core.CostByKey, Name: "k1", Currency: "EUR", Minor: 200}, Label: "App"},
		{Budget: license.Budget{Number: 3, Axis: core.CostByProject, Name: "k1", Currency: "EUR", Minor: 300}, Label: "k1"},
		{Budget: license.Budget{Number: 4, Axis: core.CostByPerson, Name: "alice", Currency: "USD", Minor: 400}, Label: "alice"},
	}, inquire(d.of("acme"), license.QueryBudgets, &license.ListBudgets{}).Items)
}

func TestBudgetsAreBounded(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.user("bill", core.RoleBilling)
	spent := &license.BudgetsSpent{Month: november}
	var commands [][]byte
	for i := range core.MaxBudgets {
		commands = append(commands, encode(license.OpBudget.Op, "acme", 1, &license.PutBudget{By: platform, Budget: license.Budget{
			Axis: core.CostAxes[i%2*2], Name: strconv.Itoa(i), Currency: "EUR", Minor: 1,
		}}))
		spent.Items = append(spent.Items, license.BudgetSpent{Number: uint64(i + 1), Minor: 1})
	}
	d.apply(commands...)
	require.Equal(t, license.BudgetResult{Code: core.InvalidField, Detail: core.WhyTooMany.In("budgets", 2000)}, d.budget(core.CostByPerson, "more", "EUR", 1))
	require.Equal(t, license.BudgetResult{Number: 1}, d.budget(core.CostByPerson, "0", "EUR", 2), "one that is there can change")

	carryOut(d, license.OpBudgetsSpent, spent)
	var mail struct {
		Budgets []any
		Count   int
	}
	require.NoError(t, json.Unmarshal(d.sent()[0].Payload, &mail))
	require.Equal(t, []int{20, core.MaxBudgets - 1}, []int{len(mail.Budgets), mail.Count})
}

// TestBudgetMail checks who is told of a mark, and which tenants the leader goes on adding up for.
func TestBudgetMail(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.provideAll(floating("cad", 10, 0))
	d.user("ann", core.RoleAdmin)
	d.user("bill", core.RoleBilling)
	d.open("without")
	moving := d.open("moving")
	moving.budget(core.CostByPerson, "alice", "EUR", 1)
	moving.fence()
	watched := func(revisions ...uint64) {
		t.Helper()
		want := license.Budgeted{Month: november}
		for _, r := range revisions {
			want.Items = append(want.Items, license.BudgetedTenant{TenantID: "acme", Revision: r})
		}
		require.Equal(t, want, inquire(d.of(""), license.QueryBudgeted, &license.ListBudgets{}))
	}
	spend := func(month uint32, minor int64) {
		carryOut(d, license.OpBudgetsSpent, &license.BudgetsSpent{Month: month, Items: []license.BudgetSpent{{Number: 1, Minor: minor}}})
	}
	d.budget(core.CostByKey, "k1", "EUR", 1000_00)
	watched(1)
	d.hourSeat("cad", "alice", 1)
	watched(2)
	d.skip()
	spend(november-1, 1000_00)
	spend(november, 799_99)
	d.requireSent()
	spend(november, 800_00)
	spend(november, 999_99)
	d.requireSent("mail.budget", `{"tenant_id":"acme", "tenant_url":"https://portal", "user_id":"bill", "email":"bill@acme.example", "name":"BILL",
		"count":1, "budgets":[{"by":"key", "name":"App", "percent":80, "spent":800, "amount":1000, "currency":"EUR"}]}`)
	watched(2)
	spend(november, 1000_00)
	require.Len(t, d.sent(), 1)
	watched()
}

// TestBudgetMailGoesToAllWhoPay and have accepted their invitation. It passes over budgets that are gone, or far from a mark.
func TestBudgetMailGoesToAllWhoPay(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.user("ann", core.RoleOwner)
	d.user("bill", core.RoleBilling)
	carryOut(d, license.OpPutUser, &license.PutUser{By: platform, ID: "ivy", Email: "ivy@acme.example", Role: core.RoleBilling})
	carryOut(d, license.OpKey, &license.PutKey{By: platform, Key: license.Key{ID: "nameless", Hash: keyHash("nameless")}})
	d.budget(core.CostByPerson, "alice", "EUR", 100)
	d.budget(core.CostByKey, "nameless", "JPY", 200)
	d.budget(core.CostByProject, "eq", "EUR", 300)
	carryOut(d, license.OpBudgetsSpent, &license.BudgetsSpent{Month: november, Items: []license.BudgetSpent{
		{Number: 9, Minor: 999}, {Number: 1, Minor: 1}, {Number: 2, Minor: 250}, {Number: 3, Minor: 240},
	}})
	mail := func(name string) string {
		return fmt.Sprintf(`{"tenant_id":"acme", "tenant_url":"https://portal", "user_id":"%s", "email":"%[1]s@acme.example", "name":"%[2]s", "count":2,
			"budgets":[{"by":"key", "name":"nameless", "percent":100, "spent":250, "amount":200, "currency":"JPY"},
			{"by":"project", "name":"eq", "percent":80, "spent":2.4, "amount":3, "currency":"EUR"}]}`, name, strings.ToUpper(name))
	}
	d.requireSent("mail.budget", mail("ann"), "mail.budget", mail("bill"))
}
