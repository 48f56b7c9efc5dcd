package manage

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
)

// TestCommands runs the command lines in testdata/commands against a server that has the replies below
// them, and compares what each sends, prints as a table and prints as JSON.
func TestCommands(t *testing.T) {
	datadriven.RunTest(t, "testdata/commands", func(t *testing.T, d *datadriven.TestData) string {
		line, replies, _ := strings.Cut(d.Input, "\n")
		answers := map[string]string{}
		for reply := range strings.Lines(replies) {
			method, rest, _ := strings.Cut(strings.TrimSpace(reply), " ")
			path, body, _ := strings.Cut(rest, " ")
			answers[method+" "+path] = body
		}
		f := newFakeAdmin(t, answers)
		for request, answer := range answers {
			answers[request] = strings.ReplaceAll(answer, "$URL", f.URL)
		}
		t.Setenv(cmdutil.AdminURLEnv, f.URL)
		t.Setenv("LICENSE_SERVER_URL", f.URL)
		t.Setenv("LICENSE_API_KEY", "clsk_acme_x")
		args := strings.Fields(line)
		code, stdout, stderr := clitest.RunCommand(t, args...)
		var out strings.Builder
		for _, request := range f.requests {
			fmt.Fprintln(&out, ">", strings.TrimSpace(request))
		}
		out.WriteString(stdout)
		if code != cmdutil.ExitOK || stderr != "" {
			fmt.Fprintf(&out, "exit code %d: %s", code, stderr)
		}
		if code == cmdutil.ExitOK {
			requireFailuresAreTold(t, f, args, strings.Count(stdout, "\n"))
			_, stdout, _ = clitest.RunCommand(t, append(args, "--output", "json")...)
			for values := json.NewDecoder(strings.NewReader(stdout)); values.More(); {
				var value json.RawMessage
				require.NoError(t, values.Decode(&value), stdout)
				line, err := json.Marshal(value)
				require.NoError(t, err)
				fmt.Fprintf(&out, "%s\n", line)
			}
		}
		return strings.ReplaceAll(out.String(), f.URL, "http://server")
	})
}

// requireFailuresAreTold requires that a command line that succeeds fails without its credentials, if one of its
// requests is refused, and if one of its lines can't be written.
func requireFailuresAreTold(t *testing.T, f *fakeAdmin, args []string, lines int) {
	t.Helper()
	for line := range lines {
		require.Equal(t, cmdutil.ExitFailed, clitest.Execute(t.Context(), args, nil, &losesLine{line}, io.Discard), "line %d of %v", line+1, args)
	}
	for request, answer := range maps.Clone(f.answers) {
		delete(f.answers, request)
		code, _, errs := clitest.RunCommand(t, args...)
		require.Contains(t, errs, "already_exists", "%s of %v", request, args)
		require.Equal(t, request == "GET /v1/outbox", code == cmdutil.ExitOK, "%s of %v: only the outbox may be missing", request, args)
		f.answers[request] = answer
	}
	t.Setenv(cmdutil.AdminTokenEnv, "")
	t.Setenv("LICENSE_API_KEY", "")
	code, _, errs := clitest.RunCommand(t, args...)
	require.Equal(t, cmdutil.ExitUsage, code, "%v: %s", args, errs)
	t.Setenv(cmdutil.AdminTokenEnv, "secret")
	t.Setenv("LICENSE_API_KEY", "clsk_acme_x")
}

// losesLine is an output that fails once, at the end of a line.
type losesLine struct{ linesBefore int }

func (l *losesLine) Write(p []byte) (int, error) {
	ahead := l.linesBefore >= 0
	if l.linesBefore -= bytes.Count(p, []byte("\n")); ahead && l.linesBefore < 0 {
		return 0, io.ErrClosedPipe
	}
	return len(p), nil
}

func TestJSONIsForPeopleToo(t *testing.T) {
	var out strings.Builder
	require.NoError(t, cmdutil.PrintJSON(&out, map[string]string{"version": "<=4"}))
	require.Equal(t, "{\n  \"version\": \"<=4\"\n}\n", out.String())
}
