package main

import (
	"bytes"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestReport(t *testing.T) {
	const (
		pass    = `{"Action":"output","Package":"p","Test":"A","Output":"noise\n"} {"Action":"pass","Package":"p","Test":"A"}`
		running = `{"Action":"output","Package":"p","Test":"B","Output":"why\n"}`
		skip    = running + `{"Action":"skip","Package":"p","Test":"B"}`
		ok      = `{"Action":"output","Package":"p","Output":"ok p\n"} {"Action":"pass","Package":"p"}`
	)
	for name, c := range map[string]struct {
		events, printed, err string
		noSkip               bool
	}{
		"passed":         {pass + ok + `{"Action":"skip","Package":"no tests"}`, "ok p\n1 passed, 0 failed, 0 skipped\n", "", true},
		"skipped":        {pass + skip + ok, "ok p\nwhy\n1 passed, 0 failed, 1 skipped\n", "", false},
		"skipped in CI":  {pass + skip + ok, "ok p\nwhy\n1 passed, 0 failed, 1 skipped\n", "tests were skipped", true},
		"failed":         {running + `{"Action":"fail","Package":"p","Test":"B"}`, "why\n0 passed, 1 failed, 0 skipped\n", "p B", false},
		"timed out":      {pass + running + `{"Action":"fail","Package":"p"}`, "why\n1 passed, 1 failed, 0 skipped\n", "p ", false},
		"nothing to run": {ok, "ok p\n0 passed, 0 failed, 0 skipped\n", "no test ran", false},
	} {
		t.Run(name, func(t *testing.T) {
			var out strings.Builder
			if err := report(strings.NewReader(c.events), &out, c.noSkip, nil); c.err == "" {
				require.NoError(t, err)
			} else {
				require.EqualError(t, err, c.err)
			}
			require.Equal(t, c.printed, out.String())
		})
	}
}

// TestPatternsThatMatchNothing reads what the real go test prints.
func TestPatternsThatMatchNothing(t *testing.T) {
	folder := t.TempDir()
	for name, text := range map[string]string{
		"go.mod": "module sample\n",
		"a_test.go": `package sample
			import "testing"
			func TestGuides(t *testing.T) { t.Run("java", func(t *testing.T) { t.Run("install", func(*testing.T) {}) }) }`,
	} {
		require.NoError(t, os.WriteFile(filepath.Join(folder, name), []byte(text), 0o600))
	}
	for _, c := range []struct{ pattern, wanted, err string }{
		{"Guides/java/install", "TestGuides/java", ""},
		{"Manuals", "", "no test ran for sample"},
		{"Guides/kotlin", "", "no test ran for sample"},
		{"Guides/java/remove", "", "no test ran for sample"},
		{"Guides/(java|kotlin)", "TestGuides/java TestGuides/kotlin", "no test ran for TestGuides/kotlin"},
	} {
		t.Run(c.pattern, func(t *testing.T) {
			cmd := exec.CommandContext(t.Context(), "go", "test", "-json", "-vet=off", "-run", c.pattern)
			cmd.Dir, cmd.Env = folder, append(os.Environ(), "GOWORK=off")
			events, err := cmd.Output()
			require.NoError(t, err, "%s", events)
			if err := report(bytes.NewReader(events), io.Discard, true, strings.Fields(c.wanted)); c.err == "" {
				require.NoError(t, err)
			} else {
				require.EqualError(t, err, c.err)
			}
		})
	}
}
