package outbox

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
)

// errUnknown means that a newer version wrote the record; a node with that version can
// send it.
var errUnknown = errors.New("this version knows no such mail")

// errExpired means that the mail's link has expired, so sending it would be pointless.
var errExpired = errors.New("its link had expired before it could be sent")

// record converts an outbox record to a delivery. Errors are permanent, except
// errUnknown.
func (g *drain) record(it *license.Delivery) (notify.Record, error) {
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
	w := &notify.Webhook{ID: notify.ID(core.FormatDeliveryID(o.EndpointID, o.Number)), URL: it.URL, Unsigned: true}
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

// letter has the fields of all mail payloads; package license defines which kinds use
// which.
type letter struct {
	TenantURL string               `json:"tenant_url"`
	Company   string               `json:"company"`
	Email     string               `json:"email"`
	Message   string               `json:"message"`
	Name      string               `json:"name"`
	Role      string               `json:"role"`
	InvitedBy string               `json:"invited_by"`
	Token     string               `json:"token"`
	ExpiresAt time.Time            `json:"expires_at"`
	VendorID  core.VendorID        `json:"vendor_id"`
	Vendor    string               `json:"vendor_name"`
	Domain    string               `json:"domain"`
	Count     int                  `json:"count"`
	Product   string               `json:"product_name"`
	LicenseID core.LicenseID       `json:"license_id"`
	Meter     string               `json:"meter"`
	Percent   int                  `json:"percent"`
	Used      json.Number          `json:"used"`
	Limit     json.Number          `json:"limit"`
	Currency  core.Currency        `json:"currency"`
	Alert     notify.Alert         `json:"-"` // of mail.alert, whose payload has its members
	Seats     notify.Seats         `json:"-"` // of the mails about seats, likewise
	Event     string               `json:"event"`
	Address   string               `json:"address"`
	At        time.Time            `json:"at"`
	Passkeys  []string             `json:"passkeys"` // names
	From      string               `json:"from"`
	BaseURL   string               `json:"base_url"`
	Customer  core.TenantID        `json:"customer_tenant_id"`
	Language  core.Language        `json:"language"` // for a recipient who is no user
	Today     core.Today           `json:"today"`
	Week      notify.OperatorsWeek `json:"week"`
	Budgets   []budgetLine         `json:"budgets"`
	// fees of a license
	CommitFee       json.Number `json:"commit_fee_monthly"`
	CommitFeeBefore json.Number `json:"commit_fee_before"`
	UseFee          json.Number `json:"overage_per_use"`
	UseFeeBefore    json.Number `json:"overage_before"`

	Licenses []struct {
		ID         core.LicenseID `json:"license_id"`
		Product    string         `json:"product_name"`
		Seats      int            `json:"total_licenses"`
		CommitQty  int            `json:"commit_qty"`
		MaxOverage int            `json:"max_overage"`
		Currency   core.Currency  `json:"currency"`
		CommitFee  json.Number    `json:"commit_fee_monthly"`
		UseFee     json.Number    `json:"overage_per_use"`
	} `json:"licenses"`
}

func (g *drain) mailOf(o *license.Outgoing, lang core.Language) (*notify.Message, error) {
	var in letter
	err := json.Unmarshal(o.Payload, &in)
	if err == nil && o.Kind == license.MailAlert {
		err = json.Unmarshal(o.Payload, &in.Alert)
	}
	if err == nil && (o.Kind == license.MailSeatRequest || o.Kind == license.MailSeatAnswer || o.Kind == license.MailSeatFree) {
		err = json.Unmarshal(o.Payload, &in.Seats)
	}
	if err != nil {
		// don't wrap the error: it may quote the payload
		return nil, errors.New("a mail's payload can't be read")
	}
	if in.Token != "" && !g.d.now().Before(in.ExpiresAt) {
		return nil, errExpired
	}
	account, _ := o.TenantID.Vendor() // links for a vendor's users must name the vendor
	words, err := in.words(o.Kind, account, lang)
	if err != nil {
		return nil, err
	}
	id, err := g.door.MailID(g.group, o.Sequence, in.Email)
	if err != nil {
		return nil, err
	}
	return &notify.Message{
		ID: notify.ID(id), From: g.d.cfg.From, To: notify.Address{Name: notify.Line(in.Name), Email: in.Email},
		Subject: words.Subject, Text: words.Text, HTML: words.HTML, Date: time.UnixMilli(o.AtMillis),
	}, nil
}

// words returns the letter for a kind of mail; account is the vendor whose account sends
// it, if any.
func (in *letter) words(kind string, account core.VendorID, lang core.Language) (notify.Letter, error) {
	switch kind {
	case "mail." + string(core.TokenWelcome):
		return notify.TenantWelcome{TenantURL: in.TenantURL, VendorID: account, Company: in.Company, Token: in.Token, Expires: in.ExpiresAt}.Letter(lang)
	case "mail." + string(core.TokenInvite):
		return notify.UserInvitation{
			TenantURL: in.TenantURL, VendorID: account, Name: in.Name, InvitedBy: in.InvitedBy, Role: in.Role, Token: in.Token, Expires: in.ExpiresAt,
		}.Letter(lang)
	case "mail." + string(core.TokenReset):
		return notify.PasswordReset{TenantURL: in.TenantURL, VendorID: account, Token: in.Token, Expires: in.ExpiresAt}.Letter(lang)
	case "mail.vendor_linked":
		return notify.VendorLinked{TenantURL: in.TenantURL, Vendor: in.Vendor, VendorID: in.VendorID, Domain: in.Domain}.Letter(lang)
	case license.MailAccount:
		return notify.AccountNotice{TenantURL: in.TenantURL, Event: in.Event, Address: in.Address, At: in.At, Passkeys: in.Passkeys}.Letter(lang)
	case "mail.vendor_asks":
		return notify.VendorAsks{TenantURL: in.TenantURL, Vendor: in.Vendor, Domain: in.Domain}.Letter(lang)
	case license.MailSignUpInvitation:
		return notify.SignUpInvitation{BaseURL: in.BaseURL, Tenant: in.Customer, Company: in.Company, Name: in.Name, Vendor: in.Vendor, Count: in.Count}.Letter(cmp.Or(in.Language, lang))
	case license.MailOverage:
		return in.overage().Letter(lang)
	case license.MailWeekly:
		return notify.Weekly{TenantURL: in.TenantURL, VendorID: account, Today: in.Today}.Letter(lang)
	case license.MailOperatorsWeek:
		return in.Week.Letter()
	case license.MailAlert:
		return in.Alert.Letter(lang)
	case license.MailSeatRequest, license.MailSeatAnswer, license.MailSeatFree:
		return in.Seats.Letter(lang)
	case license.MailBudget:
		return in.budgets().Letter(lang)
	case license.MailPriceRaise:
		shown := func(n json.Number) string { return string(in.Currency) + " " + n.String() }
		return notify.PriceRaise{
			TenantURL: in.TenantURL, Vendor: cmp.Or(in.Vendor, string(in.VendorID)), License: in.LicenseID, Product: in.Product, From: in.From,
			CommitFee: shown(in.CommitFee), CommitFeeBefore: shown(in.CommitFeeBefore), UseFee: shown(in.UseFee), UseFeeBefore: shown(in.UseFeeBefore),
		}.Letter(lang)
	case license.MailProvisioned:
		w := notify.LicenseProvisioned{TenantURL: in.TenantURL, Vendor: cmp.Or(in.Vendor, string(in.VendorID)), Message: in.Message, Count: in.Count}
		for _, l := range in.Licenses {
			one := notify.ProvisionedLicense{ID: l.ID, Product: l.Product, Seats: l.Seats, Commit: l.CommitQty, MaxOverage: l.MaxOverage}
			if l.Currency != "" {
				one.CommitFee, one.UseFee = string(l.Currency)+" "+l.CommitFee.String(), string(l.Currency)+" "+l.UseFee.String()
			}
			w.Licenses = append(w.Licenses, one)
		}
		return w.Letter(lang)
	}
	return notify.Letter{}, fmt.Errorf("%w: %q", errUnknown, kind)
}

// meters maps the meter in a warning's payload.
var meters = map[string]notify.Meter{"seats": notify.OverageSeats, "uses": notify.MonthlyUses, "cost": notify.MonthlyAmount}

func (in *letter) overage() notify.OverageWarning {
	shown := func(n json.Number) string {
		if in.Currency == "" {
			return n.String()
		}
		return string(in.Currency) + " " + n.String()
	}
	return notify.OverageWarning{
		TenantURL: in.TenantURL, Percent: in.Percent, License: in.LicenseID, Product: in.Product,
		Meter: meters[in.Meter], Used: shown(in.Used), Limit: shown(in.Limit),
	}
}

func (d *Drainer) now() time.Time {
	if d.cfg.Sender.Now == nil {
		return time.Now()
	}
	return d.cfg.Sender.Now()
}
