package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/plant"
)

// drillTests are the tests of a folder that catch a planted bug, as a pattern of go test.
type drillTests struct{ plant, folder, tests string }

// drills has the tests that catch the bugs which real processes show too rarely:
// an instant has to be met that only a test can hold still.
var drills = []drillTests{
	{plant.AnswerAhead, "./cluster", "^TestPlantedBugsAreCaught$/^answer-ahead$"},
	{plant.AckAhead, "./cluster", "^TestPlantedBugsAreCaught$/^ack-ahead$"},
	{plant.LateReplies, "./cluster", "^TestPlantedBugsAreCaught$/^late-replies$"},
	{plant.WrongNode, "./cluster", "^TestPlantedBugsAreCaught$/^wrong-node$"},
	{plant.TermBack, "./cluster", "^TestPlantedBugsAreCaught$/^term-back$"},
	{plant.HalfVote, "./cluster/raftlog", "^TestPlantedBugsAreCaught$/^half-vote$"},
	{plant.SkippedEntries, "./cluster", "^TestPlantedBugsAreCaught$/^skipped-entries$"},
	{plant.TrustedTail, "./cluster/raftlog", "^TestPlantedBugsAreCaught$/^trusted-tail$"},
	{plant.LateRevocation, "./internal/tenancy/accounts", "^TestPlantedLateRevocation"},
}

// passedTest finds the tests that passed, and had none within them, in the output.
var passedTest = regexp.MustCompile(`(?m)^ *--- PASS: (\S+)`)

// drill runs the tests for each bug, or for one alone, and returns the bugs that
// they do not catch. Each runs the check in question without the bug and with it.
func drill(ctx context.Context, only string) (failed []string) {
	source, err := sourceFolder()
	if err != nil {
		return []string{err.Error()}
	}
	for _, d := range drills {
		if only != "" && only != d.plant || ctx.Err() != nil {
			continue
		}
		began := time.Now()
		cmd := exec.CommandContext(ctx, "go", "test", "-tags", "plant", "-count=1", "-vet=off", "-v", "-run", d.tests, d.folder)
		cmd.Dir = source
		cmd.Env = append(os.Environ(), "CLOUDLICENSES_PLANT="+d.plant)
		out, err := cmd.CombinedOutput()
		passed := passedTest.FindAllStringSubmatch(string(out), -1)
		took := time.Since(began).Seconds()
		if err != nil || len(passed) == 0 || strings.Contains(string(out), "no tests to run") {
			failed = append(failed, d.plant)
			fmt.Printf("%-18s NOT CAUGHT by the tests %s of %s: %v (%.0f s)\n%s\n", d.plant, d.tests, d.folder, err, took, out)
			continue
		}
		names := strings.Split(passed[len(passed)-1][1], "/")
		fmt.Printf("%-18s caught: by %s of %s (%.0f s)\n", d.plant, names[len(names)-1], d.folder, took)
	}
	return failed
}
