//go:build system && linux

package manage

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
)

// serviceUser has no name.
const serviceUser = 61234

// sharedMachine is a folder that all users can read, with the program, a backup and its key.
type sharedMachine struct {
	*testing.T
	dir string
}

func newSharedMachine(t *testing.T) *sharedMachine {
	dir, err := os.MkdirTemp("/tmp", "cloudlicenses-") // only root can reach t.TempDir
	require.NoError(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	m := &sharedMachine{t, dir}
	old := clitest.StartNodes(t, 1, "--bootstrap-expect", "1", "--groups", "1")[0]
	clitest.Becomes(t, "http://"+old.Admin+"/readyz", 200)
	operate(t, old)
	clitest.MustRun(t, "cluster", "backup", "--to", dir+"/ann's backups")
	old.Drain(t)
	m.shell(`cp "$1" cloudlicenses && cp "$2/kek.key" . && chmod -R a+rX .`, os.Args[0], old.Args[4])
	return m
}

// shell runs a script as root. Its sudo takes only -u '#NUMBER'.
func (m *sharedMachine) shell(script string, args ...string) string {
	m.Helper()
	const sudo = `sudo() { id=${2#?}; shift 2; setpriv --reuid $id --regid $id --clear-groups "$@"; }; `
	cmd := exec.CommandContext(m.Context(), "sh", append([]string{"-c", sudo + script, "sh"}, args...)...)
	cmd.Dir = m.dir
	out, err := cmd.CombinedOutput()
	require.NoError(m, err, "%s: %s", script, out)
	return string(out)
}

// command returns the program as a user runs it.
func (m *sharedMachine) command(ctx context.Context, uid uint32, args []string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, m.dir+"/cloudlicenses", args...)
	cmd.Dir, cmd.Env = m.dir, []string{clitest.AsBinary + "=1"}
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uid, Gid: uid}}
	return cmd
}

func (m *sharedMachine) run(uid uint32, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(m.Context(), time.Minute)
	defer cancel()
	out, err := m.command(ctx, uid, args).CombinedOutput()
	return string(out), err
}

// refused requires that the program fails, and returns the command line that it ends with.
func (m *sharedMachine) refused(uid uint32, args ...string) string {
	m.Helper()
	out, err := m.run(uid, args...)
	require.EqualError(m, err, "exit status 1", out)
	require.NotRegexp(m, "damaged|empty folder", out)
	return strings.TrimSpace(out[strings.LastIndex(strings.TrimSpace(out), "\n")+1:])
}

func (m *sharedMachine) passes(uid uint32, args ...string) {
	m.Helper()
	out, err := m.run(uid, args...)
	require.NoError(m, err, out)
}

func restoreInto(dir string) []string {
	return []string{"cluster", "restore", "ann's backups", "--kek-file", "kek.key", "--data-dir", dir, "--node-id", "n1", "--nodes", "n1"}
}

func recoverIn(dir string) []string {
	return []string{"cluster", "recover", "--kek-file", "kek.key", "--data-dir", dir}
}

func TestCommandsRunAsTheFoldersOwner(t *testing.T) {
	m := newSharedMachine(t)
	m.shell(`install -d -m 700 -o 61234 empty parent && install -d -m 2770 -g 61234 volume top && mkdir roots`)
	sudo := "sudo -u '#61234' " + m.dir + "/cloudlicenses cluster "

	for _, dir := range []string{"empty", "parent/new/data"} {
		line := m.refused(0, restoreInto(dir)...)
		require.Equal(t, sudo+`restore 'ann'\''s backups' --kek-file kek.key --data-dir `+dir+" --node-id n1 --nodes n1", line)
		require.Equal(t, line, m.refused(1000, restoreInto(dir)...))
		require.Contains(t, m.shell(line), "Restored backup")
	}
	require.Empty(t, m.shell("find empty parent ! -uid 61234"))

	// Kubernetes leaves a volume to root, and opens it to the pod's group.
	for _, dir := range []string{"volume/data", "top"} {
		m.passes(serviceUser, restoreInto(dir)...)
		m.serve(dir)
		require.Equal(t, sudo+"recover --kek-file kek.key --data-dir "+dir, m.refused(0, recoverIn(dir)...))
		m.passes(serviceUser, recoverIn(dir)...)
	}
	m.passes(0, "debug", "dump", "records", "--kek-file", "kek.key", "--data-dir", "top")
	require.Empty(t, m.shell("find volume top -mindepth 1 ! -uid 61234"))

	for dir, want := range map[string]string{"roots": "chown -R 61234 ", "missing": "install -d -m 700 -o 61234 "} {
		line := m.refused(serviceUser, restoreInto(dir)...)
		require.Equal(t, want+filepath.Join(m.dir, dir), line)
		m.shell(line)
		m.passes(serviceUser, restoreInto(dir)...)
	}
	m.passes(0, restoreInto("for-root")...)
}

func TestServerAdvisesChown(t *testing.T) {
	m := newSharedMachine(t)
	m.shell("install -d -m 700 -o 61234 data")
	m.passes(serviceUser, restoreInto("data")...)
	m.serve("data")
	for _, name := range []string{".", "node.json", "placement.json", "log.key", "kek.id", "stable.db", "stable.sum", "log", "groups", "groups/1", "snapshots"} {
		m.shell(`chown -R 0 "data/$1" && chmod go= "data/$1"`, name)
		args, _ := m.server("data")
		line := m.refused(serviceUser, args...)
		require.Equal(t, "chown -R 61234 "+m.dir+"/data", line, name)
		m.shell(line)
	}
	m.serve("data")
}

func (m *sharedMachine) server(dir string) (args []string, admin string) {
	n := clitest.NewNodes(m.T, 1, "--kek-file", "kek.key")[0]
	n.Args[4] = dir
	return n.Args, n.Admin
}

// serve runs a node as serviceUser until it is ready.
func (m *sharedMachine) serve(dir string) {
	args, admin := m.server(dir)
	cmd := m.command(m.Context(), serviceUser, args)
	require.NoError(m, cmd.Start())
	clitest.Becomes(m.T, "http://"+admin+"/readyz", 200)
	require.NoError(m, cmd.Process.Signal(syscall.SIGTERM))
	require.NoError(m, cmd.Wait())
}
