package cli

import (
	"strings"
	"testing"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
)

func TestEveryFlagHasTheSameSyntax(t *testing.T) {
	for _, cmd := range everyCommand() {
		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			name := cmd.CommandPath() + " --" + f.Name
			switch kind := f.Value.Type(); {
			case kind == "duration" || kind == "time":
				require.NoError(t, f.Value.Set("1d12h"), name)
				require.Equal(t, "36h0m0s", f.Value.String(), name)
				require.Error(t, f.Value.Set("30"), name)
				require.Equal(t, f.Name == "clock-offset", f.Value.Set("-1h") == nil, name)
			case strings.Contains(kind, "int"):
				require.NoError(t, f.Value.Set("010"), name)
				require.Equal(t, "10", strings.Trim(f.Value.String(), "[]"), name)
			}
		})
	}
}

func TestRepeatedFlags(t *testing.T) {
	const want = `already set to "a"`
	for _, command := range []string{"borrow", "borrow extend", "borrow return", "agent request", "agent settle"} {
		clitest.Misused(t, command+" --product a --product b", want)
	}
	for command, names := range cmdutil.SubjectFlags {
		for _, name := range names {
			clitest.Misused(t, command+" --"+name+" a --"+name+" b", want)
		}
	}
	clitest.Misused(t, "checkout --product a --product a --user a --user b --count 1 --count 0", "--count 0: want 1 or more")
}

func TestNumbersThatAFlagCantHold(t *testing.T) {
	clitest.Misused(t, "server --min-free-disk -1", "want 0 or more")
	clitest.Misused(t, "server --trace-sample 0,5", "want a number, such as 0.5")
}
