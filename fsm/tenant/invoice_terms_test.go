package tenant_test

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

const sellerAccount = core.TenantID("@vector-de")

// billingTerms is a rig with a vendor that has settings, a buyer and a corrected draft, and with acme, which has
// entered itself.
type billingTerms struct {
	*rig
	t *testing.T
}

// Texts of those records, long enough not to occur by chance.
const (
	sellerName = "Vector Informatik GmbH"
	buyerName  = "Mercedes-Benz Group AG"
	ownName    = "Acme Maschinenbau KG"
	goodwill   = "Goodwill, says Ann Meier"
)

func newBillingTerms(t *testing.T) billingTerms {
	r := billingTerms{newRig(t, fastStore()), t}
	for _, name := range []core.TenantID{sellerAccount, "acme"} {
		r.apply(encode(license.OpTenant.Op, name, 1, &license.PutTenant{Epoch: 1, DataKey: []byte(name)}))
	}
	set := func(op fsm.Op, name core.TenantID, body msgp.Marshaler) {
		var terms license.InvoiceTerms
		decode(t, r.apply(encode(op, name, 1, body))[0], &terms)
		require.Equal(t, core.OK, terms.Code, terms.Detail)
	}
	set(license.OpInvoiceSettings.Op, sellerAccount, &license.SetInvoiceSettings{
		By: platform, Prefix: "RE-", First: 1001, Settings: license.InvoiceSettings{Seller: license.Party{Name: sellerName}},
	})
	set(license.OpBuyer.Op, sellerAccount, &license.SetBuyer{By: platform, Customer: "ACC-98765", Buyer: license.Buyer{Party: license.Party{Name: buyerName}}})
	set(license.OpCorrections.Op, sellerAccount, &license.SetCorrections{By: platform, ID: sampleInvoice().ID, Items: []license.Correction{{Description: goodwill, Amount: -1}}})
	set(license.OpBuyer.Op, "acme", &license.SetBuyer{By: platform, Buyer: license.Buyer{Party: license.Party{Name: ownName}}})
	return r
}

// said returns the texts that the records in a closed rig's folder have.
func (r billingTerms) said() (texts []string) {
	cfg := tenant.Config{Dir: r.dir, FS: r.fs, Store: fastStore(), Logger: quiet(), Group: 1, Sealer: testSealer{}}
	require.NoError(r.t, fsm.ReadRecords(tenant.StoreOf(cfg), func(key, value []byte) error {
		for _, text := range []string{sellerName, buyerName, ownName, goodwill} {
			if bytes.Contains(value, []byte(text)) {
				require.True(r.t, tenant.IsSealed(key), text)
				texts = append(texts, text)
			}
		}
		return nil
	}))
	return texts
}

func TestInvoiceTermsAreSealed(t *testing.T) {
	r := newBillingTerms(t)
	require.NoError(t, r.m.Close())
	require.ElementsMatch(t, []string{sellerName, buyerName, ownName, goodwill}, r.said())
}

// TestNumbersGoOnAfterASnapshot also checks that the corrections are still there, and go once they are billed.
func TestNumbersGoOnAfterASnapshot(t *testing.T) {
	r := newBillingTerms(t)
	issue := func(part string, more ...license.InvoiceLine) string {
		v := sampleInvoice()
		v.ID, v.Details.Seller.Name, v.Lines, v.Total = v.ID+part, "Vector", append(v.Lines, more...), v.Total-int64(len(more))
		var result license.InvoiceResult
		decode(t, r.apply(encode(license.OpIssueInvoice.Op, sellerAccount, 1, &license.IssueInvoice{By: platform, Invoice: v}))[0], &result)
		return result.Invoice.Details.Number
	}
	require.Equal(t, "RE-1001", issue("-p2"))
	r.move("other")
	require.Empty(t, issue(""), "it lacks its correction")
	require.Equal(t, "RE-1002", issue("", license.InvoiceLine{Description: goodwill, Amount: -1, Facts: license.LineFacts{Kind: license.LineCorrection}}))
	var terms license.InvoiceTerms
	askAt(t, r.m, sellerAccount, 1, license.QueryInvoiceTerms.Op, &license.GetInvoiceTerms{Customer: "ACC-98765", ID: sampleInvoice().ID}, &terms)
	require.Equal(t, buyerName, terms.Buyer.Party.Name)
	require.Empty(t, terms.Corrections)
}

func TestOwnEntryMovesWithItsTenant(t *testing.T) {
	from, to := newBillingTerms(t), emptyGroup(t, fastStore())
	to.now = max(to.now, from.now)
	m := beginTransfer(t, from.rig, to, "acme", 2)
	m.page()
	m.complete()
	m.settle(to)
	var own license.InvoiceTerms
	askAt(t, to.m, "acme", 2, license.QueryInvoiceTerms.Op, &license.GetInvoiceTerms{}, &own)
	require.Equal(t, ownName, own.Buyer.Party.Name)
	require.NoError(t, from.m.Close())
	require.ElementsMatch(t, []string{sellerName, buyerName, goodwill}, from.said())
}

func TestOwnEntryGoesWithItsTenant(t *testing.T) {
	r := newBillingTerms(t)
	r.apply(encode(license.OpTerms.Op, "acme", 1, &license.SetTerms{Revision: 1, Plan: core.PlanEnterprise, Status: core.TenantDeleting}))
	r.apply(encode(license.OpEndTenant.Op, "acme", 1, &license.EndTenant{Limit: 100}))
	require.Equal(t, core.OK, decodeAck(t, r.apply(encode(license.OpRemoveTenant.Op, "acme", 1, &license.RemoveTenant{Epoch: 1}))[0]).Code)
	require.NoError(t, r.m.Close())
	require.ElementsMatch(t, []string{sellerName, buyerName, goodwill}, r.said())
}

func (d *desk) numberBy(prefix string, first int64) license.InvoiceTerms {
	d.t.Helper()
	return submit(d, license.OpInvoiceSettings, &license.SetInvoiceSettings{By: operator, Prefix: prefix, First: first})
}

// nextNumber issues an invoice and returns its number.
func (d *desk) nextNumber() string {
	d.t.Helper()
	v := sampleInvoice()
	v.ID, v.Details.Seller.Name = fmt.Sprint("inv-2026-10-", d.index), "Vector"
	return carryOut(d, license.OpIssueInvoice, &license.IssueInvoice{By: platform, Invoice: v}).Invoice.Details.Number
}

// TestSeriesGoesOnWhereItWasLeft: no number is given twice, however the prefix changes.
func TestSeriesGoesOnWhereItWasLeft(t *testing.T) {
	d := memoryDesk(t, "@vector")
	require.Equal(t, "INV-0001", d.nextNumber())
	d.numberBy("UNUSED-", 7)
	for _, first := range []int64{core.MaxFirstNumber, 50, 0} {
		require.Equal(t, core.OK, d.numberBy("RE-", first).Code, first)
	}
	require.Equal(t, "RE-0050", d.nextNumber())
	require.Equal(t, []license.NumberSeries{{Prefix: "INV-", First: 1, Issued: 1}, {Prefix: "RE-", First: 50, Issued: 1}}, d.numberBy("INV-", 1).Settings.Series)
	outOfRange := core.WhyOutOfRange.In("first_number", 1, core.MaxFirstNumber)
	for _, c := range []struct {
		prefix string
		first  int64
		why    string
	}{
		{"RE-", 51, core.WhySeriesBegun.In("first_number", 50)}, {"A1", 1, core.WhyNotANumberPrefix.In("number_prefix")},
		{"A-", -1, outOfRange}, {"A-", core.MaxFirstNumber + 1, outOfRange},
	} {
		require.Equal(t, license.InvoiceTerms{Code: core.InvalidField, Detail: c.why}, d.numberBy(c.prefix, c.first))
	}
	require.Equal(t, "INV-0002", d.nextNumber())
	require.Equal(t, license.InvoiceTerms{Code: core.InvalidField, Detail: core.WhyVendorsOnly.Text()}, d.open("acme").numberBy("A-", 1))
}

// TestWhatIsEnteredForInvoices checks the replies, the log, and who enters a buyer for whom.
func TestWhatIsEnteredForInvoices(t *testing.T) {
	d, draft := memoryDesk(t, "@vector"), sampleInvoice().ID
	acme, buyer := d.open("acme"), license.Buyer{Reference: "04011000"}
	missing := license.InvoiceTerms{Code: core.NotFound, Detail: core.WhyCustomerMissing.Text()}
	require.Equal(t, missing, submit(d, license.OpBuyer, &license.SetBuyer{By: operator, Buyer: buyer}))
	require.Equal(t, missing, submit(acme, license.OpBuyer, &license.SetBuyer{By: operator, Customer: "ACC-1", Buyer: buyer}))
	require.Equal(t, license.InvoiceTerms{Buyer: buyer}, submit(d, license.OpBuyer, &license.SetBuyer{By: operator, Customer: "ACC-1", Buyer: buyer}))
	d.numberBy("RE-", 1)

	correct := func(id string, items []license.Correction) license.InvoiceTerms {
		return submit(d, license.OpCorrections, &license.SetCorrections{By: operator, ID: id, Items: items})
	}
	items := slices.Repeat([]license.Correction{{Description: "Goodwill", Amount: -1}}, core.MaxCorrections+1)
	require.Equal(t, license.InvoiceTerms{Code: core.InvalidField, Detail: core.WhyTooMany.In("items", 10)}, correct(draft, items))
	require.Equal(t, license.InvoiceTerms{Corrections: items[1:]}, correct(draft, items[1:]))
	entered := func(action, about string) license.Audit {
		return license.Audit{Action: action, Result: succeeded, User: about, Actor: "platform", Address: "10.0.0.9"}
	}
	d.requireLogged(entered("invoice.buyer", "ACC-1"), entered("invoice.settings", ""), entered("invoice.correct", draft))
	issue := &license.IssueInvoice{By: platform, Invoice: sampleInvoice()}
	require.Equal(t, license.InvoiceResult{Code: core.AlreadyExists, Detail: core.WhyDraftChanged.Text()}, submit(d, license.OpIssueInvoice, issue))
	correct(draft, nil)
	carryOut(d, license.OpIssueInvoice, issue)
	for _, id := range []string{draft, "x"} {
		require.Equal(t, license.InvoiceTerms{Code: core.NotFound, Detail: core.WhyDraftMissing.Text()}, correct(id, items[:1]), id)
	}
}

func TestSeriesOfNumbersAreBounded(t *testing.T) {
	d, v := memoryDesk(t, "@vector"), sampleInvoice()
	v.Details.Seller.Name = "Vector"
	var commands [][]byte
	for i := range core.MaxNumberSeries {
		v.ID = fmt.Sprint("inv-2026-10-", i)
		commands = append(commands, encode(license.OpInvoiceSettings.Op, d.name, 1, &license.SetInvoiceSettings{By: platform, Prefix: fmt.Sprint(i, "-")}),
			encode(license.OpIssueInvoice.Op, d.name, 1, &license.IssueInvoice{By: platform, Invoice: v}))
	}
	d.apply(commands...)
	require.Equal(t, core.WhyTooMany.In("number_prefix", 1000), d.numberBy("RE-", 1).Detail)
	require.Len(t, d.numberBy("0-", 1).Settings.Series, 1000)
}

// TestInvoiceHasEachCorrectionOfItsDraft, as its sender has read them.
func TestInvoiceHasEachCorrectionOfItsDraft(t *testing.T) {
	d, v := newDesk(t, "@vector"), sampleInvoice()
	want := license.InvoiceTerms{
		Settings:    license.InvoiceSettings{Seller: license.Party{Name: sellerName}, Series: []license.NumberSeries{{Prefix: "RE-", First: 7}}},
		Buyer:       license.Buyer{Reference: "04011000"},
		Corrections: []license.Correction{{Description: "Goodwill", Amount: -1}, {Description: "Training", Amount: 5}}, Corrected: true,
	}
	carryOut(d, license.OpInvoiceSettings, &license.SetInvoiceSettings{By: platform, Prefix: "RE-", First: 7, Settings: license.InvoiceSettings{Seller: want.Settings.Seller}})
	carryOut(d, license.OpBuyer, &license.SetBuyer{By: platform, Customer: "ACC-1", Buyer: want.Buyer})
	carryOut(d, license.OpBuyer, &license.SetBuyer{By: platform, Customer: "ACC-2"})
	carryOut(d, license.OpCorrections, &license.SetCorrections{By: platform, ID: v.ID, Items: want.Corrections})
	require.Equal(t, want, inquire(d, license.QueryInvoiceTerms, &license.GetInvoiceTerms{Customer: "ACC-1", ID: v.ID}))

	for _, c := range want.Corrections {
		turnDown(d, license.OpIssueInvoice, &license.IssueInvoice{By: platform, Invoice: v}, core.AlreadyExists, core.WhyDraftChanged.Text())
		v.Lines = append(v.Lines, license.InvoiceLine{Description: c.Description, Amount: c.Amount, Facts: license.LineFacts{Kind: license.LineCorrection}})
		v.Total += c.Amount
	}
	require.True(t, carryOut(d, license.OpIssueInvoice, &license.IssueInvoice{By: platform, Invoice: v}).Fresh)
}
