package notify

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
)

// TestStoredPayloads checks that a mail says everything that its payload in the outbox does.
func TestStoredPayloads(t *testing.T) {
	const url, de = "https://acme.example", core.German
	const seats = `"party":"Vector","license_id":"lic-1","product_name":"CAD","status":"granted","commit_qty_before":5,"commit_qty":9,"granted_commit_qty":8,` +
		`"asked_by":"Bob","message":"Yes","currency":"EUR","commit_fee_monthly":80.00,"from":"2027-01-01"`
	ofSeats := seatRequest{
		TenantURL: url, Party: "Vector", LicenseID: "lic-1", Product: "CAD", Status: "granted", BeforeQty: 5, CommitQty: 9, GrantedQty: 8,
		AskedBy: "Bob", Message: "Yes", Currency: "EUR", CommitFee: "80.00", From: "2027-01-01",
	}.Letter
	in := func(lang core.Language, letter func(core.Language) (Letter, error)) Letter {
		l, err := letter(lang)
		require.NoError(t, err)
		return l
	}
	for _, c := range []struct {
		kind, members string
		want          Letter
	}{
		{"mail.reset", `"vendor_id":"vector","token":"t","expires_at":"1970-01-01T00:01:01Z"`, in(de, passwordReset{TenantURL: url, VendorID: "vector", Token: "t", ExpiresAt: 61_000}.Letter)},
		{"mail.vendor_linked", `"vendor_name":"V","domain":"v.example"`, in(de, vendorLinked{TenantURL: url, VendorName: "V", Domain: "v.example"}.Letter)},
		{"mail.vendor_asks", `"vendor_name":"V","domain":"v.example"`, in(de, vendorAsks{TenantURL: url, VendorName: "V", Domain: "v.example"}.Letter)},
		{"mail.plan_fee", `"currency":"USD","price_monthly":900.00,"from":"2027-01-01"`, in(de, planFee{TenantURL: url, Currency: "USD", Fee: "900.00", From: "2027-01-01"}.Letter)},
		{"mail.seat_request", seats, in(de, ofSeats)},
		{"mail.seat_answer", seats, in(de, ofSeats)},
		{"mail.seat_free", `"overage":true`, in(de, seatFree{TenantURL: url, Overage: true}.Letter)},
		{"mail.alert", `"rule":"lock_out","user":"bob"`, in(de, alertMail{TenantURL: url, Rule: core.AlertLockOut, User: "bob"}.Letter)},
		{"mail.sign_up_invitation", `"base_url":"https://example.test"`, in(de, signUpInvitation{BaseURL: "https://example.test", Name: "Ann Lee"}.Letter)},
		{
			"mail.provisioned", `"licenses":[{"license_id":"lic-1"},{"license_id":"lic-2"}]`,
			in(de, provisioned{TenantURL: url, Licenses: []mails.ProvisionedLicense{{ID: "lic-1"}, {ID: "lic-2"}}}.Letter),
		},
		{
			"mail.budget", `"count":3,"budgets":[{"name":"A"},{"name":"B"}]`,
			in(de, budgetWarning{TenantURL: url, Count: 3, Budgets: []mails.ReachedBudget{{Name: "A"}, {Name: "B"}}}.Letter),
		},
		{
			"mail.sign_up_invitation", `"base_url":"https://example.test","customer_tenant_id":"acme","company":"Acme","vendor_name":"V","count":2,"language":"en"`,
			in(core.English, signUpInvitation{BaseURL: "https://example.test", Customer: "acme", Company: "Acme", Name: "Ann Lee", VendorName: "V", Count: 2}.Letter),
		},
		{"mail.weekly", `"today":{"omitted":3}`, in(de, weekly{mails.Weekly[core.Today]{TenantURL: url, Today: core.Today{Omitted: 3}}, "vector", false}.Letter)},
		{"mail.operators_week", `"week":{"portal_url":"https://n1.example","checkouts":9}`, in(de, func(core.Language) (Letter, error) {
			return (&OperatorsWeek{PortalURL: "https://n1.example", Checkouts: 9}).Letter()
		})},
		{
			"mail.budget", `"count":1,"budgets":[{"by":"project","name":"ADAS","percent":80,"spent":4200.00,"amount":5000.00,"currency":"EUR"}]`,
			in(de, budgetWarning{TenantURL: url, Count: 1, Budgets: []mails.ReachedBudget{
				{Axis: core.CostByProject, Name: "ADAS", Percent: 80, Currency: "EUR", Spent: "4200.00", Amount: "5000.00"},
			}}.Letter),
		},
		{
			"mail.overage_warning", `"meter":"uses","percent":100,"used":44,"limit":45`,
			in(de, overageWarning{TenantURL: url, Meter: mails.MeterUses, Percent: 100, Used: "44", Limit: "45"}.Letter),
		},
	} {
		got, err := Compose(c.kind, []byte(`{"tenant_url":"`+url+`","email":"ann@acme.example","name":"Ann\nLee",`+c.members+`}`), "vector", de)
		require.NoError(t, err, c.kind)
		require.Equal(t, c.want, got, c.kind)
	}
	_, err := Compose("mail.later", []byte(`{}`), "", de)
	require.ErrorIs(t, err, ErrUnknownMail)
}
