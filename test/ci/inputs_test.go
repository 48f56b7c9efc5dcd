//go:build system

package ci

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// A sample of the checks, with one of each kind.
const checks = "browser clients/cpp clients/dotnet clients/python conformance/python guides/python windows/python " +
	"windows/workstation integrations/sap integrations/kubernetes lint/integrations/sap deploy/monitoring packages sql invoices"

// repository is a copy of this one, whose only commit is the latest release.
type repository string

func newRepository(t *testing.T) repository {
	r := repository(t.TempDir())
	bash(t, "../..", `source .ci/inputs; files_in . | tar -c --null -T - | tar -x -C "$1"`, string(r))
	bash(t, string(r), `git init -q && git add -A && git -c user.name=test -c user.email=test@example.com commit -qm release`)
	return r
}

// reset undoes all changes.
func (r repository) reset(t *testing.T) {
	bash(t, string(r), `git reset -q --hard && git clean -qfd && git rev-parse HEAD >test/client/testdata/latest-release`)
}

// runs makes a change, and returns the checks that CI then runs. Each ends as the given command does.
func (r repository) runs(t *testing.T, cache, change, command string) string {
	out := bash(t, string(r), `
		CACHE=$1 scratch=$2 ONLY_CHANGED=1 NO_SKIP=1
		`+change+`
		source .ci/inputs
		left_out() { :; }
		unpack_release
		set +e
		for check in `+checks+`; do (set -e; if_changed $check `+command+`); done
		true`, cache, t.TempDir())
	var ran []string
	for line := range strings.Lines(out) {
		ran = append(ran, strings.Fields(line)[1]) // -- CHECK (at 0 s)
	}
	return strings.Join(ran, " ")
}

func bash(t *testing.T, folder, script string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "bash", append([]string{"-euo", "pipefail", "-c", script, "bash"}, args...)...)
	var errors strings.Builder
	cmd.Dir, cmd.Stderr = folder, &errors
	out, err := cmd.Output()
	require.Empty(t, errors.String())
	require.NoError(t, err)
	return string(out)
}

func TestCIRunsWhatHasChanged(t *testing.T) {
	const python = "clients/python conformance/python guides/python windows/python"
	const ofServer = "browser conformance/python guides/python windows/python windows/workstation integrations/sap integrations/kubernetes " +
		"deploy/monitoring packages sql invoices"
	r := newRepository(t)
	for name, c := range map[string]struct{ change, runs string }{
		"the server":       {"echo | tee -a cluster/node.go fsm/store.go internal/core/pool.go >>go.mod", ""},
		"a library":        {"go mod edit -require github.com/jackc/pgx/v5@v5.999.0", ofServer},
		"a peer's library": {"go mod edit -require github.com/jackc/pgx/v5@v5.999.0 bench/peers/go.mod", ofServer},
		"a pin's reason":   {"sed -i 's|/raft v.*|& // why it stays|' go.mod", ""},
		"the client's pin": {"sed -i -E 's|(clients/go) v[^ ]+|\\1 v1.0.0|' go.mod go.work integrations/kubernetes/go.mod", ""},
		"a tool":           {"sed -i 's/^helm) version=/&1/' .ci/tool", "integrations/kubernetes"},
		"a validator":      {"sed -i '/^mustang)/ { n; s/version=/&1/ }' .ci/tool", "invoices"},
		"the version":      {"echo 9.8.7 >VERSION && go run -C deploy/version .", ""},
		"the API":          {"echo >>api/openapi.yaml", checks},
		"a new file":       {"touch clients/python/new.py", python},
		"a deleted file":   {"rm clients/cpp/README.md", "clients/cpp clients/dotnet"},
		"a scenario":       {"echo >>clients/conformance/seats.yaml", "conformance/python windows/python"},
		"the Go client":    {"echo >>clients/go/options.go", "windows/workstation integrations/kubernetes"},
		"the command run":  {"touch internal/cli/workstation/new.go", "windows/workstation integrations/kubernetes"},
		"a runbook":        {"touch docs/runbooks/new.md", "deploy/monitoring"},
		"a tutorial":       {"echo >>docs/administrators/get-started.md", "browser"},
		"a shared helper":  {"echo >>integrations/salesforce/test/cluster.mjs", "integrations/sap lint/integrations/sap"},
	} {
		t.Run(name+" on a new machine", func(t *testing.T) {
			r.reset(t)
			require.Equal(t, c.runs, r.runs(t, t.TempDir(), c.change, "true"))
		})
	}
	t.Run("a machine remembers a pass that could skip nothing", func(t *testing.T) {
		r.reset(t)
		const change = "echo >>clients/python/README.md"
		cache := t.TempDir()
		require.Equal(t, python, r.runs(t, cache, change+"; NO_SKIP=", "true"))
		require.Equal(t, python, r.runs(t, cache, "", "true"))
		require.Empty(t, r.runs(t, cache, "", "true"))
		require.Equal(t, python, r.runs(t, cache, change, "true"))
	})
	t.Run("a check that has failed runs until it passes", func(t *testing.T) {
		r.reset(t)
		cache := t.TempDir()
		require.Equal(t, checks, r.runs(t, cache, "ONLY_CHANGED=", "false"))
		require.Equal(t, checks, r.runs(t, cache, "", "true"))
		require.Empty(t, r.runs(t, cache, "", "true"))
	})
}

// TestEveryPinnedToolIsTried: a tool's upgrade starts a check, unless a stage that always runs uses the tool, or
// only the emulated machine does.
func TestEveryPinnedToolIsTried(t *testing.T) {
	pinned := bash(t, "../..", `grep -v version=debian .ci/tool | sed -nE 's/^([a-z-]+)\).*/\1/p'`)
	tried := bash(t, "../..", `source .ci/inputs; source .ci/checks
		for check in hosting interfaces invoices openapi packages "${INTEGRATIONS[@]/#/lint/}"; do tools_of $check; done | xargs -n 1 | sort -u`)
	require.ElementsMatch(t, strings.Fields(pinned), append(strings.Fields(tried), "govulncheck", "kubectl", "coredns"))
}
