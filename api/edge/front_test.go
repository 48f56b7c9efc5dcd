package edge

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestWhoAsksByAddress(t *testing.T) {
	c := tenantsCall()
	for host, want := range map[string]bool{"": true, "10.0.0.10:80": true, "10.0.0.9": true, "[::1]:80": true, "n1.example": false, "n1-": false} {
		c.HTTP.Request.Reset()
		c.HTTP.Request.SetHost(host)
		require.Equal(t, want, c.byAddress(), host)
	}
}
