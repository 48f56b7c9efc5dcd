package outbox

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
)

// errUnknown means that a newer version wrote the record; a node with that version can
// send it.
var errUnknown = notify.ErrUnknownMail

// errExpired means that the mail's link has expired, so sending it would be pointless.
var errExpired = errors.New("its link had expired before it could be sent")

// errInvoice means that an invoice can't be mailed now.
var errInvoice = errors.New("its invoice is not available")

// errNoOperators fails a mail to operators who have no address.
var errNoOperators = errors.New("the operators have no address: set --operators-mail")

// record converts an outbox record to a delivery. Errors are permanent, except
// errUnknown and errInvoice.
func (g *drain) record(it *license.Delivery) (notify.Record, error) {
	it = g.d.readdressed(it)
	switch o := &it.Outgoing; {
	case it.Gone:
		return notify.Record{}, errGone
	case it.Disabled != "":
		return notify.Record{}, errDisabled
	case o.EndpointID != "":
		webhook, err := webhookOf(it)
		return notify.Record{Webhook: webhook}, err
	default:
		mail, err := g.mailOf(o, it.Language)
		return notify.Record{Mail: mail}, err
	}
}

// readdressed returns a record with today's URLs. The machine writes the URL that a tenant was created with.
func (d *Drainer) readdressed(it *license.Delivery) *license.Delivery {
	if d.cfg.URLs == nil {
		return it
	}
	var stored struct {
		Own  string `json:"tenant_url"`
		Base string `json:"base_url"`
	}
	if json.Unmarshal(it.Outgoing.Payload, &stored) != nil {
		return it // whoever reads the payload reports that
	}
	own, base := d.cfg.URLs(it.Outgoing.TenantID)
	now := *it
	now.Outgoing.Payload = replaceURL(replaceURL(it.Outgoing.Payload, "tenant_url", stored.Own, own), "base_url", stored.Base, base)
	return &now
}

// replaceURL changes a member in place, since a webhook's receiver gets the payload as it is. A text can't look like
// a member, because its quotes are escaped.
func replaceURL(payload []byte, member, old, now string) []byte {
	return bytes.Replace(payload, fmt.Appendf(nil, "%q:%q", member, old), fmt.Appendf(nil, "%q:%q", member, now), 1)
}

func webhookOf(it *license.Delivery) (*notify.Webhook, error) {
	o := &it.Outgoing
	if o.EndpointID == license.InvoiceEndpoint {
		var in license.InvoiceMessage
		if err := json.Unmarshal(o.Payload, &in); err != nil {
			return nil, fmt.Errorf("an invoice's body: %w", err)
		}
		return &notify.Webhook{ID: notify.ID(in.ID), URL: it.URL, Body: in.Body, Bearer: it.Bearer}, nil
	}
	if it.Format != core.FormatStandard {
		return alertWebhook(it)
	}
	body, err := notify.EventBody(o.Kind, time.UnixMilli(o.AtMillis), o.Payload)
	if err != nil {
		return nil, fmt.Errorf("an event's body: %w", err)
	}
	w := &notify.Webhook{ID: notify.ID(core.FormatDeliveryID(o.EndpointID, o.Number)), URL: it.URL, Body: body}
	for _, text := range it.Secrets {
		secret, err := notify.ParseSecret(text)
		if err != nil {
			return nil, err
		}
		w.Secrets = append(w.Secrets, secret)
	}
	return w, nil
}

// alertWebhook returns an event about an alert in the format that the endpoint wants.
func alertWebhook(it *license.Delivery) (*notify.Webhook, error) {
	o := &it.Outgoing
	var alert notify.Alert
	if err := json.Unmarshal(o.Payload, &alert); err != nil {
		return nil, errors.New("an alert's data can't be read")
	}
	w := &notify.Webhook{ID: notify.ID(core.FormatDeliveryID(o.EndpointID, o.Number)), URL: it.URL, Format: it.Format}
	var err error
	switch {
	case it.Format == core.FormatSlack:
		w.Body, err = alert.SlackBody()
	case it.Format == core.FormatPagerDuty && len(it.Secrets) > 0:
		w.Body, err = alert.PagerDutyBody(core.EventKind(o.Kind), it.Secrets[0])
	default:
		err = errUnknown
	}
	if err != nil {
		return nil, fmt.Errorf("an alert's body: %w", err)
	}
	return w, nil
}

func (g *drain) mailOf(o *license.Outgoing, lang core.Language) (*notify.Message, error) {
	var in mails.Envelope
	if json.Unmarshal(o.Payload, &in) != nil {
		return nil, notify.ErrPayload
	}
	if in.Token != "" && !g.d.now().Before(in.ExpiresAt.UTC()) {
		return nil, errExpired
	}
	vendor, _ := o.TenantID.Vendor()
	if o.Kind == mails.KindBillingChanged && vendor == core.OperatorVendor && in.UserID == "" {
		if in.Email = cmp.Or(g.d.cfg.Operators, in.Email); in.Email == "" {
			return nil, errNoOperators
		}
	}
	id, err := g.door.MailID(g.group, o.Sequence, in.Email)
	if err != nil {
		return nil, err
	}
	m, err := g.worded(o, vendor, lang)
	if err != nil {
		return nil, err
	}
	m.ID, m.To, m.Date = notify.ID(id), notify.Address{Name: notify.Line(in.Name), Email: in.Email}, time.UnixMilli(o.AtMillis)
	return m, nil
}

// worded returns a mail without its id, recipient and date.
func (g *drain) worded(o *license.Outgoing, vendor core.VendorID, lang core.Language) (*notify.Message, error) {
	if o.Kind != mails.KindInvoice {
		payload := g.withSpent(o)
		if g.d.cfg.NoSignUps {
			payload = bytes.Replace(payload, []byte(`{"`), []byte(`{"no_sign_ups":true,"`), 1)
		}
		words, err := notify.Compose(o.Kind, payload, vendor, lang)
		return &notify.Message{From: g.d.cfg.From, Subject: words.Subject, Text: words.Text, HTML: words.HTML}, err
	}
	var in mails.Invoice
	if json.Unmarshal(o.Payload, &in) != nil {
		return nil, notify.ErrPayload
	}
	ctx, cancel := context.WithTimeout(g.d.ctx, attemptTimeout)
	defer cancel()
	invoice, err := g.d.cfg.Invoice(ctx, vendor, in.InvoiceID)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errInvoice, err)
	}
	invoice.Vouched = g.d.cfg.NoSignUps // the operator chooses the vendors, and often is one
	return invoice.Message(g.d.cfg.From, in.TenantURL)
}

// withSpent returns a mail's payload, with the month's amount if it is about overage and names none.
func (g *drain) withSpent(o *license.Outgoing) []byte {
	var about struct {
		mails.Envelope
		LicenseID core.LicenseID `json:"license_id"`
		Meter     mails.Meter    `json:"meter"`
		Rule      core.AlertRule `json:"rule"`
		Value     int64          `json:"value"`
	}
	if g.d.cfg.Spent == nil || o.Kind != mails.KindOverage && o.Kind != mails.KindAlert || json.Unmarshal(o.Payload, &about) != nil {
		return o.Payload
	}
	warns := o.Kind == mails.KindOverage && about.Meter != mails.MeterCost
	if standsIn := about.Rule == core.AlertSeatsRefused && about.Value > 0; !warns && !standsIn {
		return o.Payload
	}
	ctx, cancel := context.WithTimeout(g.d.ctx, core.RequestTimeout)
	defer cancel()
	spent, err := g.d.cfg.Spent(ctx, o.TenantID, about.UserID, about.LicenseID)
	if err != nil || spent.Minor <= 0 {
		return o.Payload
	}
	return fmt.Appendf(nil, `{"spent":%s,"spent_in":%q,%s`, spent, spent.Currency, o.Payload[1:])
}

func (d *Drainer) now() time.Time {
	if d.cfg.Sender.Now == nil {
		return time.Now()
	}
	return d.cfg.Sender.Now()
}
