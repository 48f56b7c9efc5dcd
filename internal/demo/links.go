package demo

import (
	"crypto/rand"
	"crypto/subtle"
	"html/template"
	"net"
	"net/http"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
)

// Links are URLs that log a browser in to the portals.
type Links struct{ Customer, Vendor, Operator string }

const (
	pathEnter   = "/enter/"
	pathWebhook = "/demo-webhook"
)

// operatorPage hands the admin token to the operators' portal, which keeps it as portal/web/src/api/client.ts says.
var operatorPage = template.Must(template.New("").Parse(`<!doctype html>
<title>cloudlicenses</title>
<script>sessionStorage.setItem('cloudlicenses.operator', {{.}}); location.replace('/');</script>
`))

// Serve serves the links on a loopback listener of their own, so that no node has a way in without credentials.
//
// A link has a secret that lasts as long as the process, which other web pages can't guess. A host that is not a link's,
// as after DNS rebinding, gets nothing. Cookies count for all ports of a host, so those that a link sets reach the portal.
// The operator's token stays with its origin, so the listener serves the admin address as well.
func (d *Demo) Serve(ln net.Listener) Links {
	own, domain, path := ln.Addr().String(), d.Node.Config().Domain, pathEnter+rand.Text()
	_, port, _ := net.SplitHostPort(own) // a listener's address has one
	customer, vendor := net.JoinHostPort(firstCustomer+"."+domain, port), net.JoinHostPort("vendors."+domain, port)
	d.hook = "http://" + own + pathWebhook
	d.links = &http.Server{ReadHeaderTimeout: core.HeaderTimeout, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Host == own && !strings.HasPrefix(r.URL.Path, pathEnter) {
			if r.URL.Path != pathWebhook {
				d.Node.API.Admin.ServeHTTP(w, r)
			}
			return
		}
		w.Header().Set("Cache-Control", "no-store")
		w.Header().Set("Referrer-Policy", "no-referrer")
		w.Header().Set("X-Frame-Options", "DENY")
		switch valid := r.Method == http.MethodGet && subtle.ConstantTimeCompare([]byte(r.URL.Path), []byte(path)) == 1; {
		case valid && r.Host == customer:
			enter(w, r, d.asCustomer(r.Context(), firstCustomer), d.Node.API.TenantURL(platform.DemoTenant))
		case valid && r.Host == vendor:
			enter(w, r, d.asVendorOwner(r.Context()), d.Node.API.VendorsURL())
		case valid && r.Host == own:
			_ = operatorPage.Execute(w, d.Node.Shard.Secrets().AdminToken) // fails only if the browser has gone
		default:
			http.Error(w, "This link is not valid. Use one that dev has printed since its last start.", http.StatusNotFound)
		}
	})}
	go func() { _ = d.links.Serve(ln) }() // until Close
	return Links{Customer: "http://" + customer + path, Vendor: "http://" + vendor + path, Operator: "http://" + own + path}
}

// enter sends a browser to a portal with the cookies of a login. If that was refused, as after a second factor has
// been set up, the portal asks for one.
func enter(w http.ResponseWriter, r *http.Request, login *session, portal string) {
	for _, cookie := range login.cookies {
		http.SetCookie(w, cookie)
	}
	http.Redirect(w, r, portal+"/", http.StatusSeeOther)
}
