package manage

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/security/pki"
)

// TestGroupsAndMoves adds groups in two regions, moves a tenant, and restores a backup of that.
func TestGroupsAndMoves(t *testing.T) {
	nodes := clitest.NewNodes(t, 2, "--groups", "1")
	nodes[0].Run(t, "--bootstrap-expect", "1")
	clitest.Becomes(t, "http://"+nodes[0].Admin+"/readyz", 200)
	nodes[1].Run(t, "--region", "us-east")
	clitest.Becomes(t, "http://"+nodes[1].Admin+"/readyz", 200)
	operate(t, nodes[0])
	made := createdTenant{}
	require.NoError(t, json.Unmarshal([]byte(clitest.MustRun(t, "tenant", "create", "--id", "acme", "--license", "cad", "--commit", "3", "--max-overage", "0", "-o", "json")), &made))
	serve := func(n *clitest.TestNode) {
		t.Setenv("LICENSE_SERVER_URL", "http://acme.localhost"+n.HTTP[strings.LastIndex(n.HTTP, ":"):])
	}
	serve(nodes[1])
	t.Setenv("LICENSE_API_KEY", made.APIKey)
	clitest.MustRun(t, "checkout", "--product", "cad", "--user", "ann")

	require.Equal(t, "Group 2 is ready in eu-central, on n1.\n", clitest.MustRun(t, "cluster", "add-group"))
	require.Eventually(t, func() bool { // n1 may not have heard yet that n2 is ready
		_, out, _ := clitest.RunCommand(t, "cluster", "add-group", "--region", "us-east")
		return out == "Group 3 is ready in us-east, on n2.\n"
	}, time.Minute, 50*time.Millisecond)
	for command, problem := range map[string]string{
		"add-group --region moon":          "no node of the region moon is running",
		"move-tenant acme --to 3":          "group 3 is not wholly in the tenant's region, eu-central",
		"move-tenant acme --to 4":          "the cluster has no license group 4",
		"move-tenant bmw --to 2":           "there is no such tenant",
		"move-tenant acme --to n2":         "the number of a license group",
		"move-tenant acme":                 "give either --to",
		"move-tenant acme --to 2 --cancel": "give either --to",
	} {
		code, _, errs := clitest.RunCommand(t, append([]string{"cluster"}, strings.Fields(command)...)...)
		require.NotZero(t, code, command)
		require.Contains(t, errs, problem, command)
	}
	for range 2 {
		require.Equal(t, "acme is in group 2.\n", clitest.MustRun(t, "cluster", "move-tenant", "acme", "--to", "2"))
	}
	require.Equal(t, "acme is in group 2.\n", clitest.MustRun(t, "cluster", "move-tenant", "acme", "--cancel"))
	require.Regexp(t, `^GROUP +REGION +NODES +TENANTS\n1 +eu-central +n1 +0\n2 +eu-central +n1 +1\n3 +us-east +n2 +0\n$`, clitest.MustRun(t, "cluster", "groups"))
	require.Contains(t, clitest.MustRun(t, "checkout", "--product", "cad", "--user", "bob"), "lease-2 ")
	require.Contains(t, clitest.MustRun(t, "audit", "verify", "--tenant", "acme"), "acme")
	clitest.MustRun(t, "tenant", "create", "--id", "ford", "--region", "us-east")

	at, kek := t.TempDir(), filepath.Join(nodes[0].Args[4], pki.KEKFile)
	clitest.MustRun(t, "cluster", "backup", "--to", at)
	for _, n := range nodes {
		n.Drain(t)
	}
	restored := clitest.NewNodes(t, 1, "--bootstrap-expect", "1", "--kek-file", kek)[0]
	clitest.MustRun(t, "cluster", "restore", at, "--kek-file", kek, "--data-dir", restored.Args[4], "--node-id", "n1", "--nodes", "n1")
	restored.Run(t)
	clitest.Becomes(t, "http://"+restored.Admin+"/readyz", 200)
	operate(t, restored)
	serve(restored)
	require.Equal(t, "acme is in group 1.\n", clitest.MustRun(t, "cluster", "move-tenant", "acme", "--to", "1"))
	require.Contains(t, clitest.MustRun(t, "cluster", "groups"), "Group 3 has replicas outside us-east: n1.")
	require.Regexp(t, "(?s)ann.*bob", clitest.MustRun(t, "leases"))
	restored.Drain(t)
}
