//go:build plant

package cluster_test

import (
	"testing"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/logtest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/plant"
)

// TestPlantedBugsAreCaught runs tests in a process with a bug planted: each must fail, and for
// the reason that the bug causes.
//
//	go test -tags plant -run Planted ./cluster
func TestPlantedBugsAreCaught(t *testing.T) {
	for _, c := range []struct{ bug, test, reason string }{
		{plant.AnswerAhead, "TestNothingShowsBeforeTheLeadersOwnDiskHasIt", "Condition satisfied"},
		{plant.AnswerAhead, "TestNothingShowsBeforeAFollowersOwnDiskHasIt", "applied ahead of the disk"},
		{plant.AckAhead, "TestNothingShowsBeforeAFollowersOwnDiskHasIt", "acknowledged with one disk"},
		{plant.LateReplies, "TestLateAnswersConfirmNoLeader", "linearizable reads of a leader that had a successor"},
		{plant.LateReplies, "TestLearnersConfirmNoLeader", "An error is expected"},
		{plant.WrongNode, "TestAddressThatIsTakenOverExpelsNobody", `does not contain "n3"`},
		{plant.WrongNode, "TestOneNodeIsNoMajority", "An error is expected"},
		{plant.TermBack, "TestTermNeverGoesBack", "Not equal"},
		{plant.SkippedEntries, "TestReplayThatIsStoppedLeavesNothingOut", "entries are left out"},
	} {
		t.Run(c.bug+"/"+c.test, func(t *testing.T) { logtest.RequireCaught(t, c.bug, c.test, c.reason) })
	}
}
