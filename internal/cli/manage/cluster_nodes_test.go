package manage

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
)

func TestNodeThatIsNotReadyIsNamedAndNotCounted(t *testing.T) {
	const unready = `503 {"node":"n1","reasons":["it can't reach n3","license group 1 has no leader"]}`
	for name, c := range map[string]struct {
		readyz, othersSay, why string
	}{
		"it says so itself":                  {readyz: unready, why: "it can't reach n3"},
		"only the others reach it":           {othersSay: "it is starting", why: "it is starting"},
		"it has become ready since":          {readyz: `{"node":"n1"}`, othersSay: "it is starting"},
		"nobody knows":                       {},
		"another node has taken its address": {readyz: strings.Replace(unready, "n1", "n7", 1)},
	} {
		t.Run(name, func(t *testing.T) {
			status := statusOf("n1 n2 n3", "n3:n1,n2,n3")
			status.Nodes[0].NotReady, status.Nodes[0].Admin = c.othersSay, "http://"+clitest.FreeAddress(t)
			if c.readyz != "" {
				status.Nodes[0].Admin = clitest.Play(t, clitest.Script{"GET /readyz": {c.readyz}}).URL
			}
			playAdmin(t, clitest.Script{"GET /v1/cluster": statuses(t, status), "GET /v1/outbox": {"{}"}})
			verdict, _, _ := strings.Cut(clitest.Said(t, "cluster status"), "\n")
			drain := clitest.Said(t, "cluster drain n2 --wait 0")
			if c.why == "" {
				require.Equal(t, "0 All is well: nodes 3, groups 1.", verdict)
				require.Contains(t, drain, "stop it now")
				return
			}
			require.Equal(t, "0 n1 is not ready: "+c.why+".", verdict)
			require.Contains(t, drain, "1 cloudlicenses: don't stop n2 while n1 is not ready ("+c.why+"): group 0 would lose the majority")
			require.Contains(t, clitest.Said(t, "cluster drain n1 --wait 0"), map[bool]string{true: "stop it now", false: "is the node running"}[c.readyz != ""])
		})
	}
}

func TestCommandsOfAnOutageDoNotWaitForANodeThatCannotTell(t *testing.T) {
	const refused = `503 {"code":"no_leader","detail":"the node has not joined its cluster yet; nothing was done"}`
	for _, command := range []string{"cluster status", "cluster doctor --to -", "cluster join 127.0.0.1:1"} {
		playAdmin(t, clitest.Script{
			"GET /v1/cluster": {refused, "{}"}, "POST /v1/cluster/join": {refused, "{}"},
			"GET /readyz": {`503 {"node":"n2","reasons":["it is starting","directory group 0 has no leader"],"warnings":["its disk is slow"]}`},
		})
		require.Equal(t, `1 cloudlicenses: the node has not joined its cluster yet; nothing was done (503 no_leader)
n2 is not ready:
  it is starting
  directory group 0 has no leader
  its disk is slow
`, clitest.Said(t, command))
	}
	playAdmin(t, clitest.Script{"GET /v1/cluster": {refused, "{}"}, "GET /readyz": {`{"node":"n2"}`}})
	require.Contains(t, clitest.Said(t, "cluster status"), "0 All is well", "a node that is ready is asked again")
}

func TestDrainWarnsOfFilesThatTheNextStartWouldTake(t *testing.T) {
	playAdmin(t, clitest.Script{
		"GET /v1/cluster": statuses(t, statusOf("n1 n2 n3", "n3:n1,n2,n3")),
		"GET /v1/node":    {`{"troubles":[{"what":"certificates","text":"the last reload failed"},{"what":"disk","text":"it is slow"}]}`},
	})
	code, out, warned := clitest.RunCommand(t, "cluster", "drain", "n2", "--wait", "0")
	require.Zero(t, code)
	require.Contains(t, out, "stop it now")
	require.Equal(t, "Warning: n2: the last reload failed.\n", warned)
}
