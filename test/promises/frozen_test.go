package promises

import (
	"crypto/sha256"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/frozen"
)

// TestFrozenHistories: the logs of simulated years, with renewals, crashes, weights and jobs, lead to the
// results and states that they did in their release.
func TestFrozenHistories(t *testing.T) {
	frozen.Each(t, "histories", func() map[string]frozen.Log {
		logs := map[string]frozen.Log{}
		for seed := range uint64(30) {
			w, b := run(history(seed, false, seed%2 == 0), variant{format: fsm.LatestFormat, finalFormat: fsm.LatestFormat, calm: true})
			require.Nil(t, b)
			logs[fmt.Sprint(seed)] = frozen.Log{Entries: w.log, Digest: digest(w.log)}
		}
		return logs
	}, func(t *testing.T, _ string, kept frozen.Log) {
		require.Equal(t, kept.Digest, digest(kept.Entries), frozen.Advice)
	})
}

// digest hashes the results of a log, and the state after each entry.
func digest(log []frozen.Entry) string {
	w, all := newWorld(variant{format: fsm.LatestFormat}), sha256.New()
	for _, e := range log {
		w.now = e.StampMillis
		for _, result := range w.apply(w.home, e.Commands...) {
			fmt.Fprintf(all, "%d %x\n", len(result), result)
		}
		fmt.Fprintf(all, "%x\n", w.hash().Hash)
	}
	check(w.home.Close())
	return fmt.Sprintf("%x", all.Sum(nil)[:16])
}
