package cloudlicenses_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	cl "github.com/cloudlicenses/cloudlicenses"
)

func TestAlertRules(t *testing.T) {
	require.Equal(t, []cl.AlertRule{
		"new_source", "unusual_rate", "off_hours", "lock_out", "new_login", "overage", "license_ends", "seats_refused", "seat_wanted", "vendor_waits",
	}, cl.AlertRules)
	for _, rule := range cl.AlertRules {
		require.True(t, rule.Valid(), rule)
		require.Equal(t, rule == "seat_wanted" || rule == "vendor_waits", rule.IsRequest(), rule)
	}
	require.False(t, cl.AlertRule("").Valid())
}

// TestNumberedIDs checks that alerts and fingerprints have exactly one name each.
func TestNumberedIDs(t *testing.T) {
	alert, ok := cl.ParseAlertID("alert-10")
	require.True(t, ok)
	require.Equal(t, cl.AlertID(10), alert)
	fingerprint, ok := cl.ParseFingerprintID("fp-1")
	require.True(t, ok)
	require.Equal(t, cl.FingerprintID(1), fingerprint)
	for _, number := range []string{"", "0", "01", "+1", "-1", "1 ", "18446744073709551616"} {
		_, isAlert := cl.ParseAlertID("alert-" + number)
		_, isFingerprint := cl.ParseFingerprintID("fp-" + number)
		require.False(t, isAlert || isFingerprint, "%q", number)
	}
	for _, text := range []string{"1", "lease-1"} {
		_, isAlert := cl.ParseAlertID(text)
		_, isFingerprint := cl.ParseFingerprintID(text)
		require.False(t, isAlert || isFingerprint, text)
	}
}
