// Package logtest has entries, keys and disks for the tests of the Raft log and of what stands on it.
package logtest

import (
	"bytes"
	"crypto/cipher"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
	"golang.org/x/crypto/chacha20poly1305"
)

// Entries returns the commands from one index to another, all of one term.
func Entries(from, to, term uint64) []*raft.Log {
	var logs []*raft.Log
	for i := from; i <= to; i++ {
		logs = append(logs, &raft.Log{Index: i, Term: term, Type: raft.LogCommand, Data: fmt.Appendf(nil, "%d at %d", i, term), Extensions: []byte("x")})
	}
	return logs
}

// RequireLog requires that a log has exactly these Entries; from 0: none.
func RequireLog(t *testing.T, g raft.LogStore, from, to, term uint64) {
	first, _ := g.FirstIndex()
	last, _ := g.LastIndex()
	require.Equal(t, []uint64{from, to}, []uint64{first, last})
	for _, want := range Entries(from, to, term) {
		var got raft.Log
		if from == 0 {
			require.ErrorIs(t, g.GetLog(1, &got), raft.ErrLogNotFound)
			return
		}
		require.NoError(t, g.GetLog(want.Index, &got))
		require.Equal(t, *want, got)
	}
}

// LogKey returns a key for a log.
func LogKey(t *testing.T, fill byte) cipher.AEAD {
	t.Helper()
	aead, err := chacha20poly1305.NewX(bytes.Repeat([]byte{fill}, chacha20poly1305.KeySize))
	require.NoError(t, err)
	return aead
}

// TracedDisk is a file system in memory that calls each before every step, such as "sync 1.log".
func TracedDisk(fs vfs.FS, each func(step string) error) vfs.FS {
	names := map[errorfs.OpKind]string{
		errorfs.OpMkdirAll: "make", errorfs.OpList: "list", errorfs.OpCreate: "create", errorfs.OpOpen: "open", errorfs.OpFileReadAt: "read",
		errorfs.OpFileWrite: "write", errorfs.OpFileWriteAt: "write", errorfs.OpFileSync: "sync", errorfs.OpFileSyncData: "sync",
		errorfs.OpRename: "rename", errorfs.OpRemove: "remove",
	}
	return errorfs.Wrap(fs, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if names[op.Kind] == "" {
			return nil
		}
		return each(names[op.Kind] + " " + strings.TrimLeft(filepath.Base(op.Path), "0"))
	}))
}

// RequireCaught runs a test of this binary without a planted bug and with it. It must pass, and then fail for the reason.
func RequireCaught(t *testing.T, bug, test, reason string) {
	run := func(bug string) (string, error) {
		cmd := exec.Command(os.Args[0], "-test.run=^"+test+"$", "-test.v", "-test.timeout=2m")
		cmd.Env = append(os.Environ(), "CLOUDLICENSES_PLANT="+bug)
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
	out, err := run("")
	require.NoError(t, err, out)
	out, err = run(bug)
	require.Error(t, err, "the bug went unnoticed")
	require.Regexp(t, reason, out)
}
