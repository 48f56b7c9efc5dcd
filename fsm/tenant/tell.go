package tenant

import (
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	handle(license.OpTellVendor, (*Machine).applyTellVendor)
}

// vendorEventData is the payload of an event for a vendor. It contains ids but no personal
// data.
type vendorEventData struct {
	VendorID   core.VendorID  `json:"vendor_id"`
	TenantID   core.TenantID  `json:"tenant_id"`
	CRMAccount string         `json:"crm_account_id,omitempty"`
	LicenseID  core.LicenseID `json:"license_id,omitempty"`
	ProductID  core.ProductID `json:"product_id,omitempty"`
	OccurredAt string         `json:"occurred_at"`
}

// applyTellVendor adds each event to the outbox once: events are numbered and arrive in order.
func (m *Machine) applyTellVendor(t *tenant, p *license.TellVendor) (*license.Ack, error) {
	vendor, isVendor := t.name.Vendor()
	if !isVendor {
		return m.acked(core.InvalidField, core.WhyVendorsOnly.Text()), nil
	}
	before := t.vendor.told
	for i := range p.Events {
		e := &p.Events[i]
		if e.Sequence <= t.vendor.told {
			continue
		}
		t.vendor.told = e.Sequence
		m.emit(t, e.Kind, &vendorEventData{
			VendorID: vendor, TenantID: e.TenantID, CRMAccount: e.CRMAccount, LicenseID: e.LicenseID, ProductID: e.ProductID,
			OccurredAt: time.UnixMilli(e.AtMillis).UTC().Format(time.RFC3339),
		})
	}
	if t.vendor.told != before {
		m.put(key4(prefixTold, t.number), &toldRecord{t.vendor.told})
	}
	return m.acked(core.OK, ""), nil
}

func (l *loader) told(key, value []byte) error {
	t, _, err := l.keyNumbers(key, 5)
	if err != nil {
		return err
	}
	var r toldRecord
	if err := decode(&r, value); err != nil {
		return err
	}
	t.vendor.told = r.Sequence
	return nil
}
