package notify

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"strings"
	"time"

	"golang.org/x/net/idna"
)

// lookupTimeout bounds the resolution of a name while a caller waits for the answer.
const lookupTimeout = 2 * time.Second

// ErrAddress means that a webhook's host has an address that outsiders must not be able
// to make us connect to. Permanent.
var ErrAddress = errors.New("not a public address")

// closed are the unicast networks in which no outsider's server can be: those in IANA's
// special-purpose registries (RFC 6890 and later), and cloud providers' internal
// services.
var closed = prefixes(
	"0.0.0.0/8",         // this network
	"10.0.0.0/8",        // private
	"100.64.0.0/10",     // carrier-grade NAT; cloud metadata at 100.100.100.200
	"127.0.0.0/8",       // loopback
	"168.63.129.16/32",  // cloud metadata at an address that looks public
	"169.254.0.0/16",    // link-local; cloud metadata at 169.254.169.254
	"172.16.0.0/12",     // private
	"192.0.0.0/24",      // protocol assignments
	"192.0.2.0/24",      // documentation
	"192.31.196.0/24",   // AS112
	"192.52.193.0/24",   // AMT
	"192.88.99.0/24",    // 6to4 relays
	"192.168.0.0/16",    // private
	"192.175.48.0/24",   // AS112
	"198.18.0.0/15",     // benchmarking
	"198.51.100.0/24",   // documentation
	"203.0.113.0/24",    // documentation
	"224.0.0.0/3",       // multicast, reserved, broadcast
	"2001::/23",         // protocol assignments, including Teredo
	"2001:db8::/32",     // documentation
	"2002::/16",         // 6to4: embeds an IPv4 address
	"2620:4f:8000::/48", // AS112
	"3fff::/20",         // documentation
)

// unicast6 is the part of IPv6 from which global unicast addresses are assigned.
// Everything outside it is loopback, link-local, private (fd00:ec2::254 is a cloud's
// metadata service) or multicast, or embeds an IPv4 address (::/96, 64:ff9b::/96).
var unicast6 = netip.MustParsePrefix("2000::/3")

func prefixes(texts ...string) []netip.Prefix {
	out := make([]netip.Prefix, len(texts))
	for i, text := range texts {
		out[i] = netip.MustParsePrefix(text)
	}
	return out
}

// checkAddress returns an [ErrAddress] for an address that is neither public nor in one
// of the allowed networks. An IPv4-mapped IPv6 address counts as the IPv4 address.
func checkAddress(addr netip.Addr, allowed []netip.Prefix) error {
	addr = addr.Unmap().WithZone("")
	for _, p := range allowed {
		if p.Contains(addr) {
			return nil
		}
	}
	if !addr.IsValid() || addr.Is6() && !unicast6.Contains(addr) {
		return fmt.Errorf("%w: %s", ErrAddress, addr)
	}
	for _, p := range closed {
		if p.Contains(addr) {
			return fmt.Errorf("%w: %s", ErrAddress, addr)
		}
	}
	return nil
}

// looseAddress reports whether some resolvers would take a host for an IP address
// although RFC 3986 does not: its last label is a number (see "ends in a number" in the
// URL Standard), as in 127.1, 2130706433 and 0x7f000001. No top-level domain is a number.
func looseAddress(host string) bool {
	if _, err := netip.ParseAddr(host); err == nil {
		return false
	}
	host = strings.TrimSuffix(host, ".")
	last := strings.ToLower(host[strings.LastIndexByte(host, '.')+1:])
	if hex, is := strings.CutPrefix(last, "0x"); is {
		return strings.Trim(hex, "0123456789abcdef") == ""
	}
	return last != "" && strings.Trim(last, "0123456789") == ""
}

// hostOf returns the host of a URL as the HTTP client dials it: "127。0。0。1" is 127.0.0.1.
func hostOf(u *url.URL) string {
	if host, err := idna.Lookup.ToASCII(u.Hostname()); err == nil {
		return host
	}
	return u.Hostname()
}

// isLocalhost reports whether a name stands for this machine, whatever a resolver says (RFC 6761,
// 6.3).
func isLocalhost(host string) bool {
	name := strings.ToLower(strings.TrimSuffix(host, "."))
	return name == "localhost" || strings.HasSuffix(name, ".localhost")
}

// CheckHost returns an [ErrAddress] for a URL whose host is, or resolves to, an address
// that a client with configuration c would refuse to connect to, so that the URL's owner
// learns of it right away. The error names an address only if it is in the URL itself,
// not one that a name resolves to: whoever sets a URL must not be able to look up names
// in this network. A name that does not resolve is accepted, since it may resolve later.
// Security does not depend on this check: every address is checked again when it is
// dialed.
func (c *WebhookConfig) CheckHost(ctx context.Context, text string) error {
	u, err := url.Parse(text)
	if err != nil {
		return fmt.Errorf("%w: not a URL", ErrURL)
	}
	name := hostOf(u)
	if looseAddress(name) {
		return ErrAddress
	}
	host := name
	if isLocalhost(name) {
		host = "127.0.0.1"
	}
	addresses, err := c.addresses(ctx, host)
	if err != nil {
		return nil
	}
	for _, a := range addresses {
		if err := checkAddress(a, c.AllowNetworks); err != nil {
			if _, isName := netip.ParseAddr(name); isName != nil {
				return ErrAddress
			}
			return err
		}
	}
	return nil
}

func (c *WebhookConfig) addresses(ctx context.Context, host string) ([]netip.Addr, error) {
	if literal, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{literal}, nil
	}
	resolver := c.Resolver
	if resolver == nil {
		resolver = net.DefaultResolver
	}
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	return resolver.LookupNetIP(ctx, "ip", host)
}
