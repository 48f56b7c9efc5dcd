package keys

import (
	"net/netip"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A vendor's key may create, change and revoke other keys, but none with wider permissions than its
// own: otherwise its limits could be evaded. A key with scopes may do none of that.

// inherit copies k's limits to a new key wherever it sets none itself.
func (k *Key) inherit(made *license.Key) {
	r, mine := &made.Restrictions, &k.Restrictions
	if made.ExpiresMillis == 0 {
		made.ExpiresMillis = k.ExpiresMillis
	}
	if len(r.Hostnames) == 0 {
		r.Hostnames = mine.Hostnames
	}
	if len(r.Networks) == 0 {
		r.Networks = mine.Networks
	}
	r.CertRequired = r.CertRequired || mine.CertRequired
	if r.CertName == "" {
		r.CertName = mine.CertName
	}
	if r.CertSAN == "" {
		r.CertSAN = mine.CertSAN
	}
}

// exceeded returns the Reason that says which limit of k another key would exceed, or "". A nil k
// has no limits.
func (k *Key) exceeded(expiresMillis int64, r *license.Restrictions, networks []netip.Prefix) string {
	if k == nil {
		return ""
	}
	mine := &k.Restrictions
	within := func(n netip.Prefix) bool {
		return slices.ContainsFunc(k.networks, func(own netip.Prefix) bool { return own.Bits() <= n.Bits() && own.Contains(n.Addr()) })
	}
	switch {
	case k.ExpiresMillis != 0 && (expiresMillis == 0 || expiresMillis > k.ExpiresMillis):
		return core.WhyMoreThanOwnKey.In("expires_in_days")
	case len(mine.Hostnames) > 0 && (len(r.Hostnames) == 0 || slices.ContainsFunc(r.Hostnames, func(name string) bool { return !slices.Contains(mine.Hostnames, name) })):
		return core.WhyMoreThanOwnKey.In("allowed_hostnames")
	case len(k.networks) > 0 && (len(networks) == 0 || slices.ContainsFunc(networks, func(n netip.Prefix) bool { return !within(n) })):
		return core.WhyMoreThanOwnKey.In("allowed_ip_ranges")
	case mine.CertRequired && !r.CertRequired:
		return core.WhyMoreThanOwnKey.In("require_mtls")
	case mine.CertName != "" && r.CertName != mine.CertName:
		return core.WhyMoreThanOwnKey.In("client_cert_cn")
	case mine.CertSAN != "" && r.CertSAN != mine.CertSAN:
		return core.WhyMoreThanOwnKey.In("client_cert_san")
	}
	return ""
}

// Wider reports whether the request was made by a key whose limits k exceeds.
func (t *Txn) Wider(by *license.By, k *Key) bool {
	asks := t.KeyOf(by)
	return asks != nil && asks != k && asks.exceeded(k.ExpiresMillis, &k.Restrictions, k.networks) != ""
}
