package acceptance_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestProduct(t *testing.T) {
	t.Parallel()
	vendor := newVendor(t)
	w := newWorkspace(t, vendor.env...)
	const config = "resource \"cloudlicenses_product\" \"p\" {\nproduct_id = \"sim\"\nname = \"Simulator\"\n%s\n}"
	w.write(config, "version = \">=8.1 <9\"\nmin_lib_version = \"1.2.0\"")
	w.apply(actions{"product.p": "create"})
	vendor.get("/products/sim").has(t, "name", "Simulator", "version", ">=8.1 <9", "min_lib_version", "1.2.0")

	w.reimport()
	w.fails("apply -auto-approve", `exists already: to manage it here, import it with the ID "sim"`)
	w.fails("import cloudlicenses_product.p missing", "non-existent")
	w.must("import", "cloudlicenses_product.p", "sim")
	w.settled()

	vendor.call("PATCH", "/products/sim", `{"name": "Other", "archived": true}`)
	w.apply(actions{"product.p": "update"})
	vendor.get("/products/sim").has(t, "name", "Simulator", "archived", "false")

	w.destroy()
	vendor.get("/products/sim").has(t, "archived", "true")
	w.write(config, "")
	w.apply(actions{"product.p": "create"})
	vendor.get("/products/sim").has(t, "archived", "false", "version", "", "min_lib_version", "")
}

// terms are the arguments of a license.
type terms map[string]any

func newTerms(tenant *account, changes terms) terms {
	all := terms{
		"crm_opportunity_id": "AN/2026/0042", "crm_account_id": "Konto 7?", "customer_name": "Acme & Söhne", "tenant_id": tenant.id, "product_id": "sim",
		"total_licenses": 2, "commit_qty": 1, "max_overage": 1, "commit_fee_monthly": 1234567.89, "overage_per_use": 0.1, "currency": "EUR",
		"start_date": "2020-01-01",
	}
	maps.Copy(all, changes)
	return all
}

func (l terms) String() string {
	var text strings.Builder
	for name, value := range l {
		fmt.Fprintf(&text, "%s = %#v\n", name, value)
	}
	return "resource \"cloudlicenses_license\" \"l\" {\n" + text.String() + "}\n"
}

func TestLicense(t *testing.T) {
	t.Parallel()
	tenant, vendor := newTenant(t), newVendor(t)
	w := newWorkspace(t, vendor.env...)
	l := newTerms(tenant, terms{"auto_provision": false, "end_date": "2099-12-31", "version": ">=8.0.0", "product_name": "Simulator"})
	w.write("%s", l)
	w.apply(actions{"license.l": "create"})
	id := w.state("license.l").text("id")
	license := "/licenses/" + id
	vendor.get(license).has(t, "status", "generated", "entitlement/pricing/commit_fee_monthly", "1234567.89", "entitlement/pricing/overage_per_use", "0.10")

	w.reimport()
	w.fails("plan", "has a license of the product already", id)
	w.must("import", "cloudlicenses_license.l", id)
	w.settled()

	l["auto_provision"] = true
	w.write("%s", l)
	w.apply(actions{"license.l": "update"})
	require.Equal(t, "commit", tenant.checkout(tenant.appKey, "sim"))

	maps.Copy(l, terms{"commit_qty": 5, "total_licenses": 6, "overage_per_use": 19.99, "billing_cycle": "yearly", "suspended": true})
	delete(l, "end_date")
	delete(l, "version")
	w.write("%s", l)
	w.apply(actions{"license.l": "update"})
	tenant.get(license).has(t, "status", "suspended", "end_date", "null", "commit_qty", "5", "version", "null", "pricing/former", "null")

	l["suspended"] = false
	w.write("%s", l)
	vendor.call("PATCH", license, `{"entitlement": {"max_overage": 9}, "contract": {"end_date": "2098-01-01"}}`)
	w.apply(actions{"license.l": "update"})
	tenant.get(license).has(t, "status", "provisioned", "max_overage", "1", "end_date", "null")

	vendor.call("PATCH", license, `{"entitlement": {"commit_qty": 6}, "effective_date": "2090-01-01"}`)
	tenant.get(license).has(t, "commit_qty", "5", "pricing/former/next_commit_qty", "6")
	l["commit_qty"] = 6
	w.write("%s", l)
	w.settled() // although the change is only scheduled

	w.destroy()
	require.Equal(t, "license_not_active", tenant.checkout(tenant.appKey, "sim"))
}

func TestWeightsAndAttributes(t *testing.T) {
	t.Parallel()
	tenant, vendor := newTenant(t), newVendor(t)
	w := newWorkspace(t, vendor.env...)
	l := newTerms(tenant, nil)
	write := func(more string) { w.write("%s%s\n}\n", strings.TrimSuffix(l.String(), "}\n"), more) }
	const weights = `weights = { solver = { units = 2, version = "<=2027" }, mesher = {} }`
	write(`attributes = { edition = "pro " }`)
	w.fails("plan", "white space")
	write(weights + "\n" + `attributes = { edition = "<pro>", note = "" }`)
	w.apply(actions{"license.l": "create"})
	id := w.state("license.l").text("id")
	license := "/licenses/" + id
	require.Equal(t, "commit", tenant.checkout(tenant.appKey, "mesher"))
	w.reimport("license.l", id)
	w.settled()

	vendor.call("PATCH", license, `{"entitlement": {"attributes": {"edition": "basic"}}}`)
	write(`weights = { mesher = { units = 1 }, solver = { version = "<=2027" }, hpc = {} }`)
	w.apply(actions{"license.l": "update"})
	got := vendor.get(license)
	got.has(t, "entitlement/weights/0/product_id", "hpc", "entitlement/weights/2/units", "1", "entitlement/weights/2/version", "<=2027")
	require.NotContains(t, got.at("entitlement").value, "attributes")

	// The state of an earlier release has neither, and leaves both alone.
	vendor.call("PATCH", license, `{"entitlement": {"attributes": {"edition": "basic"}}}`)
	state, attributes := parse(t, w.file("terraform.tfstate")), "resources/0/instances/0/attributes"
	delete(state.at(attributes).value.(map[string]any), "weights")
	delete(state.at(attributes).value.(map[string]any), "attributes")
	text, err := json.Marshal(state.value)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(w.dir, "terraform.tfstate"), text, 0o600))
	l["max_overage"] = 2
	write("")
	w.apply(actions{"license.l": "update"})
	vendor.get(license).has(t, "entitlement/weights/0/product_id", "hpc", "entitlement/attributes/edition", "basic")
}

func TestLicenseIsNotRevokedInVain(t *testing.T) {
	t.Parallel()
	tenant, vendor := newTenant(t), newVendor(t)
	w := newWorkspace(t, vendor.env...)
	w.write("%s", newTerms(tenant, terms{"suspended": true}))
	w.apply(actions{"license.l": "create"})
	first := "/licenses/" + w.state("license.l").text("id")
	w.fails("apply -auto-approve -replace=cloudlicenses_license.l", "give a new crm_opportunity_id")
	w.write("%s", newTerms(tenant, terms{"currency": "USD"}))
	w.fails("apply -auto-approve", `currency of a license can't change from "EUR" to "USD"`)
	w.write("%s", newTerms(tenant, terms{"add_on": true}))
	w.fails("plan", "add_on of a license can't change from false to true")
	vendor.get(first).has(t, "status", "suspended")

	second := newTerms(tenant, terms{"currency": "USD", "add_on": true, "crm_opportunity_id": "second", "end_date": "9999-12-31"})
	w.write("%s", second)
	w.apply(actions{"license.l": "replace"})
	vendor.get(first).has(t, "status", "revoked")
	vendor.get("/licenses/"+w.state("license.l").text("id")).has(t, "add_on", "true", "status", "provisioned")

	w.write("%s", newTerms(tenant, nil))
	w.fails("apply -auto-approve", "was revoked, which is for good")
	require.Equal(t, "commit", tenant.checkout(tenant.appKey, "sim"))

	w.write("%s", second)
	vendor.call("POST", "/licenses/"+w.state("license.l").text("id")+"/revoke", "")
	w.fails("apply -auto-approve", "creating it will fail", "Cannot create cloudlicenses_license", "was revoked, which is for good")
	require.Len(t, vendor.get("/licenses").at("items").items(), 2)
	w.destroy()
}

func TestAnnulledLicenseIsNotSoldAgain(t *testing.T) {
	t.Parallel()
	tenant, vendor := newTenant(t), newVendor(t)
	w := newWorkspace(t, vendor.env...)
	annulled := vendor.offer(tenant, "sim")
	vendor.call("POST", "/licenses/"+annulled+"/annul", "")
	account := vendor.get("/licenses/" + annulled).text("customer/crm_account_id")
	w.write("%s", newTerms(tenant, terms{"crm_opportunity_id": "offer", "crm_account_id": account}))
	w.fails("apply -auto-approve", annulled+" of this opportunity and product was revoked")

	corrected := vendor.call("POST", "/licenses/generate", fmt.Sprintf(`{"crm_opportunity_id": "offer", "product": {"id": "sim"},
		"customer": {"crm_account_id": %q, "name": "Acme"}, "contract": {"start_date": "2021-01-01", "end_date": null},
		"entitlement": {"total_licenses": 1, "commit_qty": 1, "max_overage": 0,
			"pricing": {"commit_fee_monthly": 1, "overage_per_use": 0, "currency": "EUR"}}}`, account)).text("license_id")
	w.fails("plan", fmt.Sprintf("import it with the ID %q", corrected))
}

func TestLicenseIsNotReplacedBlindly(t *testing.T) {
	t.Parallel()
	tenant, vendor := newTenant(t), newVendor(t)
	w := newWorkspace(t, vendor.env...)
	l := newTerms(tenant, nil)
	w.write("%s", l)
	w.apply(actions{"license.l": "create"})
	license := "/licenses/" + w.state("license.l").text("id")

	// The same product, but the plan does not know that yet.
	w.write("resource \"terraform_data\" \"p\" { input = \"sim\" }\n%s", strings.Replace(l.String(), `"sim"`, "terraform_data.p.output", 1))
	out, err := w.run("apply", "-auto-approve")
	vendor.get(license).has(t, "status", "provisioned")
	require.Error(t, err)
	require.Contains(t, strings.Join(strings.Fields(out), " "), "known only after apply")

	// The server knows an opportunity whatever its account.
	other := newWorkspace(t, vendor.env...)
	other.write("%s", newTerms(newTenant(t), terms{"crm_opportunity_id": "taken", "crm_account_id": "other"}))
	other.must("apply", "-auto-approve")
	w.write("%s", newTerms(tenant, terms{"crm_opportunity_id": "taken"}))
	w.fails("apply -auto-approve", "has a license of the product already")
	vendor.get(license).has(t, "status", "provisioned")

	w.write("%s", newTerms(tenant, terms{"crm_opportunity_id": "renewal", "start_date": "2099-01-01"}))
	require.Contains(t, strings.Join(strings.Fields(w.must("plan")), " "), "at once and for good")
}

func TestEndOfContractIsNoDrift(t *testing.T) {
	t.Parallel()
	for status, renews := range map[string]bool{"provisioned": true, "expired": false} {
		tenant, vendor := newTenant(t), newVendor(t)
		w := newWorkspace(t, vendor.env...)
		l := newTerms(tenant, terms{"end_date": "2020-12-31", "auto_renew": renews})
		w.write("%s", l)
		w.apply(actions{"license.l": "create"})
		license := "/licenses/" + w.state("license.l").text("id")
		require.True(t, soon(func() bool {
			now := vendor.get(license)
			return now.text("status") == status && renews == (now.text("contract/end_date") >= time.Now().UTC().Format(time.DateOnly))
		}))
		w.settled()
		if renews {
			l["max_overage"] = 4
			w.write("%s", l)
			w.apply(actions{"license.l": "update"})
			w.state("license.l").has(t, "end_date", "2020-12-31", "current_end_date", vendor.get(license).text("contract/end_date"))
		}
		w.destroy()
	}
}

func TestRenewalOutlastsAnEarlierEndAndASuccessor(t *testing.T) {
	t.Parallel()
	tenant, vendor := newTenant(t), newVendor(t)
	w := newWorkspace(t, vendor.env...)
	l := newTerms(tenant, terms{"end_date": "2098-12-31", "auto_renew": true})
	w.write("%s", l)
	w.apply(actions{"license.l": "create"})
	license := "/licenses/" + w.state("license.l").text("id")

	l["end_date"] = "2097-12-31"
	w.write("%s", l)
	w.apply(actions{"license.l": "update"})
	vendor.get(license).has(t, "contract/end_date", "2097-12-31", "contract/auto_renew", "true")

	next := newWorkspace(t, vendor.env...)
	next.write("%s", newTerms(tenant, terms{"crm_opportunity_id": "renewal", "start_date": "2098-01-01"}))
	next.apply(actions{"license.l": "create"})
	vendor.get(license).has(t, "contract/auto_renew", "true", "contract/renewal/reason", "successor")
	w.settled()
}

func TestCustomer(t *testing.T) {
	t.Parallel()
	tenant, vendor := newTenant(t), newVendor(t)
	w := newWorkspace(t, vendor.env...)
	const short, long = "001A0000006Vm9r", "001A0000006Vm9rIAC" // Salesforce's two forms of one ID
	const config = "resource \"cloudlicenses_customer\" \"c\" {\ncrm_account_id = %q\nauto_provision = false\n%s\n}\n%s"
	w.write(config, long, "", "")
	w.fails("apply -auto-approve", "is no customer yet")

	w.write(config, long, "depends_on = [cloudlicenses_license.l]", newTerms(tenant, terms{"crm_account_id": short}))
	w.apply(actions{"license.l": "create", "customer.c": "create"})
	w.state("customer.c").has(t, "tenant_id", tenant.id, "id", short)

	vendor.call("PATCH", "/customers/"+short, `{"auto_provision": null}`)
	w.apply(actions{"customer.c": "update"})
	vendor.get("/customers").has(t, "items/0/auto_provision", "false")

	w.reimport("customer.c", long, "license.l", w.state("license.l").text("id"))
	w.apply(actions{"customer.c": "update"}) // to the configuration's spelling
	w.destroy()
	vendor.get("/customers").has(t, "items/0/auto_provision", "null")
}
