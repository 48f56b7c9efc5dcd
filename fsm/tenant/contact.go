package tenant

import (
	"errors"
	"fmt"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A vendor's account keeps one contact for each customer, until the customer's tenant is removed.

func init() {
	handle(license.OpPutContact, (*Machine).applyPutContact)
	handle(license.OpInviteContact, (*Machine).applyInviteContact)
	answer(license.QueryContacts, (*question).contacts)
}

// Actions in audit records about contacts. User is the customer's tenant.
const (
	actionContactUpdate = "contact.update"
	actionContactInvite = "contact.invite"
)

// signUpInvitationMail is the JSON payload of mail.sign_up_invitation.
type signUpInvitationMail struct {
	BaseURL    string        `json:"base_url"`
	Customer   core.TenantID `json:"customer_tenant_id"`
	Company    string        `json:"company"`
	Email      string        `json:"email"`
	Name       string        `json:"name,omitempty"`
	VendorName string        `json:"vendor_name"`
	Language   string        `json:"language,omitempty"`
	Count      int64         `json:"count"`
}

func contactKey(account *tenant, customer core.TenantID) []byte {
	return append(key4(prefixContact, account.number), customer...)
}

// contactFor returns a customer's contact, which may be empty, and who asks. It is refused if they may not change it.
func (m *Machine) contactFor(t *tenant, by *license.By, customer core.TenantID) (r *license.ContactResult, actor string, err error) {
	_, actor, code := m.asker(t, by, core.ActManageLicenses)
	_, isVendor := t.name.Vendor()
	switch {
	case code != core.OK:
		return &license.ContactResult{Code: code}, "", nil
	case !isVendor:
		return &license.ContactResult{Code: core.InvalidField, Detail: core.WhyVendorsOnly.Text()}, "", nil
	case customer.Validate() != nil:
		return &license.ContactResult{Code: core.InvalidField, Detail: core.WhyNotATenantID.In("tenant_id")}, "", nil
	}
	r = &license.ContactResult{Contact: license.Contact{TenantID: customer}}
	value, err := m.store.Get(contactKey(t, customer))
	if err == nil && value != nil {
		err = decode(&r.Contact, value)
	}
	if err != nil {
		return nil, "", fmt.Errorf("contact at %s: %w", customer, err)
	}
	return r, actor, nil
}

func (m *Machine) auditContact(t *tenant, action, actor string, by *license.By, customer core.TenantID) {
	m.entry = license.Audit{Action: action, Result: resultSuccess, User: string(customer), Actor: actor, Address: by.Address}
	m.recordAudit(t)
}

func (m *Machine) applyPutContact(t *tenant, p *license.PutContact) (*license.ContactResult, error) {
	r, actor, err := m.contactFor(t, &p.By, p.TenantID)
	if err != nil || r.Code != core.OK {
		return r, err
	}
	nobody := license.Contact{TenantID: p.TenantID}
	next := license.Contact{TenantID: p.TenantID, Name: p.Name, Email: p.Email, Phone: p.Phone}
	if next.Email == r.Contact.Email {
		next.InvitedMillis = r.Contact.InvitedMillis
	}
	if next == r.Contact || p.IfMissing && r.Contact != nobody {
		return r, nil
	}
	if r.Contact = next; next == nobody {
		m.store.Delete(contactKey(t, p.TenantID))
	} else {
		m.put(contactKey(t, p.TenantID), &next)
	}
	if !p.IfMissing { // otherwise it came with a license, which is in the log
		m.auditContact(t, actionContactUpdate, actor, &p.By, p.TenantID)
	}
	return r, nil
}

func (m *Machine) applyInviteContact(t *tenant, p *license.InviteContact) (*license.ContactResult, error) {
	r, actor, err := m.contactFor(t, &p.By, p.TenantID)
	if err != nil || r.Code != core.OK {
		return r, err
	}
	c := &r.Contact
	switch {
	case c.Email == "":
		return &license.ContactResult{Code: core.InvalidField, Detail: core.WhyMissing.In("email")}, nil
	case m.state.clock < c.InvitedMillis+core.SignUpInvitationPause.Milliseconds():
		return r, nil
	}
	c.InvitedMillis = m.state.clock
	m.put(contactKey(t, p.TenantID), c)
	m.auditContact(t, actionContactInvite, actor, &p.By, p.TenantID)
	m.send(t, license.MailSignUpInvitation, mustJSON(&signUpInvitationMail{
		BaseURL: p.BaseURL, Customer: p.TenantID, Company: p.Company, Email: c.Email, Name: c.Name, VendorName: p.VendorName, Language: p.Language, Count: p.Licenses,
	}))
	return r, nil
}

// contacts answers QueryContacts.
func (q *question) contacts(ask *license.ListContacts) (*license.ContactPage, error) {
	var scan *fsm.Scan
	code, err := q.read(func(v view) (err error) {
		after := append(contactKey(v.tenant, core.TenantID(ask.Cursor)), 0)
		scan, err = v.store.Scan(after, successor(contactKey(v.tenant, "")))
		return err
	})
	if err != nil || code != core.OK {
		return &license.ContactPage{Code: code}, err
	}
	page := &license.ContactPage{}
	for size := pageSize(ask.Limit); err == nil && scan.Next(); {
		if len(page.Items) == size {
			page.Next = string(page.Items[size-1].TenantID)
			break
		}
		var c license.Contact
		err = decode(&c, scan.Value())
		page.Items = append(page.Items, c)
	}
	return page, errors.Join(err, scan.Close())
}
