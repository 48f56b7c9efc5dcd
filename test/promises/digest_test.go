package promises

import (
	"crypto/sha256"
	"flag"
	"fmt"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/cloudlicenses/cloudlicenses/fsm"
)

var digested = flag.Int("digests", 100, "how many histories to compare with testdata/digests")

// TestDigests shows that a change to the machine changes no behavior. Each line of testdata/digests stands for all replies and
// states of some histories, with weights and jobs in every second one. Of every four, two have a work budget of a few steps.
func TestDigests(t *testing.T) {
	datadriven.RunTest(t, "testdata/digests", func(t *testing.T, d *datadriven.TestData) string {
		var first, last int
		d.ScanArgs(t, "from", &first)
		d.ScanArgs(t, "to", &last)
		if last > *digested {
			return d.Expected
		}
		all, unfinished := sha256.New(), 0
		for seed := first; seed <= last; seed++ {
			v := variant{format: fsm.LatestFormat, finalFormat: fsm.LatestFormat, only: "none", trace: all}
			if seed%5 == 0 {
				v.format = 2
			}
			if seed%4 >= 2 {
				v.budget = 60 + seed%200
			}
			if _, b := run(history(uint64(seed), v.format != v.finalFormat, seed%2 == 0), v); b != nil {
				t.Logf("seed %d ends early: %s: %.900s", seed, b.what, b.detail)
				unfinished++
			}
		}
		return fmt.Sprintf("%x, %d unfinished\n", all.Sum(nil)[:16], unfinished)
	})
}
