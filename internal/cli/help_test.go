package cli

import (
	"fmt"
	"os/user"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
)

func TestEveryCommandTeaches(t *testing.T) {
	require.Contains(t, clitest.MustRun(t, "tenant", "show", "acme", "--help"), "Shows a tenant", "also after an argument")
	for _, cmd := range everyCommand() {
		require.NotEmpty(t, cmd.Short, cmd.CommandPath())
		if !cmd.HasSubCommands() {
			require.NotEmpty(t, cmd.Example, cmd.CommandPath())
		}
	}
}

// everyCommand returns the commands of this program, without those that cobra adds.
func everyCommand() (all []*cobra.Command) {
	pending := newRootCommand().Commands()
	for len(pending) > 0 {
		cmd := pending[0]
		pending = append(pending[1:], cmd.Commands()...)
		if cmd.Name() != "help" && cmd.Name() != "completion" && cmd.Parent().Name() != "completion" {
			all = append(all, cmd)
		}
	}
	return all
}

// TestHelp compares the help of every command, with its flags and their defaults, with testdata/help.
// A command whose usage names no arguments refuses them.
func TestHelp(t *testing.T) {
	datadriven.RunTest(t, "testdata/help", func(t *testing.T, _ *datadriven.TestData) string {
		var out strings.Builder
		for _, cmd := range everyCommand() {
			path := strings.Fields(cmd.CommandPath())[1:]
			fmt.Fprintf(&out, "==== %s\n%s\n", cmd.CommandPath(), clitest.MustRun(t, append(path, "--help")...))
			if cmd.Use == cmd.Name() && !cmd.HasSubCommands() {
				code, _, errs := clitest.RunCommand(t, append(path, "surplus")...)
				require.Equal(t, cmdutil.ExitUsage, code, "%s: %s", cmd.CommandPath(), errs)
				require.Contains(t, errs, "takes no arguments", cmd.CommandPath())
			}
		}
		who, err := user.Current()
		require.NoError(t, err)
		return strings.ReplaceAll(out.String(), fmt.Sprintf("(default %q)", filepath.Base(who.Username)), "(default: who is logged in)")
	})
}
