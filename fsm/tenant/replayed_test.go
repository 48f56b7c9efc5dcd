package tenant_test

import (
	"crypto/sha256"
	"fmt"
	"os"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant"
)

// TestReleasesAgree pins what the machine makes of whole logs: the hash of every result and of the
// state after every entry, and beside it the hash of the records that are stored in the end, such as
// mails and past usage. During an upgrade the replicas of a group are of two releases, and apply the
// same log. So a command that a release knows has to lead to the same state and results in every
// later one, unless the cluster's format has risen (docs/adr/0026-one-format.md). Behavior
// that depends on a new format changes digests: `make golden` writes them anew.
//
// Directives:
//
//	sessions                the logs of testdata/sessions
//	random seeds=N          N logs of random commands
func TestReleasesAgree(t *testing.T) {
	datadriven.RunTest(t, "testdata/replayed", func(t *testing.T, d *datadriven.TestData) (out string) {
		if d.Cmd == "sessions" {
			files, err := os.ReadDir("testdata/sessions")
			require.NoError(t, err)
			for _, f := range files {
				out += f.Name() + " " + replayed(t, sessionLog(t, f.Name())) + "\n"
			}
			return out
		}
		for seed := range (arguments{t: t, line: d.Pos, args: d.CmdArgs}).number("seeds", 0) {
			log := randomLog(t, uint64(seed), 300)
			out += fmt.Sprintf("%d %s\n", seed, replayed(t, log))
		}
		return out
	})
}

// sessionLog returns the log of a file in testdata/sessions.
func sessionLog(t *testing.T, name string) []entry {
	s := newSession(t)
	datadriven.RunTest(t, "testdata/sessions/"+name, func(t *testing.T, d *datadriven.TestData) string {
		s.r.t, s.steps = t, s.steps+1
		s.run(d)
		return d.Expected // TestSessions checks it
	})
	return s.r.log
}

// replayed returns the digests of what a new machine makes of a log.
func replayed(t *testing.T, log []entry) string {
	fs := vfs.NewMem()
	m := openMachine(t, fs, "data", fsm.Options{WriteEvery: -1, FlushEvery: -1})
	h, stored := sha256.New(), sha256.New()
	for i, e := range log {
		var answer func([][]byte)
		if i%2 == 0 { // as a leader, which encodes audit records last
			answer = func([][]byte) {}
		}
		results, err := m.ApplyLocal(e.index, e.stamp, e.commands, nil, answer)
		require.NoError(t, err)
		for _, result := range results {
			fmt.Fprintf(h, "%d %x\n", len(result), result)
		}
		var state license.StateHash
		ask(t, m, "", license.QueryHash.Op, nil, &state)
		h.Write(state.Hash[:])
	}
	require.NoError(t, m.Close())
	require.NoError(t, tenant.Dump(tenant.Config{Dir: "data", FS: fs, Store: smallStore(), Group: 1, Sealer: testSealer{}}, func(key, messages []byte) error {
		fmt.Fprintf(stored, "%x %x\n", key, messages)
		return nil
	}))
	return fmt.Sprintf("%x %x", h.Sum(nil)[:8], stored.Sum(nil)[:8])
}
