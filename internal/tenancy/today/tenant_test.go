package today

import (
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

func TestGrantedSeatsEndAShortage(t *testing.T) {
	for name, test := range map[string]struct {
		concern license.Concern
		lines   int
	}{
		"not asked":  {license.Concern{TurnedAway: 5}, 1},
		"enough":     {license.Concern{TurnedAway: 5, Request: license.RequestGranted}, 0},
		"too few":    {license.Concern{TurnedAway: 5, Request: license.RequestGranted, Missing: 1}, 1},
		"full again": {license.Concern{TurnedAway: 5, Request: license.RequestGranted, Full: true}, 1},
	} {
		list := tenantList{may: core.RoleAdmin.May}
		list.addSeats(item{}, &test.concern)
		require.Len(t, list.ordered().Items, test.lines, name)
	}
}

func TestOneItemAboutALicensesSeats(t *testing.T) {
	const granted = license.RequestGranted
	for concern, want := range map[license.Concern][]item{
		{Total: 20}:             {},
		{Total: 20, Full: true}: {{Kind: "seats_full", Severity: "info", Seats: 20, Full: true}},
		{TurnedAway: 1, Denied: 2, Missing: 3, SinceMillis: 5999}:               {{Kind: "seats_short", Severity: "warning", People: 1, Since: time.Unix(5, 0).UTC()}},
		{TurnedAway: 1, Full: true}:                                             {{Kind: "seats_short", Severity: "urgent", People: 1, Full: true}},
		{Waiting: 1, Request: granted}:                                          {{Kind: "seats_short", Severity: "urgent", Waiting: 1}},
		{Denied: 1, Request: granted}:                                           {{Kind: "overage_denied", Severity: "warning", Count: 1}},
		{Denied: 1, Missing: 3, Request: license.RequestDeclined, WantedQty: 9}: {{Kind: "overage_denied", Severity: "warning", Count: 1}},
		{Missing: 1, LostPeople: 2, LostDays: 3, Full: true, Request: license.RequestOpen, WantedQty: 9}: {
			{Kind: "demand_lost", Severity: "warning", Seats: 1, People: 2, Days: 3, Full: true, Wanted: 9},
		},
	} {
		list := tenantList{may: core.RoleAdmin.May}
		list.addSeats(item{}, &concern)
		require.Equal(t, want, list.ordered().Items, "%+v", concern)
	}
}

// TestLargerShortageComesFirst: in each pair, the second one.
func TestLargerShortageComesFirst(t *testing.T) {
	for _, pair := range [][2]license.Concern{
		{{TurnedAway: 1, Waiting: 2}, {TurnedAway: 3, Waiting: 1}}, {{Denied: 1}, {Denied: 2}}, {{Full: true, Total: 1}, {Full: true, Total: 2}},
		{{Missing: 1, LostDays: 7}, {Missing: 3, LostDays: 3}},
	} {
		list := tenantList{may: core.RoleAdmin.May}
		list.addSeats(item{LicenseID: "a"}, &pair[0])
		list.addSeats(item{LicenseID: "b"}, &pair[1])
		require.EqualValues(t, "b", list.ordered().Items[0].LicenseID, "%+v", pair)
	}
}

func TestPercentFitsEveryClient(t *testing.T) {
	var l list
	l.addUsed(item{}, math.MaxInt64, 1, "")
	require.EqualValues(t, math.MaxInt32, l.ordered().Items[0].Percent)
}

func TestKeyThatWasLimitedIsAWarning(t *testing.T) {
	s := shardtest.NewScript(t)
	troubled(s)
	shardtest.Query(s, license.QueryConcerns, func(core.TenantID, *license.ListConcerns) license.Concerns {
		const why = `rate_limited "key-hour" "1000"`
		return license.Concerns{Refused: []license.RefusalRun{
			{Code: core.RateLimited, Why: why, KeyID: "key-1", Count: 9}, // it is limited again
			{Code: core.RateLimited, Why: why, KeyID: "key-3", AppName: "Workstations", Count: 40},
		}}
	})
	all, _, err := OfTenant(t.Context(), s.Shard, "bmw", core.RoleAdmin.May, shard.ReadOptions{})
	require.NoError(t, err)
	require.Equal(t, item{Kind: "key_limited", Severity: "warning", KeyID: "key-3", AppName: "Workstations", Policy: "key-hour", Limit: "1000", Count: 40}, all.Items[2])
	require.NotEqual(t, core.TodayKeyLimited, all.Items[3].Kind)
}

// TestVendorsShareNoItem, although their contracts end on the same day.
func TestVendorsShareNoItem(t *testing.T) {
	s := shardtest.NewScript(t)
	troubled(s)
	shardtest.Query(s, license.QueryConcerns, func(core.TenantID, *license.ListConcerns) license.Concerns {
		return license.Concerns{Alerts: 1, Licenses: []license.Concern{
			{VendorID: "vector", EndMillis: afterApril(20)}, {VendorID: "rival", EndMillis: afterApril(20)},
		}}
	})
	all, _, err := OfTenant(t.Context(), s.Shard, "bmw", core.RoleAdmin.May, shard.ReadOptions{})
	require.NoError(t, err)
	var kinds []string
	for _, it := range all.Items {
		kinds = append(kinds, string(it.Kind))
	}
	require.Equal(t, strings.Fields("key_limited key_limited contract_ends contract_ends budget_near leavers groups_unstated groups_undecided alerts_open"), kinds)
}

// troubled scripts a customer that has two items of most kinds, the less pressing one first.
func troubled(s *shardtest.Script) {
	withAddress(s)
	april := uint32(billing.NewMonth(2026, time.April))
	shardtest.DirectoryQuery(s, directory.QueryLinks, func(q *directory.ListLinks) (page directory.LinkPage) {
		page.Items, page.Next = shardtest.Page(map[core.TenantID][]directory.LinkedVendor{"mercedes": {
			{Link: directory.Link{VendorID: "blocked", AskedMillis: 1, BlockedMillis: 2}},
			{Link: directory.Link{VendorID: "late", AskedMillis: 9000}, Name: "Late"},
			{Link: directory.Link{VendorID: "new", AskedMillis: 5000}, Name: "New", Domain: "new.example"},
			{Link: directory.Link{VendorID: "vector"}, Name: "Vector"},
		}}[q.TenantID], q.Cursor)
		return page
	})
	shardtest.Query(s, license.QueryConcerns, func(_ core.TenantID, q *license.ListConcerns) license.Concerns {
		if q.NowMillis != s.Now.UnixMilli() {
			return license.Concerns{}
		}
		return license.Concerns{Wanted: 1, Alerts: 2, Licenses: []license.Concern{
			{LicenseID: "a", TurnedAway: 2, Full: true, Request: license.RequestOpen, WantedQty: 9, EndMillis: afterApril(20), Renews: true},
			{LicenseID: "b", TurnedAway: 1, Waiting: 2, TakesOver: "Old", TakeOverMillis: afterApril(30)},
			{LicenseID: "c", VendorID: "vector", Product: "CAD", EndMillis: afterApril(20), Request: license.RequestGranted, RequestMillis: 1, CommitQty: 7, WantedQty: 8},
			{LicenseID: "d", VendorID: "unknown", Request: license.RequestDeclined, CommitQty: 5, WantedQty: 6},
			{LicenseID: "e", VendorID: "unknown", Request: license.RequestGranted, RequestMillis: 2},
		}, Caps: []license.CapUse{
			{LicenseID: "a", Name: "CAD", Used: 8, Limit: 10}, {LicenseID: "b", Used: 9, Limit: 10},
			{KeyID: "key-1", Name: "CI", Used: 500, Limit: 500, Currency: "JPY"},
		}}
	})
	shardtest.Query(s, license.QueryEndpoints, func(core.TenantID, *license.ListEndpoints) license.EndpointPage {
		return license.EndpointPage{Items: []license.Endpoint{{Format: core.FormatSlack}, {Format: core.FormatSlack, Trouble: "no_service", Disabled: core.DisabledByUser}}}
	})
	shardtest.Query(s, license.QueryLimited, func(_ core.TenantID, q *license.ListLimited) license.LimitedPage {
		return license.LimitedPage{Items: []license.LimitedKey{
			{ID: "key-1", AppName: "CI", Policy: license.RateKeyMinute, Limit: 100, Refused: 3, FirstMillis: q.NowMillis},
			{ID: "key-2", Policy: license.RateKeyHour, Limit: 1000, Refused: 4},
		}}
	})
	shardtest.Query(s, license.QueryServiceAccounts, nil)
	shardtest.Query(s, license.QueryExpiring, nil)
	shardtest.Query(s, license.QueryClientCAs, nil)
	shardtest.DirectoryQuery(s, directory.QueryLicenses, func(q *directory.ListLicenses) (page directory.LicensePage) {
		if q.TenantID != "mercedes" || q.OpenMillis == 0 {
			return page
		}
		scheduled := func(id core.LicenseID, vendor core.VendorID, day int, fee int64) directory.License {
			return directory.License{ID: id, VendorID: vendor, Synced: 1, Terms: license.Contract{
				Terms: license.Terms{CommitQty: 5, CommitFeeMinor: fee, Currency: "JPY"}, Former: license.FormerFees{UntilMillis: afterApril(day), CommitFeeMinor: 100},
			}}
		}
		renews := directory.License{ID: "a", Synced: 1, TermMonths: 12, Deal: directory.Deal{AnnouncedMillis: afterApril(20)}}
		renews.Terms.EndMillis, renews.Terms.AutoRenew = afterApril(20), true
		page.Items = []directory.License{renews, scheduled("b", "", 30, 200), scheduled("d", "unknown", 20, 100), scheduled("e", "unknown", 20, 100)}
		return page
	})
	shardtest.Query(s, license.QueryLeavers, func(core.TenantID, *license.ListLeavers) license.Leavers {
		return license.Leavers{Total: 2, Unstated: 3, Undecided: true}
	})
	shardtest.Query(s, license.QueryBudgets, func(core.TenantID, *license.ListBudgets) license.Budgets {
		return license.Budgets{Items: []license.NamedBudget{
			{Budget: license.Budget{Axis: core.CostByKey, Name: "key-1", Currency: "EUR", Minor: 100_00, MailedMonth: april, MailedPercent: 80}, Label: "CI"},
			{Budget: license.Budget{Axis: core.CostByKey, Name: "key-2", Currency: "EUR", Minor: 100_00}},
		}}
	})
	shardtest.Query(s, license.QueryCausedSums, func(core.TenantID, *license.SumCaused) license.CausedSums {
		return license.CausedSums{Items: []license.CausedSum{{KeyID: "key-1", Currency: "EUR", Minor: 85_50}}}
	})
	shardtest.Query(s, license.QueryCauses, nil)
}

func TestWhatNeedsACustomer(t *testing.T) {
	s := shardtest.NewScript(t)
	troubled(s)
	read := func(may May) (all core.Today) {
		var fresh shard.Freshness
		s.EachFailure(func() (err error) {
			all, fresh, err = OfTenant(t.Context(), s.Shard, "mercedes", may, shard.ReadOptions{Linearizable: true})
			return err
		})
		require.Equal(t, "g1:7,d:7", fresh.Applied)
		require.Empty(t, s.Lagging())
		return all
	}
	want := []item{
		{Kind: "key_limited", Severity: "urgent", KeyID: "key-2", AppName: "key-2", Policy: "key-hour", Limit: "1000", Count: 4},
		{Kind: "key_limited", Severity: "urgent", KeyID: "key-1", AppName: "CI", Policy: "key-minute", Limit: "100", Count: 3, Since: s.Now},
		{Kind: "seats_short", Severity: "urgent", LicenseID: "b", People: 1, Waiting: 2},
		{Kind: "seats_short", Severity: "urgent", LicenseID: "a", People: 2, Full: true, Wanted: 9},
		{Kind: "cap_near", Severity: "urgent", KeyID: "key-1", AppName: "CI", Percent: 100, Used: "500", Limit: "500", Currency: "JPY"},
		{Kind: "seats_wanted", Severity: "warning", Count: 1},
		{Kind: "contract_ends", Severity: "warning", LicenseID: "c", Product: "CAD", VendorID: "vector", Vendor: "Vector", Count: 1, Days: 10, Date: "2026-04-20"},
		{Kind: "taken_over", Severity: "warning", LicenseID: "b", Name: "Old", Date: "2026-05-01"},
		{Kind: "cap_near", Severity: "warning", LicenseID: "b", Percent: 90, Used: "9", Limit: "10"},
		{Kind: "cap_near", Severity: "warning", LicenseID: "a", Product: "CAD", Percent: 80, Used: "8", Limit: "10"},
		{Kind: "budget_near", Severity: "warning", Budget: "CI", Percent: 85, Used: "85.50", Limit: "100.00", Currency: "EUR"},
		{Kind: "leavers", Severity: "warning", People: 2},
		{Kind: "groups_unstated", Severity: "warning", People: 3},
		{Kind: "groups_undecided", Severity: "warning"},
		{Kind: "vendor_waits", Severity: "warning", VendorID: "new", Vendor: "New", Domain: "new.example", Since: time.Unix(5, 0).UTC()},
		{Kind: "vendor_waits", Severity: "warning", VendorID: "late", Vendor: "Late", Since: time.Unix(9, 0).UTC()},
		{Kind: "price_raised", Severity: "warning", LicenseID: "d", VendorID: "unknown", Vendor: "unknown", Count: 2, Date: "2026-04-21"},
		{Kind: "price_raised", Severity: "warning", LicenseID: "b", Count: 1, Date: "2026-05-01", Seats: 5, Amount: "200", Currency: "JPY"},
		{Kind: "alerts_open", Severity: "warning", Count: 2},
		{Kind: "seats_declined", Severity: "info", LicenseID: "d", VendorID: "unknown", Vendor: "unknown", Seats: 5, Wanted: 6},
		{Kind: "seats_granted", Severity: "info", LicenseID: "e", VendorID: "unknown", Vendor: "unknown"},
		{Kind: "seats_granted", Severity: "info", LicenseID: "c", Product: "CAD", VendorID: "vector", Vendor: "Vector", Seats: 7, Wanted: 8},
		{Kind: "contract_renews", Severity: "info", LicenseID: "a", Count: 1, Days: 10, Date: "2026-04-20"},
	}
	require.Equal(t, want, read(core.RoleAdmin.May).Items)

	for action, hidden := range map[core.Action][]core.TodayKind{
		core.ActViewKeys: {"key_limited"}, core.ActReleaseLease: {"seats_wanted"}, core.ActManageUsers: {"leavers", "groups_unstated", "groups_undecided"},
		core.ActManageSettings: {"vendor_waits", "taken_over"}, core.ActManageAlerts: {"alerts_open"},
		core.ActViewCosts: {"cap_near", "budget_near", "price_raised", "seats_declined", "seats_granted", "contract_renews"},
	} {
		left := slices.Clone(want)
		if action == core.ActViewCosts {
			left[3].Wanted = 0
		}
		left = slices.DeleteFunc(left, func(it item) bool { return slices.Contains(hidden, it.Kind) })
		require.Equal(t, left, read(func(a core.Action) bool { return a != action }).Items, hidden)
	}

	s.Now = s.Now.AddDate(0, 1, 0)
	require.False(t, slices.ContainsFunc(read(core.RoleAdmin.May).Items, func(it item) bool { return it.Kind == "budget_near" }), "none has reached a mark in May")
}

func TestSavingsAreOfferedToThoseWhoSetRules(t *testing.T) {
	for role, want := range map[core.Role][]item{
		core.RoleAdmin:   {{Kind: "overage_while_kept", Severity: "warning", Amount: "12.50", Currency: "EUR"}},
		core.RoleBilling: {},
	} {
		list := tenantList{may: role.May}
		list.addSavings(core.TodayOverageWhileKept, []license.Cost{{Currency: "EUR", Minor: 12_50}})
		require.Equal(t, want, list.ordered().Items, role)
	}
}

func withAddress(s *shardtest.Script) {
	shardtest.Query(s, license.QueryInvoiceTerms, func(core.TenantID, *license.GetInvoiceTerms) license.InvoiceTerms {
		return license.InvoiceTerms{Buyer: license.Buyer{Party: license.Party{Street: "Weg 1"}}}
	})
}
