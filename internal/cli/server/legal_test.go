package server

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/portal"
)

func TestLegalLinks(t *testing.T) {
	require.NoError(t, checkLegal(portal.Legal{}))
	require.NoError(t, checkLegal(portal.Legal{Contact: "mailto:a@example.com?subject=Hi", Terms: "https://example.com/a?b#c", Imprint: "http://intranet"}))
	for _, bad := range []string{"example.com/terms", "/terms", "javascript:alert(1)", "https://", "https://a:b@example.com", "a@example.com", "mailto:"} {
		err := checkLegal(portal.Legal{Contact: bad, Terms: bad, Privacy: bad, Imprint: bad})
		for _, flag := range []string{"--contact-url", "--terms-url", "--privacy-url", "--imprint-url"} {
			require.ErrorContains(t, err, flag, bad)
		}
	}
}
