package tenant_test

import (
	"testing"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestEachCapWarnsByItself: of uses and of money, of a license and of a key, and only of its own currency.
func TestEachCapWarnsByItself(t *testing.T) {
	o := newOffice(t, "acme")
	o.provide(floating("cad", 100, 0), floating("cam", 100, 0))
	o.subscribe(core.EventOverageWarning)
	o.rule(license.Rules{Caps: []license.Cap{
		{LicenseID: "lic-cam", MaxUses: 4, MaxMinor: -1},
		{LicenseID: "lic-cad", MaxUses: 5, MaxMinor: 4000_00},
		{KeyID: "k1", MaxUses: 8, MaxMinor: 2000_00, Currency: "USD"},
	}})
	o.seat("cad", "alice", 4)
	const about = `{"tenant_id":"acme", "license_id":"lic-cad", "vendor_id":"vector", "product_id":"cad", "product_name":"CAD", "period":"2026-11", `
	o.requireSent(
		"overage.warning", about+`"meter":"uses", "percent":80, "used":4, "limit":5}`,
		"overage.warning", about+`"meter":"cost", "percent":50, "used":2000, "limit":4000, "currency":"EUR"}`,
		"overage.warning", about+`"key_id":"k1", "meter":"uses", "percent":50, "used":4, "limit":8}`)
}
