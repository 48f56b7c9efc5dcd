//go:build clients

package client

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
)

// TestClientGuides follows the page of each client library as it is written, from its installation to a verified checkout, in
// a folder that has nothing but the packages of `make packages`, against a fresh cluster of `dev`. A
// command that shows no output may print anything.
func TestClientGuides(t *testing.T) {
	guides := map[string]string{
		"go":            "docs/developers/go.md",
		"vendor-python": "clients/vendor-template/python/README.md",
		"vendor-cpp":    "clients/vendor-template/cpp/README.md",
	}
	for _, language := range []string{"python", "cpp", "rust", "typescript", "java", "dotnet"} {
		guides[language] = "clients/" + language + "/README.md"

	}
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	for name, file := range guides {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			port, r := startDev(t)
			s := startShell(t)
			s.run(t, fmt.Sprintf("cp -R %q .", root+"/dist"), "")
			if strings.HasPrefix(name, "vendor-") {
				s.run(t, fmt.Sprintf("cp -R %q .", root+"/clients/vendor-template"), "")
			}
			s.run(t, fmt.Sprintf("export LICENSE_SERVER_URL=http://mercedes.localhost:%d LICENSE_API_KEY=%s", port, r.printed["API key"]), "")
			// The crate's dependencies are compiled once, for its own tests and for these.
			s.run(t, `export CARGO_TARGET_DIR=${CARGO_TARGET_DIR:-$HOME/.cache/cloudlicenses/rust}`, "")
			s.run(t, `export CARGO_PROFILE_DEV_DEBUG=${CARGO_PROFILE_DEV_DEBUG:-false} CARGO_INCREMENTAL=${CARGO_INCREMENTAL:-0}`, "")
			s.run(t, fmt.Sprintf("export GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0=%q GIT_CONFIG_VALUE_0=https://github.com/cloudlicenses/cloudlicenses", "url.file://"+root+".insteadOf"), "")
			s.run(t, "export GOPRIVATE=github.com/cloudlicenses CARGO_NET_GIT_FETCH_WITH_CLI=true XDG_STATE_HOME=$PWD/.state NUGET_PACKAGES=$PWD/.nuget", "")
			keys := agentAt(t, fmt.Sprintf("http://mercedes.localhost:%d", port), "").ask("GET", "/.well-known/jwks.json", "")
			withKey, verifies := strings.NewReplacer(rootKeyMark, keys.body["root_key"].(string)), strings.HasPrefix(name, "vendor-") // these fetch it
			defer func() { require.True(t, verifies || t.Failed(), "no program of %s has a root key", file) }()
			for _, step := range stepsAt(t, filepath.Join(root, file), port) {
				verifies = verifies || strings.Contains(step.expectedText, rootKeyMark)
				step.command, step.expectedText = withKey.Replace(step.command), withKey.Replace(step.expectedText)
				if step.file != "" {
					save(t, filepath.Join(strings.TrimSpace(s.run(t, "pwd", "")), step.file), step.expectedText)
					continue
				}
				// The shell's input is the next commands, which a program must not read.
				printed := s.run(t, "{ "+step.command+"\n} </dev/null", "")
				if step.expectedText != "" && !likeLines(step.expectedText, printed) {
					t.Fatalf("%s:%d: %s\nprints %swant %s", file, step.line, step.command, printed, step.expectedText)
				}
			}
			if name == "vendor-python" {
				// Installed alone, the vendor's wheel asks no registry for ours, and says what is missing.
				s.run(t, ".venv/bin/pip uninstall -qy cloudlicenses vector-licensing && .venv/bin/pip install -q --no-index wheels/*.whl", "")
				require.Contains(t, s.run(t, "! .venv/bin/python davinci.py", ""), "needs the cloudlicenses wheel that came with it")
			}
			if program, ok := stoppable[name]; ok {
				program.stopBySignals(t, s, licenseclient.Options{ServerURL: fmt.Sprintf("http://mercedes.localhost:%d", port), APIKey: r.printed["API key"]})
			}
		})
	}
}

// pageProgram is a page's program, which prints a line once it has its seat. Replacing brief by long makes it work until it is stopped.
type pageProgram struct{ file, brief, long, build, start string }

var stoppable = map[string]pageProgram{
	"go":         {"main.go", "time.After(time.Second)", "time.After(time.Hour)", "go build -o editor .", "./editor"},
	"python":     {"editor.py", `{part}.")`, `{part}."); import time; [time.sleep(0.1) for _ in range(9999)]`, "true", ".venv/bin/python -u editor.py"},
	"typescript": {"app.mjs", "step < 3", "true", "true", "node app.mjs"},
	"java":       {"App.java", "step < 3", "true", "true", "java -cp dist/cloudlicenses-" + licenseclient.Version + ".jar App.java"},
	"cpp":        {"app.cpp", "step < 10", "true", "c++ -std=c++17 app.cpp -o app $(pkg-config --cflags --libs cloudlicenses)", "./app"},
	"rust":       {"src/main.rs", "1..=2", "1..=9999", "cargo build -q", "$CARGO_TARGET_DIR/debug/editor"},
	"dotnet":     {"App/Program.cs", "step < 10", "true", "dotnet build App -o bin --no-restore --disable-build-servers", "dotnet bin/App.dll"},
}

// stopBySignals checks that the program returns its seat at Ctrl-C and at SIGTERM.
func (p pageProgram) stopBySignals(t *testing.T, s *shell, tenant licenseclient.Options) {
	inUse := func() int {
		observer, err := licenseclient.New(tenant) // a new one asks the leader
		require.NoError(t, err)
		defer observer.Close()
		seats, _ := seatsInUse(t, observer)
		return seats
	}
	source := s.run(t, "cat "+p.file, "")
	require.Contains(t, source, p.brief)
	save(t, filepath.Join(strings.TrimSpace(s.run(t, "pwd", "")), p.file), strings.Replace(source, p.brief, p.long, 1))
	s.run(t, p.build+" </dev/null && mkfifo printed", "")
	for _, signal := range []string{"INT", "TERM"} {
		// A shell's background jobs would ignore SIGINT. timeout passes signals on.
		s.run(t, "env --default-signal timeout --foreground -s KILL 120 "+p.start+" </dev/null >printed & exec 3<printed; read -r <&3", "")
		working := inUse()
		printed := s.run(t, "kill -"+signal+" $!; cat <&3; wait", "")
		require.Equal(t, working-1, inUse(), "seats in use after SIG%s: %s", signal, printed)
	}
}

func save(t *testing.T, file, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

// rootKeyMark is what a page has in place of the root key.
const rootKeyMark = "YOUR_ROOT_KEY"
