//go:build plant

package cluster_test

import (
	"os"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/plant"
)

// TestPlantedBugsAreCaught runs tests in a process with a bug planted: each must fail, and for
// the reason that the bug causes.
//
//	go test -tags plant -run Planted ./cluster
func TestPlantedBugsAreCaught(t *testing.T) {
	for _, c := range []struct{ bug, test, reason string }{
		{plant.AnswerAhead, "TestNothingShowsBeforeTheLeadersOwnDiskHasIt", "Condition satisfied"},
		{plant.LateReplies, "TestLateAnswersConfirmNoLeader", "linearizable reads of a leader that had a successor"},
		{plant.LateReplies, "TestLearnersConfirmNoLeader", "An error is expected"},
		{plant.WrongNode, "TestAddressThatIsTakenOverExpelsNobody", `does not contain "n3"`},
		{plant.WrongNode, "TestOneNodeIsNoMajority", "An error is expected"},
		{plant.TermBack, "TestTermNeverGoesBack", "Not equal"},
		{plant.HalfVote, "TestVoteSurvivesAKillAfterEachWrite", "killed between the two"},
		{plant.SkippedEntries, "TestReplayThatIsStoppedLeavesNothingOut", "entries are left out"},
	} {
		t.Run(c.bug+"/"+c.test, func(t *testing.T) {
			run := func(bug string) (string, error) {
				cmd := exec.Command(os.Args[0], "-test.run=^"+c.test+"$", "-test.v", "-test.timeout=2m")
				cmd.Env = append(os.Environ(), "CLOUDLICENSES_PLANT="+bug)
				out, err := cmd.CombinedOutput()
				return string(out), err
			}
			out, err := run("")
			require.NoError(t, err, out)
			out, err = run(c.bug)
			require.Error(t, err, "the bug went unnoticed")
			require.Regexp(t, c.reason, out)
		})
	}
}
