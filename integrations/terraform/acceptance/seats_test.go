package acceptance_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// serviceAccount returns the provider's settings for a new one.
func (a *account) serviceAccount() []string {
	token := a.call("POST", "/service-accounts", `{"name": "terraform", "role": "admin"}`).text("token")
	return []string{"CLOUDLICENSES_URL=" + a.url, "CLOUDLICENSES_TOKEN=" + token}
}

func TestSeatRulesAndGroups(t *testing.T) {
	t.Parallel()
	tenant := newTenant(t)
	w := newWorkspace(t, tenant.serviceAccount()...)
	const rules = "resource \"cloudlicenses_seat_rules\" \"r\" {\nproduct_id = \"cad\"\n%s\n}\n"
	w.write(rules, `include = [{ user = "a", host = "b" }]`+"\n"+`max = [{ seats = 1 }]`)
	w.fails("validate", "include[0] must name one", "max[0] must name one")

	w.write(rules+`resource "cloudlicenses_group" "g" {
		name = "ADAS"
		users = ["Zoë", "anna", "Anna"]
		hosts = ["HIL-*."]
		email_domains = ["@Bücher.example.com"]
		lifecycle { create_before_destroy = true }
	}`, `include = [{ group = cloudlicenses_group.g.name }]
		exclude = []
		reserve = [{ host = "*", seats = 0 }]
		max = [{ user = "*", seats = 2 }, { project = "EQ", per = "host", seats = 3, overrides = true }]
		priority = [{ user = "Zoë", level = 0 }, { user = "*", level = -5 }]
		idle_timeout_seconds = 900`)
	w.apply(actions{"group.g": "create", "seat_rules.r": "create"})
	remote := func() {
		tenant.get("/groups/adas").has(t, "users", `["anna","zoë"]`, "hosts", `["hil-*"]`, "sso_groups", "[]")
		tenant.get("/seat-rules/cad").has(t, "max", `[{"per":"user","seats":2},{"overrides":true,"per":"host","project":"eq","seats":3}]`,
			"priority", `[{"level":0,"user":"zoë"},{"level":-5,"user":"*"}]`, "idle_timeout_seconds", "900", "exclude", "[]")
	}
	remote()
	require.Equal(t, "forbidden_role", tenant.checkout(tenant.appKey, "cad"))

	tenant.call("PUT", "/groups/adas", `{"users": ["anna", "eve"], "sso_groups": ["all"]}`)
	tenant.call("PUT", "/seat-rules/cad", `{"exclude": [{"user": "anna"}], "max": [{"per": "user", "seats": 9}]}`)
	w.apply(actions{"group.g": "update", "seat_rules.r": "update"})
	remote()

	w.reimport()
	w.fails("apply -auto-approve", `this group exists already: to manage it here, import it with the ID "ADAS"`)
	w.must("import", "cloudlicenses_group.g", "ADAS")
	w.fails("apply -auto-approve", `this product has seat rules already`)
	w.must("import", "cloudlicenses_seat_rules.r", "cad")
	w.apply(actions{"seat_rules.r": "update"}) // to the configuration's spelling
	remote()

	w.write(rules, `exclude = [{ user = "*" }]`)
	w.apply(actions{"group.g": "delete", "seat_rules.r": "update"})
	status, _ := tenant.try("GET", "/groups/adas?consistency=linearizable", "")
	require.Equal(t, http.StatusNotFound, status)
	w.destroy()
	require.Equal(t, "commit", tenant.checkout(tenant.appKey, "cad"))
}

func TestBudget(t *testing.T) {
	t.Parallel()
	tenant := newTenant(t)
	w := newWorkspace(t, tenant.serviceAccount()...)
	w.write(`resource "cloudlicenses_budget" "b" {
		by = "project"
		name = "EQ/2027"
		amount = 2500.10
		currency = "EUR"
	}`)
	w.apply(actions{"budget.b": "create"})
	budget := tenant.get("/budgets").at("items/0")
	budget.has(t, "by", "project", "id", "eq/2027", "amount", "2500.10")

	tenant.call("DELETE", "/budgets/"+budget.text("budget_id"), "")
	tenant.call("PUT", "/budgets", `{"by": "project", "id": "eq/2027", "currency": "EUR", "amount": 1}`)
	tenant.call("PUT", "/budgets", `{"by": "project", "id": "eq/2027", "currency": "USD", "amount": 2}`)
	w.reimport()
	w.fails("apply -auto-approve", `import it with the ID "project/EUR/eq/2027"`)
	w.must("import", "cloudlicenses_budget.b", "project/EUR/EQ/2027")
	w.apply(actions{"budget.b": "update"})
	tenant.get("/budgets").has(t, "items/0/amount", "2500.10")

	w.destroy()
	tenant.get("/budgets").has(t, "items/0/currency", "USD", "items/1", "null")
}

func TestSeatTerms(t *testing.T) {
	t.Parallel()
	tenant, vendor := newTenant(t), newVendor(t)
	w := newWorkspace(t, vendor.env...)
	write := func(terms string) {
		w.write("%s\nresource \"cloudlicenses_seat_terms\" \"s\" {\nlicense_id = cloudlicenses_license.l.id\n%s\n}", newTerms(tenant, nil), terms)
	}
	write("share = \"user\"\nnamed_users = 1\nexpiry_grace_seconds = 0\nrevocation_grace_seconds = 60")
	w.apply(actions{"license.l": "create", "seat_terms.s": "create"})
	id := w.state("license.l").text("id")
	remote := func() document { return vendor.get("/licenses/" + id).at("entitlement/seat_terms") }
	remote().has(t, "share", "user", "expiry_grace_seconds", "0", "revocation_grace_seconds", "60")
	require.Equal(t, "commit forbidden_role", fmt.Sprint(tenant.checkout(tenant.appKey, "sim"), " ", tenant.checkout(tenant.appKey, "sim")))

	vendor.call("PATCH", "/licenses/"+id, `{"entitlement": {"seat_terms": {"linger_seconds": 5}}}`)
	write("revocation_grace_seconds = 60")
	w.reimport("license.l", id)
	w.fails("apply -auto-approve", "this license has other seat terms already")
	w.must("import", "cloudlicenses_seat_terms.s", id)
	w.apply(actions{"seat_terms.s": "update"})
	remote().has(t, "share", "none", "named_users", "0", "linger_seconds", "0", "expiry_grace_seconds", "604800")

	w.destroy()
	remote().has(t, "revocation_grace_seconds", "60")
}

func TestNamedUsersAreNoDriftWhenSeatsChange(t *testing.T) {
	t.Parallel()
	tenant, vendor := newTenant(t), newVendor(t)
	w := newWorkspace(t, vendor.env...)
	// Both add-ons inherit 3 named users, and the configuration states that number for one of them.
	write := func(seats, addedSeats int) {
		addOn := func(name string) string {
			l := newTerms(tenant, terms{"crm_opportunity_id": name, "add_on": true, "commit_qty": addedSeats, "total_licenses": addedSeats})
			return strings.Replace(l.String(), `"l" {`, fmt.Sprintf("%q {\ndepends_on = [cloudlicenses_seat_terms.l]", name), 1)
		}
		const named = "resource \"cloudlicenses_seat_terms\" %[1]q {\nlicense_id = cloudlicenses_license.%[1]s.id\nnamed_users = 3\n}\n"
		w.write("%s%s", newTerms(tenant, terms{"commit_qty": seats, "total_licenses": seats}),
			fmt.Sprintf(named, "l")+addOn("stated")+fmt.Sprintf(named, "stated")+addOn("heir"))
	}
	named := func(name string) string {
		return vendor.get("/licenses/" + w.state("license."+name).text("id")).text("entitlement/seat_terms/named_users")
	}
	write(1, 1)
	w.must("apply", "-auto-approve")

	write(1, 2)
	w.apply(actions{"license.stated": "update", "license.heir": "update"})
	require.Equal(t, "3 6", named("stated")+" "+named("heir"))

	write(4, 2)
	w.apply(actions{"license.l": "update"})
	require.Equal(t, "3 3", named("l")+" "+named("stated"))
}
