package apitest

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"
	"uuid"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// SSE is a stream being read.
type SSE struct {
	T      *testing.T
	Lines  *bufio.Reader
	Last   string // id
	Cancel context.CancelFunc
}

// sent is one event.
type sent struct {
	id, Name string
	Data     map[string]any
}

// Next returns the next event.
func (s *SSE) Next() sent {
	s.T.Helper()
	for {
		text, err := ReadEvent(s.Lines)
		require.NoError(s.T, err)
		var e sent
		for line := range strings.Lines(string(text)) {
			field, value, _ := strings.Cut(strings.TrimSpace(line), ": ")
			switch field {
			case "id":
				e.id, s.Last = value, value
			case "event":
				e.Name = value
			case "data":
				require.NoError(s.T, json.Unmarshal([]byte(value), &e.Data))
			}
		}
		if e.Name != "" {
			return e
		}
	}
}

var events atomic.Int64

// NewAlert locks a new user out, and returns the id of the alert about it.
func (p *Pool) NewAlert() string {
	p.T.Helper()
	user := p.NewUser(fmt.Sprintf("l%x", [16]byte(uuid.New())), core.RoleViewer)
	for range core.LoginFailures {
		login := &license.Login{Email: user.Email, Session: SHA([]byte(fmt.Sprint(uuid.New())))}
		_, _, err := shard.Do(context.Background(), Live.Shard, p.Tenant, license.OpLogin, login)
		require.True(p.T, shard.RefusedWith(err, core.Unauthenticated))
	}
	return p.Alert(func(a *license.Alert) bool { return a.Rule == core.AlertLockOut && a.User == user.Email }).ID.String()
}

// Alert returns an alert that has been raised.
func (p *Pool) Alert(wanted func(*license.Alert) bool) license.Alert {
	p.T.Helper()
	p.Review()
	page, _, err := shard.Read(context.Background(), Live.Shard, p.Tenant, license.QueryAlerts, &license.ListAlerts{Limit: 1000}, shard.ReadOptions{})
	require.NoError(p.T, err)
	at := slices.IndexFunc(page.Items, func(a license.Alert) bool { return wanted(&a) })
	require.GreaterOrEqual(p.T, at, 0, "no such alert")
	return page.Items[at]
}

// Listen opens a stream of a tenant.
func (p *Pool) Listen(t *testing.T, session, last string) *SSE {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	t.Cleanup(cancel)
	request, err := http.NewRequestWithContext(ctx, "GET", "http://"+Live.Edge+"/api/v1/events", nil)
	require.NoError(t, err)
	request.Host = string(p.Tenant) + ".localhost"
	request.Header.Set("Authorization", "Bearer "+session)
	if last != "" {
		request.Header.Set("Last-Event-ID", last)
	}
	response, err := Client.Do(request)
	require.NoError(t, err)
	t.Cleanup(func() { _ = response.Body.Close() })
	require.Equal(t, 200, response.StatusCode)
	require.Equal(t, "text/event-stream", response.Header.Get("Content-Type"))
	return &SSE{T: t, Lines: bufio.NewReader(response.Body), Cancel: cancel}
}

// NewFingerprint has the tenant learn a fingerprint, and returns its id.
func (p *Pool) NewFingerprint() string {
	p.T.Helper()
	text := fmt.Sprintf("sha256:%x", [16]byte(uuid.New()))
	p.Checkout("u", Header{wire.HeaderFingerprint, text}).Wants(p.T, 201, "")
	return p.Fingerprint(text)["id"].(string)
}

// Review does at once what the group's leader does every two seconds. In these tests it doesn't, so that
// no alert comes between the records of an audit log.
func (p *Pool) Review() {
	p.T.Helper()
	require.NoError(p.T, Live.Shard.ReviewNow(context.Background(), p.Tenant))
}

// Fingerprint returns a fingerprint that has been used; "" is that of checkouts without one.
func (p *Pool) Fingerprint(text string) map[string]any {
	p.T.Helper()
	p.Review()
	owner := p.NewSession(p.NewUser(fmt.Sprintf("o%x", [16]byte(uuid.New())), core.RoleOwner))
	for _, item := range p.As(owner, "GET", "/api/v1/fingerprints?limit=100", "").Wants(p.T, 200, "").Body["items"].([]any) {
		if found := item.(map[string]any); found["fingerprint"] == text || text == "" && found["fingerprint"] == nil {
			return found
		}
	}
	p.T.Fatalf("no fingerprint %q", text)
	return nil
}

func (p *Pool) endpoints() []license.Endpoint {
	p.T.Helper()
	page, _, err := shard.Read(context.Background(), Live.Shard, p.Tenant, license.QueryEndpoints, &license.ListEndpoints{}, shard.ReadOptions{Linearizable: true})
	require.NoError(p.T, err)
	return page.Items
}

func (p *Pool) PruneEndpoints() {
	p.T.Helper()
	for _, e := range p.endpoints() {
		Committed(p, license.OpRemoveEndpoint, &license.RemoveEndpoint{By: license.By{Platform: true}, ID: e.ID})
	}
}

// NewEndpoint makes the tenant's only endpoint.
func (p *Pool) NewEndpoint() core.EndpointID {
	p.T.Helper()
	p.PruneEndpoints()
	id := accounts.NewUserID() // as good as any
	return Committed(p, license.OpPutEndpoint, &license.PutEndpoint{
		By: license.By{Platform: true}, ID: core.EndpointID(strings.Replace(string(id), "user-", "wh-", 1)),
		URL: "https://acme.example/hook", Secret: "whsec_canary",
	}).Endpoint.ID
}

// Event makes something that endpoints are told of.
func (p *Pool) Event() {
	p.T.Helper()
	if p.License == "" { // a vendor's account
		for range 2 {
			p.NewUser("new-"+strconv.Itoa(int(events.Add(1))), core.RoleViewer)
		}
		return
	}
	page, _, err := shard.Read(context.Background(), Live.Shard, p.Tenant, license.QueryLicenses, &license.ListLicenses{ID: p.License}, shard.ReadOptions{Linearizable: true})
	require.NoError(p.T, err)
	l := page.Items[0].License
	for _, status := range []core.LicenseStatus{core.LicenseSuspended, core.LicenseProvisioned} {
		l.Revision, l.Status = l.Revision+1, status
		Committed(p, license.OpProvision, &license.Provision{License: l})
	}
}

// NewDelivery makes an endpoint with two deliveries, and returns the first.
func (p *Pool) NewDelivery() string {
	p.T.Helper()
	id := p.NewEndpoint()
	p.Event()
	return core.FormatDeliveryID(id, 1)
}

// Tried settles the oldest delivery that is pending to an endpoint.
func (p *Pool) Tried(endpoint string, result uint8, status int64) {
	p.T.Helper()
	for group := cluster.GroupID(1); group <= 2; group++ {
		for _, o := range shardtest.Outbox(p.T, Live.Shard, group) {
			if string(o.EndpointID) != endpoint {
				continue
			}
			require.NoError(p.T, Live.Shard.Tried(context.Background(), group, &license.OutboxTried{
				Sequence: o.Sequence, Attempt: o.Attempts + 1, Result: result, Status: status, NextMillis: o.AtMillis + 3_600_000, Error: "as it was told",
			}))
			return
		}
	}
	p.T.Fatal("nothing is pending")
}
