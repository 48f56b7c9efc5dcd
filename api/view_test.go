package api

import (
	"encoding/json"
	"fmt"
	"hash/crc32"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// specimen is a record in which each field has a value of its own: a text is its field's name, and a number is
// one that tells the name.
type specimen struct {
	names map[string]string // by the ways in which a reply may write a number
	flags map[string]reflect.Value
}

func (s *specimen) fill(v reflect.Value, name string) {
	sum := int64(crc32.ChecksumIEEE([]byte(name)))
	switch kind := v.Kind(); {
	case v.Type() == reflect.TypeFor[core.Currency]():
		v.SetString("EUR")
	case v.Type() == reflect.TypeFor[[]byte]():
		v.SetBytes([]byte(strconv.Quote(name)))
	case kind == reflect.String:
		v.SetString(name)
	case kind == reflect.Bool:
		v.SetBool(true)
		s.flags[name] = v
	case kind == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		s.fill(v.Elem(), name)
	case kind == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		s.fill(v.Index(0), name)
	case kind == reflect.Struct:
		for i := range v.NumField() {
			if f := v.Type().Field(i); f.Anonymous {
				s.fill(v.Field(i), name)
			} else if f.IsExported() {
				s.fill(v.Field(i), strings.TrimPrefix(name+"."+f.Name, "."))
			}
		}
	case (v.CanInt() || v.CanUint()) && v.Type().Size() > 1: // single bytes are enumerations
		n := sum%9000 + 1000
		if strings.HasSuffix(name, "Millis") {
			n = (sum%100_000 + 1) * 2 * millisPerDay
			s.names[*timeText(n)], s.names[*dateText(n)], s.names[*dateText(n - 1)] = name, "day of "+name, "day before "+name
			s.names[strconv.FormatInt(n/1000, 10)] = name + "/1000"
		}
		s.names[strconv.FormatInt(n, 10)], s.names[string(moneyText(n, "EUR"))] = name, name+" as money"
		v.Set(reflect.ValueOf(n).Convert(v.Type()))
	}
}

var numberOrTime = regexp.MustCompile(`\d{4}-\d\d-\d\d(T[\d:]+Z)?|\d+(\.\d+)?`)

// lines writes a reply with a member on each line, and with names in place of the numbers.
func (s *specimen) lines(t *testing.T, shown any) []string {
	text, err := appendJSON(nil, shown)
	require.NoError(t, err)
	var all map[string]json.RawMessage
	require.NoError(t, json.Unmarshal(text, &all))
	var lines []string
	for name, value := range all {
		lines = append(lines, name+": "+numberOrTime.ReplaceAllStringFunc(string(value), func(number string) string {
			if name, ok := s.names[number]; ok {
				return "{" + name + "}"
			}
			return number
		}))
	}
	slices.Sort(lines)
	return lines
}

// viewOf describes how a kind of record is shown: with all fields set, without each of its flags, and empty. adjust
// sets what can't have just any value.
func viewOf[T, V any](show func(*T) V, adjust ...func(*T)) func(*testing.T) string {
	return func(t *testing.T) string {
		s, record := &specimen{names: map[string]string{}, flags: map[string]reflect.Value{}}, new(T)
		s.fill(reflect.ValueOf(record).Elem(), "")
		for _, a := range adjust {
			a(record)
		}
		full := s.lines(t, show(record))
		var without []string
		for name, flag := range s.flags {
			was := flag.Bool()
			flag.SetBool(!was)
			if other := s.lines(t, show(record)); !slices.Equal(full, other) {
				without = append(without, fmt.Sprintf("if %s is %t: %s", name, !was, differences(full, other)))
			}
			flag.SetBool(was)
		}
		slices.Sort(without)
		empty, err := appendJSON(nil, show(new(T)))
		require.NoError(t, err)
		return strings.Join(slices.Concat(full, without), "\n") + "\nif empty: " + string(empty) + "\n"
	}
}

func differences(before, after []string) string {
	var all []string
	for _, line := range before {
		name, _, _ := strings.Cut(line, " ")
		if !slices.ContainsFunc(after, func(other string) bool { return strings.HasPrefix(other, name) }) {
			all = append(all, name+" left out")
		}
	}
	return strings.Join(append(all, slices.DeleteFunc(after, func(line string) bool { return slices.Contains(before, line) })...), ", ")
}

// appended makes a view of a function that appends what stands between two texts.
func appended[T any](before string, add func([]byte, *T) []byte, after string) func(*T) json.RawMessage {
	return func(record *T) json.RawMessage { return append(add([]byte(before), record), after...) }
}

// callAt returns a call to the tenant acme of a node that has no cluster, and whose clock stands still.
func callAt(now time.Time) *call {
	s := New(Config{Domain: "Example.com.", Shard: shard.New(shard.Config{Domain: "example.com", Now: func() time.Time { return now }})})
	c := s.acquire(&fasthttp.RequestCtx{})
	c.tenant, c.vendor = "acme", "vector"
	return c
}

func leaseViews() map[string]func(*testing.T) string {
	seats := func(l *license.Lease) { l.TTLMillis, l.End = 61_000, core.EndExpired }
	pool := func(s *license.LicenseState) {
		s.License.Total, s.CommitInUse, s.OverageInUse, s.Held, s.Reserved = 100, 20, 3, 4, 5
		s.License.Seats.Share, s.License.Seats.Metering.Unit = 1, core.UnitPersonDay
	}
	return map[string]func(*testing.T) string{
		"grant":           viewOf(appended("{", appendGrant, "}"), seats),
		"heartbeat":       viewOf(appended("{", appendBeat, "}")),
		"return":          viewOf(appended("{", appendReturned, "}")),
		"lease":           viewOf(appended("", appendLease, "")),
		"operators-lease": viewOf(showLease),
		"ticket":          viewOf(appended("", appendTicket, "}"), func(t *license.Ticket) { t.Intent[0] = 1 }),
		"lingering":       viewOf(showLingering),
		"license":         viewOf(func(s *license.LicenseState) json.RawMessage { return appendLicense(nil, s, nil) }, pool),
		"pool":            viewOf(showPool, pool),
		"free-seats":      viewOf(showFreeSeats),
		"group":           viewOf(showGroup),
		"usage":           viewOf(showUsage),
		"overage":         viewOf(showOverage),
		"next-use":        viewOf(showNextUse),
		"seat-request":    viewOf(showSeatRequest, func(r *license.SeatRequest) { r.Status = license.RequestGranted }),
		"audit":           viewOf(showAudit("acme")),
		"vendors-audit":   viewOf(showAudit("@vector"), func(a *license.Audit) { a.Price = nil }),
		"audit-proof":     viewOf(showProof, func(p *license.AuditProof) { p.Head[0] = 0xab }),
	}
}

func accountViews(c *call) map[string]func(*testing.T) string {
	scopes := func(k *license.KeyState) { k.Key.Scopes = core.ScopeReturn }
	return map[string]func(*testing.T) string{
		"key":             viewOf(c.server.showKey, scopes),
		"new-key":         viewOf(func(k *license.KeyState) handedOut { return c.handOut(k, "secret") }, scopes),
		"new-vendors-key": viewOf(func(k *license.KeyState) handedOutToVendor { return c.handOutToVendor(k, "secret") }),
		"limited-key":     viewOf(showLimitedKey, func(k *license.LimitedKey) { k.Policy = license.RateKeyHour }),
		"client-ca":       viewOf(c.showClientCA),
		"alert":           viewOf(showAlert, func(a *license.Alert) { a.News = 1 }),
		"fingerprint":     viewOf(showFingerprint),
		"user":            viewOf(showUser),
		"session":         viewOf(showSession),
		"passkey":         viewOf(showPasskey),
		"sso":             viewOf(c.showSSO),
		"sso-way":         viewOf(c.showSSOWay, func(s *license.SSO) { s.Issuer = "https://id.example:8443/a" }),
		"endpoint":        viewOf(showEndpoint),
		"delivery":        viewOf(showDelivery),
		"dead-mail":       viewOf(showDeadMail, func(o *license.Outgoing) { o.Payload = []byte(`{"user_id":"u","email":"e"}`) }),
		"plan":            viewOf(showPlan, func(r *license.TermsResult) { r.Use.Plan = core.PlanStartup }),
		"cap":             viewOf(showCap),
		"deletion":        viewOf(showDeletion),
		"tenant":          viewOf(c.server.showChanged),
		"place":           viewOf(showPlace, func(t *directory.Tenant) { t.Move.Stage = directory.MoveCopying }),
		"vendor":          viewOf(showVendor),
		"token": viewOf((&adminCall{server: c.server}).showToken, func(t *directory.AdminToken) {
			t.People, t.Sessions[0].Person, t.Sessions[0].NeedsCode = nil, nil, false
		}),
	}
}

func salesViews(c *call) map[string]func(*testing.T) string {
	contract := func(l *directory.License) {
		l.Terms.Former.UntilMillis = l.Terms.StartMillis + 3*millisPerDay
		l.Terms.Seats.Share, l.Terms.Seats.Metering.Unit = 2, core.UnitPeakMonth
	}
	invoice := func(v *invoicing.Invoice) {
		v.Month, v.Total, v.Details.TaxMinor, v.Details.Payment.Days, v.Details.Language = 2025*12+10, 100_00, 19_00, 30, "en"
		v.CreatedMillis, v.Details.Tax = 1764547200_000, license.Tax{Category: string(billing.TaxStandard), Rate: 1900, Note: "Note"} // 2025-12-01
		f := &v.Lines[0].Facts
		f.Kind, f.Unit, f.FirstDay, f.LastDay, v.CreditNote, v.Draft = string(billing.LineShare), core.UnitSeatHour, 739_000, 739_009, false, false
	}
	return map[string]func(*testing.T) string{
		"vendors-license": viewOf(c.showLicense, contract),
		"package":         viewOf(c.claims, contract),
		"customer":        viewOf(c.showCustomer, func(f *directory.FoundCustomer) { f.Customer.AutoProvision = directory.SwitchOff }),
		"contact":         viewOf(showContact),
		"product":         viewOf(showProduct),
		"overage-record":  viewOf(showRecord, func(o *license.Overage) { o.AtMillis, o.AdjustsMonth, o.Uses, o.PriceMinor = 1, 2025*12+10, -3, 250 }),
		"vendors-request": viewOf(showVendorSeatRequest, func(r *platform.SeatRequest) {
			r.Status, r.CommitQty, r.License.Terms.CommitQty, r.License.Terms.CommitFeeMinor = license.RequestOpen, 6, 4, 100_00
		}),
		"invoice": viewOf(new(invoiceCall).show, invoice),
		"invoice-line": viewOf(func(v *license.Invoice) shownInvoiceLine {
			v.Lines = append(v.Lines, license.InvoiceLine{})
			v.Lines[0].Facts.PurchaseOrder = ""
			return showInvoiceLine(v, &v.Lines[0], &billing.DocumentLine{License: "lic-1"})
		}),
		"invoice-sum":      viewOf(showInvoiceSum),
		"invoice-settings": viewOf(showInvoiceSettings, func(s *license.InvoiceSettings) { s.Series = nil }),
		"buyer":            viewOf(showBuyer, func(c *invoicing.Customer) { c.Buyer.Tax.Category = string(billing.TaxReverseCharge) }),
		"plan-fee":         viewOf(showPlanFee),
		"cost-month":       viewOf(showCostMonth, func(c *billing.Costs) { c.Period = billing.NewMonth(2025, 11) }),
		"breakdown":        viewOf(showBreakdownRow),
		"budget":           viewOf(showBudget, func(u *invoicing.BudgetUse) { u.Budget.Axis, u.Budget.Minor, u.Spent = "project", 300_00, 200_00 }),
		"revenue":          viewOf(func(r *billing.Revenue) currencyEarned { return showCurrencyEarned(r, billing.NewMonth(2025, 11)) }),
	}
}

// TestViews: testdata/views says which field of a record each member of a reply shows.
func TestViews(t *testing.T) {
	c := callAt(time.UnixMilli(1000))
	all := []map[string]func(*testing.T) string{leaseViews(), accountViews(c), salesViews(c)}
	datadriven.RunTest(t, "testdata/views", func(t *testing.T, d *datadriven.TestData) string {
		for _, views := range all {
			if view := views[d.Cmd]; view != nil {
				return view(t)
			}
		}
		return "there is no such view"
	})
}
