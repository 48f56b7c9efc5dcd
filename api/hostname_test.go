package api

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// TestHostnamesCostNoSeat: a name that only informs is taken as well as it can be.
func TestHostnamesCostNoSeat(t *testing.T) {
	p := apitest.NewPool(t, 20, 0)
	for sent, shown := range map[string]string{
		"M\xdcLLER-PC":              "MÜLLER-PC", // as Python sends it
		"MÜLLER-PC":                 "MÜLLER-PC",
		"Mu\u0308ller":              "Müller", // as a Mac has it
		"Anna's MacBook":            "Anna's MacBook",
		"株-1":                       "株-1",
		"a\tb":                      "ab",
		strings.Repeat("h", 300):    strings.Repeat("h", 256),
		strings.Repeat("\xfc", 200): strings.Repeat("ü", 128),
	} {
		lease := p.Checkout("u", apitest.Header{wire.HeaderHostname, sent}).Wants(t, 201, "").Text("lease_id")
		for _, item := range p.Do("GET", "/api/v1/leases?consistency=linearizable", "").Wants(t, 200, "").Body["items"].([]any) {
			if item := item.(map[string]any); item["lease_id"] == lease {
				require.Equal(t, shown, item["hostname"])
			}
		}
	}
}
