// Package synced tells a test what its code has made durable, which no reading of files shows.
package synced

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const dirVariable = "SYNCED_TEST_DIR"

var (
	call     = regexp.MustCompile(`(?m)^\d+ +(?:fsync\(\d+<([^>]*)>|(rename)).*`)
	numbered = regexp.MustCompile(`\d+$`)
)

// By runs a top-level test again under strace, where work gets an empty folder. It returns, in order, the
// paths in that folder that were given to fsync, without the numbers of temporary files, and "rename" for
// each renaming. Tests that call it have the build tag system.
func By(t *testing.T, work func(dir string)) (steps []string) {
	if dir := os.Getenv(dirVariable); dir != "" {
		work(dir)
		t.SkipNow()
	}
	dir, err := filepath.EvalSymlinks(t.TempDir())
	require.NoError(t, err)
	trace := filepath.Join(t.TempDir(), "trace")
	again := exec.Command("strace", "-f", "-y", "-o", trace, "-e", "trace=fsync,/^rename", os.Args[0], "-test.run=^"+t.Name()+"$")
	again.Env = append(os.Environ(), dirVariable+"="+dir, "GORACE=atexit_sleep_ms=0")
	out, err := again.CombinedOutput()
	require.NoError(t, err, "%s", out)
	text, err := os.ReadFile(trace)
	require.NoError(t, err)
	for _, found := range call.FindAllStringSubmatch(string(text), -1) {
		if strings.Contains(found[0], dir) {
			steps = append(steps, numbered.ReplaceAllString(strings.Replace(found[1], dir, ".", 1), "")+found[2])
		}
	}
	return steps
}
