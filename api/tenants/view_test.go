package tenants

import (
	"testing"
	"time"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest/edgetest"
)

func TestViews(t *testing.T) {
	c := edgetest.CallAt(time.UnixMilli(1000))
	apitest.Views(t, map[string]func(*testing.T) string{
		"free-seats": apitest.ViewOf(func(f *license.FreeSeats) shownFreeSeats { return showFreeSeats(core.English, f) }, func(f *license.FreeSeats) {
			f.Rules = []license.SeatRule{{Kind: license.RuleExclude, By: license.TraitUser, Name: "vera"}}
		}),
		"group":       apitest.ViewOf(showGroup),
		"next-use":    apitest.ViewOf(showNextUse),
		"client-ca":   apitest.ViewOf(edge.For(c, showClientCA)),
		"alert":       apitest.ViewOf(showAlert, func(a *license.Alert) { a.News = 1 }),
		"fingerprint": apitest.ViewOf(showFingerprint),
		"plan":        apitest.ViewOf(showPlan, func(r *license.TermsResult) { r.Use.Plan = core.PlanStartup }),
		"cap":         apitest.ViewOf(showCap),
		"deletion":    apitest.ViewOf(showDeletion),
		"cost-month":  apitest.ViewOf(showCostMonth, func(c *billing.Costs) { c.Period = billing.NewMonth(2025, 11) }),
		"breakdown":   apitest.ViewOf(showBreakdownRow),
		"budget":      apitest.ViewOf(showBudget, func(u *invoicing.BudgetUse) { u.Budget.Axis, u.Budget.Minor, u.Spent = "project", 300_00, 200_00 }),
	})
}
