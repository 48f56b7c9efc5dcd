package vendors

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
)

// A vendor's account keeps one contact for each customer, until the customer's tenant is removed.

func init() {
	txn.Handle(&Part, license.OpPutContact, (*Txn).applyPutContact)
	txn.Handle(&Part, license.OpInviteContact, (*Txn).applyInviteContact)
	txn.Answer(&Part, license.QueryContacts, queryContacts)
}

// Actions in audit records about contacts. User is the customer's tenant.
const (
	actionContactUpdate = "contact.update"
	actionContactInvite = "contact.invite"
)

func contactKey(account uint32, customer core.TenantID) []byte {
	return append(layout.Key4(layout.PrefixContact, account), customer...)
}

// contactFor returns a customer's contact, which may be empty, and who asks. It is refused if they may not change it.
func (t *Txn) contactFor(by *license.By, customer core.TenantID) (r *license.ContactResult, actor string, err error) {
	actor, code := t.Authorize(by, core.ActManageLicenses)
	_, isVendor := t.Name.Vendor()
	switch {
	case code != core.OK:
		return &license.ContactResult{Code: code}, "", nil
	case !isVendor:
		return &license.ContactResult{Code: core.InvalidField, Detail: core.WhyVendorsOnly.Text()}, "", nil
	case customer.Validate() != nil:
		return &license.ContactResult{Code: core.InvalidField, Detail: core.WhyNotATenantID.In("tenant_id")}, "", nil
	}
	r = &license.ContactResult{Contact: license.Contact{TenantID: customer}}
	value, err := t.Store.Get(contactKey(t.Number, customer))
	if err == nil && value != nil {
		err = txn.Decode(&r.Contact, value)
	}
	if err != nil {
		return nil, "", fmt.Errorf("contact at %s: %w", customer, err)
	}
	return r, actor, nil
}

func (t *Txn) auditContact(action, actor string, by *license.By, customer core.TenantID) {
	t.Audit(&license.Audit{Action: action, Result: audit.Success, User: string(customer), Actor: actor, Address: by.Address})
}

func (t *Txn) applyPutContact(p *license.PutContact) (*license.ContactResult, error) {
	r, actor, err := t.contactFor(&p.By, p.TenantID)
	if err != nil || r.Code != core.OK {
		return r, err
	}
	nobody := license.Contact{TenantID: p.TenantID}
	next := license.Contact{TenantID: p.TenantID, Name: p.Name, Email: p.Email, Phone: p.Phone}
	if next.Email == r.Contact.Email {
		next.InvitedMillis, next.Invitation = r.Contact.InvitedMillis, r.Contact.Invitation
	}
	if next == r.Contact || p.IfMissing && r.Contact != nobody {
		return r, nil
	}
	if r.Contact = next; next == nobody {
		t.Store.Delete(contactKey(t.Number, p.TenantID))
	} else {
		t.Put(contactKey(t.Number, p.TenantID), &next)
	}
	if !p.IfMissing { // otherwise it came with a license, which is in the log
		t.auditContact(actionContactUpdate, actor, &p.By, p.TenantID)
	}
	return r, nil
}

func (t *Txn) applyInviteContact(p *license.InviteContact) (*license.ContactResult, error) {
	r, actor, err := t.contactFor(&p.By, p.TenantID)
	if err != nil || r.Code != core.OK {
		return r, err
	}
	c := &r.Contact
	switch {
	case c.Email == "":
		return &license.ContactResult{Code: core.InvalidField, Detail: core.WhyMissing.In("email")}, nil
	case p.Offers != "" && !json.Valid([]byte(p.Offers)):
		return &license.ContactResult{Code: core.InvalidField, Detail: core.WhyUnknown.In("offers")}, nil
	case t.Now < c.InvitedMillis+core.SignUpInvitationPause.Milliseconds():
		return r, nil
	}
	letter := &mails.SignUpInvitation{
		BaseURL: p.BaseURL, Customer: p.TenantID, Company: p.Company, Email: c.Email, Name: c.Name, VendorName: p.VendorName, Language: p.Language, Count: p.Licenses,
		Plan: p.Plan, Offers: json.RawMessage(p.Offers),
	}
	c.InvitedMillis = t.Now
	if p.Token != "" {
		c.Invitation = sha256.Sum256([]byte(p.Token))
		letter.Token, letter.ExpiresAt = p.Token, mails.Time(t.Now+core.SignUpInvitationLife.Milliseconds())
	}
	t.Put(contactKey(t.Number, p.TenantID), c)
	t.auditContact(actionContactInvite, actor, &p.By, p.TenantID)
	t.Mail(mails.KindSignUpInvitation, letter, 0)
	return r, nil
}

// queryContacts answers QueryContacts.
func queryContacts(read txn.Reader[View], ask *license.ListContacts) (*license.ContactPage, error) {
	var scan *fsm.Scan
	code, err := read(func(v View) (err error) {
		after := append(contactKey(v.Number, core.TenantID(ask.Cursor)), 0)
		if ask.From != "" {
			after = contactKey(v.Number, ask.From)
		}
		scan, err = v.Store.Scan(after, layout.Successor(contactKey(v.Number, "")))
		return err
	})
	if err != nil || code != core.OK {
		return &license.ContactPage{Code: code}, err
	}
	page := &license.ContactPage{}
	for size := txn.PageSize(ask.Limit); err == nil && scan.Next(); {
		if len(page.Items) == size {
			page.Next = string(page.Items[size-1].TenantID)
			break
		}
		var c license.Contact
		err = txn.Decode(&c, scan.Value())
		page.Items = append(page.Items, c)
	}
	return page, errors.Join(err, scan.Close())
}
