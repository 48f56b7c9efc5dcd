package delivery

import (
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	txn.Handle(&Part, license.OpTellVendor, (*Txn).applyTellVendor)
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
func (t *Txn) applyTellVendor(p *license.TellVendor) (*license.Ack, error) {
	vendor, isVendor := t.Name.Vendor()
	if !isVendor {
		return txn.Ack(core.InvalidField, core.WhyVendorsOnly.Text()), nil
	}
	before := t.Endpoints.told
	for i := range p.Events {
		e := &p.Events[i]
		if e.Sequence <= t.Endpoints.told {
			continue
		}
		t.Endpoints.told = e.Sequence
		t.Publish(e.Kind, &vendorEventData{
			VendorID: vendor, TenantID: e.TenantID, CRMAccount: e.CRMAccount, LicenseID: e.LicenseID, ProductID: e.ProductID,
			OccurredAt: time.UnixMilli(e.AtMillis).UTC().Format(time.RFC3339),
		}, 0)
	}
	if t.Endpoints.told != before {
		t.Put(layout.Key4(layout.PrefixTold, t.Number), &toldRecord{t.Endpoints.told})
	}
	return txn.Ack(core.OK, ""), nil
}

// LoadTold loads a record of layout.PrefixTold.
func (v View) LoadTold(_, value []byte) error {
	var r toldRecord
	if err := txn.Decode(&r, value); err != nil {
		return err
	}
	v.Endpoints.told = r.Sequence
	return nil
}

// kindInvoice is the kind of an invoice's delivery.
const kindInvoice = "invoice.issued"

// SendInvoice adds an invoice to the outbox.
func (t *Txn) SendInvoice(message *license.InvoiceMessage) {
	e := t.Endpoints.invoices
	if e == nil {
		e = &endpoint{Endpoint: license.Endpoint{ID: license.InvoiceEndpoint, CreatedMillis: t.Now}}
		t.Endpoints.invoices = e
	}
	e.Deliveries = max(e.Deliveries, t.Era) + 1
	t.enqueue(e, &license.Outgoing{
		TenantID: t.Name, Kind: kindInvoice, AtMillis: t.Now, EndpointID: license.InvoiceEndpoint, Number: e.Deliveries, Payload: txn.JSON(message),
	})
}

// EnableInvoices enables the endpoint for invoices again, and forgets its failures.
func (t *Txn) EnableInvoices() {
	if e := t.Endpoints.invoices; e != nil {
		e.Endpoint.Disabled, e.Endpoint.Failures = "", 0
		t.storeEndpoint(e)
	}
}

// InvoiceEndpoint returns what is to be stored of the endpoint for invoices; zero: there is none yet.
func (t *Endpoints) InvoiceEndpoint() EndpointRecord {
	if t.invoices == nil {
		return EndpointRecord{}
	}
	return t.invoices.EndpointRecord
}

// LoadInvoiceEndpoint is the reverse of InvoiceEndpoint.
func (t *Endpoints) LoadInvoiceEndpoint(r *EndpointRecord) {
	if r.Endpoint.ID != "" {
		t.invoices = &endpoint{EndpointRecord: *r}
	}
}

// HashVendor adds what only a vendor's account has to a hash.
func (t *Endpoints) HashVendor(h *txn.Hasher) {
	h.Number(t.told)
	if t.invoices != nil {
		h.Add(&t.invoices.EndpointRecord)
	}
}
