package invoicing

import (
	"context"
	"fmt"
	"math"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

var anyReplica, atLeader = shard.ReadOptions{}, shard.ReadOptions{Linearizable: true}

// TestReportsAreAsFreshAsAsked checks that replicas answer each, unless it is to come from the leaders.
func TestReportsAreAsFreshAsAsked(t *testing.T) {
	m, ctx := newMarket(t), t.Context()
	s, id, c := m.Shard, m.issue("", "vector", "ACC-bmw", "EUR", march, "lic-2"), contractOf(&m.licenses[0], "")
	m.scriptPlans()
	shardtest.Query(m.Script, license.QueryHeatmap, nil)
	shardtest.Query(m.Script, license.QueryBudgets, nil)
	shardtest.Query(m.Script, license.QueryCausedSums, nil)
	for _, opt := range []shard.ReadOptions{anyReplica, atLeader} {
		read := func(results ...any) {
			t.Helper()
			require.Nil(t, results[len(results)-1])
			require.Equal(t, opt.Linearizable, len(m.Lagging()) == 0)
		}
		read(VendorUsage(ctx, s, "vector", UsageFilter{}, Periods{}, "", 1, opt))
		read(VendorHeatmap(ctx, s, "vector", UsageFilter{}, 0, 1, opt))
		read(LicenseHistory(ctx, s, "bmw", "lic-2", Periods{}, opt))
		read(NewCosts(s).Tenant(ctx, "bmw", march, opt))
		read(ReadCostMonths(ctx, s, "bmw", march, march, opt))
		read(ReadVendorCharges(ctx, s, "vector", "", march.Days(), opt))
		read(ReadVendorMonth(ctx, s, "vector", march, opt))
		read(VendorDemand(ctx, s, "vector", march, opt))
		read(RevenueShare(ctx, s, march, opt))
		read(PlanFees(ctx, s, march, "", 1, opt))
		read(ReadBudgets(ctx, s, "bmw", march, opt))
		read(ReadCaused(ctx, s, "bmw", march, opt))
		read(ReadHistories(ctx, s, "audi", "", opt))
		read(ReadQuote(ctx, s, &c, opt))
		read(ReadStanding(ctx, s, "vector", opt))
		read(ReadJournal(ctx, s, "vector", march.Days(), opt))
		read(NotInvoiced(ctx, s, "vector", march, opt))
		read(ReadCustomer(ctx, s, "vector", "ACC-bmw", opt))
		read(ReadInvoice(ctx, s, "vector", id, opt))
		read(Issued(ctx, s, "vector", Filter{Limit: 1}, opt))
		read(Sums(ctx, s, "vector", Filter{}, opt))
		read(Received(ctx, s, "bmw", Filter{Limit: 1}, opt))
		read(ReadReceived(ctx, s, "bmw", id, opt))
	}
}

func TestPagesHaveTheSizeAskedFor(t *testing.T) {
	m := newMarket(t)
	var limits []int64
	shardtest.DirectoryQuery(m.Script, directory.QueryPlans, func(q *directory.List) (none directory.PlanPage) {
		limits = append(limits, q.Limit)
		return none
	})
	shardtest.Query(m.Script, license.QueryInvoices, func(_ core.TenantID, q *license.ListInvoices) (none license.InvoicePage) {
		limits = append(limits, q.Limit)
		return none
	})
	_, _, _, err := PlanFees(t.Context(), m.Shard, march, "", 3, anyReplica)
	require.NoError(t, err)
	_, _, err = Issued(t.Context(), m.Shard, "vector", Filter{Limit: 4}, anyReplica)
	require.NoError(t, err)
	require.Equal(t, []int64{3, 4}, limits)
}

// TestChargesOfIdleLicenses checks that a license without overage is listed only for the days of its contract.
func TestChargesOfIdleLicenses(t *testing.T) {
	m := newMarket(t)
	m.charges, m.licenses[0].Terms.EndMillis, m.licenses[2].Terms.Currency = nil, february.First().UnixMillis(), "USD"
	found, _, err := ReadVendorCharges(t.Context(), m.Shard, "vector", "ACC-mercedes", billing.Range{Start: february.First(), End: march.Last()}, anyReplica)
	require.NoError(t, err)
	require.Len(t, found.Charges, 1)
	require.Equal(t, billing.OverageSum{License: "lic-3", Month: february, Currency: "USD"}, found.Charges[0].Sum)
}

// inMarch returns the query for March's usage of one of vector's licenses.
func inMarch(id core.LicenseID, grain uint8) license.GetSeries {
	return license.GetSeries{
		VendorID: "vector", LicenseID: id, Grain: grain, From: license.PeriodAt(grain, march.First().UnixMillis()), To: license.PeriodAt(grain, april.First().UnixMillis()),
	}
}

func TestUsageIsListedByLicense(t *testing.T) {
	m := newMarket(t)
	m.Tenants["bmw"] = directory.Tenant{}
	m.series[inMarch("lic-3", license.ByMonth)] = []license.SeriesPoint{{Users: 3}}
	in := Periods{license.ByMonth, uint32(march), uint32(april)}
	list := func(filter UsageFilter, cursor string, limit int) (text string) {
		var next string
		for _, u := range report(m, func(ctx context.Context, s *shard.Shard) (all []LicenseUsage, fresh shard.Freshness, err error) {
			all, next, fresh, err = VendorUsage(ctx, s, "vector", filter, in, cursor, limit, anyReplica)
			return all, fresh, err
		}) {
			text += fmt.Sprintf("%s:%d ", u.Contract.License, len(u.Points))
		}
		return text + next
	}
	require.Equal(t, "lic-1:0 lic-2:0 lic-3:1 ", list(UsageFilter{}, "", 3))
	require.Equal(t, "lic-1:0 lic-2:0 lic-2", list(UsageFilter{}, "", 2))
	require.Equal(t, "lic-3:1 ", list(UsageFilter{}, "lic-2", 2))
	require.Equal(t, "lic-1:0 lic-3:1 ", list(UsageFilter{Tenant: "mercedes"}, "", 2))

	m.series[license.GetSeries{LicenseID: "lic-1", Grain: in.Grain, From: in.From, To: in.To}] = []license.SeriesPoint{{Users: 1}}
	for id, want := range map[core.LicenseID]int{"lic-1": 1, "lic-2": 0} {
		m.EachFailure(func() error {
			u, found, _, err := LicenseHistory(t.Context(), m.Shard, "mercedes", id, in, anyReplica)
			require.Equal(t, err == nil && want == 1, found)
			require.Equal(t, found, len(u.Points) == 1)
			return err
		})
	}

	shardtest.Query(m.Script, license.QueryHeatmap, func(_ core.TenantID, q *license.SumHeatmap) license.Heatmap {
		if *q != (license.SumHeatmap{VendorID: "vector", LicenseID: "lic-3", From: 5, To: 9}) {
			return license.Heatmap{Code: core.NotFound}
		}
		return license.Heatmap{Cells: []license.HeatmapCell{1: {Checkouts: 1, OverageUses: 2, Refused: 3, SeatMillis: 4}}}
	})
	require.Equal(t, [license.HoursPerWeek]license.HeatmapCell{1: {Checkouts: 1, OverageUses: 2, Refused: 3, SeatMillis: 4}},
		report(m, func(ctx context.Context, s *shard.Shard) ([license.HoursPerWeek]license.HeatmapCell, shard.Freshness, error) {
			return VendorHeatmap(ctx, s, "vector", UsageFilter{}, 5, 9, anyReplica)
		}))
	cells, _, err := VendorHeatmap(t.Context(), m.Shard, "vector", UsageFilter{Product: "cad"}, 5, 9, anyReplica)
	require.NoError(t, err)
	require.Zero(t, cells[1])

	m.licenses[2].Terms.Seats.Weights = "fem 10 \n"
	for filter, want := range map[UsageFilter]license.HeatmapCell{
		{}:                 {Checkouts: 1, Refused: 3},
		{License: "lic-3"}: {Checkouts: 1, OverageUses: 2, Refused: 3, SeatMillis: 4},
	} {
		cells, _, err = VendorHeatmap(t.Context(), m.Shard, "vector", filter, 5, 9, anyReplica)
		require.NoError(t, err)
		require.Equal(t, want, cells[1], "units count only where there are no seats")
	}
}

func TestVendorsMonthAndDemand(t *testing.T) {
	m := newMarket(t)
	m.licenses = append(m.licenses, agreed("lic-6", "vector", "bmw", "calm"))
	m.series[inMarch("lic-1", license.ByMonth)] = []license.SeriesPoint{{CommitCheckouts: 10, OverageCheckouts: 3, PeakInUse: 7}}
	m.series[inMarch("lic-3", license.ByMonth)] = []license.SeriesPoint{{
		CommitCheckouts: 100, TurnedAway: 4, PeakInUse: 5,
		Refusals: []license.Refusals{{Code: core.LicenseUnavailable, Count: 6}, {Code: core.KeyRevoked, Count: 50}, {Code: core.OverageMaxExceeded, Count: 1}},
	}}
	m.series[inMarch("lic-3", license.ByDay)] = []license.SeriesPoint{{PeakInUse: 4, TurnedAway: 3}, {PeakInUse: 5}, {PeakInUse: 5, TurnedAway: 1}}
	var got []string
	for _, d := range report(m, func(ctx context.Context, s *shard.Shard) ([]Demand, shard.Freshness, error) {
		return VendorDemand(ctx, s, "vector", march, anyReplica)
	}) {
		got = append(got, fmt.Sprintf("%s: %d on %d days, %d of %d seats, %d", d.Contract.License, d.TurnedAway, d.Days, d.Peak, d.Needed, d.OverageCost))
	}
	require.Equal(t, []string{"lic-3: 4 on 2 days, 5 of 7 seats, 0", "lic-2: 0 on 0 days, 0 of 0 seats, 8000", "lic-1: 0 on 0 days, 7 of 7 seats, 3000"}, got)

	for _, m.behind = range []core.LicenseID{"", "lic-1", "lic-2"} {
		require.Equal(t, VendorMonth{
			Month: march, Customers: 2, Licenses: 4, Checkouts: 113, OverageCheckouts: 3, Refusals: 7, TurnedAway: 4, Differences: billing.Differences{"EUR": {NotInvoiced: 4110_00}},
			Totals: []billing.CostTotal{{Currency: "EUR", CommitFee: 4000_00, OverageCost: 110_00, Total: 4110_00}},
		}, report(m, func(ctx context.Context, s *shard.Shard) (VendorMonth, shard.Freshness, error) {
			return ReadVendorMonth(ctx, s, "vector", march, anyReplica)
		}))
	}

	m.behind, m.licenses[1].Terms.Currency, m.charges[4].Sum.Currency = "", "USD", "USD"
	demand, _, err := VendorDemand(t.Context(), m.Shard, "vector", march, anyReplica)
	require.NoError(t, err)
	require.Len(t, demand, 3)
	require.EqualValues(t, "lic-2", demand[2].Contract.License, "amounts are compared within a currency")

	m.series[inMarch("lic-6", license.ByMonth)] = []license.SeriesPoint{{OverageCheckouts: 20, TurnedAway: 30}}
	month, _, err := ReadVendorMonth(t.Context(), m.Shard, "vector", march, anyReplica)
	require.NoError(t, err)
	require.Equal(t, []int64{133, 23, 34}, []int64{month.Checkouts, month.OverageCheckouts, month.TurnedAway})
}

// TestCostsOfMonths checks each month's total, also where the directory's replica lacks a license.
func TestCostsOfMonths(t *testing.T) {
	m := newMarket(t)
	for _, m.behind = range []core.LicenseID{"", "lic-1"} {
		var totals []int64
		for _, costs := range report(m, func(ctx context.Context, s *shard.Shard) ([]billing.Costs, shard.Freshness, error) {
			return ReadCostMonths(ctx, s, "mercedes", february, march, anyReplica)
		}) {
			totals = append(totals, costs.Totals[0].Total)
		}
		require.Equal(t, []int64{3040_00, 3190_00}, totals)
		costs, _, err := NewCosts(m.Shard).Tenant(t.Context(), "mercedes", march, anyReplica)
		require.NoError(t, err)
		require.Equal(t, []billing.CostTotal{{Currency: "EUR", CommitFee: 3000_00, OverageCost: 190_00, Total: 3190_00}}, costs.Totals)
		require.Equal(t, []string{"Rival", "Vector", "Vector"}, []string{costs.Lines[0].Contract.VendorName, costs.Lines[1].Contract.VendorName, costs.Lines[2].Contract.VendorName})
	}

	m.licenses[0].Revision = 0
	_, _, err := ReadCostMonths(t.Context(), m.Shard, "mercedes", march, march, anyReplica)
	require.ErrorIs(t, err, billing.ErrContract, "the leader does not know it either")
	_, err = RunInvoices(t.Context(), m.Shard, "vector", march, operator, true)
	require.ErrorIs(t, err, errUnknownLicense)

	// The license that was made first bills the day of its revocation, whatever its id.
	m.licenses, m.charges = []directory.License{agreed("lic-1", "unknown", "mercedes", "cad"), agreed("lic-2", "unknown", "mercedes", "cad")}, nil
	m.behind, m.licenses[1].CreatedMillis, m.licenses[1].RevokedMillis = "", 1, (april.First() + 2).UnixMillis()
	costs, _, err := readCosts(t.Context(), m.Shard, "mercedes", april, anyReplica)
	require.NoError(t, err)
	require.Equal(t, []any{int64(900_00), int64(100_00), "unknown"}, []any{costs.Lines[0].CommitFee, costs.Lines[1].CommitFee, costs.Lines[0].Contract.VendorName})
}

// scriptPlans gives the market tenants with plans, of which mercedes and gone owe a fee for March.
func (m *market) scriptPlans() {
	startup := func(from billing.Day) []directory.PlanSpan {
		return []directory.PlanSpan{{Plan: core.PlanStartup, FromMillis: from.UnixMillis()}}
	}
	shardtest.DirectoryQuery(m.Script, directory.QueryPlans, func(q *directory.List) (page directory.PlanPage) {
		page.Items, page.Next = shardtest.Page([]directory.PlanHistory{
			{ID: "pending"}, {ID: "late", Plans: startup(april.First())}, {ID: "mercedes", Plans: startup(march.Last())},
			{ID: "free", Plans: []directory.PlanSpan{{Plan: core.PlanFree}}},
			{ID: "gone", Plans: startup(january.First()), RemovedMillis: march.First().UnixMillis()},
			{ID: "long-gone", Plans: startup(january.First()), RemovedMillis: march.First().UnixMillis() - 1},
		}, q.Cursor)
		return page
	})
}

func TestPlatformsStatements(t *testing.T) {
	m := newMarket(t)
	m.scriptPlans()
	var fees []string
	for cursor, more := "", true; more; more = cursor != "" {
		from := cursor
		for _, s := range report(m, func(ctx context.Context, s *shard.Shard) (all []billing.PlanStatement, fresh shard.Freshness, err error) {
			all, cursor, fresh, err = PlanFees(ctx, s, march, from, 1, anyReplica)
			return all, fresh, err
		}) {
			fees = append(fees, fmt.Sprint(s.Tenant, " ", s.Total))
		}
	}
	require.Equal(t, []string{"mercedes 158", "free 0", "gone 158"}, fees, "a day of 49.00 a month")

	m.vendors[1].ShareRate = 500
	for _, m.behind = range []core.LicenseID{"", "lic-1"} {
		require.Equal(t, []billing.ShareLine{
			{Vendor: "rival", Month: march, Currency: "EUR", Revenue: 160_00, Rate: 250, Share: 4_00, NotInvoiced: 160_00, Parts: []billing.SharePart{{Of: march, Revenue: 160_00, Rate: 250, Share: 4_00}}},
			{Vendor: "vector", Month: march, Currency: "EUR", Revenue: 110_00, Rate: 500, Share: 5_50, NotInvoiced: 110_00, Parts: []billing.SharePart{{Of: march, Revenue: 110_00, Rate: 500, Share: 5_50}}},
		}, report(m, func(ctx context.Context, s *shard.Shard) (billing.ShareStatement, shard.Freshness, error) {
			return RevenueShare(ctx, s, march, anyReplica)
		}).Lines)
	}
}

func TestQuoteFollowsTheVendorsSettings(t *testing.T) {
	m := newMarket(t)
	m.terms["@vector"] = license.InvoiceTerms{Settings: license.InvoiceSettings{DraftDays: 5, InAdvance: true}}
	c := contractOf(&m.licenses[0], "")
	c.Start = april.First()
	require.Equal(t, billing.Quote{Year: 12_000_00, FirstInvoice: april.Last() + 6, FirstFee: 2000_00},
		report(m, func(ctx context.Context, s *shard.Shard) (billing.Quote, shard.Freshness, error) {
			return ReadQuote(ctx, s, &c, anyReplica)
		}))
}

// TestHistoriesOfRunningLicenses checks what the right size of a license is worked out from.
func TestHistoriesOfRunningLicenses(t *testing.T) {
	m := newMarket(t)
	now := april.First() + 9
	m.licenses[2].Status, m.licenses[2].ProvisionedMillis = core.LicenseSuspended, (now - 1).UnixMillis()
	m.licenses[3].Terms.Seats = license.SeatTerms{LingerSeconds: 1, Metering: license.Metering{Unit: core.UnitPeakDay, IncludedUses: 9}}
	for i, change := range []func(*directory.License){
		func(l *directory.License) { l.Status = core.LicenseRevoked }, func(l *directory.License) { l.Synced = 0 },
		func(l *directory.License) { l.Terms.StartMillis = (now + 1).UnixMillis() }, func(l *directory.License) { l.Terms.StartMillis = now.UnixMillis() },
	} {
		l := agreed(core.LicenseID(fmt.Sprint("lic-", 6+i)), "vector", "mercedes", "other")
		change(&l)
		m.licenses = append(m.licenses, l)
	}
	m.charges = append(m.charges, usedOn("lic-1", now-90, 64), usedOn("lic-1", now-89, 128), usedOn("lic-4", january.Last(), 1), usedOn("lic-4", february.First(), 2), usedOn("lic-6", now, 1))
	first := uint32(now - 89 - unixDay(0))
	m.series[license.GetSeries{LicenseID: "lic-1", Grain: license.ByDay, From: first, To: first + 90}] = []license.SeriesPoint{
		{Period: first + 2, PeakInUse: 1, OveragePeak: 2, CommitCheckouts: 3, Users: 4, SeatMillis: 5, OverageUses: 6, TurnedAway: 7},
	}
	shardtest.Query(m.Script, license.QuerySeatRules, func(_ core.TenantID, q *license.ListByName) (page license.SeatRulesPage) {
		page.Items, page.Next = shardtest.Page([]license.SeatRules{
			{ProductID: "solver", Rules: []license.SeatRule{{Kind: license.RuleReserve, Number: 2}}},
			{ProductID: "ide", Rules: []license.SeatRule{{Kind: license.RuleMax, Number: 4}}},
			{ProductID: "cad", Rules: []license.SeatRule{{Kind: license.RuleReserve, Number: 1}, {Kind: license.RuleReserve, Number: 2}}},
		}, q.Cursor)
		return page
	})
	m.licenses[0].Terms.Seats.Weights = license.WeightsOf([]license.Weight{{ProductID: "solver", Units: 5}})
	rules := license.Rules{Caps: []license.Cap{{LicenseID: "lic-3"}}}
	shardtest.Query(m.Script, license.QueryRules, func(core.TenantID, *license.GetRules) license.RulesResult {
		return license.RulesResult{Rules: rules}
	})
	read := func(id core.LicenseID) []SizingHistory {
		return report(m, func(ctx context.Context, s *shard.Shard) ([]SizingHistory, shard.Freshness, error) {
			return ReadHistories(ctx, s, "mercedes", id, anyReplica)
		})
	}
	history := func(at int, vendor string, since billing.Day, h billing.History) SizingHistory {
		h.Today, h.Within = billing.Price{CommitFeeMonthly: 1000_00, OveragePerUse: 10_00, CommitQty: 5}, billing.Range{Start: since, End: now}
		h.Prices = []billing.Price{{From: january.First(), CommitQty: 5}}
		l := &m.licenses[at]
		units := map[core.ProductID]int64{l.ProductID: 1}
		if at == 0 {
			units["solver"], h.Weights = 5, []int64{5}
		}
		return SizingHistory{h, contractOf(l, vendor), h.NetUses * 10_00, l, nil, []core.LicenseID{l.ID}, units, false}
	}
	want := []SizingHistory{
		history(0, "Vector", now-89, billing.History{OverageSeats: 15, Reserved: 3 + 2*5, NetUses: 39 + 128, Days: []billing.DayUse{
			{Day: now - 87, Peak: 1, OveragePeak: 2, CommitCheckouts: 3, Users: 4, SeatMillis: 5, OverageUses: 6, TurnedAway: 7, Spare: 15},
		}}),
		history(2, "Vector", now-1, billing.History{}),
		history(3, "Rival", february.First(), billing.History{Unit: core.UnitPeakDay, IncludedUses: 9, Lingers: true, OverageSeats: 15, NetUses: 18}),
		history(8, "Vector", now, billing.History{OverageSeats: 15}),
	}
	want[2].cut = true
	want[3].pool = []core.LicenseID{"lic-6", "lic-9"}
	require.Equal(t, want, read(""))
	rules.DenyOverage, want[0].OverageSeats, want[0].Days[0].Spare = true, 0, 0
	require.Equal(t, want[:1], read("lic-1"))
	require.Empty(t, read("lic-2"), "another tenant's")

	m.charges[0].Sum.Minor = math.MaxInt64
	_, _, err := ReadHistories(t.Context(), m.Shard, "mercedes", "", anyReplica)
	require.ErrorIs(t, err, billing.ErrOverflow)
}

func TestCostsStandWithoutAVendorsAccount(t *testing.T) {
	m := newMarket(t)
	shardtest.Query(m.Script, license.QueryBilled, func(core.TenantID, *license.ListBilled) license.BilledPage {
		return license.BilledPage{Code: core.Overloaded}
	})
	costs, _, err := NewCosts(m.Shard).Tenant(t.Context(), "mercedes", march, anyReplica)
	require.NoError(t, err)
	require.EqualValues(t, 3190_00, costs.Totals[0].Total)
	require.Nil(t, costs.Differences)
}
