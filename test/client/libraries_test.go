//go:build clients

package client

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestClientGuides follows the READMEs and guides of the client libraries as they are written, each in
// a folder that has nothing but the packages of `make packages`, against a fresh cluster of `dev`. A
// command that shows no output may print anything.
func TestClientGuides(t *testing.T) {
	guides := map[string]string{
		"go/guide":      "docs/developers/go.md", // its README's code is in its examples
		"vendor-python": "clients/vendor-template/python/README.md",
		"vendor-cpp":    "clients/vendor-template/cpp/README.md",
	}
	for _, language := range []string{"python", "cpp", "rust", "typescript", "java", "dotnet"} {
		guides[language+"/readme"] = "clients/" + language + "/README.md"
		guides[language+"/guide"] = "docs/developers/" + language + ".md"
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
			for _, step := range stepsAt(t, filepath.Join(root, file), port) {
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
		})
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
