// Package apinode gives the tests of api's packages a whole API. Their TestMain calls it from the external test package.
package apinode

import (
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/cloudlicenses/cloudlicenses/api"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// Main runs a package's tests beside apitest.Live.
func Main(m *testing.M) { apitest.Main(m, assemble) }

func assemble(cfg apitest.Config) *apitest.Server {
	s := api.New(api.Config{
		Shard: cfg.Shard, Node: cfg.Node, NodeID: cfg.NodeID, Domain: cfg.Domain, Scheme: cfg.Scheme, Port: cfg.Port,
		TrustedProxies: cfg.TrustedProxies, ProxyClientCerts: cfg.ProxyClientCerts, ClientCAs: cfg.ClientCAs,
		IdleTimeout: cfg.IdleTimeout, MaxAnonymous: cfg.MaxAnonymous, MaxAnonymousPerClient: cfg.MaxAnonymousPerClient, Places: cfg.Places,
		Logger: cfg.Logger, Tracer: cfg.Tracer, Sampler: cfg.Sampler, Metrics: cfg.Metrics, Portal: cfg.Portal, Legal: cfg.Legal, NoSignUps: cfg.NoSignUps,
		Resolver: cfg.Resolver, DeletionGrace: cfg.DeletionGrace, Webhooks: cfg.Webhooks, Providers: cfg.Providers, Operators: cfg.Operators,
		DevDNS: cfg.DevDNS, OneProcess: cfg.OneProcess, NoMail: cfg.NoMail, Warnings: cfg.Warnings, About: cfg.About, DataDir: cfg.DataDir,
	})
	return &apitest.Server{
		Config: cfg, Serve: s.Serve, ServeAdmin: s.Admin.Serve, Shutdown: s.Shutdown, TLS: s.TLS,
		TenantURL: s.TenantURL, BaseURL: s.BaseURL, VendorsURL: s.VendorsURL,
		AnswerNode: s.Admin.AnswerNode, Handle: s.Handle, Admin: s.Admin, Routes: routes(),
		Parts: []any{s, s.Server, s.Admin, s.Seats, s.Account, s.Tenants, s.Vendors, s.Public, s.Signers, s.TenantsOpenID, s.OperatorsOpenID},
	}
}

var routes = sync.OnceValue(func() (all []*regexp.Regexp) {
	for _, r := range api.New(api.Config{}).Routes() {
		all = append(all, regexp.MustCompile("^"+r.Method+" "+strings.ReplaceAll(regexp.QuoteMeta(r.Path), `\{id\}`, "[^/]+")+"$"))
	}
	return all
})
