package workstation

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
)

func TestProductFlags(t *testing.T) {
	for flags, want := range map[string]string{
		"--product a --product b --count 2":    "--count is for one product",
		"--product a --product b --fallback c": "--fallback is for one product",
		"--product a --product b:0":            "1 or more seats",
		"--product a --product=":               "want ID",
		"--product a --product a:2":            "names a twice",
	} {
		clitest.Misused(t, "checkout "+flags, want)
		clitest.Misused(t, "status "+flags, want)
	}
}

// takeSeveralProducts has a pool of 20 tokens and an add-on of 10, of which a solver takes 10 and a mesher 4.
func takeSeveralProducts(t *testing.T, file *cmdutil.ReadyFile) {
	generateSeatsUntil(t, file, "suite:2", "8", "null")
	for addOn, terms := range []string{
		`"total_licenses": 24, "commit_qty": 20, "max_overage": 4, "attributes": {"edition": "pro"},
		 "weights": [{"product_id": "solver", "units": 10}, {"product_id": "mesher", "units": 4}]`,
		`"total_licenses": 10, "commit_qty": 10, "max_overage": 0`,
	} {
		adds := []string{"false", "true"}[addOn]
		status, reply := clitest.Ask(t, file.Nodes[0].HTTP, "vendors.localhost", http.MethodPost, "/api/v1/licenses/generate", file.Demo.VendorAPIKey, `{
			"crm_opportunity_id": "SF-`+adds+`", "customer": {"crm_account_id": "ACC-98765", "name": "Mercedes-Benz AG", "tenant_id": "mercedes"},
			"product": {"id": "tokens", "name": "Tokens"}, "contract": {"start_date": "2025-01-01", "end_date": null}, "auto_provision": true, "add_on": `+adds+`,
			"entitlement": {`+terms+`, "seat_terms": {"max_borrow_days": 7}, "pricing": {"commit_fee_monthly": 1, "overage_per_use": 0, "currency": "EUR"}}}`)
		require.Equal(t, http.StatusCreated, status, reply)
	}
	says := func(line, want string) string {
		t.Helper()
		got := clitest.Said(t, line)
		require.Regexp(t, "(?s)"+want, got, line)
		return got
	}
	says("status", `\nmesher\|tokens\|4\|7\nsolver\|tokens\|10\|3\n`)
	says("status --product solver:3 --product suite:2:8 --user ann", `^0 .*\nann would get 3 seats of solver and 8 seats of suite:2\.`)
	says("status --product SOLVER --count 4", `^75 .*\ntokens\|.*FREE\nsolver\|tokens\|10\|3\n`)

	const job = " --product solver:2 --product suite:2:8 --app-version 2027.1"
	rows := strings.Split(says("checkout"+job, `^0 .*\|solver\|20/tokens\n.*\|suite:2\b`), "\n")
	says("leases", `\|solver\|commit\|2\|[^\n]*\|20/tokens\|2027.1\n`)
	require.NotContains(t, says("status --product mesher", `\nmesher\|tokens\|4\|2\n`), "Other API keys")
	says("checkout --product suite:2", `^75 .*All 8 seats are in use`)
	says("checkout --product mesher:2", `^77 .*did you mean --product mesher --count 2\?`)
	says("checkout --product mesher --product Sol_ver", `^77 .*checkout of mesher and Sol_ver: .*did you mean --product solver\?`)
	says("status --product mesher --product Sol_ver", `^77 .*did you mean --product solver\?`)
	says("run --product mesher --product suite:2:1 true", `^75 .*product suite:2: .*--wait 30m.*status --product mesher --product suite:2:1\n`)
	says("run --product mesher --product suite:2:9 --wait 1h true", `^75 .*product suite:2: 9 seats were asked for, and the license has 8, so waiting would not help`)
	says("run --product solver --product mesher true", `^0 .* takes 4 units of tokens for mesher as overage`)

	waits := inBackground(t, "run", "--product", "mesher", "--product", "suite:2:3", "--wait", "1m", "--", "sh", "-c", `echo "$CLOUDLICENSES_ATTRIBUTES $CLOUDLICENSES_WITH"`)
	waits.says(t, "place 1 in the queue")
	says("leases --waiting", `\n1\|mesher,suite:2\|waiting\|1,3\|`)
	says("return "+strings.Split(rows[1], "|")[0]+" "+strings.Split(rows[2], "|")[0], "^0 ")
	require.NoError(t, waits.Wait(), waits.stderr.String())
	require.Regexp(t, `^\{"edition":"pro"\} \[\{"lease_id":.*"product_id":"suite:2","count":3,`, waits.stdout.String())

	says("borrow --product tokens --for 1h", `^0 .*doesn't start its products \(mesher, solver\)\.\nBorrow each product`)
	says("borrow return --product tokens", "^0 ")
	require.NotContains(t, says("borrow --product SOLVER --for 1h", `^0 .*\|SOLVER\|1\|`), "Borrow each product")
	says("run --product solver printenv CLOUDLICENSES_ATTRIBUTES", `^0 \{"edition":"pro"\}\n.*SOLVER is borrowed`)
	says("run --product SOLVER --product mesher true", `^0 .*is not used: it can't be one of several`)
	says("borrow --product solver --for 1h", `^0 .*\|solver\|1\|.*SOLVER is borrowed already`)
	says("status --product solver", `\nsolver\|tokens\|10\|1\n`)
	says("borrow return --product solver", "^0 .* of solver is returned")
	says("borrow extend --product solver --for 2h", `^0 .*\|SOLVER\|`)
	says("borrow return --product solver", "^0 .* of SOLVER is returned")
	says("status --product solver", `\nsolver\|tokens\|10\|3\n`)
}
