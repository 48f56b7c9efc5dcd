package tenant_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestLifeOfALease compares every reply and every audit record of a lease that is returned.
func TestLifeOfALease(t *testing.T) {
	o := newOffice(t, "acme")
	o.provide(floating("cad", 10, 2))
	o.catchUp()
	c := o.wanted("cad", "alice", 3)
	c.IntentByClient, c.Caller.Binary = true, binaryHash("a")
	first := license.Lease{
		ID: 1, LicenseID: "lic-cad", VendorID: "vector", ProductID: "cad", KeyID: "k1", User: "alice", Hostname: "ws-1", Fingerprint: "fp",
		Count: 3, OverageCount: 1, TTLMillis: hour, IssuedMillis: o.now, ExpiresMillis: o.now + hour,
	}
	record := license.Audit{
		Action: "checkout", Result: succeeded, KeyID: "k1", LicenseID: "lic-cad", ProductID: "cad", LeaseID: 1, User: "alice", Hostname: "ws-1",
		Address: "10.0.0.1", Fingerprint: "fp", LibVersion: "1.2.3", Count: 3, OverageCount: 1, Binary: binaryHash("a"),
	}
	require.Equal(t, license.LeaseResult{Lease: first}, outcome(o, license.OpCheckout, c))
	o.requireLogged(record)

	o.now += minute
	lease, beat := first, &license.Heartbeat{Caller: workstation("k1"), LeaseID: 1}
	lease.ExpiresMillis = o.now + hour
	require.Equal(t, license.LeaseResult{Lease: lease}, outcome(o, license.OpHeartbeat, beat))
	o.reopen()
	require.Equal(t, license.LeaseResult{Lease: first, Replayed: true}, outcome(o, license.OpCheckout, c))

	o.now += 50 * minute
	o.apply(o.m.Lead("n2")) // whose grace is no part of an ended lease
	lease.EndedMillis, lease.End = o.now, core.EndReturned
	for range 2 {
		require.Equal(t, license.LeaseResult{Lease: lease}, outcome(o, license.OpReturn, &license.Return{Caller: workstation("k1"), LeaseID: 1}))
		o.reopen()
	}
	record.Action, record.Binary = "return", ""
	o.requireLogged(record)
	require.Equal(t, license.LeaseResult{Code: core.LeaseReleased, Lease: lease}, outcome(o, license.OpRelease, &license.Release{LeaseID: 1}))
	require.Equal(t, license.LeaseResult{Code: core.LeaseReleased}, outcome(o, license.OpHeartbeat, beat))
	o.requireLogged(license.Audit{
		Action: "heartbeat", Result: "lease_released", KeyID: "k1", LicenseID: "lic-cad", ProductID: "cad", LeaseID: 1, Hostname: "ws-1", Address: "10.0.0.1", Fingerprint: "fp", LibVersion: "1.2.3",
	})
	beat.Caller = workstation("unknown")
	require.Equal(t, license.LeaseResult{Code: core.Unauthenticated, Layer: core.LayerKey}, outcome(o, license.OpHeartbeat, beat))
	o.requireLogged()
}

// TestWhoEndedALease checks the audit records of the other ways to end.
func TestWhoEndedALease(t *testing.T) {
	o := newOffice(t, "acme")
	o.provide(floating("cad", 10, 10))
	ended := func(action string, id core.LeaseID) license.Audit {
		return license.Audit{Action: action, Result: succeeded, KeyID: "k1", LicenseID: "lic-cad", ProductID: "cad", LeaseID: id, User: "alice", Hostname: "ws-1", Fingerprint: "fp", Count: 1}
	}
	for range 3 {
		o.seat("cad", "alice", 1)
	}
	o.catchUp()
	o.now += hour
	passed(o, license.OpRelease, &license.Release{Actor: "ann", LeaseID: 1})
	passed(o, license.OpReturn, &license.Return{Caller: workstation("k1"), LeaseID: 2, Crashed: true})
	o.tick()
	released, reported := ended("release", 1), ended("expire", 2)
	released.Actor, reported.Address, reported.LibVersion = "ann", "10.0.0.1", "1.2.3"
	o.requireLogged(released, reported, ended("expire", 3))
}

// TestServersRequestIDIsNoIdempotencyKey: only a client can use one again for something else.
func TestServersRequestIDIsNoIdempotencyKey(t *testing.T) {
	o := newOffice(t, "acme")
	o.provide(floating("cad", 10, 10))
	for byClient, want := range map[bool]core.Code{false: core.OK, true: core.IdempotencyKeyReused} {
		c := o.wanted("cad", "alice", 1)
		c.IntentByClient = byClient
		passed(o, license.OpCheckout, c)
		c.BodyHash++
		require.Equal(t, want, outcome(o, license.OpCheckout, c).Code)
	}
	require.EqualValues(t, 2, o.pool("lic-cad").CommitInUse)
}
