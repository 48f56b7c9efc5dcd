package core

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDeliveryIDs(t *testing.T) {
	id := FormatDeliveryID("wh-0192-ab", 42)
	if endpoint, number, ok := ParseDeliveryID(id); id != "wh-0192-ab-42" || endpoint != "wh-0192-ab" || number != 42 || !ok {
		t.Fatal(id, endpoint, number, ok)
	}
	_, _, ok := ParseDeliveryID("w-1")
	require.True(t, ok)
	for _, bad := range []string{"", "-", "-1", "wh", "wh-", "wh-0", "wh-01", "wh-+1", "wh-1x", "wh-18446744073709551616"} {
		if _, _, ok := ParseDeliveryID(bad); ok {
			t.Error(bad)
		}
	}
}

func TestEventKinds(t *testing.T) {
	require.ElementsMatch(t, []EventKind{
		"license.provisioned", "license.amended", "license.suspended", "license.resumed", "license.revoked", "license.expired", "license.renewed", "license.refused",
		"user.created", "user.removed", "overage.warning", "invoice.issued", "invoice.voided", "customer.linked", "customer.blocked",
		"alert.raised", "alert.acknowledged", "alert.resolved", "audit.head", "webhook.test",
	}, EventKinds)
	for _, kind := range EventKinds {
		if !kind.Valid() || kind.OfAlert() != strings.HasPrefix(string(kind), "alert.") {
			t.Error(kind)
		}
	}
	if EventKind("license").Valid() || EventKind("").Valid() {
		t.Error("an unknown kind is valid")
	}
}
