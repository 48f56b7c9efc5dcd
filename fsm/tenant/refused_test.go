package tenant_test

import (
	"crypto/sha256"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tinylib/msgp/msgp"

	cl "github.com/cloudlicenses/cloudlicenses"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
)

// do applies a command of a tenant and returns its code and the Reason of its refusal, in one line.
func do[P, R any, PM fsm.Message[P], RM fsm.Result[R]](r *rig, tenant cl.TenantID, c license.Command[P, R], payload PM) string {
	r.t.Helper()
	result := RM(new(R))
	decode(r.t, r.apply(encode(c.Op, tenant, 1, payload))[0], result)
	code, detail := result.Refusal()
	return strings.TrimSuffix(fmt.Sprintf("%s: %s", code, detail), ": ")
}

// codeOf returns the code of a reply, which is its first element.
func codeOf(t *testing.T, reply []byte) cl.Code {
	t.Helper()
	_, rest, err := msgp.ReadArrayHeaderBytes(reply)
	require.NoError(t, err)
	code, _, err := msgp.ReadStringBytes(rest)
	require.NoError(t, err)
	return cl.Code(code)
}

// TestFieldsAreBounded checks each field at its limit and just beyond it.
func TestFieldsAreBounded(t *testing.T) {
	r := newRig(t, fastStore())
	for _, name := range []cl.TenantID{"acme", "@vector"} {
		r.apply(encode(license.OpTenant.Op, name, 1, &license.PutTenant{Epoch: 1}))
	}
	r.apply(
		encode(license.OpLicenses.Op, "acme", 1, &license.PutLicenses{Licenses: []license.License{sampleLicense()}}),
		encode(license.OpPutClientCAs.Op, "acme", 1, &license.PutClientCAs{By: platform, CAs: []license.ClientCA{{ID: "ca", Certificate: []byte("c")}}}),
		encode(license.OpPutProduct.Op, "@vector", 1, &license.PutProduct{By: platform, Create: true, Product: license.Product{ID: "cad", Name: "CAD"}}),
	)
	text := func(n int) string { return strings.Repeat("x", n) }
	keys := 0
	key := func(restrictions license.Restrictions) string {
		keys++
		return do(r, "acme", license.OpKey, &license.PutKey{By: platform, Key: license.Key{ID: cl.KeyID(fmt.Sprint("key-", keys)), Hash: keyHash(fmt.Sprint(keys)), Restrictions: restrictions}})
	}
	rules := func(rules license.Rules) string {
		return do(r, "acme", license.OpRules, &license.SetRules{By: platform, Rules: rules})
	}
	product := func(set license.Changed, p license.Product) string {
		p.ID = "cad"
		return do(r, "@vector", license.OpPutProduct, &license.PutProduct{By: platform, Set: set, Product: p})
	}
	release := func(p license.ProductRelease) string {
		return product(license.ChangedRelease, license.Product{Releases: []license.ProductRelease{p}})
	}
	hook := func(h license.InvoiceHook) string {
		return do(r, "@vector", license.OpVendorSettings, &license.VendorSettings{By: platform, Set: license.ChangedURL | license.ChangedToken, Invoice: h})
	}
	invalid := func(reason string) string { return string(cl.InvalidField) + ": " + reason }
	for _, c := range []struct {
		within, beyond, want string
	}{
		{key(license.Restrictions{Hostnames: make([]string, cl.MaxKeyHostnames)}), key(license.Restrictions{Hostnames: make([]string, cl.MaxKeyHostnames+1)}), cl.WhyTooMany.In("allowed_hostnames", cl.MaxKeyHostnames)},
		{key(license.Restrictions{Networks: strings.Fields(strings.Repeat("::/8 ", cl.MaxKeyNetworks))}), key(license.Restrictions{Networks: make([]string, cl.MaxKeyNetworks+1)}), cl.WhyTooMany.In("allowed_ip_ranges", cl.MaxKeyNetworks)},
		{key(license.Restrictions{CertRequired: true, CertName: "a"}), key(license.Restrictions{CertName: "a"}), cl.WhyNeedsField.In("client_cert_cn", "require_mtls")},
		{key(license.Restrictions{CertRequired: true, CertSAN: "a"}), key(license.Restrictions{CertSAN: "a"}), cl.WhyNeedsField.In("client_cert_san", "require_mtls")},
		{key(license.Restrictions{CheckoutsPerMinute: cl.MaxRateLimit}), key(license.Restrictions{CheckoutsPerMinute: cl.MaxRateLimit + 1}), cl.WhyOutOfRange.In("checkouts_per_minute", 0, cl.MaxRateLimit)},
		{key(license.Restrictions{}), key(license.Restrictions{CheckoutsPerMinute: -1}), cl.WhyOutOfRange.In("checkouts_per_minute", 0, cl.MaxRateLimit)},
		{key(license.Restrictions{RequestsPerHour: cl.MaxRateLimit}), key(license.Restrictions{RequestsPerHour: cl.MaxRateLimit + 1}), cl.WhyOutOfRange.In("requests_per_hour", 0, cl.MaxRateLimit)},
		{key(license.Restrictions{}), key(license.Restrictions{RequestsPerHour: -1}), cl.WhyOutOfRange.In("requests_per_hour", 0, cl.MaxRateLimit)},
		{key(license.Restrictions{}), do(r, "acme", license.OpKey, &license.PutKey{By: platform}), cl.WhyMissing.In("key_id")},

		{rules(license.Rules{AcceptDomains: make([]string, cl.MaxVendorRules)}), rules(license.Rules{AcceptDomains: make([]string, cl.MaxVendorRules+1)}), cl.WhyTooMany.In("accept_domains", cl.MaxVendorRules)},
		{rules(license.Rules{DefaultVendors: []license.DefaultVendor{{ProductID: "a", VendorID: "b"}}}), rules(license.Rules{DefaultVendors: make([]license.DefaultVendor, cl.MaxVendorRules+1)}), cl.WhyTooMany.In("default_vendors", cl.MaxVendorRules)},
		{"", rules(license.Rules{DefaultVendors: []license.DefaultVendor{{ProductID: "a"}}}), cl.WhyNotAnID.In("default_vendors/a")},
		{"", rules(license.Rules{DefaultVendors: []license.DefaultVendor{{VendorID: "a"}}}), cl.WhyNotAnID.In("default_vendors/")},
		{"", rules(license.Rules{Caps: make([]license.Cap, cl.MaxCaps+1)}), cl.WhyTooMany.In("caps", cl.MaxCaps)},
		{"", rules(license.Rules{Caps: make([]license.Cap, cl.MaxCaps)}), cl.WhyCapSubject.In("caps/0")},
		{"", rules(license.Rules{Caps: []license.Cap{{LicenseID: sampleLicense().ID, KeyID: "key-1"}}}), cl.WhyCapSubject.In("caps/0")},
		{rules(license.Rules{Caps: []license.Cap{{KeyID: "key-1", MaxUses: -1}}}), rules(license.Rules{Caps: []license.Cap{{KeyID: "key-1", MaxUses: -2}}}), cl.WhyNegative.In("caps/0/max_uses")},
		{rules(license.Rules{Caps: []license.Cap{{KeyID: "key-1", MaxMinor: -1}}}), rules(license.Rules{Caps: []license.Cap{{KeyID: "key-1", MaxMinor: -2}}}), cl.WhyNegative.In("caps/0/max_cost")},
		{rules(license.Rules{Alerts: license.AlertRules{Off: []cl.AlertRule{cl.AlertOffHours}}}), rules(license.Rules{Alerts: license.AlertRules{Off: []cl.AlertRule{"x"}}}), cl.WhyUnknown.In("alerts/rules")},
		{rules(license.Rules{Alerts: license.AlertRules{QuietTo: 24 * 60}}), rules(license.Rules{Alerts: license.AlertRules{QuietTo: 24*60 + 1}}), cl.WhyOutOfRange.In("alerts", 0, 24*60)},
		{"", rules(license.Rules{Alerts: license.AlertRules{BusinessFrom: -1}}), cl.WhyOutOfRange.In("alerts", 0, 24*60)},
		{"", rules(license.Rules{Alerts: license.AlertRules{BusinessTo: -1}}), cl.WhyOutOfRange.In("alerts", 0, 24*60)},
		{"", rules(license.Rules{Alerts: license.AlertRules{QuietFrom: -1}}), cl.WhyOutOfRange.In("alerts", 0, 24*60)},
		{"", rules(license.Rules{Alerts: license.AlertRules{Off: []cl.AlertRule{cl.AlertOffHours, "x"}}}), cl.WhyUnknown.In("alerts/rules")},
		{
			rules(license.Rules{DefaultVendors: slices.Repeat([]license.DefaultVendor{{ProductID: "a", VendorID: "b"}}, cl.MaxVendorRules)}),
			rules(license.Rules{DefaultVendors: []license.DefaultVendor{{ProductID: "a", VendorID: "b"}, {ProductID: "c"}}}), cl.WhyNotAnID.In("default_vendors/c"),
		},
		{
			rules(license.Rules{Caps: []license.Cap{{KeyID: "key-1", Currency: "EUR"}, {KeyID: "key-1", Currency: "USD"}, {KeyID: "key-3", Currency: "EUR"}}}),
			rules(license.Rules{Caps: []license.Cap{{KeyID: "key-1"}, {KeyID: "key-3"}, {KeyID: "key-1"}}}), cl.WhyCapRepeated.In("caps/2"),
		},
		{"", key(license.Restrictions{Networks: []string{"::/8", "anywhere"}}), cl.WhyNotANetwork.In("allowed_ip_ranges", "anywhere")},
		{"", do(r, "@vector", license.OpKeepOverage, &license.KeepOverage{Items: []license.Kept{{TenantID: "no id"}}}), cl.WhyNotATenantID.In("tenant_id")},
		{"", do(r, "acme", license.OpKeepOverage, &license.KeepOverage{}), cl.WhyVendorsOnly.Text()},
		{"", do(r, "acme", license.OpTellVendor, &license.TellVendor{}), cl.WhyVendorsOnly.Text()},
		{"", do(r, "acme", license.OpMailWeek, &license.MailWeek{Today: []byte("{")}), cl.WhyUnknown.In("today")},
		{"", do(r, "acme", license.OpSetMinClientVersion, &license.MinClientVersion{MinLibVersion: "new"}), cl.WhyNotAVersion.In("min_lib_version")},
		{"", do(r, "", license.OpExpect, &license.Expect{Attempt: license.Attempt{TenantID: "no id", Epoch: 2}}), cl.WhyNotATenantID.In("tenant_id")},
		{rules(license.Rules{Alerts: license.AlertRules{BusinessDays: 0x7f}}), rules(license.Rules{Alerts: license.AlertRules{BusinessDays: 0x80}}), cl.WhyUnknown.In("alerts")},
		{rules(license.Rules{Alerts: license.AlertRules{TimeZone: text(cl.MaxIDLength)}}), rules(license.Rules{Alerts: license.AlertRules{TimeZone: text(cl.MaxIDLength + 1)}}), cl.WhyUnknown.In("alerts")},

		{product(license.ChangedName, license.Product{Name: strings.Repeat("ü", cl.MaxUserLength)}), product(license.ChangedName, license.Product{Name: text(cl.MaxUserLength + 1)}), cl.WhyTooLong.In("name")},
		{product(license.ChangedConstraint, license.Product{Constraint: "1." + strings.Repeat("0", cl.MaxVersionLength-2)}), product(license.ChangedConstraint, license.Product{Constraint: text(cl.MaxVersionLength + 1)}), cl.WhyTooLong.In("version")},
		{product(license.ChangedConstraint, license.Product{Constraint: ">=1"}), product(license.ChangedConstraint, license.Product{Constraint: "new"}), cl.WhyNotAVersionRange.In("version")},
		{product(license.ChangedMinLibVersion, license.Product{MinLibVersion: "1.2"}), product(license.ChangedMinLibVersion, license.Product{MinLibVersion: text(cl.MaxVersionLength + 1)}), cl.WhyTooLong.In("min_lib_version")},
		{release(license.ProductRelease{Version: text(cl.MaxVersionLength)}), release(license.ProductRelease{Version: text(cl.MaxVersionLength + 1)}), cl.WhyTooLong.In("version")},
		{"", release(license.ProductRelease{}), cl.WhyMissing.In("version")},
		{"", release(license.ProductRelease{Version: "1", Files: make([]string, cl.MaxReleaseFiles+1)}), cl.WhyTooMany.In("hashes", cl.MaxReleaseFiles)},
		{release(license.ProductRelease{Version: "1", Files: []string{binaryHash("a")}}), release(license.ProductRelease{Version: "1", Files: []string{binaryHash("a"), "b"}}), cl.WhyNotAFileHash.In("hashes/1")},
		{hook(license.InvoiceHook{URL: text(cl.MaxURLLength)}), hook(license.InvoiceHook{URL: text(cl.MaxURLLength + 1)}), cl.WhyTooLong.In("invoice_webhook/url")},
		{hook(license.InvoiceHook{URL: "u", Token: text(cl.MaxBearerToken)}), hook(license.InvoiceHook{URL: "u", Token: text(cl.MaxBearerToken + 1)}), cl.WhyTooLong.In("invoice_webhook/bearer_token")},

		{"", do(r, "acme", license.OpPutClientCAs, &license.PutClientCAs{By: platform, CAs: []license.ClientCA{{ID: "a"}}}), cl.WhyMissing.In("certificates")},
		{"", do(r, "acme", license.OpPutClientCAs, &license.PutClientCAs{By: platform, CAs: []license.ClientCA{{Certificate: []byte("a")}}}), cl.WhyMissing.In("certificates")},
		{
			do(r, "acme", license.OpPutClientCRL, &license.PutClientCRL{By: platform, ID: "ca", Serials: make([]byte, cl.MaxRevoked*license.SerialLength)}),
			do(r, "acme", license.OpPutClientCRL, &license.PutClientCRL{By: platform, ID: "ca", Serials: make([]byte, (cl.MaxRevoked+1)*license.SerialLength)}), cl.WhyTooMany.In("crl", cl.MaxRevoked),
		},
		{
			do(r, "@vector", license.OpKeepOverage, &license.KeepOverage{Items: []license.Kept{{TenantID: "acme", LicenseID: cl.LicenseID(text(cl.MaxIDLength))}}}),
			do(r, "@vector", license.OpKeepOverage, &license.KeepOverage{Items: []license.Kept{{TenantID: "acme", LicenseID: cl.LicenseID(text(cl.MaxIDLength + 1))}}}), cl.WhyTooLong.In("license_id"),
		},
		{"", do(r, "acme", license.OpPutUser, &license.PutUser{By: platform, ID: "u", Role: cl.RoleAdmin}), cl.WhyMissing.In("email")},
		{"", do(r, "acme", license.OpPutUser, &license.PutUser{By: platform, ID: "u", Email: "u@acme", Role: cl.RoleAdmin, Mail: license.Mail{Token: "t", Purpose: "x"}}), cl.WhyUnknown.In("purpose")},
		{
			do(r, "acme", license.OpPutUser, &license.PutUser{By: platform, ID: "u", Email: "u@acme", Role: cl.RoleViewer}),
			do(r, "acme", license.OpUpdateUser, &license.UpdateUser{By: platform, ID: "u", Role: "x"}), cl.WhyNotOneOf.In("role", cl.RoleOwner, cl.RoleAdmin, cl.RoleBilling, cl.RoleViewer),
		},
		{"", do(r, "acme", license.OpSetPassword, &license.SetPassword{}), cl.WhyMissing.In("password")},
		{"", do(r, "acme", license.OpPutEndpoint, &license.PutEndpoint{By: platform, URL: "u", Secret: "s"}), cl.WhyMissing.In("id")},
		{"", do(r, "acme", license.OpPutEndpoint, &license.PutEndpoint{By: platform, ID: "wh", Secret: "s"}), cl.WhyMissing.In("url")},
		{"", do(r, "acme", license.OpPutEndpoint, &license.PutEndpoint{By: platform, ID: "wh", URL: "u", Secret: "s", Format: "x"}), cl.WhyUnknown.In("format")},
		{do(r, "acme", license.OpPutEndpoint, &license.PutEndpoint{By: platform, ID: "wh", URL: "u", Secret: "s"}), do(r, "acme", license.OpUpdateEndpoint, &license.UpdateEndpoint{By: platform, ID: "wh", Enable: true, Disable: true}), cl.WhyContradictory.In("enabled")},
		{do(r, "acme", license.OpRotateEndpoint, &license.RotateEndpoint{By: platform, ID: "wh", Secret: "t"}), do(r, "acme", license.OpRotateEndpoint, &license.RotateEndpoint{By: platform, ID: "wh"}), cl.WhyMissing.In("secret")},
		{"", do(r, "acme", license.OpLogIntent, &license.ExternalAction{By: platform}), cl.WhyMissing.In("id")},
	} {
		require.Empty(t, c.within, "before %s", c.want)
		require.Equal(t, invalid(c.want), c.beyond)
	}
	r.reopen() // what is accepted can be read again
}

// TestAccountsAreBounded fills an account with as many of a thing as it may have. One more is refused,
// and the last one again is not.
func TestAccountsAreBounded(t *testing.T) {
	for name, c := range map[string]struct {
		most int
		make func(i int) []byte
		code cl.Code
	}{
		"users": {cl.MaxUsers, func(i int) []byte {
			return encode(license.OpPutUser.Op, "@vector", 1, &license.PutUser{By: platform, ID: cl.UserID(fmt.Sprint(i)), Email: fmt.Sprint(i, "@vector"), Role: cl.RoleAdmin})
		}, cl.PlanLimitExceeded},
		"keys": {cl.MaxKeys, func(i int) []byte {
			return encode(license.OpKey.Op, "@vector", 1, &license.PutKey{By: platform, Key: license.Key{ID: cl.KeyID(fmt.Sprint(i)), Hash: keyHash(fmt.Sprint(i))}})
		}, cl.PlanLimitExceeded},
		"products": {cl.MaxProducts, func(i int) []byte {
			return encode(license.OpPutProduct.Op, "@vector", 1, &license.PutProduct{By: platform, Create: true, Product: license.Product{ID: cl.ProductID(fmt.Sprint(i)), Name: "p"}})
		}, cl.PlanLimitExceeded},
		"endpoints": {cl.MaxWebhookEndpoints, func(i int) []byte {
			return encode(license.OpPutEndpoint.Op, "@vector", 1, &license.PutEndpoint{By: platform, ID: cl.EndpointID(fmt.Sprint(i)), URL: "u", Secret: "s"})
		}, cl.PlanLimitExceeded},
		"CAs": {cl.MaxClientCAs, func(i int) []byte {
			return encode(license.OpPutClientCAs.Op, "@vector", 1, &license.PutClientCAs{By: platform, CAs: []license.ClientCA{{ID: cl.ClientCAID(fmt.Sprint(i)), Certificate: []byte("c")}}})
		}, cl.PlanLimitExceeded},
		"actions under way": {cl.MaxIntended, func(i int) []byte {
			return encode(license.OpLogIntent.Op, "@vector", 1, &license.ExternalAction{By: platform, ID: serial(uint64(i + 1))})
		}, cl.Overloaded},
	} {
		t.Run(name, func(t *testing.T) {
			if raced && c.most > 5000 {
				t.Skip("takes long")
			}
			r := newRig(t, fsm.Options{WriteEvery: -1, FlushEvery: -1})
			r.apply(encode(license.OpTenant.Op, "@vector", 1, &license.PutTenant{Epoch: 1}))
			commands := make([][]byte, c.most)
			for i := range commands {
				commands[i] = c.make(i)
			}
			for i, result := range r.apply(commands...) {
				require.Equal(t, cl.OK, codeOf(t, result), "%d of %d", i+1, c.most)
			}
			before := hashOf(t, r.m).Hash
			results := r.apply(c.make(c.most), c.make(c.most-1))
			require.Equal(t, c.code, codeOf(t, results[0]))
			require.Equal(t, cl.OK, codeOf(t, results[1]), "there already")
			require.Equal(t, before, hashOf(t, r.m).Hash)
		})
	}
}

// TestPasskeysAreBounded adds as many passkeys as a user may have.
func TestPasskeysAreBounded(t *testing.T) {
	r := newRig(t, fastStore())
	session := license.By{Session: keyHash("session")}
	r.apply(
		encode(license.OpTenant.Op, "acme", 1, &license.PutTenant{Epoch: 1}),
		encode(license.OpPutUser.Op, "acme", 1, &license.PutUser{By: platform, ID: "u", Email: "u@acme", Role: cl.RoleOwner, PasswordHash: []byte("p")}),
	)
	require.Empty(t, do(r, "acme", license.OpLogin, &license.Login{Email: "u@acme", PasswordOK: true, PasswordSum: sha256.Sum256([]byte("p")), Session: session.Session}))
	add := func(i int) string {
		name := fmt.Sprint(i)
		return do(r, "acme", license.OpAddPasskey, &license.AddPasskey{
			By: session, Passkey: license.Passkey{Credential: []byte(name), Name: name}, Challenge: license.Challenge{Hash: keyHash(name), UntilMillis: r.now + hour},
		})
	}
	for i := range cl.MaxPasskeys {
		require.Empty(t, add(i))
	}
	require.Equal(t, fmt.Sprintf("%s: %s", cl.PlanLimitExceeded, cl.WhyPasskeysFull.Text()), add(cl.MaxPasskeys))
	require.Empty(t, add(0), "a repeated command")
}

// TestCommandsNeedAnActor checks that no command with an actor does anything for nobody.
func TestCommandsNeedAnActor(t *testing.T) {
	r := newRig(t, fastStore())
	r.apply(encode(license.OpTenant.Op, "acme", 1, &license.PutTenant{Epoch: 1}))
	for _, s := range samples() { // so that there is what they are about
		if s.ofTenant && s.op != license.OpRemoveTenant.Op {
			r.apply(encode(s.op, "acme", 1, s.body))
		}
	}
	asked := 0
	for _, s := range samples() {
		by := reflect.ValueOf(s.body).Elem().FieldByName("By")
		if !s.ofTenant || !by.IsValid() || by.Type() != reflect.TypeFor[license.By]() || s.op == license.OpLogAction.Op {
			continue // the intent of an action that is logged had one
		}
		by.Set(reflect.ValueOf(license.By{Address: "10.0.0.1"}))
		before := hashOf(t, r.m).Hash
		code := codeOf(t, r.apply(encode(s.op, "acme", 1, s.body))[0])
		require.Contains(t, []cl.Code{cl.Unauthenticated, cl.ForbiddenRole}, code, s.name)
		require.Equal(t, before, hashOf(t, r.m).Hash, s.name)
		asked++
	}
	require.Greater(t, asked, 20)
	require.Equal(t, string(cl.Unauthenticated), do(r, "acme", license.OpLogAction, &license.ExternalAction{Action: "a"}), "without an intent")
}

// TestCursorsAreChecked: these lists refuse a cursor that they can't have made, instead of beginning
// anew. The others continue after any text, since their cursors are ids.
func TestCursorsAreChecked(t *testing.T) {
	r := newRig(t, fastStore())
	r.apply(encode(license.OpTenant.Op, "acme", 1, &license.PutTenant{Epoch: 1}))
	var refused []string
	for _, s := range querySamples() {
		cursor := reflect.ValueOf(s.body).Elem().FieldByName("Cursor")
		if !s.ofTenant || !cursor.IsValid() || cursor.Kind() != reflect.String {
			continue
		}
		cursor.SetString("no cursor")
		reply, err := r.m.Query(encode(s.op, "acme", 1, s.body))
		require.NoError(t, err, s.name)
		if codeOf(t, reply) == cl.InvalidField {
			refused = append(refused, s.name)
		}
	}
	require.Equal(t, []string{
		"QueryLeases", "QueryOverage", "QueryAudit", "QueryDeliveries", "QueryOverageSums", "QueryInvoices", "QueryOverageDays", "QueryKept", "QueryAlerts", "QueryFingerprints", "QueryQueue",
	}, refused)
}
