package client

import (
	"bufio"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// killWhileOpening starts a node again and again, and kills it at a later step each time: when the directory has a leader, when
// the data is switched, when a license group has a leader, and when all is done. Data that needs no switch has no second step.
func killWhileOpening(t *testing.T, dir, kek string, facts *keptFacts) {
	t.Helper()
	const done = "cluster is open"
	for _, step := range []string{"leads group", "uses a new format", `"group":1,"term"`, done} {
		ctx, kill := context.WithTimeout(t.Context(), startWithin)
		node := exec.CommandContext(ctx, binary, keptNode(dir, kek, freePorts(t, 4), facts)...)
		log, err := node.StderrPipe()
		require.NoError(t, err)
		require.NoError(t, node.Start())
		var seen string
		reached := false
		for lines := bufio.NewScanner(log); !reached && lines.Scan(); seen += lines.Text() + "\n" {
			reached = strings.Contains(lines.Text(), step) || strings.Contains(lines.Text(), done)
		}
		kill()
		require.ErrorContains(t, node.Wait(), "killed", seen)
		require.True(t, reached, "%s\n%s", step, seen)
	}
}

// editJSON changes a file that has a JSON object.
func editJSON(t *testing.T, file string, edit func(object map[string]any)) {
	t.Helper()
	var object map[string]any
	readKept(t, file, &object)
	edit(object)
	text, err := json.Marshal(object)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(file, text, 0o600))
}

// TestSwitchWaitsForAMissingNode gives the first and the last release before 1.0 a hold and two more nodes. One has lost its
// folder, and the other never comes.
func TestSwitchWaitsForAMissingNode(t *testing.T) {
	for release, format := range map[string]int{firstRelease: 1, "54a130bbb2ba": 4} {
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			folder := filepath.Join("testdata/released", release)
			var facts keptFacts
			readKept(t, filepath.Join(folder, "kept.json"), &facts)
			k, p := openKept(t, binary, unpackReleased(t, folder, "data.tgz"), facts.stillTime()) // for its keys and passwords
			p.stop()

			data, port := unpackReleased(t, folder, "data.tgz"), freePorts(t, 8)
			editJSON(t, filepath.Join(data, "n1/placement.json"), func(p map[string]any) { p["nodes"] = map[string]string{"n1": "", "n2": "", "n3": ""} })
			editJSON(t, filepath.Join(data, "n1/node.json"), func(n map[string]any) { n["hold_format"] = format })
			kek, gossip := filepath.Join(data, "kek.key"), "127.0.0.1:"+strconv.Itoa(port+3)
			p = start(t, keptNode(filepath.Join(data, "n1"), kek, port, &facts)...)
			empty := start(t, append(keptNode(t.TempDir(), kek, port+4, &facts), "--node-id", "n2", "--join", gossip)...)
			admin := "http://127.0.0.1:" + strconv.Itoa(port+1)
			cluster := func(args ...string) string {
				return string(run(t, []string{"CLOUDLICENSES_ADMIN_URL=" + admin, "CLOUDLICENSES_ADMIN_TOKEN=" + k.ready.AdminToken}, append([]string{"cluster"}, args...)...))
			}
			waits := "the data is in format " + strconv.Itoa(format) + ", and the cluster serves once it has switched to format 5, for which it waits for n3:"
			waitFor(t, startWithin, "the node to name the missing one", func() bool { return strings.Contains(replyTo(t, "GET", admin+"/readyz", "", ""), waits) })
			waitFor(t, startWithin, "the status", func() bool { return strings.Contains(cluster("status"), "Waiting for the switch") })
			require.Contains(t, cluster("status"), waits)
			require.Contains(t, cluster("doctor", "--to", filepath.Join(t.TempDir(), "doctor.tgz")), waits)
			require.Contains(t, cluster("join", gossip), "1 of 1")
			require.NotContains(t, cluster("upgrade"), "held")
			upgrade := admin + "/v1/cluster/upgrade"
			require.Contains(t, replyTo(t, "POST", upgrade, "wrong", `{"finish":true}`), "the admin token is wrong")
			require.Contains(t, replyTo(t, "POST", upgrade, k.ready.AdminToken, `{"hold":true}`), "would keep the cluster from serving")

			var refusal string
			waitFor(t, startWithin, "the public port", func() bool {
				refusal = replyTo(t, "POST", "http://mercedes.localhost:"+strconv.Itoa(port)+checkoutPath, k.ready.Demo.APIKey, `{"product_id":"cad","user":"u"}`)
				return refusal != ""
			})
			require.Regexp(t, `"status":503,.*"retryable":true`, refusal)
			require.NoFileExists(t, p.ready)

			require.Contains(t, cluster("upgrade", "--finish"), "the newest that its nodes know")
			k.at(p, port).answersAsKept(folder, strings.NewReplacer())
			empty.await()
		})
	}
}

// replyTo returns the body of a reply; empty: there was none.
func replyTo(t *testing.T, method, url, token, body string) string {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(body))
	require.NoError(t, err)
	request.Header.Set("Authorization", "Bearer "+token)
	response, err := localhost.Do(request)
	if err != nil {
		return ""
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	return string(text)
}
