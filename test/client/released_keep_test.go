package client

import (
	"bytes"
	"encoding/json"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// TestKeepRelease writes a folder of testdata/released. It runs in the tree of that release.
func TestKeepRelease(t *testing.T) {
	if *keepRelease == "" {
		t.Skip("only with -keep NAME -released SERVER, when there is a new release")
	}
	folder, data, backup := filepath.Join("testdata/released", *keepRelease), t.TempDir(), t.TempDir()
	require.NoError(t, os.MkdirAll(folder, 0o755))
	now := time.Now().UTC()
	lastMonth := time.Date(now.Year(), now.Month()-1, 15, 12, 0, 0, 0, time.UTC)
	k, p := openKept(t, *releaseBinary, data, lastMonth)
	k.sell(lastMonth)
	p.stop()
	orderCertificate(t, data)

	var facts keptFacts
	k, p = openKept(t, *releaseBinary, data, time.Now())
	k.administer()
	k.addPasskey(&facts)
	k.provision(&facts)
	k.bill(lastMonth)
	packKept(t, folder, "borrowed.tgz", k.borrow())
	packKept(t, folder, "site.tgz", k.allot(&facts))
	k.work()
	k.operate()
	k.erase()
	facts.Job = k.checkOut("solver", "anna", `,"with":[{"product_id":"mesher","count":2}]`).text("lease_id")
	facts.Lease = k.checkOut("scarce", "first", "").text("lease_id")
	k.send("tenant PUT /api/v1/licenses/"+k.licenseOf("scarce")+"/watch", "")
	facts.Ticket = k.checkOut("scarce", "second", `,"wait_seconds":1`).text("ticket_id")
	writeKept(t, folder, "answers.json", k.answers(lastMonth))
	k.command(*releaseBinary, "cluster", "backup", "--to", backup)
	p.stop()
	facts.At = time.Now().UTC()
	writeKept(t, folder, "kept.json", facts)
	packKept(t, folder, "backup.tgz", backup)
	packKept(t, folder, "data.tgz", data)
	require.Empty(t, missingKinds(t, data), "make the release write these in released_use_test.go")
}

func writeKept(t *testing.T, folder, name string, value any) {
	text, err := json.MarshalIndent(value, "", "  ")
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(folder, name), append(text, '\n'), 0o644))
}

func packKept(t *testing.T, folder, name, dir string) {
	out, err := exec.CommandContext(t.Context(), "tar", "-czf", filepath.Join(folder, name), "--exclude=dev.log", "--exclude=*.eml", "-C", dir, ".").CombinedOutput()
	require.NoError(t, err, "%s", out)
}

func (k *kept) answers(lastMonth time.Time) map[string]any {
	month, answers := lastMonth.Format("2006-01"), map[string]any{}
	for base, paths := range map[string][]string{
		"admin /v1/": {"tenants", "vendors", "tokens", "tenants/mercedes/overage?month=" + month, "tenants/mercedes/usage?month=" + month, "tenants/mercedes/audit?limit=12"},
		"tenant /api/v1/": {
			"users", "keys", "webhooks", "settings", "plan", "vendors", "groups", "seat-rules", "seat-requests", "budgets", "sso", "client-cas",
			"me/passkeys", "fingerprints", "invoices", "billing-details", "leases", "service-accounts", "privacy/erasures", "leavers", "licenses",
			"licenses/" + k.licenseOf("named") + "/named-users", "licenses/" + k.licenseOf("named") + "/lingering",
		},
		"vendor /api/v1/": {
			"products", "customers", "contacts", "licenses", "settings", "billing/settings", "billing/invoices",
			"billing/overage?format=json&start_date=" + month + "-01&end_date=" + month + "-28",
		},
	} {
		site, prefix, _ := strings.Cut(base, " ")
		for _, path := range paths {
			answers[base+path] = k.lasting(k.do(site, http.MethodGet, prefix+path, nil))
		}
	}
	return answers
}

// notAtRest are the kinds of records that a new cluster at rest doesn't have.
var notAtRest = map[string]bool{
	"PrefixAudit":    true, // only before format 3; the earlier releases' folders have it
	"PrefixArriving": true, // only while a tenant moves
	"PrefixBacklog":  true, // only for a few entries after a crash; the frozen log "backlog" has one
	"PrefixVoid":     true, // only for minutes, after a checkout was refused during a change of leader
}

// missingKinds returns the kinds of records that the machines of this tree declare and a data folder lacks.
func missingKinds(t *testing.T, data string) (missing []string) {
	const directory, tenant = "../../fsm/directory/records.go", "../../fsm/tenant/internal/layout/layout.go"
	stored := map[string]map[string]bool{directory: {}, tenant: {}}
	for line := range bytes.Lines(run(t, nil, "debug", "dump", "records", "--data-dir", filepath.Join(data, "n1"), "--kek-file", filepath.Join(data, "kek.key"))) {
		var record struct {
			Group int
			Kind  string
		}
		require.NoError(t, json.Unmarshal(line, &record))
		if record.Group == 0 {
			stored[directory][record.Kind] = true
		} else {
			stored[tenant][record.Kind] = true
		}
	}
	declaration := regexp.MustCompile(`(?m)^\t((?:Prefix|kind)\w+) += '(.)'`)
	for file, kinds := range stored {
		source, err := os.ReadFile(file)
		require.NoError(t, err)
		for _, declared := range declaration.FindAllStringSubmatch(string(source), -1) {
			if !kinds[declared[2]] && !notAtRest[declared[1]] {
				missing = append(missing, declared[1])
			}
			delete(kinds, declared[2])
		}
		require.Empty(t, kinds, "kinds that a release stored and %s doesn't declare", file)
	}
	return missing
}

// TestEveryKindIsKept: the latest release's folder has every kind of record but those that came after it.
func TestEveryKindIsKept(t *testing.T) {
	latest, err := os.ReadFile("testdata/latest-release")
	require.NoError(t, err)
	var unreleased []string
	require.ElementsMatch(t, unreleased, missingKinds(t, unpackReleased(t, "testdata/released/"+string(bytes.TrimSpace(latest)), "data.tgz")),
		"name a new kind in unreleased, and write one in released_use_test.go for the next release")
}
