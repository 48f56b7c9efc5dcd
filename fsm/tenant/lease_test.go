package tenant_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestLifeOfALease compares every reply and every audit record of a lease that is returned.
func TestLifeOfALease(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.provideAll(floating("cad", 10, 2))
	d.skip()
	c := d.wanted("cad", "alice", 3)
	c.IntentByClient, c.Caller.Binary = true, binaryHash("a")
	first := license.Lease{
		ID: 1, LicenseID: "lic-cad", VendorID: "vector", ProductID: "cad", KeyID: "k1", User: "alice", Hostname: "ws-1", Fingerprint: "fp",
		Count: 3, OverageCount: 1, TTLMillis: hour, IssuedMillis: d.now, ExpiresMillis: d.now + hour,
	}
	record := license.Audit{
		Action: "checkout", Result: succeeded, KeyID: "k1", LicenseID: "lic-cad", ProductID: "cad", LeaseID: 1, User: "alice", Hostname: "ws-1",
		Address: "10.0.0.1", Fingerprint: "fp", LibVersion: "1.2.3", Count: 3, OverageCount: 1, Binary: binaryHash("a"),
	}
	require.Equal(t, license.LeaseResult{Lease: first}, submit(d, license.OpCheckout, c))
	d.requireLogged(record)

	d.now += minute
	lease, beat := first, &license.Heartbeat{Caller: workstation("k1"), LeaseID: 1}
	lease.ExpiresMillis = d.now + hour
	require.Equal(t, license.LeaseResult{Lease: lease}, submit(d, license.OpHeartbeat, beat))
	d.reopen()
	require.Equal(t, license.LeaseResult{Lease: first, Replayed: true}, submit(d, license.OpCheckout, c))

	d.now += 50 * minute
	d.apply(d.m.Lead("n2")) // whose grace is no part of an ended lease
	lease.EndedMillis, lease.End = d.now, core.EndReturned
	for range 2 {
		require.Equal(t, license.LeaseResult{Lease: lease}, submit(d, license.OpReturn, &license.Return{Caller: workstation("k1"), LeaseID: 1}))
		d.reopen()
	}
	record.Action, record.Binary = "return", ""
	d.requireLogged(record)
	require.Equal(t, license.LeaseResult{Code: core.LeaseReleased, Lease: lease}, submit(d, license.OpRelease, &license.Release{LeaseID: 1}))
	require.Equal(t, license.LeaseResult{Code: core.LeaseReleased}, submit(d, license.OpHeartbeat, beat))
	d.requireLogged(license.Audit{
		Action: "heartbeat", Result: "lease_released", KeyID: "k1", LicenseID: "lic-cad", ProductID: "cad", LeaseID: 1, Hostname: "ws-1", Address: "10.0.0.1", Fingerprint: "fp", LibVersion: "1.2.3",
	})
	beat.Caller = workstation("unknown")
	require.Equal(t, license.LeaseResult{Code: core.Unauthenticated, Layer: core.LayerKey}, submit(d, license.OpHeartbeat, beat))
	d.requireLogged()
}

// TestWhoEndedALease checks the audit records of the other ways to end.
func TestWhoEndedALease(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.provideAll(floating("cad", 10, 10))
	ended := func(action string, id core.LeaseID) license.Audit {
		return license.Audit{Action: action, Result: succeeded, KeyID: "k1", LicenseID: "lic-cad", ProductID: "cad", LeaseID: id, User: "alice", Hostname: "ws-1", Fingerprint: "fp", Count: 1}
	}
	for range 3 {
		d.hourSeat("cad", "alice", 1)
	}
	d.skip()
	d.now += hour
	carryOut(d, license.OpRelease, &license.Release{Actor: "ann", LeaseID: 1})
	carryOut(d, license.OpReturn, &license.Return{Caller: workstation("k1"), LeaseID: 2, Crashed: true})
	d.tick()
	released, reported := ended("release", 1), ended("expire", 2)
	released.Actor, reported.Address, reported.LibVersion = "ann", "10.0.0.1", "1.2.3"
	d.requireLogged(released, reported, ended("expire", 3))
}

// TestServersRequestIDIsNoIdempotencyKey: only a client can use one again for something else.
func TestServersRequestIDIsNoIdempotencyKey(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.provideAll(floating("cad", 10, 10))
	for byClient, want := range map[bool]core.Code{false: core.OK, true: core.IdempotencyKeyReused} {
		c := d.wanted("cad", "alice", 1)
		c.IntentByClient = byClient
		carryOut(d, license.OpCheckout, c)
		c.BodyHash++
		require.Equal(t, want, submit(d, license.OpCheckout, c).Code)
	}
	require.EqualValues(t, 2, d.state("lic-cad").CommitInUse)
}
