package cli

import (
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
)

func TestVersionOfARelease(t *testing.T) {
	v, c := cmdutil.Version, cmdutil.Commit
	t.Cleanup(func() { cmdutil.Version, cmdutil.Commit = v, c })
	cmdutil.Version, cmdutil.Commit = "v1.2.3", "abc"
	require.JSONEq(t, `{"version":"v1.2.3","commit":"abc","go":"`+runtime.Version()+`"}`, clitest.MustRun(t, "version", "-o", "json"))
	require.Equal(t, "cloudlicenses v1.2.3 (commit abc, "+runtime.Version()+")\n", clitest.MustRun(t, "version"))
	cmdutil.Commit = "abc+dirty"
	require.Equal(t, "v1.2.3+abc.dirty", cmdutil.NodeVersion())
	cmdutil.Version, cmdutil.Commit = v, "" // Go records no commit in a test's binary
	require.Equal(t, "cloudlicenses "+v+" (commit unknown, "+runtime.Version()+")\n", clitest.MustRun(t, "version"))
}
