//go:build plant

package raftlog

import (
	"testing"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/logtest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/plant"
)

// TestPlantedBugsAreCaught runs a test in a process with a bug planted: it must fail, and for the reason that the
// bug causes.
func TestPlantedBugsAreCaught(t *testing.T) {
	for _, c := range []struct{ bug, test, reason string }{
		{plant.TrustedTail, "TestRestartAfterAFailedWriteBack", "was on disk before"},
		{plant.HalfVote, "TestVoteSurvivesAKillAfterEachWrite", "killed between the two"},
	} {
		t.Run(c.bug, func(t *testing.T) { logtest.RequireCaught(t, c.bug, c.test, c.reason) })
	}
}
