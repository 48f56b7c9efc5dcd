package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// flagAddress is a listen address with the flag that set it, for error messages.
type flagAddress struct{ flag, value string }

func (c *serverConfig) addresses() []flagAddress {
	return []flagAddress{
		{"--http", c.HTTP}, {"--admin", c.Admin}, {"--raft", c.Raft}, {"--gossip", c.Gossip},
	}
}

// validateAddresses checks the syntax of all addresses.
func (c *serverConfig) validateAddresses() error {
	for _, a := range c.addresses() {
		if _, _, err := cmdutil.SplitAddress(a.value); err != nil {
			return cmdutil.Usagef("%s %q: %w", a.flag, a.value, err)
		}
	}
	if err := cmp.Or(checkAdvertised("raft", c.Raft, c.AdvertiseRaft), checkAdvertised("gossip", c.Gossip, c.AdvertiseGossip)); err != nil {
		return err
	}
	for _, u := range []flagAddress{{"--advertise-http", c.AdvertiseHTTP}, {"--advertise-admin", c.AdvertiseAdmin}} {
		if u.value == "" {
			continue
		}
		parsed, err := url.Parse(u.value)
		if err != nil || parsed.Host == "" || (parsed.Scheme != "http" && parsed.Scheme != "https") {
			return cmdutil.Usagef("%s %q: want a base URL such as https://n1.example.com:8080", u.flag, u.value)
		}
	}
	if _, err := c.publicURL(); err != nil {
		return err
	}
	for _, j := range c.Join {
		if _, _, err := cmdutil.SplitAddress(j); err != nil {
			return cmdutil.Usagef("--join %q: %w", j, err)
		}
	}
	return nil
}

// publicURL returns --public-url without its scheme's default port; empty: it is not set.
func (c *serverConfig) publicURL() (string, error) {
	if c.PublicURL == "" {
		return "", nil
	}
	domain := strings.ToLower(strings.TrimSuffix(c.Domain, "."))
	u, err := url.Parse(c.PublicURL)
	switch {
	case err != nil || u.Scheme != "https" && u.Scheme != "http" || !strings.EqualFold(strings.TrimSuffix(c.PublicURL, "/"), u.Scheme+"://"+u.Host):
		return "", cmdutil.Usagef("--public-url %q: want only https:// or http://, the domain and a port, such as https://%s or https://%[2]s:8443", c.PublicURL, domain)
	case !strings.EqualFold(strings.TrimSuffix(u.Hostname(), "."), domain):
		return "", cmdutil.Usagef("--public-url %q: its host must be --domain, which is %s", c.PublicURL, domain)
	case u.Host == u.Hostname():
		return u.Scheme + "://" + domain, nil
	}
	switch port, err := strconv.ParseUint(u.Port(), 10, 16); {
	case err != nil || port == 0:
		return "", cmdutil.Usagef("--public-url %q: want a port from 1 to 65535, or none", c.PublicURL)
	case u.Scheme == "https" && port == 443, u.Scheme == "http" && port == 80:
		return u.Scheme + "://" + domain, nil
	default:
		return fmt.Sprintf("%s://%s:%d", u.Scheme, domain, port), nil
	}
}

// checkAdvertised checks that other nodes are told an address that they can dial.
func checkAdvertised(name, listens, advertised string) error {
	host, port, err := cmdutil.SplitAddress(cmp.Or(advertised, listens))
	switch {
	case advertised != "" && (err != nil || port == 0 || isUnspecified(host)):
		return cmdutil.Usagef("--advertise-%s %q: want the host:port at which the other nodes reach this one", name, advertised)
	case isUnspecified(host):
		return cmdutil.Usagef("--%s %s: set the address at which the other nodes reach this one, not a wildcard address, or add --advertise-%[1]s", name, listens)
	}
	return nil
}

// validDomain reports whether requests can name hosts below a domain. That also works with underscores, a final dot
// and an IPv4 address.
func validDomain(domain string) bool {
	ip, _ := netip.ParseAddr(domain)
	return ip.Is4() || core.ValidHost(strings.ReplaceAll(strings.TrimSuffix(domain, "."), "_", "x"))
}

// lookupTimeout bounds the lookup of a host name in a listen address.
const lookupTimeout = 5 * time.Second

// lookupHost resolves a host name on this machine.
func lookupHost(name string) ([]netip.Addr, error) {
	ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout)
	defer cancel()
	return net.DefaultResolver.LookupNetIP(ctx, "ip", name)
}

// isLoopback reports whether a listen address is reachable only from this machine. For a name,
// "localhost" included, all addresses that lookup returns must be loopback addresses.
func isLoopback(address string, lookup func(name string) ([]netip.Addr, error)) bool {
	host, _, err := cmdutil.SplitAddress(address)
	if err != nil || host == "" {
		return false
	}
	ips := make([]netip.Addr, 1)
	if ips[0], err = netip.ParseAddr(host); err != nil {
		ips, err = lookup(host)
	}
	return err == nil && len(ips) > 0 && !slices.ContainsFunc(ips, func(ip netip.Addr) bool { return !ip.Unmap().IsLoopback() })
}

func isUnspecified(host string) bool {
	if host == "" {
		return true
	}
	ip, err := netip.ParseAddr(host)
	return err == nil && ip.IsUnspecified()
}

// listen opens a TCP listener; errors name the flag that set the address.
func listen(flag, address string) (net.Listener, error) {
	ln, err := net.Listen("tcp", address)
	if err != nil {
		return nil, explainListen(flag, address, err)
	}
	return ln, nil
}

// listenNear opens a TCP listener on a port that nobody asked for, but that may be in a bookmark:
// where it can't be opened, the system chooses another.
func listenNear(name, host string, port int) (net.Listener, error) {
	if port > 0 && port <= 65535 {
		if ln, err := net.Listen("tcp", net.JoinHostPort(host, strconv.Itoa(port))); err == nil {
			return ln, nil
		}
	}
	return listen(name, net.JoinHostPort(host, "0"))
}

// explainListen adds the port, the flag and a remedy to the error of a failed listen.
func explainListen(flag, address string, err error) error {
	switch {
	case errors.Is(err, syscall.EADDRINUSE):
		_, port, _ := cmdutil.SplitAddress(address)
		return fmt.Errorf("port %d is in use: %s %s can't be opened; stop what listens there ('ss -ltnp sport = :%d' shows it) or choose another with %s", port, flag, address, port, flag)
	case errors.Is(err, syscall.EADDRNOTAVAIL):
		return fmt.Errorf("%s %s is not an address of this machine", flag, address)
	case errors.Is(err, syscall.EACCES):
		return fmt.Errorf("%s %s: no permission to open this port; ports below 1024 need CAP_NET_BIND_SERVICE", flag, address)
	default:
		return fmt.Errorf("%s %s: %w", flag, address, err)
	}
}

// checkFree checks early that an address is free which another package will open later, so
// that the error can name its flag.
func checkFree(flag, address string) error {
	ln, err := listen(flag, address)
	if err != nil {
		return err
	}
	return ln.Close()
}

// baseURL returns the URL of a listener. An unspecified host is replaced by that of fallback
// (the raft address, which is always reachable).
func baseURL(scheme string, ln net.Listener, fallback string) string {
	host, port, err := net.SplitHostPort(ln.Addr().String())
	if err != nil {
		return scheme + "://" + ln.Addr().String()
	}
	if isUnspecified(host) {
		if h, _, err := cmdutil.SplitAddress(fallback); err == nil {
			host = h
		}
	}
	return scheme + "://" + net.JoinHostPort(host, port)
}
