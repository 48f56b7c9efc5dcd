package tenant_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func (d *desk) contacts() []license.Contact {
	d.t.Helper()
	return inquire(d, license.QueryContacts, &license.ListContacts{}).Items
}

func TestContactIsKeptUntilItIsRemoved(t *testing.T) {
	d := memoryDesk(t, "@vector")
	ann := license.Contact{TenantID: "acme", Name: "Ann", Email: "ann@acme.example", Phone: "123"}
	bob := license.Contact{TenantID: "bmw", Name: "Bob"}
	put := func(c license.Contact, ifMissing bool) license.ContactResult {
		return submit(d, license.OpPutContact, &license.PutContact{By: operator, TenantID: c.TenantID, Name: c.Name, Email: c.Email, Phone: c.Phone, IfMissing: ifMissing})
	}
	require.Equal(t, license.ContactResult{Code: core.InvalidField, Detail: core.WhyNotATenantID.In("tenant_id")}, put(license.Contact{TenantID: "no id", Name: "X"}, false))
	require.Equal(t, license.ContactResult{Code: core.InvalidField, Detail: core.WhyVendorsOnly.Text()},
		submit(d.open("acme"), license.OpPutContact, &license.PutContact{By: operator, TenantID: "bmw", Name: "X"}))
	require.Equal(t, bob, put(bob, true).Contact)
	require.Equal(t, bob, put(license.Contact{TenantID: "bmw", Name: "Other"}, true).Contact)
	d.requireLogged()
	for range 2 {
		require.Equal(t, license.ContactResult{Contact: ann}, put(ann, false))
	}
	d.requireLogged(license.Audit{Action: "contact.update", Result: succeeded, User: "acme", Actor: "platform", Address: "10.0.0.9"})
	require.Equal(t, license.ContactPage{Items: []license.Contact{ann}, Next: "acme"}, inquire(d, license.QueryContacts, &license.ListContacts{Limit: 1}))
	require.Equal(t, license.ContactPage{Items: []license.Contact{bob}}, inquire(d, license.QueryContacts, &license.ListContacts{Limit: 1, Cursor: "acme"}))
	require.Empty(t, d.open("@other").contacts())

	put(license.Contact{TenantID: "acme"}, false)
	carryOut(d, license.OpKeepOverage, &license.KeepOverage{Items: []license.Kept{{TenantID: "bmw", LicenseID: "lic-1"}}})
	require.Equal(t, []license.Contact{bob}, d.contacts())
	carryOut(d, license.OpKeepOverage, &license.KeepOverage{Items: []license.Kept{{TenantID: "bmw"}}})
	require.Empty(t, d.contacts(), "it goes with its tenant")
}

func TestContactIsInvitedOnceAMinute(t *testing.T) {
	d := memoryDesk(t, "@vector")
	put := func(name, email string) license.Contact {
		return carryOut(d, license.OpPutContact, &license.PutContact{By: platform, TenantID: "acme", Name: name, Email: email}).Contact
	}
	invite := func() license.ContactResult {
		return submit(d, license.OpInviteContact, &license.InviteContact{
			By: operator, TenantID: "acme", VendorName: "Vector", Company: "Acme", BaseURL: "https://example.com", Language: "de", Licenses: 3,
		})
	}
	require.Equal(t, license.ContactResult{Code: core.InvalidField, Detail: "email: missing"}, invite())
	put("Ann", "ann@acme.example")
	d.skip()
	for range 2 {
		invited := license.ContactResult{Contact: license.Contact{TenantID: "acme", Name: "Ann", Email: "ann@acme.example", InvitedMillis: d.now}}
		require.Equal(t, invited, invite())
		d.requireLogged(license.Audit{Action: "contact.invite", Result: succeeded, User: "acme", Actor: "platform", Address: "10.0.0.9"})
		d.requireSent("mail.sign_up_invitation", `{"base_url":"https://example.com", "customer_tenant_id":"acme", "company":"Acme", "email":"ann@acme.example",
			"name":"Ann", "vendor_name":"Vector", "language":"de", "count":3}`)
		d.now += minute - 1
		require.Equal(t, invited, invite())
		d.requireSent()
		d.now++
	}
	require.Equal(t, epochStart+minute, put("Ann Meier", "ann@acme.example").InvitedMillis)
	require.Zero(t, put("Bob", "bob@acme.example").InvitedMillis, "that address was never invited")
}
