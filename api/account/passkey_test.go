package account

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest/edgetest"
)

// TestPasskeysBelongToAHostWithoutItsPort, while their origin has it.
func TestPasskeysBelongToAHostWithoutItsPort(t *testing.T) {
	c := edgetest.TenantsCall()
	c.HTTP.Request.Header.SetHost("ACME.example.com:8443")
	require.Equal(t, accounts.Place{Host: "acme.example.com", Origin: "https://acme.example.com:8443"}, browserAt(c))
}
