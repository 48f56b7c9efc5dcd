// Package test checks the files of deploy/monitoring and their documentation against a real
// cluster and Prometheus, both on loopback, and by amtool.
package test

import (
	"cmp"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

const (
	root = "../../.."
	// patience is long enough for a machine that other work shares.
	patience = 3 * time.Minute
)

func server() string { return cmp.Or(os.Getenv("CLOUDLICENSES_BIN"), root+"/bin/cloudlicenses") }

func tool(t *testing.T, name string) string {
	t.Helper()
	cmd := exec.Command(root+"/.ci/tool", name)
	cmd.Stderr = os.Stderr
	path, err := cmd.Output()
	require.NoError(t, err)
	return strings.TrimSpace(string(path))
}

// command has none of the caller's settings, which might name a proxy or another cluster.
func command(t *testing.T, env []string, name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Env = append([]string{"PATH=" + os.Getenv("PATH")}, env...)
	return cmd
}

// run returns the output of a command that has to succeed.
func run(t *testing.T, env []string, name string, args ...string) string {
	t.Helper()
	var complaints strings.Builder
	cmd := command(t, env, name, args...)
	cmd.Stderr = &complaints
	out, err := cmd.Output()
	require.NoError(t, err, "%s %v: %s%s", name, args, out, &complaints)
	return string(out)
}

// spawn starts a program that runs until the test ends, or kill is called.
func spawn(t *testing.T, name string, args ...string) (kill func()) {
	t.Helper()
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	require.NoError(t, err)
	defer log.Close()
	cmd := command(t, nil, name, args...)
	cmd.Stdout, cmd.Stderr = log, log
	require.NoError(t, cmd.Start())
	kill = func() {
		_ = cmd.Process.Kill() // it may have ended
		_ = cmd.Wait()
	}
	t.Cleanup(func() {
		kill()
		if text := read(t, log.Name()); t.Failed() {
			t.Logf("%s ended with:\n%s", name, text[max(0, len(text)-1500):])
		}
	})
	return kill
}

// nextPort is below the ports that the system hands out, which another program could get while a
// node is down. It is also below those of the server's tests (internal/testing/freeport), which run at the same time.
var nextPort = 10000 + os.Getpid()%16*50

func freeAddress(t *testing.T) string {
	t.Helper()
	for range 1000 {
		nextPort++
		if l, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", nextPort)); err == nil {
			defer l.Close()
			return l.Addr().String()
		}
	}
	t.Fatal("no port is free")
	return ""
}

func await(t *testing.T, what string, done func() bool) {
	t.Helper()
	for end := time.Now().Add(patience); !done(); time.Sleep(250 * time.Millisecond) {
		require.True(t, time.Now().Before(end), "waited in vain for %s", what)
	}
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	return string(text)
}

func write(t *testing.T, path, text string) string {
	t.Helper()
	require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func glob(t *testing.T, pattern string) []string {
	t.Helper()
	paths, err := filepath.Glob(pattern)
	require.NoError(t, err)
	require.NotEmpty(t, paths, pattern)
	return paths
}

// edit replaces texts, given as old, new, old, new. Each old one must be there.
func edit(t *testing.T, text string, pairs ...string) string {
	t.Helper()
	for i := 0; i < len(pairs); i += 2 {
		require.Contains(t, text, pairs[i])
		text = strings.ReplaceAll(text, pairs[i], pairs[i+1])
	}
	return text
}
