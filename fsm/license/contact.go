package license

import (
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// The messages about a vendor's contacts, which its account keeps.
var (
	OpPutContact    = Command[PutContact, ContactResult]{Op: 227, Since: 2}
	OpInviteContact = Command[InviteContact, ContactResult]{Op: 228, Since: 2}

	QueryContacts = Query[ListContacts, ContactPage]{Op: 227, Since: 2}
)

// Contact is whom a vendor talks to at a customer. The tenant need not exist.
//
//msgp:vartuple Contact
type Contact struct {
	TenantID      core.TenantID
	Name          string
	Email         string
	Phone         string
	InvitedMillis int64    // when Email was last invited to sign up; 0: never
	Invitation    [32]byte `since:"4"` // SHA-256 of the token in that mail
}

// PutContact replaces a customer's contact, or removes it if name, email and phone are empty. The
// sender has validated them.
//
//msgp:tuple PutContact
type PutContact struct {
	By        By
	TenantID  core.TenantID
	Name      string
	Email     string
	Phone     string
	IfMissing bool // a contact that is there stays
}

// InviteContact mails a customer's contact an invitation to sign up. Repeated within
// SignUpInvitationPause, it sends nothing.
//
//msgp:vartuple InviteContact
type InviteContact struct {
	By         By
	TenantID   core.TenantID
	VendorName string
	Company    string // the customer's, as the vendor calls it
	BaseURL    string // of the platform's own host
	Language   string
	Licenses   int64     // how many wait
	Plan       core.Plan `since:"3"` // that they fit; empty: the smallest
	// Token lets its holder accept the licenses, and replaces any earlier one. Offers has their terms, as a JSON list of mails.Offer.
	Token  string `since:"4"`
	Offers string `since:"4"`
}

// ContactResult is the result of the commands about contacts.
//
//msgp:tuple ContactResult
type ContactResult struct {
	Code    core.Code
	Detail  string
	Contact Contact
}

// Refusal implements fsm.Result.
func (r *ContactResult) Refusal() (core.Code, string) { return r.Code, r.Detail }

// ListContacts lists a vendor's contacts in order of tenant, after Cursor.
//
//msgp:vartuple ListContacts
type ListContacts struct {
	Cursor string
	Limit  int64
	From   core.TenantID `since:"4"` // if set, the page begins with this one instead
}

// ContactPage is a page of contacts.
//
//msgp:tuple ContactPage
type ContactPage struct {
	Code  core.Code
	Items []Contact
	Next  string // empty on the last page
}
