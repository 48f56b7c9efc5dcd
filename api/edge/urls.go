package edge

import (
	"strconv"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// URLs makes the platform's URLs, as replies and tokens have them.
type URLs struct {
	Scheme     string
	Domain     string // lower case, no port
	portSuffix string // ":8080", or empty
	Problems   problem.URLs
}

func newURLs(scheme, domain string, port int) *URLs {
	u := &URLs{Scheme: scheme, Domain: strings.ToLower(strings.TrimSuffix(domain, "."))}
	if port != 0 {
		u.portSuffix = ":" + strconv.Itoa(port)
	}
	u.Problems = problem.URLs{Prefix: u.BaseURL() + "/problems/", Tenant: u.TenantURL("{tenant}")}
	return u
}

// BaseURL returns the base URL of the platform itself.
func (u *URLs) BaseURL() string { return u.Scheme + "://" + u.Domain + u.portSuffix }

// TenantURL returns the base URL of a tenant.
func (u *URLs) TenantURL(tenant core.TenantID) string {
	return u.Scheme + "://" + string(tenant) + "." + u.Domain + u.portSuffix
}

// VendorsURL returns the base URL of the vendors' host.
func (u *URLs) VendorsURL() string {
	return u.Scheme + "://" + vendorsLabel + "." + u.Domain + u.portSuffix
}

// Secure reports whether clients come by HTTPS.
func (u *URLs) Secure() bool { return u.Scheme == "https" }

// CookieName returns the name of the session's cookie.
func (u *URLs) CookieName() string {
	if u.Secure() {
		return cookieSecure
	}
	return cookiePlain
}

// OwnHost reports whether a host is the platform's domain or a subdomain of it.
func (u *URLs) OwnHost(host string) bool {
	return host == u.Domain || strings.HasSuffix(host, "."+u.Domain)
}
