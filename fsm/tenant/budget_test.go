package tenant_test

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	cl "github.com/cloudlicenses/cloudlicenses"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
)

// budgetSamples has one row per command about budgets. Append only.
func budgetSamples() []sample {
	return []sample{
		{"OpBudget", license.OpBudget.Op, true, &license.PutBudget{By: platform, Budget: license.Budget{
			Number: 1, Axis: cl.CostByPerson, Name: "alice", Currency: "EUR", Minor: 100_000, MailedMonth: 24322, MailedPercent: 80,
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
		{"QueryCauses", license.QueryCauses.Op, true, &license.GetCauses{Causes: []uint64{1}, Keys: []cl.KeyID{"key-1"}}},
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
	require.Equal(t, []license.CausedSum{{Cause: people + 1, KeyID: "key-1", Currency: "EUR", Minor: 50_000}}, last.Items)
	var found license.Causes
	ask(t, r.m, "acme", license.QueryCauses.Op, &license.GetCauses{Causes: []uint64{6, people + 1, 0}}, &found)
	require.Equal(t, []license.Cause{{User: "4"}, {User: "4"}, {}}, found.Causes)
}

// TestBudgetMarks checks that each mark counts once a month, also after a restart and a move.
func TestBudgetMarks(t *testing.T) {
	r := newRig(t, fastStore())
	chargedOnce(r, 1)
	r.apply(encode(license.OpBudget.Op, "acme", 1, &license.PutBudget{By: platform, Budget: license.Budget{Axis: cl.CostByKey, Name: "key-1", Currency: "EUR", Minor: 101}}))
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
