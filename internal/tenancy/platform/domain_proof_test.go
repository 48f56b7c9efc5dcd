package platform

import (
	"net"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/dnstxt"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// If DNS gives no answer, the record may still exist, so the caller may retry. A missing
// record is an answer, and so is a record with another token.
func TestProofTellsNoFromMaybe(t *testing.T) {
	t.Parallel()
	dns, err := dnstxt.Listen("127.0.0.1:0")
	require.NoError(t, err)
	defer dns.Close()
	pending := func(err error) {
		t.Helper()
		require.Equal(t, &shard.Refusal{Code: core.VerificationPending, Detail: core.WhyRecordMissing.Text("_cloudlicenses.example.test")}, err)
	}
	name := verificationLabel + "example.test"
	pending(proved(t.Context(), dns.Addr(), "example.test", "right"))
	require.NoError(t, dns.Set(name, VerificationPrefix+"other", "right"))
	pending(proved(t.Context(), dns.Addr(), "example.test", "right"))
	require.NoError(t, dns.Set(name, VerificationPrefix+"other", VerificationPrefix+"right"))
	require.NoError(t, proved(t.Context(), dns.Addr(), "example.test", "right"))

	silent, err := net.ListenPacket("udp", "127.0.0.1:0") // receives, but never answers
	require.NoError(t, err)
	defer silent.Close()
	require.ErrorIs(t, proved(t.Context(), silent.LocalAddr().String(), "example.test", "right"), ErrResolver)
}
