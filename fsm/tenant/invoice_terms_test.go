package tenant_test

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tinylib/msgp/msgp"

	cl "github.com/cloudlicenses/cloudlicenses"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant"
)

const sellerAccount = cl.TenantID("@vector-de")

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
	for _, name := range []cl.TenantID{sellerAccount, "acme"} {
		r.apply(encode(license.OpTenant.Op, name, 1, &license.PutTenant{Epoch: 1, DataKey: []byte(name)}))
	}
	set := func(op fsm.Op, name cl.TenantID, body msgp.Marshaler) {
		var terms license.InvoiceTerms
		decode(t, r.apply(encode(op, name, 1, body))[0], &terms)
		require.Equal(t, cl.OK, terms.Code, terms.Detail)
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
	r.apply(encode(license.OpTerms.Op, "acme", 1, &license.SetTerms{Revision: 1, Plan: cl.PlanEnterprise, Status: cl.TenantDeleting}))
	r.apply(encode(license.OpEndTenant.Op, "acme", 1, &license.EndTenant{Limit: 100}))
	require.Equal(t, cl.OK, decodeAck(t, r.apply(encode(license.OpRemoveTenant.Op, "acme", 1, &license.RemoveTenant{Epoch: 1}))[0]).Code)
	require.NoError(t, r.m.Close())
	require.ElementsMatch(t, []string{sellerName, buyerName, goodwill}, r.said())
}
