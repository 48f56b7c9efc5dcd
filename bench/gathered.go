//go:build linux

package bench

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/bench/load"
	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// schemeGathered ends the schemes in which what callers want at the same time is sent together.
const schemeGathered = "gathered"

func isGathered(scheme string) bool { return strings.HasSuffix(scheme, schemeGathered) }

// gathered returns the same cluster for callers that share a Go client.
func (s *subject) gathered() (*subject, error) {
	t, ok := s.target.(*httpTarget)
	if !ok {
		return nil, errors.New("only a cluster has the Go client")
	}
	shared := *s
	target := t.copyWith(0)
	shared.target, shared.plan.gathered = target, true
	return &shared, target.shareClients("")
}

// shareClients makes the callers of each tenant share a Go client, as the goroutines of a program do. rootKey may be empty.
func (t *httpTarget) shareClients(rootKey string) error {
	scheme := "http://"
	if t.tls != nil {
		scheme = "https://"
	}
	t.products = make([]string, t.perTenant)
	for i := range t.products {
		t.products[i] = fmt.Sprintf("%s-%04d", t.product, i)
	}
	for i, tenant := range t.tenants {
		addr, leaders := t.addrs[0], []string(nil) // those that the client may turn to
		if t.place != nil {
			addr, leaders = t.leader(i), t.addrs
		}
		dial := func(ctx context.Context, network, to string) (net.Conn, error) {
			if !slices.Contains(leaders, to) {
				to = addr
			}
			return (&net.Dialer{Timeout: dialTimeout}).DialContext(ctx, network, to)
		}
		options := licenseclient.Options{
			ServerURL: scheme + tenant.ID + "." + t.domain, APIKey: tenant.Key, LeaseDir: os.DevNull,
			HTTPClient: &http.Client{Transport: &http.Transport{DialContext: dial, TLSClientConfig: t.tls}},
		}
		if rootKey != "" {
			options.RootKey, options.VendorID, options.SignedBatches = rootKey, string(core.OperatorVendor), true
		}
		client, err := licenseclient.New(options)
		if err != nil {
			return err
		}
		t.clients = append(t.clients, client)
	}
	return nil
}

// rootKey returns the one that the cluster publishes.
func (t *httpTarget) rootKey() (string, error) {
	c := newConn(t.addrs[0], t.tls)
	defer c.close()
	c.out = fmt.Appendf(c.out[:0], "GET /.well-known/jwks.json HTTP/1.1\r\nHost: %s\r\n\r\n", t.domain)
	r, err := c.roundTrip()
	var keys struct {
		Root string `json:"root_key"`
	}
	if err == nil && (json.Unmarshal(r.body, &keys) != nil || keys.Root == "") {
		err = errors.New("the cluster publishes no root key")
	}
	return keys.Root, err
}

// gatheredCaller is a goroutine of a program with the Go client.
type gatheredCaller struct {
	target *httpTarget
	ctx    context.Context
	user   string
	lease  *licenseclient.Lease // nil: none is held
}

// Checkout implements load.Caller.
func (c *gatheredCaller) Checkout(pool int) error {
	t := c.target
	lease, err := t.clients[pool/t.perTenant].Checkout(c.ctx, licenseclient.CheckoutRequest{
		ProductID: t.products[pool%t.perTenant], User: c.user,
	})
	if errors.Is(err, licenseclient.ErrLicenseUnavailable) {
		return load.ErrRefused
	}
	c.lease = lease
	return err
}

// Return implements load.Caller.
func (c *gatheredCaller) Return() error {
	err := c.lease.Return(c.ctx)
	if err == nil {
		c.lease = nil
	}
	return err
}

// Close implements load.Caller.
func (c *gatheredCaller) Close() error {
	if c.lease == nil {
		return nil
	}
	return c.Return()
}
