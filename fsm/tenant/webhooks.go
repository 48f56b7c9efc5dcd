package tenant

import (
	"fmt"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	handle(license.OpPutEndpoint, (*Machine).applyPutEndpoint)
	handle(license.OpUpdateEndpoint, (*Machine).applyUpdateEndpoint)
	handle(license.OpRemoveEndpoint, (*Machine).applyRemoveEndpoint)
	handle(license.OpRotateEndpoint, (*Machine).applyRotateEndpoint)
	handle(license.OpTestEndpoint, (*Machine).applyTestEndpoint)
}

// Actions in audit records about webhooks. User is the endpoint's id.
const (
	actionHookCreate = "webhook.create"
	actionHookUpdate = "webhook.update"
	actionHookRemove = "webhook.remove"
	actionHookRotate = "webhook.rotate"
	actionHookReplay = "webhook.replay"
	actionHookTest   = "webhook.test"
)

// endpoint is a webhook endpoint of an account.
type endpoint struct {
	endpointRecord
	number uint32 // its key; unused for invoices
}

// ofInvoices reports whether it is where a vendor's invoices go. That endpoint is set up and kept
// with the vendor's invoicing (book), apart from those that users add.
func (e *endpoint) ofInvoices() bool { return e.Endpoint.ID == license.InvoiceEndpoint }

// wants reports whether the endpoint is enabled and subscribes to events of this kind. Slack and
// PagerDuty are told of alerts alone.
func (e *endpoint) wants(kind core.EventKind) bool {
	switch e.Endpoint.Format {
	case core.FormatStandard:
	case core.FormatSlack:
		return e.Endpoint.Disabled == "" && kind == core.EventAlertRaised
	case core.FormatPagerDuty:
		return e.Endpoint.Disabled == "" && kind.OfAlert()
	}
	return e.Endpoint.Disabled == "" && (len(e.Endpoint.Kinds) == 0 || slices.Contains(e.Endpoint.Kinds, kind))
}

func (t *tenant) nextEndpoint() uint32 {
	if n := len(t.hooks); n > 0 {
		return t.hooks[n-1].number + 1
	}
	return 1
}

// endpoint finds an endpoint by id. An account has only a few.
func (t *tenant) endpoint(id core.EndpointID) *endpoint {
	if id == license.InvoiceEndpoint {
		return t.vendor.book.endpoint
	}
	for _, e := range t.hooks {
		if e.Endpoint.ID == id {
			return e
		}
	}
	return nil
}

func (m *Machine) storeEndpoint(t *tenant, e *endpoint) {
	if e.ofInvoices() {
		m.storeBook(t)
		return
	}
	m.keyBytes = key44(m.keyBytes, prefixEndpoint, t.number, e.number)
	m.put(m.keyBytes, &e.endpointRecord)
}

func (e *endpoint) result() *license.EndpointResult {
	return &license.EndpointResult{Endpoint: e.Endpoint}
}

func refusedEndpoint(code core.Code, detail string) *license.EndpointResult {
	return &license.EndpointResult{Code: code, Detail: detail}
}

func (m *Machine) auditEndpoint(t *tenant, action, actor string, by *license.By, id core.EndpointID) {
	m.entry = license.Audit{Action: action, Result: resultSuccess, User: string(id), Actor: actor, Address: by.Address}
	m.recordAudit(t)
}

// applyPutEndpoint creates an endpoint. An existing one is left unchanged.
func (m *Machine) applyPutEndpoint(t *tenant, p *license.PutEndpoint) (*license.EndpointResult, error) {
	_, actor, code := m.asker(t, &p.By, core.ActManageSettings)
	same := t.endpoint(p.ID)
	switch {
	case code != core.OK:
		return refusedEndpoint(code, ""), nil
	case same != nil && same.Endpoint.URL == p.URL:
		return same.result(), nil
	case same != nil:
		return refusedEndpoint(core.AlreadyExists, core.WhyIDTaken.Text()), nil
	case p.ID == "":
		return refusedEndpoint(core.InvalidField, core.WhyMissing.In("id")), nil
	case p.Secret == "":
		return refusedEndpoint(core.InvalidField, core.WhyMissing.In("secret")), nil
	case p.URL == "":
		return refusedEndpoint(core.InvalidField, core.WhyMissing.In("url")), nil
	case !p.Format.Valid():
		return refusedEndpoint(core.InvalidField, core.WhyUnknown.In("format")), nil
	case len(t.hooks) >= core.MaxWebhookEndpoints:
		return refusedEndpoint(core.PlanLimitExceeded, core.WhyEndpointsFull.Text()), nil
	}
	e := &endpoint{number: t.nextEndpoint()}
	e.Endpoint = license.Endpoint{ID: p.ID, URL: p.URL, Kinds: p.Kinds, CreatedMillis: m.state.clock, SecretMillis: m.state.clock, Format: p.Format}
	e.Secrets = []endpointSecret{{Text: p.Secret}}
	t.hooks = append(t.hooks, e)
	m.auditEndpoint(t, actionHookCreate, actor, &p.By, p.ID)
	m.storeEndpoint(t, e)
	return e.result(), nil
}

// managed finds an endpoint and checks that the caller may change it. Otherwise it returns a
// refusal.
func (m *Machine) managed(t *tenant, by *license.By, id core.EndpointID) (e *endpoint, actor string, refusal *license.EndpointResult) {
	_, actor, code := m.asker(t, by, core.ActManageSettings)
	if code != core.OK {
		return nil, "", refusedEndpoint(code, "")
	}
	if e = t.endpoint(id); e == nil || e.ofInvoices() {
		return nil, "", refusedEndpoint(core.NotFound, core.WhyEndpointMissing.Text())
	}
	return e, actor, nil
}

// applyUpdateEndpoint changes an endpoint's URL or kinds, and enables or disables it.
func (m *Machine) applyUpdateEndpoint(t *tenant, p *license.UpdateEndpoint) (*license.EndpointResult, error) {
	e, actor, refusal := m.managed(t, &p.By, p.ID)
	switch {
	case refusal != nil:
		return refusal, nil
	case p.Enable && p.Disable:
		return refusedEndpoint(core.InvalidField, core.WhyContradictory.In("enabled")), nil
	case p.Enable && e.Pending >= core.MaxPendingDeliveries:
		return refusedEndpoint(core.InvalidField, core.WhyDeliveriesWait.In("enabled")), nil
	}
	if p.URL != "" && p.URL != e.Endpoint.URL {
		e.Endpoint.URL, e.Endpoint.Failures = p.URL, 0
	}
	if p.SetKinds {
		e.Endpoint.Kinds = p.Kinds
	}
	switch {
	case p.Enable:
		e.Endpoint.Disabled, e.Endpoint.Failures = "", 0
	case p.Disable && e.Endpoint.Disabled == "":
		e.Endpoint.Disabled = core.DisabledByUser
	}
	m.auditEndpoint(t, actionHookUpdate, actor, &p.By, p.ID)
	m.storeEndpoint(t, e)
	return e.result(), nil
}

// applyRemoveEndpoint removes an endpoint and its log. Pending deliveries are dropped when
// they fall due.
func (m *Machine) applyRemoveEndpoint(t *tenant, p *license.RemoveEndpoint) (*license.EndpointResult, error) {
	e, actor, refusal := m.managed(t, &p.By, p.ID)
	if refusal != nil {
		return refusal, nil
	}
	for len(e.Settled) > 0 {
		if err := m.forgetOldest(t, e); err != nil {
			return nil, err
		}
	}
	t.hooks = slices.DeleteFunc(t.hooks, func(other *endpoint) bool { return other == e })
	m.store.Delete(key44(nil, prefixEndpoint, t.number, e.number))
	m.auditEndpoint(t, actionHookRemove, actor, &p.By, p.ID)
	return e.result(), nil
}

// applyRotateEndpoint adds a new secret in front of the old ones, which continue to sign until
// they expire.
func (m *Machine) applyRotateEndpoint(t *tenant, p *license.RotateEndpoint) (*license.EndpointResult, error) {
	e, actor, refusal := m.managed(t, &p.By, p.ID)
	switch {
	case refusal != nil:
		return refusal, nil
	case p.Secret == "":
		return refusedEndpoint(core.InvalidField, core.WhyMissing.In("secret")), nil
	case e.Endpoint.Format != core.FormatStandard:
		return refusedEndpoint(core.InvalidField, core.WhyUnsigned.Text()), nil
	case p.OverlapMillis < 0:
		return refusedEndpoint(core.InvalidField, core.WhyNegative.In("overlap_seconds")), nil
	case e.Secrets[0].Text == p.Secret: // a repeated command
		return e.result(), nil
	}
	now := m.state.clock
	e.Secrets[0].UntilMillis = now + p.OverlapMillis
	kept := slices.DeleteFunc(e.Secrets, func(s endpointSecret) bool { return s.UntilMillis <= now })
	kept = append([]endpointSecret{{Text: p.Secret}}, kept...)
	e.Secrets = kept[:min(len(kept), core.MaxWebhookSecrets)]
	e.Endpoint.SecretMillis = now
	m.auditEndpoint(t, actionHookRotate, actor, &p.By, p.ID)
	m.storeEndpoint(t, e)
	return e.result(), nil
}

func (m *Machine) applyTestEndpoint(t *tenant, p *license.TestEndpoint) (*license.TestedEndpoint, error) {
	e, actor, refusal := m.managed(t, &p.By, p.ID)
	switch {
	case refusal != nil:
		return &license.TestedEndpoint{Code: refusal.Code, Detail: refusal.Detail}, nil
	case e.Endpoint.Format != core.FormatStandard:
		return &license.TestedEndpoint{Code: core.InvalidField, Detail: core.WhyAlertsOnly.Text()}, nil
	case e.Endpoint.Disabled != "":
		return &license.TestedEndpoint{Code: core.InvalidField, Detail: core.WhyEndpointDisabled.Text()}, nil
	case e.Pending >= core.MaxPendingDeliveries:
		return &license.TestedEndpoint{Code: core.InvalidField, Detail: core.WhyDeliveriesWait.Text()}, nil
	}
	m.auditEndpoint(t, actionHookTest, actor, &p.By, p.ID)
	e.Deliveries++
	r := &license.TestedEndpoint{Delivery: license.Outgoing{
		TenantID: t.name, Kind: string(core.EventTest), AtMillis: m.state.clock, EndpointID: p.ID, Number: e.Deliveries,
		Payload: mustJSON(map[string]core.EndpointID{"endpoint_id": p.ID}),
	}}
	m.enqueue(t, e, &r.Delivery)
	return r, nil
}

func (l *loader) endpoint(key, value []byte) error {
	t, number, err := l.keyNumbers(key, 9)
	if err != nil {
		return err
	}
	e := &endpoint{number: number}
	if err := decode(&e.endpointRecord, value); err != nil {
		return err
	}
	if number < t.nextEndpoint() || t.endpoint(e.Endpoint.ID) != nil {
		return fmt.Errorf("endpoint %d makes no sense", number)
	}
	t.hooks = append(t.hooks, e)
	return nil
}

// endpoints adds a tenant's webhook endpoints to the hash.
func (h *stateHasher) endpoints(list []*endpoint) {
	for _, e := range list {
		h.number(uint64(e.number))
		h.add(&e.endpointRecord)
	}
}
