package tenant_test

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
)

// toldOf returns who is newly mailed about changed billing settings, and the subject of the last audit record.
func (d *desk) toldOf() (to []string, subject string) {
	d.t.Helper()
	for _, out := range d.sent() {
		var mail mails.BillingChanged
		require.Equal(d.t, mails.KindBillingChanged, out.Kind)
		require.NoError(d.t, json.Unmarshal(out.Payload, &mail))
		to = append(to, mail.Email)
	}
	logged := d.logged()
	return to, logged[len(logged)-1].User
}

func TestAnotherPayeeIsMailedAndLogged(t *testing.T) {
	d := memoryDesk(t, "@vector")
	key := license.By{Session: keyHash("k1")}
	settings := license.InvoiceSettings{Seller: license.Party{Name: "Vector", Email: "billing@vector.example"}}
	set := func(by license.By) core.Code {
		return submit(d, license.OpInvoiceSettings, &license.SetInvoiceSettings{By: by, Prefix: "INV-", Settings: settings}).Code
	}
	tells := func(by license.By, subject string, to ...string) {
		t.Helper()
		require.Equal(t, core.OK, set(by))
		gotTo, gotSubject := d.toldOf()
		require.Equal(t, []any{to, subject}, []any{gotTo, gotSubject})
	}
	tells(key, "")
	settings.IBAN, settings.Seller.Email = "DE02", "thief@example.com"
	tells(key, `iban: "" → "DE02"; seller.email: "billing@vector.example" → "thief@example.com"`, "billing@vector.example")

	d.user("ann", core.RoleOwner)
	d.user("bob", core.RoleOwner)
	clerk := d.user("cy", core.RoleBilling)
	settings.IBAN, settings.Seller.Name, settings.Note = "DE89", "Victor", "Pay to\n\"DE89\""
	tells(clerk, `iban: "DE02" → "DE89"; seller.name: "Vector" → "Victor"; note: "" → "Pay to\n\"DE89\""`, "ann@acme.example", "bob@acme.example")

	d.now += core.FreshLogin.Milliseconds()
	settings.DraftDays = 3
	tells(clerk, "")
	settings.BIC = "BYLADEM1001"
	require.Equal(t, core.Unauthenticated, set(clerk))
	carryOut(d, license.OpConfirmSession, &license.ConfirmSession{By: clerk, PasswordSum: sum("p")})
	tells(clerk, `bic: "" → "BYLADEM1001"`, "ann@acme.example", "bob@acme.example")
}

func TestAnotherInvoiceWebhookIsMailedAndLogged(t *testing.T) {
	change := &license.VendorSettings{
		By: license.By{Session: keyHash("k1")}, Set: license.ChangedURL | license.ChangedToken, Invoice: license.InvoiceHook{URL: "https://erp.example/in?sig=secret", Token: "secret"},
	}
	d := memoryDesk(t, "@vector")
	d.user("ann", core.RoleOwner)
	carryOut(d, license.OpVendorSettings, change)
	to, subject := d.toldOf()
	require.Equal(t, []string{"ann@acme.example"}, to)
	require.Equal(t, `invoice_webhook.url: "" → "https://erp.example/in?***"; invoice_webhook.bearer_token: "" → "***"`, subject)

	before := memoryDeskIn(t, 2, "@vector")
	before.user("ann", core.RoleOwner)
	for _, unchanged := range []*desk{d, before} {
		carryOut(unchanged, license.OpVendorSettings, change)
		to, subject = unchanged.toldOf()
		require.Empty(t, to)
		require.Empty(t, subject)
	}
}
