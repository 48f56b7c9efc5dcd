package tenant_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

const (
	november  = uint32(2026*12 + 10) // the month of epochStart
	succeeded = "success"
)

// operator is the platform, asking from an address.
var operator = license.By{Platform: true, Address: "10.0.0.9"}

// desk is one account on a rig, for tests that compare whole replies, mails and audit records.
type desk struct {
	*rig
	name     core.TenantID
	format   fsm.Format // of its commands
	licenses map[core.LicenseID]license.License
	// The last record of the outbox and the last audit record that the test has seen.
	mailed, audited uint64
}

func newDesk(t *testing.T, name core.TenantID) *desk {
	return (&desk{rig: newRig(t, fastStore()), format: fsm.LatestFormat}).open(name)
}

// firstFormatDesk is acme in a cluster that still has nodes of the first release.
func firstFormatDesk(t *testing.T) *desk {
	return (&desk{rig: newRig(t, fastStore()), format: fsm.FirstFormat}).open("acme")
}

// memoryDesk is a desk whose changes stay in memory: no timer writes or flushes them.
func memoryDesk(t *testing.T, name core.TenantID) *desk {
	return memoryDeskIn(t, fsm.LatestFormat, name)
}

func memoryDeskIn(t *testing.T, f fsm.Format, name core.TenantID) *desk {
	r := newRig(t, fsm.Options{WriteEvery: -1, FlushEvery: -1, MemTableBytes: 256 << 10, CacheBytes: 1 << 20})
	return (&desk{rig: r, format: f}).open(name)
}

// of returns the desk of another name in the same group; "" is the group itself.
func (d *desk) of(name core.TenantID) *desk {
	return &desk{rig: d.rig, name: name, format: d.format, licenses: map[core.LicenseID]license.License{}}
}

// open makes another account in the same group, with the key k1.
func (d *desk) open(name core.TenantID) *desk {
	d.t.Helper()
	next := d.of(name)
	carryOut(next, license.OpTenant, &license.PutTenant{Epoch: 1, URL: "https://portal"})
	next.key("k1", core.ScopeCheckout|core.ScopeReturn)
	next.skip()
	return next
}

// submit applies a command and returns its result.
func submit[P, R any, PM fsm.Message[P], RM fsm.Result[R]](d *desk, c license.Command[P, R], payload PM) (result R) {
	d.t.Helper()
	decode(d.t, d.apply(encodeIn(d.format, c.Op, d.name, 1, payload))[0], RM(&result))
	return result
}

// carryOut is submit for a command that must not be refused.
func carryOut[P, R any, PM fsm.Message[P], RM fsm.Result[R]](d *desk, c license.Command[P, R], payload PM) R {
	d.t.Helper()
	result := submit[P, R, PM, RM](d, c, payload)
	code, detail := RM(&result).Refusal()
	require.Equal(d.t, core.OK, code, detail)
	return result
}

// turnDown is submit for a command that must be refused for a reason.
func turnDown[P, R any, PM fsm.Message[P], RM fsm.Result[R]](d *desk, c license.Command[P, R], payload PM, code core.Code, reason string) {
	d.t.Helper()
	result := submit[P, R, PM, RM](d, c, payload)
	got, detail := RM(&result).Refusal()
	require.Equal(d.t, string(code)+" "+reason, string(got)+" "+detail)
}

// carryOutMany applies so many commands in one entry, of which none must be refused.
func carryOutMany[P, R any, PM fsm.Message[P]](d *desk, c license.Command[P, R], count int, payload func(i int) PM) {
	d.t.Helper()
	commands := make([][]byte, count)
	for i := range commands {
		commands[i] = encode(c.Op, d.name, 1, payload(i))
	}
	for i, result := range d.apply(commands...) {
		_, rest, _ := msgp.ReadArrayHeaderBytes(result)
		if code, _, err := msgp.ReadStringBytes(rest); code != "" || err != nil {
			d.t.Fatalf("%d of %d: %s, %v", i+1, count, code, err)
		}
	}
}

// inquire returns the answer to a query.
func inquire[P, R any, PM fsm.Message[P], RM fsm.Message[R]](d *desk, q license.Query[P, R], payload PM) (reply R) {
	d.t.Helper()
	ask(d.t, d.m, d.name, q.Op, payload, RM(&reply))
	return reply
}

// pass lets time pass, also on the machine's clock.
func (d *desk) pass(millis int64) {
	d.now += millis
	d.apply(encodeIn(d.format, license.OpTick.Op, "", 0, &license.Tick{}))
}

func (d *desk) key(id core.KeyID, scopes core.Scope) {
	d.t.Helper()
	carryOut(d, license.OpKey, &license.PutKey{By: platform, Key: license.Key{ID: id, Hash: keyHash(string(id)), AppName: "App", Scopes: scopes}})
}

// asKey is a query's caller with that key.
func (d *desk) asKey(id string) license.Access {
	return license.Access{ByKey: true, Caller: license.Caller{KeyHash: keyHash(id)}, NowMillis: d.now}
}

// user adds the user with the id ann, the address ann@acme.example, the name ANN and the password p, and opens the session ann.
func (d *desk) user(id string, role core.Role) license.By {
	d.t.Helper()
	carryOut(d, license.OpPutUser, &license.PutUser{
		By: platform, ID: core.UserID(id), Email: id + "@acme.example", Name: strings.ToUpper(id), Role: role, PasswordHash: []byte("p"),
	})
	carryOut(d, license.OpLogin, d.login(id, id))
	return d.session(id)
}

func (d *desk) login(id, session string) *license.Login {
	return &license.Login{Email: id + "@acme.example", PasswordOK: true, PasswordSum: sum("p"), Session: sum(session), Address: "10.0.0.1"}
}

func (d *desk) session(name string) license.By {
	return license.By{Session: sum(name), Address: "10.0.0.1"}
}

func (d *desk) setStatus(id core.UserID, status core.UserStatus) license.User {
	d.t.Helper()
	return carryOut(d, license.OpUpdateUser, &license.UpdateUser{By: platform, ID: id, Status: status}).User
}

func (d *desk) setRules(rules license.Rules) {
	d.t.Helper()
	carryOut(d, license.OpRules, &license.SetRules{By: platform, Rules: rules})
}

func (d *desk) setSeatRules(rules ...license.SeatRule) {
	d.t.Helper()
	carryOut(d, license.OpSeatRules, &license.PutSeatRules{By: platform, Rules: license.SeatRules{ProductID: "cad", Rules: rules}})
}

func (d *desk) suspend() {
	d.t.Helper()
	carryOut(d, license.OpTerms, &license.SetTerms{Revision: 1, Plan: core.PlanEnterprise, Status: core.TenantSuspended})
}

// revision returns the next revision of a license. The first is of the product cad, with so many committed and overage seats.
func (d *desk) revision(id core.LicenseID, commit, overage int64, changes ...func(*license.License)) license.License {
	l, known := d.licenses[id]
	if !known {
		l = sampleLicense()
		l.ID, l.Constraint, l.EndMillis = id, "", 0
	}
	l.Total, l.CommitQty, l.MaxOverage, l.Revision = commit+overage, commit, overage, l.Revision+1
	for _, change := range changes {
		change(&l)
	}
	d.licenses[id] = l
	return l
}

// provide provisions or amends a license.
func (d *desk) provide(id core.LicenseID, commit, overage int64, changes ...func(*license.License)) {
	d.t.Helper()
	carryOut(d, license.OpProvision, &license.Provision{License: d.revision(id, commit, overage, changes...), VendorName: "Vector"})
}

func licensedProduct(id core.ProductID) func(*license.License) {
	return func(l *license.License) { l.ProductID = id }
}

func licensedStatus(status core.LicenseStatus) func(*license.License) {
	return func(l *license.License) { l.Status = status }
}

func licensedTerms(terms license.SeatTerms) func(*license.License) {
	return func(l *license.License) { l.Seats = terms }
}

// wish is a checkout of cad for a day, with overage if need be.
func (d *desk) wish(user string, count int64) *license.Checkout {
	return &license.Checkout{
		Caller: license.Caller{KeyHash: keyHash("k1"), Hostname: "ws-1"}, Intent: intentOf(fmt.Sprint(user, d.index)),
		ProductID: "cad", User: user, Count: count, TTLMillis: 24 * hour, AllowOverage: true,
	}
}

// patientWish is one that waits, without overage. Its ticket goes by the user's name.
func (d *desk) patientWish(user string, count int64) *license.Checkout {
	c := d.wish(user, count)
	c.Intent, c.IntentByClient, c.AllowOverage, c.Options = intentOf(user), true, false, &license.CheckoutOptions{Waits: true}
	return c
}

func (d *desk) seat(user string, count int64) core.LeaseID {
	d.t.Helper()
	return carryOut(d, license.OpCheckout, d.wish(user, count)).Lease.ID
}

func (d *desk) enqueue(c *license.Checkout) license.Ticket {
	d.t.Helper()
	ticket := carryOut(d, license.OpCheckout, c).Ticket
	require.NotNil(d.t, ticket)
	return *ticket
}

func (d *desk) giveBack(id core.LeaseID) {
	d.t.Helper()
	carryOut(d, license.OpReturn, &license.Return{Caller: license.Caller{KeyHash: keyHash("k1")}, LeaseID: id})
}

// groupwide applies a command that names no tenant.
func (d *desk) groupwide(op fsm.Op, payload msgp.Marshaler) {
	d.t.Helper()
	require.Equal(d.t, core.OK, decodeAck(d.t, d.apply(encodeIn(d.format, op, "", 0, payload))[0]).Code)
}

// fence stops the tenant, as for the end of a move.
func (d *desk) fence() {
	d.t.Helper()
	d.groupwide(license.OpFence.Op, &license.Attempt{TenantID: d.name, Epoch: 2})
}

func (d *desk) restrictedKey(id core.KeyID, r license.Restrictions) {
	d.t.Helper()
	carryOut(d, license.OpKey, &license.PutKey{By: platform, Key: license.Key{
		ID: id, Hash: keyHash(string(id)), AppName: "App " + string(id), Scopes: core.ScopeCheckout | core.ScopeReturn, Restrictions: r,
	}})
}

// subscribe adds a webhook endpoint.
func (d *desk) subscribe(kinds ...core.EventKind) {
	d.t.Helper()
	carryOut(d, license.OpPutEndpoint, &license.PutEndpoint{By: platform, ID: "wh-1", URL: "https://hooks.example", Secret: "s", Kinds: kinds})
}
