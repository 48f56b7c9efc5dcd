package license

import (
	"math"
	"reflect"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func millis(t *testing.T, text string) int64 {
	t.Helper()
	at, err := time.Parse(time.RFC3339, text)
	require.NoError(t, err)
	return at.UnixMilli()
}

// TestContracts: what is refused of a contract, and what is just allowed.
func TestContracts(t *testing.T) {
	start, end := millis(t, "2026-01-01T00:00:00Z"), millis(t, "2026-01-02T00:00:00Z")
	good := Contract{Total: 3, CommitQty: 2, MaxOverage: 1, Currency: "EUR", StartMillis: start, EndMillis: end, AutoRenew: true, Cycle: core.BillingMonthly}
	for name, c := range map[string]struct {
		change func(*Contract)
		want   core.Code
		where  string
	}{
		"as it is":            {func(*Contract) {}, core.OK, ""},
		"endless":             {func(c *Contract) { c.EndMillis, c.AutoRenew = 0, false }, core.OK, ""},
		"first and last year": {func(c *Contract) { c.StartMillis, c.EndMillis = 0, millis(t, "9999-12-31T00:00:00Z") }, core.OK, ""},
		"in the last year": {func(c *Contract) {
			c.StartMillis, c.EndMillis, c.AutoRenew = millis(t, "9999-01-01T00:00:00Z"), 0, false
		}, core.OK, ""},
		"any version":          {func(c *Contract) { c.Constraint = ">=1.2" }, core.OK, ""},
		"seats":                {func(c *Contract) { c.Total = -1 }, core.InvalidEntitlement, "entitlement"},
		"start within a day":   {func(c *Contract) { c.StartMillis++ }, core.InvalidField, "contract/start_date"},
		"before 1970":          {func(c *Contract) { c.StartMillis = -millisPerDay }, core.InvalidField, "contract/start_date"},
		"after 9999":           {func(c *Contract) { c.StartMillis = millis(t, "9999-12-31T00:00:00Z") + millisPerDay }, core.InvalidField, "contract/start_date"},
		"end within a day":     {func(c *Contract) { c.EndMillis++ }, core.InvalidField, "contract/end_date"},
		"ends as it starts":    {func(c *Contract) { c.EndMillis = c.StartMillis }, core.InvalidField, "contract/end_date"},
		"endless, but renewed": {func(c *Contract) { c.EndMillis = 0 }, core.InvalidField, "contract/auto_renew"},
		"cycle":                {func(c *Contract) { c.Cycle = "weekly" }, core.InvalidField, "contract/billing_cycle"},
		"commit fee":           {func(c *Contract) { c.CommitFeeMinor = -1 }, core.InvalidField, "entitlement/pricing"},
		"overage fee":          {func(c *Contract) { c.OverageFeeMinor = -1 }, core.InvalidField, "entitlement/pricing"},
		"currency":             {func(c *Contract) { c.Currency = "XXX" }, core.InvalidField, "entitlement/pricing/currency"},
		"version":              {func(c *Contract) { c.Constraint = "newest" }, core.InvalidField, "product/version"},
	} {
		contract := good
		c.change(&contract)
		code, why := contract.Check(fsm.LatestFormat)
		require.Equal(t, c.want, code, name)
		require.Contains(t, why, c.where, name)
	}
}

// TestAmendments: each field is amended by its own bit, and alone.
func TestAmendments(t *testing.T) {
	before := Contract{Former: FormerFees{UntilMillis: 1}}
	after := Contract{Constraint: "1", Total: 2, CommitQty: 3, MaxOverage: 4, CommitFeeMinor: 5, OverageFeeMinor: 6, StartMillis: 7, EndMillis: 8, AutoRenew: true, Cycle: core.BillingYearly}
	fields := map[AmendFields]string{
		AmendConstraint: "Constraint", AmendTotal: "Total", AmendCommitQty: "CommitQty", AmendMaxOverage: "MaxOverage", AmendCommitFee: "CommitFeeMinor",
		AmendOverageFee: "OverageFeeMinor", AmendStart: "StartMillis", AmendEnd: "EndMillis", AmendAutoRenew: "AutoRenew", AmendCycle: "Cycle", AmendFormer: "Former",
	}
	var all AmendFields
	for field, name := range fields {
		want := before
		reflect.ValueOf(&want).Elem().FieldByName(name).Set(reflect.ValueOf(after).FieldByName(name))
		require.Equal(t, want, before.Amended(field, &after), name)
		all |= field
	}
	require.Equal(t, after, before.Amended(all, &after))

	former := FormerFees{UntilMillis: 10, CommitFeeMinor: 1, OverageFeeMinor: 2}
	require.Equal(t, Terms{Total: 2, CommitFeeMinor: 1, OverageFeeMinor: 2}, former.At(9, Terms{Total: 2, CommitFeeMinor: 3, OverageFeeMinor: 4}))
	require.Equal(t, Terms{CommitFeeMinor: 3}, former.At(10, Terms{CommitFeeMinor: 3}))
}

// TestHours: business hours and quiet hours are in the tenant's time zone, and may pass midnight.
func TestHours(t *testing.T) {
	day := AlertRules{TimeZone: "Europe/Berlin", BusinessDays: 0b0111110, BusinessFrom: 8 * 60, BusinessTo: 18*60 + 30}
	for at, off := range map[string]bool{ // 2026-12-24 is a Thursday
		"2026-12-24T06:59:59Z": true, "2026-12-24T07:00:00Z": false, "2026-12-24T17:29:59Z": false, "2026-12-24T17:30:00Z": true,
		"2026-12-25T12:00:00Z": false, "2026-12-26T12:00:00Z": true, "2026-12-27T12:00:00Z": true, "2026-12-27T23:30:00Z": true, "2026-12-28T12:00:00Z": false,
	} {
		require.Equal(t, off, day.OffHours(millis(t, at)), at)
	}
	always := AlertRules{}
	require.False(t, always.OffHours(millis(t, "2026-12-26T00:00:00Z")))
	night := AlertRules{BusinessDays: 0b1111111, BusinessFrom: 22 * 60, BusinessTo: 6 * 60}
	for at, off := range map[string]bool{"2026-12-24T21:59:00Z": true, "2026-12-24T22:00:00Z": false, "2026-12-24T05:59:00Z": false, "2026-12-24T06:00:00Z": true} {
		require.Equal(t, off, night.OffHours(millis(t, at)), at)
	}

	quiet := AlertRules{TimeZone: "Europe/Berlin", QuietFrom: 22 * 60, QuietTo: 6*60 + 30}
	for at, until := range map[string]string{
		"2026-12-24T20:59:00Z": "", "2026-12-24T21:00:00Z": "2026-12-25T05:30:00Z", "2026-12-24T23:00:00Z": "2026-12-25T05:30:00Z",
		"2026-12-25T05:29:00Z": "2026-12-25T05:30:00Z", "2026-12-25T05:30:00Z": "",
	} {
		want := int64(0)
		if until != "" {
			want = millis(t, until)
		}
		require.Equal(t, want, quiet.QuietUntil(millis(t, at)), at)
	}
	require.Zero(t, always.QuietUntil(0))
	closed := AlertRules{BusinessDays: 0b1111111, BusinessFrom: 60, BusinessTo: 60}
	require.True(t, closed.OffHours(millis(t, "2026-12-24T12:00:00Z")), "hours that end as they begin")
	require.Equal(t, millis(t, "2026-07-06T05:00:00Z"), quiet.HourOn(time.Date(2026, 7, 6, 0, 0, 0, 0, time.UTC), 7), "summer time")
	unknown := AlertRules{TimeZone: "Mars/Olympus", QuietFrom: 0, QuietTo: 60}
	require.Equal(t, millis(t, "2026-12-24T01:00:00Z"), unknown.QuietUntil(millis(t, "2026-12-24T00:00:00Z")), "it counts as UTC")

	off := AlertRules{Off: []core.AlertRule{"a"}}
	require.False(t, off.Wants("a"))
	require.True(t, off.Wants("b"))
	require.Equal(t, []string{"ip_address", "hostname", "fingerprint"}, (NewAddress | NewHostname | NewFingerprint).Members())
	require.Equal(t, []string{"hostname"}, NewHostname.Members())
}

// TestPeriods: a period begins where the one before ends, and holds its own moments.
func TestPeriods(t *testing.T) {
	at := millis(t, "2026-12-24T13:14:15Z")
	for grain, want := range map[uint8][2]string{
		ByHour:  {"2026-12-24T13:00:00Z", "2026-12-24T14:00:00Z"},
		ByDay:   {"2026-12-24T00:00:00Z", "2026-12-25T00:00:00Z"},
		ByMonth: {"2026-12-01T00:00:00Z", "2027-01-01T00:00:00Z"},
	} {
		period := PeriodAt(grain, at)
		start, end := PeriodBounds(grain, period)
		require.Equal(t, [2]int64{millis(t, want[0]), millis(t, want[1])}, [2]int64{start, end})
		require.Equal(t, period, PeriodOf(grain, PeriodStart(grain, period)))
		require.Equal(t, period, PeriodAt(grain, end-1))
		require.Equal(t, period+1, PeriodAt(grain, end))
	}
	require.Equal(t, uint32(2026*12+11), PeriodAt(ByMonth, at))
	require.Equal(t, 0, HourOfWeek(PeriodAt(ByHour, millis(t, "2026-12-21T00:00:00Z"))), "Monday")
	require.Equal(t, HoursPerWeek-1, HourOfWeek(PeriodAt(ByHour, millis(t, "2026-12-27T23:00:00Z"))))
}

// TestFilters: what a tenant's rules and a list's filters match.
func TestFilters(t *testing.T) {
	f := &Fingerprint{Status: "allowed", Uses: []FingerprintUse{{KeyID: "k1", ProductID: "p1"}, {KeyID: "k2", ProductID: "p2"}}}
	for want, lists := range map[bool][]ListFingerprints{
		true:  {{}, {Status: "allowed"}, {KeyID: "k1"}, {ProductID: "p2"}, {KeyID: "k2", ProductID: "p2"}},
		false: {{Status: "blocked"}, {KeyID: "k3"}, {ProductID: "p3"}, {KeyID: "k1", ProductID: "p2"}, {Status: "blocked", KeyID: "k1"}},
	} {
		for _, list := range lists {
			require.Equal(t, want, list.Wants(f), list)
		}
	}
	require.True(t, (&ListFingerprints{}).Wants(&Fingerprint{}), "one without uses")

	rules := Rules{AcceptDomains: []string{"example.com"}, DefaultVendors: []DefaultVendor{{"p1", "v1"}, {"p2", "v2"}}}
	for domain, accepted := range map[string]bool{"example.com": true, "de.example.com": true, "notexample.com": false, "com": false, "": false} {
		require.Equal(t, accepted, rules.AcceptsDomain(domain), domain)
	}
	require.Equal(t, []core.VendorID{"v1", "v2", ""}, []core.VendorID{rules.VendorOf("p1"), rules.VendorOf("p2"), rules.VendorOf("p3")})

	require.False(t, (&Rules{AcceptDomains: []string{""}}).AcceptsDomain(""), "a vendor without a domain")
	require.Equal(t, core.LeaseCommit, (&Lease{Count: 2}).Type())
	require.Equal(t, core.LeaseOverage, (&Lease{Count: 2, OverageCount: 1}).Type())
}

// TestFreshSessions: a log-in proves an identity for a while; one by single sign-on doesn't.
func TestFreshSessions(t *testing.T) {
	const now = int64(10_000_000_000)
	fresh := core.FreshLogin.Milliseconds()
	for want, sessions := range map[bool][]Session{
		true:  {{IssuedMillis: now - fresh + 1}, {ConfirmedMillis: now - fresh + 1}, {IssuedMillis: 1, ConfirmedMillis: now, SSO: true}},
		false: {{IssuedMillis: now - fresh}, {ConfirmedMillis: now - fresh}, {IssuedMillis: now, SSO: true}},
	} {
		for _, s := range sessions {
			require.Equal(t, want, s.Fresh(now), s)
		}
	}
}

// TestPrices: an adjustment takes back what was charged, and nothing overflows.
func TestPrices(t *testing.T) {
	require.Equal(t, int64(12), (&Overage{PriceMinor: 4, Uses: 3}).Cost())
	require.Equal(t, int64(-12), (&Overage{PriceMinor: 4, Uses: -3}).Cost())
	require.Zero(t, Price(-1, 5))
	require.Equal(t, int64(math.MaxInt64), Price(math.MaxInt64, 1))
	require.Equal(t, int64(math.MaxInt64), Price(math.MaxInt64, 2))
	require.Equal(t, int64(math.MaxInt64), Price(math.MaxInt64, math.MaxInt64))
	for state, unsent := range map[core.DeliveryState]bool{"": true, core.DeliveryFailed: true, core.DeliveryPending: false, core.DeliveryDelivered: false} {
		invoice := Invoice{}
		invoice.Sent.State = state
		require.Equal(t, unsent, invoice.Unsent(), state)
	}
}
