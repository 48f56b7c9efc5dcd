package platform

import (
	"context"
	"errors"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// An invitation's token names a license that waits, and so its vendor and customer. The vendor's contact at that
// customer has the hash of the latest token.

// NewInvitationToken returns a token for the licenses that wait together with one.
func NewInvitationToken(id core.LicenseID) string {
	return string(id) + "." + secrets.NewOneTimeToken()
}

// Invitation is one that can be accepted.
type Invitation struct {
	// Vendor is as if it asked the tenant ID under which the licenses wait.
	Vendor  directory.LinkedVendor
	license core.LicenseID
	contact license.Contact
}

// FindInvitation returns the invitation of a token, or else always the same refusal.
func FindInvitation(ctx context.Context, s *shard.Shard, token string) (*Invitation, error) {
	found, err := findInvitation(ctx, s, token)
	if found == nil && (err == nil || shard.IsRefusal(err) || errors.Is(err, shard.ErrTenantNotFound)) {
		err = &shard.Refusal{Code: core.NotFound, Detail: core.WhyInvitationMissing.Text()}
	}
	return found, err
}

func findInvitation(ctx context.Context, s *shard.Shard, token string) (*Invitation, error) {
	leader := s.NewReader(shard.ReadOptions{Linearizable: true})
	id := core.LicenseID(token[:max(0, strings.LastIndexByte(token, '.'))])
	r, err := shard.FromDirectory(ctx, leader, directory.QueryLicense, &directory.GetLicense{ID: id})
	if err != nil || r.License.Status != core.LicenseWaitingForTenant {
		return nil, err
	}
	l := &r.License
	page, err := shard.ReadNow(ctx, s, l.VendorID.Account(), license.QueryContacts, &license.ListContacts{From: l.TenantID, Limit: 1})
	if err != nil || len(page.Items) == 0 {
		return nil, err
	}
	c := page.Items[0]
	if c.TenantID != l.TenantID || c.Invitation != secrets.HashToken(token) || s.Now().UnixMilli() >= c.InvitedMillis+core.SignUpInvitationLife.Milliseconds() {
		return nil, nil
	}
	signUp, err := shard.FromDirectory(ctx, leader, directory.QueryRegistration, &directory.GetTenant{ID: l.VendorID.Account()})
	if err != nil && !shard.IsRefusal(err) { // else an operator made the vendor
		return nil, err
	}
	link := directory.Link{TenantID: l.TenantID, VendorID: l.VendorID, AskedMillis: c.InvitedMillis}
	return &Invitation{directory.LinkedVendor{Link: link, Name: r.VendorName, Domain: signUp.Registration.Domain}, id, c}, nil
}

// Accept gives the invitation's licenses to a tenant, and then is like AcceptVendor.
func (in *Invitation) Accept(ctx context.Context, s *shard.Shard, tenant core.TenantID) (*directory.LinkResult, shard.Written, error) {
	ctx, cancel := shard.WithDeadline(ctx)
	defer cancel()
	result, written, err := shard.DoDirectory(ctx, s, directory.OpInvitationAccept, &directory.AcceptInvitation{LicenseID: in.license, TenantID: tenant})
	if err != nil {
		return result, written, err
	}
	if err := in.moveContact(ctx, s, tenant); err != nil {
		s.Logger().Warn("a vendor's contact stays under the tenant ID that it was invited with", "vendor", string(in.Vendor.Link.VendorID), "error", err)
	}
	return syncVendor(ctx, s, result, written)
}

// moveContact makes the contact the tenant's, unless the vendor has one there.
func (in *Invitation) moveContact(ctx context.Context, s *shard.Shard, to core.TenantID) error {
	c, by := &in.contact, license.By{Platform: true}
	if c.TenantID == to {
		return nil
	}
	for _, put := range []*license.PutContact{{By: by, TenantID: to, Name: c.Name, Email: c.Email, Phone: c.Phone, IfMissing: true}, {By: by, TenantID: c.TenantID}} {
		if _, _, err := shard.Do(ctx, s, in.Vendor.Link.VendorID.Account(), license.OpPutContact, put); err != nil {
			return err
		}
	}
	return nil
}
