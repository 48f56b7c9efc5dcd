package directory

import (
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
)

func init() { licenseDirectives["replay"] = (*session).replay }

// replay returns digests of what a new machine makes of whole logs: of every result and of the state
// after every entry. With file=F, the log is that of another conversation in testdata; with seeds=N
// there are N logs of random commands, and N of plausible ones; with varied=N, N of variedLog.
//
// During an upgrade the directory's replicas are of two releases, and apply the same log. So a
// command that a release knows has to lead to the same state and results in every later one, unless
// the cluster's format has risen (docs/adr/0026-one-format.md). Behavior of a new format changes
// digests: `make golden` writes them anew. With first, the cluster still uses the first release's
// format, in which nothing may ever change.
func (s *session) replay(d *datadriven.TestData) (out string) {
	if d.HasArg("first") {
		spoken = fsm.FirstFormat
		defer func() { spoken = fsm.LatestFormat }()
	}
	if file := arg(d, "file", ""); file != "" {
		other := newSession(s.t)
		datadriven.RunTest(s.t, "testdata/"+file, func(_ *testing.T, d *datadriven.TestData) string {
			other.run(s.t, d)
			return d.Expected // TestSession checks it
		})
		require.NoError(s.t, other.m.Close())
		return s.digest(other.log) + "\n"
	}
	for seed := range uint64(number(d, "seeds", 0)) {
		out += fmt.Sprintf("%d %s %s\n", seed, s.digest(randomLog(rand.New(rand.NewPCG(seed, 1)), 300)), s.digest(livelyLog(s.t, seed, 300)))
	}
	for seed := range uint64(number(d, "varied", 0)) {
		out += fmt.Sprintf("%d %s\n", seed, s.digest(variedLog(s.t, seed, 500)))
	}
	return out
}

func (s *session) digest(log []entry) string {
	m := open(s.t, vfs.NewMem(), "d", byHand)
	h := sha256.New()
	for i, e := range log {
		results, err := m.Apply(uint64(i+1), e.stamp, e.commands, true)
		require.NoError(s.t, err)
		for _, r := range results {
			fmt.Fprintf(h, "%d %x\n", len(r), r)
		}
		state := hashOf(s.t, m)
		h.Write(state.Hash[:])
	}
	require.NoError(s.t, m.Close())
	return fmt.Sprintf("%x", h.Sum(nil)[:8])
}
