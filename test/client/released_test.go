package client

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// testdata/released/NAME has what the release NAME wrote. Every later one opens it and answers alike.
//
//	data.tgz      a data folder of `dev`
//	answers.json  what the release answered about it
//	kept.json     keptFacts
//	backup.tgz    a backup of the same cluster
//	site.tgz      the folder of a site's agent; that of a machine stores nothing
//	borrowed.tgz  the file of a borrowed seat
//
// The first release had no backups, agents or borrowed seats. The second borrowed for a program, not a machine.
const firstRelease, secondRelease = "2dec8a81790c", "231d1b8e266c"

var (
	keepRelease   = flag.String("keep", "", "keep what -released writes as the release of this commit or tag")
	releaseBinary = flag.String("released", "", "server of the release to keep")
)

// localhost finds every name under localhost on this machine.
var localhost = http.Client{Transport: &http.Transport{DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
	_, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	return (&net.Dialer{}).DialContext(ctx, network, net.JoinHostPort("127.0.0.1", port))
}}}

// kept is a running `dev` cluster of one node.
type kept struct {
	t     *testing.T
	ready readyFile
	token string // of the tenant's owner
}

// clockAt returns the flag that sets the clock of a server or agent.
func clockAt(at time.Time) string { return "--clock-offset=" + time.Until(at).String() }

func openKept(t *testing.T, server, data string, at time.Time) (*kept, *process) {
	t.Helper()
	p := startAs(t, server, "dev", "--nodes", "1", "--data-dir", data, "--http", "127.0.0.1:0", clockAt(at))
	k := &kept{t: t, ready: p.await()}
	k.logIn()
	return k, p
}

func (k *kept) logIn() {
	k.t.Helper()
	k.token = k.send("tenant POST /api/v1/login", `{"email":%q,"password":%q}`, k.ready.Demo.AdminEmail, k.ready.Demo.AdminPassword).text("token")
}

// send is do for a request such as "tenant PUT /path", whose body is formatted.
func (k *kept) send(request, format string, args ...any) (reply agentReply) {
	k.t.Helper()
	var body any
	if format != "" {
		body = json.RawMessage(fmt.Sprintf(format, args...))
	}
	words := strings.Fields(request)
	if text := k.do(words[0], words[1], words[2], body); len(text) > 0 {
		require.NoError(k.t, json.Unmarshal(text, &reply.body))
	}
	return reply
}

// command runs a command of a server's binary against the cluster.
func (k *kept) command(server string, args ...string) {
	k.t.Helper()
	cmd := exec.CommandContext(k.t.Context(), server, args...)
	cmd.Env = append(os.Environ(), "LICENSE_SERVER_URL="+k.ready.Demo.TenantURL, "LICENSE_API_KEY="+k.ready.Demo.APIKey,
		"CLOUDLICENSES_ADMIN_URL="+k.ready.Nodes[0].Admin, "CLOUDLICENSES_ADMIN_TOKEN="+k.ready.AdminToken)
	out, err := cmd.CombinedOutput()
	require.NoError(k.t, err, "%v: %s", args, out)
}

// do sends a request to a site: admin, vendor, tenant (with the owner's session) or key (the
// tenant, with its API key).
func (k *kept) do(site, method, path string, body any) []byte {
	k.t.Helper()
	demo := &k.ready.Demo
	where := map[string][2]string{
		"admin": {k.ready.Nodes[0].Admin, k.ready.AdminToken}, "vendor": {demo.VendorURL, demo.VendorKey},
		"tenant": {demo.TenantURL, k.token}, "key": {demo.TenantURL, demo.APIKey},
	}[site]
	var sent io.Reader
	if body != nil {
		text, err := json.Marshal(body)
		if err != nil {
			k.t.Fatal(err)
		}
		sent = bytes.NewReader(text)
	}
	request, err := http.NewRequestWithContext(k.t.Context(), method, where[0]+path, sent)
	if err != nil {
		k.t.Fatal(err)
	}
	if where[1] != "" {
		request.Header.Set("Authorization", "Bearer "+where[1])
	}
	response, err := localhost.Do(request)
	if err != nil {
		k.t.Fatal(err)
	}
	defer response.Body.Close()
	reply, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode >= 300 {
		k.t.Fatalf("%s %s %s: %d %s %v", site, method, path, response.StatusCode, reply, err)
	}
	return reply
}

// changing are members that change as time passes, or with a login.
var changing = map[string]bool{
	"last_login_at": true, "last_used_at": true, "in_use": true, "commit_in_use": true, "overage_in_use": true, "available": true,
	"consecutive_failures": true, // a pending delivery is tried again
}

// lasting returns a reply without what may change, and without the cluster's port.
func (k *kept) lasting(reply []byte) (v any) {
	k.t.Helper()
	at, err := url.Parse(k.ready.Nodes[0].HTTP)
	if err != nil {
		k.t.Fatal(err)
	}
	if err := json.Unmarshal([]byte(strings.ReplaceAll(string(reply), ":"+at.Port(), "")), &v); err != nil {
		k.t.Fatalf("%s: %v", reply, err)
	}
	var strip func(any)
	strip = func(v any) {
		switch v := v.(type) {
		case []any:
			for _, item := range v {
				strip(item)
			}
		case map[string]any:
			for name, item := range v {
				if changing[name] {
					delete(v, name)
				}
				strip(item)
			}
		}
	}
	strip(v)
	return v
}

func unpackReleased(t *testing.T, folder, archive string) string {
	t.Helper()
	data := t.TempDir()
	if out, err := exec.CommandContext(t.Context(), "tar", "-xzf", filepath.Join(folder, archive), "-C", data).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return data
}

// TestDump reads everything that a release stored with a decoder that knows no type: the log and
// the records are plain msgpack, so any program can read them.
func TestDump(t *testing.T) {
	folders, err := filepath.Glob("testdata/released/*")
	if err != nil || len(folders) == 0 {
		t.Fatalf("%v: no folders", err)
	}
	for _, folder := range folders {
		data := unpackReleased(t, folder, "data.tgz")
		dump := func(what string, visit func(line []byte)) {
			t.Helper()
			command := exec.CommandContext(t.Context(), binary, "debug", "dump", what, "--data-dir", filepath.Join(data, "n1"), "--kek-file", filepath.Join(data, "kek.key"))
			out, err := command.Output()
			if err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			for line := range bytes.Lines(out) {
				visit(line)
			}
		}
		commands := map[string]int{}
		dump("log", func(line []byte) {
			var entry struct {
				Commands []struct {
					Name    string
					Tenant  string
					Payload []any // a string if it is no msgpack
				}
			}
			if err := json.Unmarshal(line, &entry); err != nil {
				t.Fatalf("%v: %s", err, line)
			}
			for _, c := range entry.Commands {
				commands[c.Name]++
				if c.Name == "Checkout" && c.Tenant == "mercedes" && len(c.Payload) < 14 {
					t.Errorf("a short checkout: %s", line)
				}
			}
		})
		if commands["Checkout"] < 9 || commands["Return"] < 1 || commands["CreateTenant"] < 1 || commands[""] > 0 {
			t.Errorf("commands in the log: %v", commands)
		}
		kinds := map[string]int{}
		dump("records", func(line []byte) {
			var record struct {
				Kind  string
				Value any
			}
			if err := json.Unmarshal(line, &record); err != nil {
				t.Fatalf("%v: %s", err, line)
			}
			kinds[record.Kind]++
			if _, list := record.Value.([]any); !list && record.Kind != "k" && record.Kind != "^" { // a wrapped data key, and a time
				t.Errorf("not msgpack: %s", line)
			}
		})
		if kinds["L"] < 8 || kinds["A"]+kinds["8"] == 0 || kinds["O"] == 0 || kinds["T"] < 2 {
			t.Errorf("records by kind: %v", kinds)
		}
	}
}

// keeps reports whether an answer has everything that a release answered. Later ones may say more.
func keeps(want, got any) bool {
	switch want := want.(type) {
	case map[string]any:
		object, ok := got.(map[string]any)
		for name, value := range want {
			now, there := object[name]
			ok = ok && there && keeps(value, now)
		}
		return ok
	case []any:
		list, ok := got.([]any)
		return ok && slices.EqualFunc(want, list, keeps)
	}
	return reflect.DeepEqual(want, got)
}
