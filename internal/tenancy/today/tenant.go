package today

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// OfTenant returns what needs a customer's people. refused are the checkouts that its machine has not seen.
func OfTenant(ctx context.Context, s *shard.Shard, id core.TenantID, may May, opt shard.ReadOptions, refused ...license.RefusalRun) (core.Today, shard.Freshness, error) {
	t := &tenantList{now: s.Now(), shard: s, reader: s.NewReader(opt), id: id, may: may, refused: refused}
	for _, add := range []func(context.Context) error{
		t.addVendors, t.addConcerns, t.addSold, t.addChanges, t.addLimited, t.addDetails, t.addPeople, t.addBudgets, t.addExpiring, t.addLostAlerts, t.addRestored,
	} {
		if err := add(ctx); err != nil {
			return core.Today{}, shard.Freshness{}, fmt.Errorf("what needs %s: %w", id, err)
		}
	}
	all := t.ordered()
	for i := range all.Items {
		it := &all.Items[i]
		it.Vendor = cmp.Or(t.vendors[it.VendorID], string(it.VendorID))
	}
	return all, t.reader.Freshness(), nil
}

// tenantList gathers a customer's items.
type tenantList struct {
	list
	shard    *shard.Shard
	reader   *shard.Reader
	id       core.TenantID
	may      May
	vendors  map[core.VendorID]string // names
	accepted map[core.VendorID]bool
	linked   map[core.VendorID]int64 // since when, in Unix milliseconds
	refused  []license.RefusalRun
	limited  []license.RefusalRun // of keys that were at a rate limit
}

// addVendors reads the vendors' names, and adds those that wait.
func (t *tenantList) addVendors(ctx context.Context) error {
	t.vendors, t.accepted = make(map[core.VendorID]string), make(map[core.VendorID]bool)
	t.linked = make(map[core.VendorID]int64)
	ask := directory.ListLinks{TenantID: t.id, Limit: core.MaxListLimit}
	for more := true; more; more = ask.Cursor != "" {
		page, err := shard.FromDirectory(ctx, t.reader, directory.QueryLinks, &ask)
		if err != nil {
			return err
		}
		for i := range page.Items {
			v := &page.Items[i]
			t.linked[v.Link.VendorID] = v.Link.LinkedMillis
			t.vendors[v.Link.VendorID], t.accepted[v.Link.VendorID] = v.Name, v.Link.AskedMillis == 0 && v.Link.BlockedMillis == 0
			if v.Link.AskedMillis != 0 && v.Link.BlockedMillis == 0 && t.may(core.ActManageSettings) {
				t.add(item{
					Kind: core.TodayVendorWaits, Severity: core.SeverityWarning, Since: timeAt(v.Link.AskedMillis),
					VendorID: v.Link.VendorID, Domain: v.Domain,
				}, -v.Link.AskedMillis)
			}
		}
		ask.Cursor = page.Next
	}
	return nil
}

// addDetails asks for an address if invoices may be waiting for it.
func (t *tenantList) addDetails(ctx context.Context) error {
	if !t.may(core.ActManageBilling) {
		return nil
	}
	wanted, err := invoicing.DetailsWanted(ctx, t.shard, t.id, slices.Sorted(maps.Keys(t.vendors)), t.reader.Options)
	if wanted {
		t.add(item{Kind: core.TodayDetailsWanted, Severity: core.SeverityInfo}, 0)
	}
	return err
}

// addConcerns adds what the tenant's group knows of licenses, caps and alerts.
func (t *tenantList) addConcerns(ctx context.Context) error {
	found, err := shard.FromAccount(ctx, t.reader, t.id, license.QueryConcerns, &license.ListConcerns{NowMillis: t.now.UnixMilli()})
	if err != nil {
		return err
	}
	for i := range found.Licenses {
		c := &found.Licenses[i]
		about := item{LicenseID: c.LicenseID, Product: c.Product, VendorID: c.VendorID, Units: c.Units}
		switch c.Unusable {
		case core.CauseSuspended:
			t.unusable(about, string(c.VendorID), c.Unusable, c.Total, core.SeverityUrgent)
		case core.CauseCustomerSuspended:
			t.unusable(about, "", c.Unusable, c.Total, core.SeverityUrgent)
		case core.CauseRevoked, core.CauseExpired:
			t.addEnded(about, c)
		}
		t.addSeats(about, c)
		t.addAnswer(about, c)
		if c.EndMillis != 0 && !c.Renews {
			ends := about
			if c.Shrinks {
				ends.Cause = core.CauseSmaller
			}
			t.ending(ends, string(c.VendorID)+" "+ends.Cause, c.EndMillis, false)
		}
		if c.TakesOver != "" && t.may(core.ActManageSettings) {
			about.Kind, about.Severity, about.Name = core.TodayTakenOver, core.SeverityWarning, c.TakesOver
			about.Date = timeAt(c.TakeOverMillis).Format(time.DateOnly)
			t.add(about, -c.TakeOverMillis)
		}
	}
	for i := 0; i < len(found.Caps) && t.may(core.ActViewCosts); i++ {
		t.addCap(&found.Caps[i])
	}
	for i := 0; i < len(found.Sizes) && t.may(core.ActManageSettings); i++ {
		t.addSize(&found.Sizes[i])
	}
	for _, run := range found.Refused {
		if run.Code == core.RateLimited {
			t.limited = append(t.limited, run)
		}
	}
	t.addRefused(append(slices.DeleteFunc(found.Refused, func(r license.RefusalRun) bool { return r.Code == core.RateLimited }), t.refused...))
	t.addSavings(core.TodayOverageWhileWaiting, found.WaitingCosts)
	t.addSavings(core.TodayOverageWhileKept, found.KeptCosts)
	if found.Wanted > 0 && t.may(core.ActReleaseLease) {
		t.add(item{Kind: core.TodaySeatsWanted, Severity: core.SeverityWarning, Count: found.Wanted}, 0)
	}
	if found.Alerts > 0 && t.may(core.ActManageAlerts) {
		t.add(item{Kind: core.TodayAlertsOpen, Severity: core.SeverityWarning, Count: found.Alerts}, 0)
	}
	return nil
}

// addLostAlerts adds the endpoints at which Slack or PagerDuty takes no alerts.
func (t *tenantList) addLostAlerts(ctx context.Context) error {
	if !t.may(core.ActManageSettings) {
		return nil
	}
	page, err := shard.FromAccount(ctx, t.reader, t.id, license.QueryEndpoints, &license.ListEndpoints{})
	if err != nil {
		return err
	}
	for i := range page.Items {
		if e := &page.Items[i]; e.Trouble != "" && e.Disabled != core.DisabledByUser {
			t.add(item{Kind: core.TodayAlertsLost, Severity: core.SeverityWarning, EndpointID: e.ID, Service: e.Format.Service(), Reason: e.Trouble}, 0)
		}
	}
	return nil
}

// addSavings offers a rule on overage to those who can set it, with what it would have saved in each currency.
func (t *tenantList) addSavings(kind core.TodayKind, saved []license.Cost) {
	for _, c := range saved {
		if t.may(core.ActManageSettings) {
			t.add(item{Kind: kind, Severity: core.SeverityWarning, Amount: number(c.Minor, c.Currency), Currency: c.Currency}, c.Minor)
		}
	}
}

// addSeats adds the most pressing thing that there is to say about a license's seats.
func (t *tenantList) addSeats(it item, c *license.Concern) {
	it.Severity, it.Since, it.Seats, it.Full = core.SeverityWarning, timeAt(c.SinceMillis), c.Total, c.Full
	if c.Request == license.RequestOpen && t.may(core.ActViewCosts) {
		it.Wanted = c.WantedQty
	}
	switch {
	case c.Request == license.RequestGranted && c.Missing == 0 && !c.Full && c.Waiting == 0 && c.Denied == 0:
		// The new seats are enough for those who were turned away.
	case c.TurnedAway > 0 || c.Waiting > 0:
		it.Kind, it.People, it.Waiting = core.TodaySeatsShort, c.TurnedAway, c.Waiting
		if c.Full || c.Waiting > 0 {
			it.Severity = core.SeverityUrgent
		}
		t.add(it, c.TurnedAway+c.Waiting)
	case c.Denied > 0:
		it.Kind, it.Count = core.TodayOverageDenied, c.Denied
		t.add(it, c.Denied)
	case c.Missing > 0:
		t.lostDemand(it, c)
	case c.Full:
		it.Kind, it.Severity = core.TodaySeatsFull, core.SeverityInfo
		t.add(it, c.Total)
	}
}

// addAnswer adds what a vendor has made of a request for seats.
func (t *tenantList) addAnswer(it item, c *license.Concern) {
	if c.Request == "" || c.Request == license.RequestOpen || !t.may(core.ActViewCosts) {
		return
	}
	it.Kind, it.Severity, it.Seats, it.Wanted = core.TodaySeatsGranted, core.SeverityInfo, c.CommitQty, c.WantedQty
	if c.Request == license.RequestDeclined {
		it.Kind = core.TodaySeatsDeclined
	}
	t.add(it, c.RequestMillis)
}

// lostDemand adds that a license has too few seats.
func (l *list) lostDemand(it item, c *license.Concern) {
	it.Kind, it.Severity = core.TodayDemandLost, core.SeverityWarning
	it.Seats, it.People, it.Days = c.Missing, c.LostPeople, c.LostDays
	l.add(it, c.Missing*c.LostDays)
}

func (t *tenantList) addCap(c *license.CapUse) {
	it := item{Kind: core.TodayCapNear, LicenseID: c.LicenseID, KeyID: c.KeyID, Severity: core.SeverityWarning}
	if c.KeyID != "" {
		it.AppName = c.Name
	} else {
		it.Product = c.Name
	}
	if c.Used >= c.Limit {
		it.Severity = core.SeverityUrgent
	}
	t.addUsed(it, c.Used, c.Limit, c.Currency)
}

func (t *tenantList) addSize(s *license.SizeUse) {
	it := item{Kind: core.TodayLimitNear, Severity: core.SeverityWarning, Size: core.SizeNames[s.Size], Group: s.Name}
	if s.LicenseID != "" {
		it.LicenseID, it.Product, it.Group = s.LicenseID, s.Name, ""
	}
	if s.Used >= s.Max {
		it.Severity = core.SeverityUrgent
	}
	t.addUsed(it, s.Used, s.Max, "")
}

// addUsed adds an item about how much of a positive limit is used: counts, or minor units of a currency.
func (l *list) addUsed(it item, used, limit int64, currency core.Currency) {
	it.Percent = int64(min(100*float64(used)/float64(limit), math.MaxInt32))
	it.Used, it.Limit, it.Currency = number(used, currency), number(limit, currency), currency
	l.add(it, it.Percent)
}

// number returns a count, or with a currency the amount of so many minor units.
func number(n int64, currency core.Currency) json.Number {
	if currency == "" {
		return json.Number(strconv.FormatInt(n, 10))
	}
	return json.Number(core.Money{Minor: n, Currency: currency}.String())
}

// addLimited adds the keys whose checkouts a rate limit refuses, or has refused within a day.
func (t *tenantList) addLimited(ctx context.Context) error {
	if !t.may(core.ActViewKeys) {
		return nil
	}
	page, err := shard.FromAccount(ctx, t.reader, t.id, license.QueryLimited, &license.ListLimited{NowMillis: t.now.UnixMilli()})
	if err != nil {
		return err
	}
	for i := range page.Items {
		k := &page.Items[i]
		t.add(item{
			Kind: core.TodayKeyLimited, Severity: core.SeverityUrgent, Since: timeAt(k.FirstMillis),
			KeyID: k.ID, AppName: cmp.Or(k.AppName, string(k.ID)), Policy: k.Policy.Name(), Limit: number(k.Limit, ""), Count: k.Refused,
		}, k.Refused)
	}
	for _, r := range t.limited {
		again := slices.ContainsFunc(page.Items, func(k license.LimitedKey) bool { return k.ID == r.KeyID })
		if rate, _ := core.ParseReason(r.Why); len(rate.Args) == 2 && !again {
			t.add(item{
				Kind: core.TodayKeyLimited, Severity: core.SeverityWarning, Since: timeAt(r.FirstMillis),
				KeyID: r.KeyID, AppName: cmp.Or(r.AppName, string(r.KeyID)), Policy: rate.Args[0], Limit: json.Number(rate.Args[1]), Count: r.Count,
			}, r.Count)
		}
	}
	return nil
}

// addBudgets adds the budgets that are nearly spent. The month is only added up once the group's leader
// has found one that is.
func (t *tenantList) addBudgets(ctx context.Context) error {
	if !t.may(core.ActViewCosts) {
		return nil
	}
	month := billing.DayAt(t.now.UnixMilli()).Month()
	known, err := shard.FromAccount(ctx, t.reader, t.id, license.QueryBudgets, &license.ListBudgets{})
	if err != nil || !slices.ContainsFunc(known.Items, func(b license.NamedBudget) bool { return b.Budget.Mailed(uint32(month)) > 0 }) {
		return err
	}
	all, _, err := invoicing.ReadBudgets(ctx, t.shard, t.id, month, t.reader.Options)
	for i := range all {
		if b := &all[i]; b.Budget.Mark(b.Spent) > 0 {
			t.addUsed(item{Kind: core.TodayBudgetNear, Severity: core.SeverityWarning, Budget: b.Label}, b.Spent, b.Budget.Minor, b.Budget.Currency)
		}
	}
	return err
}
