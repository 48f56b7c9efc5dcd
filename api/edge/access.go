package edge

import (
	"bytes"
	"context"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/api/guard"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
)

// The first part of access control. Only what needs no lookup is checked here: the host, and
// whether the key's own prefix names the same tenant. That comes first, so that the answer
// does not reveal whether another tenant exists. Everything else (whether the key is known,
// its scope, hostname, address, certificate, fingerprint and rate) is decided by the tenant's
// leader, based on license.Caller.

var (
	problemNoTenant    = &problem.Problem{Code: core.TenantNotFound, Layer: core.LayerHost, Detail: "no tenant of this host"}
	problemMisdirected = &problem.Problem{
		Code: core.MisdirectedRequest, Layer: core.LayerHost,
		Detail: "the TLS server name is not the Host, and a client certificate counts for one host only",
	}
	problemNoKey     = &problem.Problem{Code: core.Unauthenticated, Layer: core.LayerKey, Detail: "send Authorization: Bearer <API key>"}
	problemVendorKey = &problem.Problem{
		Code: core.Unauthenticated, Layer: core.LayerKey, Detail: "this is a vendor's key (clvk_…), and the host takes keys of the tenant (clsk_…)",
	}
	problemBadKey        = &problem.Problem{Code: core.Unauthenticated, Layer: core.LayerKey, Detail: "the API key is not valid"}
	problemSessionForKey = &problem.Problem{
		Code: core.Unauthenticated, Layer: core.LayerKey,
		Detail: "this requires an API key of the tenant (clsk_…), but a user's session was sent: create a key with POST /api/v1/keys/generate",
	}
	problemServiceForKey = &problem.Problem{
		Code: core.Unauthenticated, Layer: core.LayerKey,
		Detail: "this requires an API key of the tenant (clsk_…), but a service account's token was sent: create a key with POST /api/v1/keys/generate",
	}
	problemWrongTenant = &problem.Problem{
		Code: core.WrongTenant, Layer: core.LayerHost,
		Detail: "the API key belongs to a different tenant than the host",
	}
	// ErrNotReady answers requests until the node has joined its cluster.
	ErrNotReady = &problem.Problem{Code: core.NoLeader, Detail: "the node has not joined its cluster yet; nothing was done"}
)

// memo caches what was derived from the Host and key of a connection's last request: most
// clients send the same ones every time.
type memo struct {
	host   []byte // as sent; nil if no tenant's host was seen yet
	tenant core.TenantID

	authorization []byte // as sent
	keyTenant     core.TenantID
	keyHash       [32]byte
	secrets       *secrets.Cluster // that keyHash was computed with; nil if there is none yet
}

// memory returns the connection's memo. HTTP/2 requests get an empty one, since concurrent
// requests could otherwise get each other's key.
func (c *Call) memory() *memo {
	g := guard.Of(c.HTTP.Conn())
	if g == nil || g.Shared {
		return new(memo)
	}
	m, ok := g.Memo.(*memo)
	if !ok {
		m = new(memo)
		g.Memo = m
	}
	return m
}

// vendorsLabel is the vendors' subdomain of the platform's domain.
const vendorsLabel = "vendors"

// site is what a Host refers to. It is the zero value for the platform's own domain.
type site struct {
	tenant  core.TenantID // for a tenant's host
	Vendors bool          // the vendors' host
	Vendor  core.VendorID // for a white-label host, which is also a vendors' host
	// stranger is set if the host does not belong to the platform. Only routes for every host
	// are served there; browsers get a page that says so.
	stranger bool
}

// host returns what the request's Host refers to.
func (c *Call) host() (site, *problem.Problem) {
	host := c.HTTP.Host()
	m := c.memory()
	if m.host != nil && bytes.Equal(host, m.host) {
		return site{tenant: m.tenant}, nil
	}
	at, p := c.siteOf(host)
	if p == nil && at.tenant != "" {
		m.host, m.tenant = append(m.host[:0], host...), at.tenant
	}
	return at, p
}

func (c *Call) siteOf(host []byte) (site, *problem.Problem) {
	name, ok := HostName(host)
	if !ok {
		return site{}, problemNoTenant
	}
	if c.misdirected(name) {
		return site{}, problemMisdirected
	}
	domain := c.URLs.Domain
	if guard.EqualFold(name, domain) {
		return site{}, nil
	}
	cut := len(name) - len(domain) - 1
	if cut < 1 || name[cut] != '.' || !guard.EqualFold(name[cut+1:], domain) {
		return c.whiteLabel(name)
	}
	label := strings.ToLower(string(name[:cut]))
	if label == vendorsLabel {
		return site{Vendors: true}, nil
	}
	tenant := core.TenantID(label)
	if tenant.Validate() != nil {
		return site{}, problemNoTenant
	}
	return site{tenant: tenant}, nil
}

// Serves reports whether a host name is one of the platform's: its own, that of vendors, of a tenant or
// of a vendor with a white-label host. The name must be in lower case, with A-labels.
func (s *Server) Serves(ctx context.Context, name string) bool {
	if name == s.Domain || name == vendorsLabel+"."+s.Domain {
		return true
	}
	if label, within := strings.CutSuffix(name, "."+s.Domain); within {
		tenant := core.TenantID(label)
		if tenant.Validate() != nil {
			return false
		}
		_, err := s.shard.Tenant(ctx, tenant)
		return err == nil
	}
	_, ok := s.hosts.Vendor(ctx, name)
	return ok
}

// misdirected reports whether a client certificate was presented to another host than the request
// is for. Proxies that are trusted may use one connection for the requests of many hosts.
func (c *Call) misdirected(name []byte) bool {
	g, isTLS := c.HTTP.Conn().(*guard.TLSConn)
	if !isTLS {
		return false
	}
	client := g.Client()
	if client.ServerName == "" || len(client.Certificates) == 0 || guard.EqualFold(name, strings.ToLower(client.ServerName)) {
		return false
	}
	return !c.byProxy()
}

// whiteLabel returns the site of a vendor's own host name.
func (c *Call) whiteLabel(name []byte) (site, *problem.Problem) {
	vendor, ok := c.server.hosts.Vendor(c.Context(), strings.ToLower(string(name)))
	if !ok {
		return site{}, problemNoTenant
	}
	return site{Vendors: true, Vendor: vendor}, nil
}

// HostName strips the port and trailing dot from a Host.
func HostName(host []byte) ([]byte, bool) {
	for i, c := range host {
		if c == ':' {
			host = host[:i]
			break
		}
	}
	if len(host) > 0 && host[len(host)-1] == '.' {
		host = host[:len(host)-1]
	}
	return host, len(host) > 0
}

// authenticate checks the key's form and tenant, and collects the facts that the leader bases
// its decision on.
func (c *Call) authenticate() *problem.Problem {
	header := c.HTTP.Request.Header.Peek("Authorization")
	if len(header) == 0 {
		return problemNoKey
	}
	const scheme = "bearer "
	if len(header) <= len(scheme) || !guard.EqualFold(header[:len(scheme)], scheme) {
		return problemNoKey
	}
	hash, p := c.keyHash(header, header[len(scheme):])
	if p != nil {
		return p
	}
	c.Caller = license.Caller{KeyHash: hash, Address: c.Address()}
	if p := c.certificate(); p != nil {
		return p
	}
	return c.facts()
}

// keyHash checks a key's form and tenant and returns its hash. The result is cached only after
// all checks, and reused only for the same header and tenant.
func (c *Call) keyHash(header, text []byte) ([32]byte, *problem.Problem) {
	own := c.Shard.Secrets()
	m := c.memory()
	if own != nil && m.secrets == own && m.keyTenant == c.Tenant && bytes.Equal(header, m.authorization) {
		return m.keyHash, nil
	}
	key := strings.Trim(string(text), " ")
	tenant, err := secrets.ParseAPIKey(key)
	switch {
	case err != nil && secrets.IsServiceToken(key):
		return [32]byte{}, problemServiceForKey
	case err != nil && secrets.IsSessionToken(key):
		return [32]byte{}, problemSessionForKey
	case err != nil:
		if _, notVendors := secrets.ParseVendorKey(key); notVendors == nil {
			return [32]byte{}, problemVendorKey
		}
		return [32]byte{}, problemBadKey
	}
	if tenant != c.Tenant {
		return [32]byte{}, problemWrongTenant
	}
	if own == nil || c.server.Signers.Current() == nil {
		return [32]byte{}, ErrNotReady
	}
	hash := secrets.HashAPIKey(own.KeyHMAC, key)
	m.authorization = append(m.authorization[:0], header...)
	m.keyTenant, m.keyHash, m.secrets = c.Tenant, hash, own
	return hash, nil
}

// facts copies what the client states about itself.
func (c *Call) facts() *problem.Problem {
	c.Caller.Hostname = hostnameFact(c.HTTP.Request.Header.Peek(wire.HeaderHostname))
	for _, f := range [...]struct {
		name string
		into *string
	}{
		{wire.HeaderFingerprint, &c.Caller.Fingerprint},
		{wire.HeaderLibVersion, &c.Caller.LibVersion},
	} {
		value := c.HTTP.Request.Header.Peek(f.name)
		if len(value) > core.MaxHeaderFactLength || !Printable(value) {
			return badHeader(f.name, "must be at most "+strconv.Itoa(core.MaxHeaderFactLength)+" bytes of UTF-8 without control characters")
		}
		*f.into = string(value)
	}
	if binary := c.HTTP.Request.Header.Peek(wire.HeaderBinary); len(binary) > 0 {
		if !core.ValidBinaryHash(binary) {
			return badHeader(wire.HeaderBinary, problem.Words[core.WhyNotAFileHash])
		}
		c.Caller.Binary = string(binary)
	}
	// Few requests need these two, so handlers read them from the request.
	if machine := c.HTTP.Request.Header.Peek(wire.HeaderMachine); len(machine) > 0 && !core.ValidBinaryHash(machine) {
		return badHeader(wire.HeaderMachine, problem.Words[core.WhyNotAFileHash])
	}
	if key := c.HTTP.Request.Header.Peek(wire.HeaderAgentKey); len(key) > 0 && !core.ValidPublicKey(string(key)) {
		return badHeader(wire.HeaderAgentKey, "must be an Ed25519 public key in base64url")
	}
	return nil
}

func badHeader(name, detail string) *problem.Problem {
	return &problem.Problem{Code: core.InvalidField, Detail: "a header is not valid", Invalid: []body.FieldError{{Header: name, Detail: detail}}}
}

// whichHostname says which name a key was refused for, so that an administrator can add it.
func (c *Call) whichHostname() string {
	if c.Caller.Hostname == "" {
		return "the API key is restricted to certain hostnames, and the request has no " + wire.HeaderHostname
	}
	return "the API key can't be used from the hostname " + strconv.Quote(c.Caller.Hostname) + " (" + wire.HeaderHostname + "). An administrator can add it to the key"
}

// hostnameFact returns the name that a machine gives itself. Nothing in it is a reason to refuse a
// seat: it is read as Latin-1, as HTTP libraries send it, unless it is UTF-8; control characters
// are left out, and what is too long is cut.
func hostnameFact(sent []byte) string {
	if len(sent) <= core.MaxHeaderFactLength && Printable(sent) && !slices.ContainsFunc(sent, func(c byte) bool { return c >= utf8.RuneSelf }) {
		return string(sent)
	}
	name := string(sent)
	if !utf8.Valid(sent) {
		letters := make([]rune, len(sent))
		for i, c := range sent {
			letters[i] = rune(c)
		}
		name = string(letters)
	}
	name = body.TidyText(strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return -1
		}
		return r
	}, name))
	for len(name) > core.MaxHeaderFactLength {
		_, size := utf8.DecodeLastRuneInString(name)
		name = name[:len(name)-size]
	}
	return name
}

// Printable reports whether b is UTF-8 without control characters.
func Printable(b []byte) bool {
	for _, c := range b {
		if c < ' ' || c == 0x7f {
			return false
		}
	}
	return utf8.Valid(b)
}

// ForgetHosts has this node look up the white-label hosts anew.
func (c *Call) ForgetHosts() { c.server.hosts.Forget() }

// OnApex reports whether the Host is the platform's own domain.
func (c *Call) onApex() bool {
	name, ok := HostName(c.HTTP.Host())
	return ok && guard.EqualFold(name, c.URLs.Domain)
}

// Access returns who asks, and when, as queries want to know it.
func (c *Call) Access() license.Access {
	return license.Access{Caller: c.Caller, ByKey: c.User == nil, NowMillis: c.Shard.Now().UnixMilli()}
}

// May reports whether the caller may do something, on a route that only users and vendors' keys reach.
func (c *Call) May(a core.Action) bool {
	if c.User == nil {
		return core.VendorKeyMay(a) && !c.Key.Scopes.Withholds(a)
	}
	return c.User.May(a) && (a != core.ActOwnAccount || !c.User.Service)
}
