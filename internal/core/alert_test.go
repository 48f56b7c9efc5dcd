package core_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestAlertRules(t *testing.T) {
	require.Equal(t, []core.AlertRule{
		"new_source", "unusual_rate", "off_hours", "lock_out", "new_login", "overage", "license_ends", "seats_refused", "seat_wanted", "vendor_waits",
	}, core.AlertRules)
	for _, rule := range core.AlertRules {
		require.True(t, rule.Valid(), rule)
		require.Equal(t, rule == "seat_wanted" || rule == "vendor_waits", rule.IsRequest(), rule)
	}
	require.False(t, core.AlertRule("").Valid())
}

// TestNumberedIDs checks that alerts and fingerprints have exactly one name each.
func TestNumberedIDs(t *testing.T) {
	alert, ok := core.ParseAlertID("alert-10")
	require.True(t, ok)
	require.Equal(t, core.AlertID(10), alert)
	fingerprint, ok := core.ParseFingerprintID("fp-1")
	require.True(t, ok)
	require.Equal(t, core.FingerprintID(1), fingerprint)
	for _, number := range []string{"", "0", "01", "+1", "-1", "1 ", "18446744073709551616"} {
		_, isAlert := core.ParseAlertID("alert-" + number)
		_, isFingerprint := core.ParseFingerprintID("fp-" + number)
		require.False(t, isAlert || isFingerprint, "%q", number)
	}
	for _, text := range []string{"1", "lease-1"} {
		_, isAlert := core.ParseAlertID(text)
		_, isFingerprint := core.ParseFingerprintID(text)
		require.False(t, isAlert || isFingerprint, text)
	}
}
