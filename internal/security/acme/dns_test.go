package acme

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/libdns/libdns"
	"github.com/miekg/dns"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/acmetest"
)

func TestParseTSIGKey(t *testing.T) {
	for _, text := range []string{acmetest.TSIGKey, `key acme. { secret b3VyIGtleSBmb3IgdGVzdHMgb25seSwgMzIgYnl0ZXM=; algorithm "HMAC-SHA256"; }`} {
		key, err := ParseTSIGKey(text)
		require.NoError(t, err, text)
		require.Equal(t, TSIGKey{Name: "acme.", Algorithm: "hmac-sha256.", Secret: "b3VyIGtleSBmb3IgdGVzdHMgb25seSwgMzIgYnl0ZXM="}, key)
	}
	for _, text := range []string{
		"", "c2VjcmV0", `key "acme" { algorithm hmac-sha256; };`, `key "acme" { secret "c2VjcmV0"; };`,
		`key "acme" { algorithm rot13; secret "c2VjcmV0"; };`, `key "acme" { algorithm hmac-sha256; secret "%%%"; };`,
	} {
		_, err := ParseTSIGKey(text)
		require.ErrorIs(t, err, ErrTSIGKey, text)
	}
}

// TestRefusedUpdates: the name server's answer reaches the log.
func TestRefusedUpdates(t *testing.T) {
	server := acmetest.NewDNS(t, "example.test")
	key, err := ParseTSIGKey(acmetest.TSIGKey)
	require.NoError(t, err)
	records := []libdns.Record{libdns.TXT{Name: "_acme-challenge", Text: "x", TTL: time.Minute}, libdns.TXT{Name: "_acme-challenge", Text: "y"}}
	d := &DNS{Server: server.Addr, Key: key}
	_, err = d.AppendRecords(t.Context(), "example.test.", records)
	require.NoError(t, err)
	reply, err := dns.Exchange(new(dns.Msg).SetQuestion("_acme-challenge.example.test.", dns.TypeTXT), server.Addr)
	require.NoError(t, err)
	require.Equal(t, "[_acme-challenge.example.test.\t60\tIN\tTXT\t\"x\" _acme-challenge.example.test.\t0\tIN\tTXT\t\"y\"]", fmt.Sprint(reply.Answer))
	_, err = d.AppendRecords(t.Context(), "example.test.", []libdns.Record{libdns.CNAME{Name: "www", Target: "other.test."}})
	require.ErrorContains(t, err, "a record of type CNAME")
	_, err = d.AppendRecords(t.Context(), "other.test.", records)
	require.ErrorContains(t, err, "update of zone other.test at "+server.Addr+": NOTZONE")
	stopped, stop := context.WithCancel(t.Context())
	stop()
	_, err = d.DeleteRecords(stopped, "example.test.", records)
	require.ErrorIs(t, err, context.Canceled)
	d.Key.Secret = "b3RoZXI="
	_, err = d.DeleteRecords(t.Context(), "example.test.", records)
	require.Error(t, err)
	now, _ := server.Texts()
	require.Equal(t, 2, now)
	d.Key = key
	_, err = d.DeleteRecords(t.Context(), "example.test.", records)
	require.NoError(t, err)
	now, _ = server.Texts()
	require.Zero(t, now)
}
