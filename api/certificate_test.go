package api

import (
	"net/netip"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// TestCertificatesOfProxies: a certificate that a proxy itself presents is no client's where proxies pass
// those on.
func TestCertificatesOfProxies(t *testing.T) {
	p := apitest.NewPool(t, 50, 0)
	root := apitest.NewTestCA(t, "Acme Root", nil, nil)
	key, _ := p.Generate(p.Trusting(root), `,"require_mtls":true`)
	host, own, client := string(p.Tenant)+".localhost", root.Client("proxy", nil), root.Client("ws-042", nil)
	for passed, want := range map[bool]string{true: "client_certificate_required", false: ""} {
		address, _, roots := edgeWithTLS(t, apitest.Config{ProxyClientCerts: passed, TrustedProxies: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}})
		proxy := apitest.MachineOf(t, host, roots, false, &own)
		require.Equal(t, want, apitest.CheckoutBy(t, proxy, address, host, key).Code)
		require.Equal(t, 201, apitest.CheckoutBy(t, proxy, address, host, key, apitest.Header{apitest.ClientCertField, apitest.ByteSequence(client.Leaf)}).Status)
	}
}
