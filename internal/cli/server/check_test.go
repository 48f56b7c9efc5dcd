package server

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
)

func TestCheck(t *testing.T) {
	mails := filepath.Join(t.TempDir(), "mails")
	n := clitest.NewNodes(t, 1, "--bootstrap-expect", "1", "--groups", "1", "--region", "us", "--mail-dir", mails)[0]
	line := strings.Join(n.Args, " ") + " "
	const valid = "0 The configuration of n1 is valid.\n"
	require.Equal(t, valid, clitest.Said(t, line+"--check"))
	require.NoDirExists(t, n.Args[4])
	require.NoDirExists(t, mails)
	clitest.Misused(t, line+"--config "+clitest.FileWith(t, "check: true"), `unknown key "check"`)

	n.Run(t)
	clitest.Becomes(t, "http://"+n.Admin+"/readyz", 200)
	require.Equal(t, valid, clitest.Said(t, line+"--check"))
	n.Drain(t)
	for _, fault := range []string{
		"--region eu", "--node-id n2", "--kek-file " + clitest.FileWith(t, strings.Repeat("ab", 32)), "--kek-file none",
		"--insecure=false --kek-file none --cert-dir none",
	} {
		code, _, checked := clitest.RunCommand(t, strings.Fields(line+fault+" --check")...)
		require.NotZero(t, code, fault)
		want, _, started := clitest.RunCommand(t, strings.Fields(line+fault)...)
		require.Equal(t, want, code, fault)
		require.Contains(t, started, checked)
	}
}
