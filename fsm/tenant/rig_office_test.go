package tenant_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

const (
	oneDay    = 24 * hour
	november  = uint32(2026*12 + 10) // the month of epochStart
	succeeded = "success"
)

// operator is the platform, asking from an address.
var operator = license.By{Platform: true, Address: "10.0.0.9"}

// office is one tenant or vendor's account on a rig. It tells what has been logged and sent since a test
// last looked.
type office struct {
	*rig
	name       core.TenantID
	format     fsm.Format
	lastLogged uint64
	lastSent   uint64
}

// newOffice returns a tenant with the key k1, on a rig of its own.
func newOffice(t *testing.T, name core.TenantID) *office {
	return newOfficeIn(t, fsm.LatestFormat, name)
}

func newOfficeIn(t *testing.T, f fsm.Format, name core.TenantID) *office {
	first := office{rig: newRig(t, fsm.Options{WriteEvery: -1, FlushEvery: -1, MemTableBytes: 256 << 10, CacheBytes: 1 << 20}), format: f}
	return first.neighbor(name)
}

// neighbor returns another such tenant of the same group.
func (o *office) neighbor(name core.TenantID) *office {
	o.t.Helper()
	n := &office{rig: o.rig, name: name, format: o.format}
	passed(n, license.OpTenant, &license.PutTenant{Epoch: 1, URL: "https://" + string(name) + ".example"})
	n.key("k1", license.Restrictions{})
	n.catchUp()
	return n
}

// outcome applies a command and returns its result.
func outcome[P, R any, PM fsm.Message[P], RM fsm.Result[R]](o *office, c license.Command[P, R], payload PM) (result R) {
	o.t.Helper()
	decode(o.t, o.apply(encodeIn(o.format, c.Op, o.name, 1, payload))[0], RM(&result))
	return result
}

// passed is outcome for a command that must not be refused.
func passed[P, R any, PM fsm.Message[P], RM fsm.Result[R]](o *office, c license.Command[P, R], payload PM) R {
	o.t.Helper()
	result := outcome[P, R, PM, RM](o, c, payload)
	code, detail := RM(&result).Refusal()
	require.Equal(o.t, core.OK, code, detail)
	return result
}

// answerTo asks a query of a tenant, or without a name of the group.
func answerTo[P, R any, PM fsm.Message[P], RM fsm.Message[R]](o *office, name core.TenantID, q license.Query[P, R], payload PM) (reply R) {
	o.t.Helper()
	ask(o.t, o.m, name, q.Op, payload, RM(&reply))
	return reply
}

// groupwide applies a command that names no tenant.
func (o *office) groupwide(op fsm.Op, payload msgp.Marshaler) {
	o.t.Helper()
	require.Equal(o.t, core.OK, decodeAck(o.t, o.apply(encodeIn(o.format, op, "", 0, payload))[0]).Code)
}

// fence stops the tenant, as for the end of a move.
func (o *office) fence() {
	o.t.Helper()
	o.groupwide(license.OpFence.Op, &license.Attempt{TenantID: o.name, Epoch: 2})
}

func (o *office) key(id core.KeyID, r license.Restrictions) {
	o.t.Helper()
	passed(o, license.OpKey, &license.PutKey{By: platform, Key: license.Key{
		ID: id, Hash: keyHash(string(id)), AppName: "App " + string(id), Scopes: core.ScopeCheckout | core.ScopeReturn, Restrictions: r,
	}})
}

// hire adds the user name@acme.example, who is logged in.
func (o *office) hire(name string, role core.Role) license.By {
	o.t.Helper()
	email := name + "@acme.example"
	passed(o, license.OpPutUser, &license.PutUser{By: platform, ID: core.UserID("user-" + name), Email: email, Name: name, Role: role, PasswordHash: []byte("hash")})
	passed(o, license.OpLogin, &license.Login{Email: email, PasswordOK: true, PasswordSum: sum("hash"), Session: sum(name), Address: "10.0.0.8"})
	return license.By{Session: sum(name), Address: "10.0.0.8"}
}

// subscribe adds a webhook endpoint.
func (o *office) subscribe(kinds ...core.EventKind) {
	o.t.Helper()
	passed(o, license.OpPutEndpoint, &license.PutEndpoint{By: platform, ID: "wh-1", URL: "https://hooks.example", Secret: "s", Kinds: kinds})
}

func (o *office) rule(rules license.Rules) {
	o.t.Helper()
	passed(o, license.OpRules, &license.SetRules{By: platform, Rules: rules})
}

// floating returns the endless license lic-<product> of the vendor vector. An overage use costs 500 euros.
func floating(product string, total, commit int64) license.License {
	return license.License{
		ID: core.LicenseID("lic-" + product), VendorID: "vector", ProductID: core.ProductID(product), ProductName: strings.ToUpper(product), Status: core.LicenseProvisioned,
		Terms: license.Terms{Total: total, CommitQty: commit, MaxOverage: total - commit, OverageFeeMinor: 500_00, Currency: "EUR"},
	}
}

// provide provisions licenses, or amends them.
func (o *office) provide(licenses ...license.License) {
	o.t.Helper()
	for _, l := range licenses {
		l.Revision = o.index
		passed(o, license.OpProvision, &license.Provision{License: l})
	}
}

func (o *office) pool(id core.LicenseID) license.LicenseState {
	o.t.Helper()
	page := answerTo(o, o.name, license.QueryLicenses, &license.ListLicenses{ID: id})
	require.Len(o.t, page.Items, 1)
	return page.Items[0]
}

// workstation is a program that calls with a key.
func workstation(key string) license.Caller {
	return license.Caller{KeyHash: keyHash(key), Hostname: "ws-1", Address: "10.0.0.1", Fingerprint: "fp", LibVersion: "1.2.3"}
}

// wanted returns a checkout by k1 for an hour, which may take overage. Each has an intent of its own.
func (o *office) wanted(product core.ProductID, user string, count int64) *license.Checkout {
	return &license.Checkout{
		Caller: workstation("k1"), ProductID: product, User: user, Count: count, TTLMillis: hour, AllowOverage: true, Intent: intentOf(fmt.Sprint(o.index, user)),
	}
}

// seat checks out seats, which must be there.
func (o *office) seat(product core.ProductID, user string, count int64) license.Lease {
	o.t.Helper()
	return passed(o, license.OpCheckout, o.wanted(product, user, count)).Lease
}

func (o *office) giveBack(l license.Lease) {
	o.t.Helper()
	passed(o, license.OpReturn, &license.Return{Caller: workstation(string(l.KeyID)), LeaseID: l.ID})
}

// charges returns the overage records of November.
func (o *office) charges() []license.Overage {
	o.t.Helper()
	return answerTo(o, o.name, license.QueryOverage, &license.ListOverage{Month: "2026-11", Limit: 10_000}).Items
}

// logged returns the new audit records, without their numbers, and without their times if those are now.
func (o *office) logged() (fresh []license.Audit) {
	o.t.Helper()
	for _, a := range answerTo(o, o.name, license.QueryAudit, &license.ListAudit{Limit: 10_000}).Items {
		if a.Sequence <= o.lastLogged {
			continue
		}
		if o.lastLogged, a.Sequence = a.Sequence, 0; a.AtMillis == o.now {
			a.AtMillis = 0
		}
		fresh = append(fresh, a)
	}
	return fresh
}

func (o *office) requireLogged(want ...license.Audit) {
	o.t.Helper()
	require.Equal(o.t, want, o.logged())
}

// sent returns what is new in the group's outbox.
func (o *office) sent() (fresh []license.Outgoing) {
	o.t.Helper()
	for _, out := range outbox(o.t, o.m) {
		if out.Sequence > o.lastSent {
			o.lastSent, fresh = out.Sequence, append(fresh, out)
		}
	}
	return fresh
}

// requireSent compares what is new in the outbox with pairs of a kind and its payload.
func (o *office) requireSent(pairs ...string) []license.Outgoing {
	o.t.Helper()
	fresh := o.sent()
	require.Len(o.t, fresh, len(pairs)/2)
	for i, out := range fresh {
		require.Equal(o.t, []any{pairs[2*i], o.name, o.now}, []any{out.Kind, out.TenantID, out.AtMillis})
		require.JSONEq(o.t, pairs[2*i+1], string(out.Payload))
	}
	return fresh
}

// catchUp passes over what has been logged and sent so far.
func (o *office) catchUp() {
	o.t.Helper()
	o.logged()
	o.sent()
}

// reviewed reviews the tenant's log as the leader does, and returns the findings.
func (o *office) reviewed() license.ReviewedLog {
	o.t.Helper()
	review := answerTo(o, "", license.QueryUnreviewed, &license.ListUnreviewed{Only: o.name, Tenants: 1, Records: 1000, NowMillis: o.now})
	require.Len(o.t, review.Logs, 1)
	o.groupwide(license.OpReview.Op, &review)
	return review.Logs[0]
}

// alarm stores alerts as a review would that has found them now.
func (o *office) alarm(alerts ...license.Alert) {
	o.t.Helper()
	for i := range alerts {
		alerts[i].FirstMillis, alerts[i].LastMillis = o.now, o.now
	}
	o.groupwide(license.OpReview.Op, &license.Review{Logs: []license.ReviewedLog{{TenantID: o.name, Timed: true, Facts: []string{fmt.Sprint(o.index)}, Alerts: alerts}}})
}

// alerts returns the tenant's alerts, the oldest first.
func (o *office) alerts() []license.Alert {
	o.t.Helper()
	all := answerTo(o, o.name, license.QueryAlerts, &license.ListAlerts{Limit: 10_000}).Items
	slices.Reverse(all)
	return all
}
