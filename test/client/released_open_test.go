package client

import (
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/descope/virtualwebauthn"
	"github.com/stretchr/testify/require"
)

// keptFacts are what the users of a kept cluster know.
type keptFacts struct {
	// At is when the cluster stopped. Tests set their clocks by it, and so pass on any date.
	At                       time.Time
	Lease, Ticket, SiteLease string
	Job, ServiceToken        string // from release 0.3 on
	Passkey                  virtualwebauthn.Credential
	UserHandle               []byte
}

// stillTime is shortly before the cluster stopped. A machine's clock never goes back, so at this
// time it stands still, and nothing expires during a slow test.
func (f *keptFacts) stillTime() time.Time { return f.At.Add(-2 * time.Minute) }

func readKept(t *testing.T, file string, into any) (text []byte) {
	t.Helper()
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, into))
	return text
}

// TestReleasedFolders opens what each release wrote, although the first starts are killed, compares the answers, and goes on working with it.
func TestReleasedFolders(t *testing.T) {
	folders, err := filepath.Glob("testdata/released/*")
	require.NoError(t, err)
	require.NotEmpty(t, folders)
	for _, folder := range folders {
		t.Run(filepath.Base(folder), func(t *testing.T) {
			var facts keptFacts
			readKept(t, filepath.Join(folder, "kept.json"), &facts)
			data := unpackReleased(t, folder, "data.tgz")
			killWhileOpening(t, filepath.Join(data, "n1"), filepath.Join(data, "kek.key"), &facts)
			k, p := openKept(t, binary, data, facts.stillTime())
			k.answersAsKept(folder, strings.NewReplacer())
			if filepath.Base(folder) == firstRelease {
				return
			}
			k.logsInByPasskey(&facts)
			k.servesTicket(&facts)
			if filepath.Base(folder) == secondRelease {
				k.returnsBorrowedByProgram(folder, &facts)
			} else {
				k.returnsBorrowed(folder, &facts)
				k.returnsJob(&facts)
				k.listsProvided(&facts)
			}
			k.settlesSite(folder, &facts)
			p.stop()

			restored := k.restore(folder, data, &facts)
			restored.answersAsKept(folder, strings.NewReplacer(`"paused": false`, `"paused": true`)) // a restore pauses invoicing
			restored.send("key POST /api/v1/licenses/heartbeat", `{"lease_id":%q}`, facts.Lease)

			k, _ = openKept(t, binary, unpackReleased(t, folder, "data.tgz"), facts.At.AddDate(10, 0, 0))
			k.checkOut("portable", "later", "")
			k.verifiesAudit()
		})
	}
}

func (k *kept) items(site, list string) []any {
	k.t.Helper()
	return k.send(site+" GET /api/v1/"+list, "").body["items"].([]any)
}

func (k *kept) checkOut(product, user, more string) agentReply {
	k.t.Helper()
	return k.send("key POST /api/v1/licenses/checkout", `{"product_id":%q,"user":"%s@mercedes.com"%s}`, product, user, more)
}

func (k *kept) answersAsKept(folder string, changes *strings.Replacer) {
	k.t.Helper()
	var answers map[string]json.RawMessage
	readKept(k.t, filepath.Join(folder, "answers.json"), &answers)
	for question, answer := range answers {
		site, path, _ := strings.Cut(question, " ")
		if want, got := k.lasting([]byte(changes.Replace(string(answer)))), k.lasting(k.do(site, http.MethodGet, path, nil)); !keeps(want, got) {
			k.t.Errorf("%s: want\n%v, got\n%v", question, want, got)
		}
	}
	k.checkOut(k.ready.Demo.ProductID, "new", "")
	k.verifiesAudit()
}

func (k *kept) verifiesAudit() {
	k.t.Helper()
	require.Equal(k.t, true, k.send("admin GET /v1/tenants/mercedes/audit/verify", "").body["valid"])
}

func (k *kept) relyingParty() virtualwebauthn.RelyingParty {
	return virtualwebauthn.RelyingParty{ID: "mercedes.localhost", Origin: k.ready.Demo.TenantURL}
}

func (k *kept) logsInByPasskey(facts *keptFacts) {
	options, err := virtualwebauthn.ParseAssertionOptions(string(k.do("tenant", "POST", "/api/v1/login/passkey/options", nil)))
	require.NoError(k.t, err)
	device := virtualwebauthn.NewAuthenticatorWithOptions(virtualwebauthn.AuthenticatorOptions{UserHandle: facts.UserHandle})
	answer := virtualwebauthn.CreateAssertionResponse(k.relyingParty(), device, facts.Passkey, *options)
	require.NotEmpty(k.t, k.send("tenant POST /api/v1/login/passkey", `{"passkey":%s}`, answer).text("token"))
}

func (k *kept) servesTicket(facts *keptFacts) {
	k.send("key POST /api/v1/licenses/return", `{"lease_id":%q}`, facts.Lease)
	require.NotEmpty(k.t, k.checkOut("scarce", "second", `,"wait_seconds":1,"ticket_id":"`+facts.Ticket+`"`).text("lease_id"))
}

func (k *kept) returnsJob(facts *keptFacts) {
	leases := len(k.items("tenant", "leases"))
	k.send("key POST /api/v1/licenses/return", `{"lease_id":%q}`, facts.Job)
	require.Len(k.t, k.items("tenant", "leases"), leases-2)
}

func (k *kept) listsProvided(facts *keptFacts) {
	provider := *k
	provider.token = facts.ServiceToken
	require.Contains(k.t, string(provider.do("tenant", "GET", "/scim/v2/Groups", nil)), `"displayName":"brakes"`)
}

func onlyFile(t *testing.T, pattern string) string {
	t.Helper()
	files, err := filepath.Glob(pattern)
	require.NoError(t, err)
	require.Len(t, files, 1, pattern)
	return files[0]
}

// startSite runs a site's agent on a folder that has the server's keys, too.
func (k *kept) startSite(server, dir string, at time.Time) (agentDoor, *process) {
	p := startAs(k.t, server, "agent", "--listen", "127.0.0.1:0", "--offline", "--server", k.ready.Demo.TenantURL,
		"--data-dir", dir, "--jwks", filepath.Join(dir, "jwks.json"), clockAt(at))
	p.await()
	var ready struct{ URLs []string }
	readKept(k.t, p.ready, &ready)
	return agentAt(k.t, ready.URLs[0], k.ready.Demo.APIKey), p
}

const siteSeat = `{"product_id":"portable","user":"anna"}`

// settlesSite goes on with a site that has two seats, one of them in use.
func (k *kept) settlesSite(folder string, facts *keptFacts) {
	dir := unpackReleased(k.t, folder, "site.tgz")
	site, _ := k.startSite(binary, dir, facts.At)
	first := site.do(200, "heartbeat", `{"lease_id":"`+facts.SiteLease+`"}`)
	second := site.do(201, "checkout", siteSeat)
	site.do(409, "checkout", siteSeat)
	site.do(200, "return", first.leaseOf())
	site.do(200, "return", second.leaseOf())
	leases, settlement := len(k.items("tenant", "leases")), filepath.Join(k.t.TempDir(), "settlement.json")
	k.command(binary, "agent", "settle", "--data-dir", dir, "--product", "portable", "--out", settlement)
	other := *k
	other.ready.Demo.APIKey = k.send("tenant POST /api/v1/keys/generate", `{"app_name":"office"}`).text("api_key")
	other.command(binary, "agent", "submit", settlement)
	require.Len(k.t, k.items("tenant", "leases"), leases-1)
}

// restore starts a new cluster from the kept backup.
func (k *kept) restore(folder, data string, facts *keptFacts) *kept {
	t, dir, kek := k.t, k.t.TempDir(), filepath.Join(data, "kek.key")
	run(t, nil, "cluster", "restore", unpackReleased(t, folder, "backup.tgz"), "--kek-file", kek, "--data-dir", dir, "--node-id", "n1", "--nodes", "n1", "--replicas", "1")
	killWhileOpening(t, dir, kek, facts)
	port := freePorts(t, 4)
	return k.at(start(t, keptNode(dir, kek, port, facts)...), port)
}

// at returns the same cluster, once a keptNode serves it.
func (k *kept) at(server *process, port int) *kept {
	there := &kept{t: k.t, ready: k.ready}
	there.ready.Nodes = server.await().Nodes
	there.ready.Demo.TenantURL = "http://mercedes.localhost:" + strconv.Itoa(port)
	there.ready.Demo.VendorURL = "http://vendors.localhost:" + strconv.Itoa(port)
	there.logIn()
	return there
}

// keptNode is soleNode for kept data, whose clock stands still.
func keptNode(dir, kek string, port int, facts *keptFacts) []string {
	return append(soleNode(dir, kek, port), "--insecure", clockAt(facts.stillTime()))
}

// soleNode returns the arguments that run the node of a `dev` cluster as a server, on four ports.
func soleNode(dir, kek string, port int) []string {
	at := func(n int) string { return "127.0.0.1:" + strconv.Itoa(port+n) }
	return []string{
		"server", "--node-id", "n1", "--data-dir", dir, "--kek-file", kek, "--domain", "localhost", "--region", "eu-central",
		"--http", at(0), "--admin", at(1), "--raft", at(2), "--gossip", at(3),
	}
}
