package keys

import (
	"net/netip"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/plant"
)

// asking is a request to be checked by the access chain.
type asking struct {
	key    *Key
	caller *license.Caller
	scope  core.Scope // required by the request
	now    int64
	format fsm.Format // the machine's current format
}

// link is one step of the access chain. Any code other than OK is a refusal.
type link struct {
	layer  core.Layer
	refuse func(a asking) core.Code
}

// accessChain is checked in order; the first refusal is the answer. Host and tenant are
// checked before a request gets here, and looking up asking.key has established that the key
// is known. What follows for checkouts alone isn't listed here: the fingerprint (refusesFingerprint), and
// last the rate limits, because checking them also counts the request (see rate.go).
var accessChain = []link{
	{core.LayerKey, refuseExpiredKey},
	{core.LayerKey, refuseRevokedKey},
	{core.LayerScope, refuseScope},
	{core.LayerHostname, refuseHostname},
	{core.LayerAddress, refuseAddress},
	{core.LayerCertificate, refuseCertificate},
}

// refuseExpiredKey refuses an expired key, or a rotated secret whose overlap is over.
func refuseExpiredKey(a asking) core.Code {
	if a.key.ExpiresMillis != 0 && a.now >= a.key.ExpiresMillis || a.now >= a.key.SecretUntil(&a.caller.KeyHash) {
		return core.KeyExpired
	}
	return core.OK
}

// lateMillis is how long a revoked key keeps working with the planted bug, as if it were
// cached.
const lateMillis = 200

func refuseRevokedKey(a asking) core.Code {
	if plant.On(plant.LateRevocation) && a.now < a.key.RevokedMillis+lateMillis {
		return core.OK
	}
	if a.key.RevokedMillis != 0 {
		return core.KeyRevoked
	}
	return core.OK
}

func refuseScope(a asking) core.Code {
	if !a.key.Scopes.Has(a.scope) {
		return core.MissingScope
	}
	return core.OK
}

// refuseHostname requires one of the key's hostnames, ignoring case. Format 1 ignores the case of
// ASCII letters only, and treats a trailing dot as part of the name.
func refuseHostname(a asking) core.Code {
	allowed := a.key.Restrictions.Hostnames
	same := core.SameHostname
	if a.format == fsm.FirstFormat {
		same = equalLower
	}
	for i := range allowed {
		if same(a.caller.Hostname, allowed[i]) {
			return core.OK
		}
	}
	if len(allowed) > 0 {
		return core.HostnameNotAllowed
	}
	return core.OK
}

// refuseAddress requires an address within one of the key's networks. IPv4-mapped IPv6
// addresses count as IPv4.
func refuseAddress(a asking) core.Code {
	if len(a.key.networks) == 0 {
		return core.OK
	}
	address, err := netip.ParseAddr(a.caller.Address)
	if err != nil {
		return core.IPNotAllowed
	}
	address = address.Unmap().WithZone("")
	for _, network := range a.key.networks {
		if network.Contains(address) {
			return core.OK
		}
	}
	return core.IPNotAllowed
}

func refuseCertificate(a asking) core.Code {
	code, _ := a.key.checkCertificate(a.caller)
	return code
}

// Admit finds the caller's key and runs the access chain. It returns a nil key if the key
// is unknown; such a refusal leaves no trace in the tenant's records.
func (t *Table) Admit(c *license.Caller, scope core.Scope, now int64, f fsm.Format) (*Key, core.Layer, core.Code) {
	k := t.keyWith(&c.KeyHash)
	if k == nil {
		return nil, core.LayerKey, core.Unauthenticated
	}
	a := asking{key: k, caller: c, scope: scope, now: now, format: f}
	for i := range accessChain {
		if code := accessChain[i].refuse(a); code != core.OK {
			return k, accessChain[i].layer, code
		}
	}
	return k, core.LayerNone, core.OK
}
