package openid

import (
	"crypto/x509"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// TestProvidersAreBounded: a node remembers so many, and no more.
func TestProvidersAreBounded(t *testing.T) {
	p := NewProviders(notify.WebhookConfig{})
	for n := range core.MaxSSOProviders + 10 {
		issuer := fmt.Sprint("https://id", n, ".example")
		require.Same(t, p.Of(issuer), p.Of(issuer))
	}
	require.Len(t, p.known, core.MaxSSOProviders)
}

// TestProviderErrorsAreShort: anybody may have a provider asked, and what came of it
// is logged.
func TestProviderErrorsAreShort(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusInternalServerError)
		_, _ = io.WriteString(w, strings.Repeat("x", core.MaxSSOReply/2))
	}))
	defer server.Close()
	cfg := apitest.TestProviders()
	cfg.RootCAs = x509.NewCertPool()
	cfg.RootCAs.AddCert(server.Certificate())
	_, err := NewProviders(cfg).Of(server.URL).Begin(t.Context(), &Client{}, new(accounts.PendingSSO), "")
	require.ErrorIs(t, err, ErrProvider)
	require.Contains(t, err.Error(), "500")
	require.Less(t, len(err.Error()), 600)
}
