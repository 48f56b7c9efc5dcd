package platform

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// GenerateLicense creates a license: the notice to its contact is stored where personal data may
// be kept, the directory decides and records what has to be done, and the saga does it. A
// repeated call returns the same result. Refusals (*shard.Refusal) are those of
// directory.GenerateLicense and of the tenant's group.
func GenerateLicense(ctx context.Context, s *shard.Shard, g directory.GenerateLicense, contact license.Notice) (directory.LicenseResult, shard.Written, error) {
	ctx, cancel := shard.WithDeadline(ctx)
	defer cancel()
	n := pendingNotice{vendor: g.VendorID, tenant: g.TenantID, Notice: contact}
	n.key = noticeKey(string(g.VendorID), g.OpportunityID, string(g.ProductID), string(g.RequestHash[:]))
	if n.tenant == "" {
		c, err := customer(ctx, s, g.VendorID, g.CRMAccount)
		if err != nil {
			return directory.LicenseResult{}, shard.Written{}, err
		}
		n.tenant = c.TenantID
	}
	var err error
	if g.NoticeKey = n.key; contact.Email != "" {
		if g.Notice, err = offerNotice(ctx, s, &n); err != nil {
			return directory.LicenseResult{}, shard.Written{}, err
		}
	}
	result, written, err := generate(ctx, s, g)
	r, written, err := finishLicense(ctx, s, result, written, err, &n, g.Notice)
	return awaitRoom(ctx, s, r, written, err)
}

// ProvisionLicense provisions a license that has only been generated so far. A repeated
// call returns the same result and sends nothing more.
func ProvisionLicense(ctx context.Context, s *shard.Shard, p directory.ProvisionLicense, contact license.Notice) (directory.LicenseResult, shard.Written, error) {
	ctx, cancel := shard.WithDeadline(ctx)
	defer cancel()
	before, _, err := shard.ReadDirectory(ctx, s, directory.QueryLicense, &directory.GetLicense{VendorID: p.VendorID, ID: p.ID}, shard.ReadOptions{Linearizable: true})
	if err != nil {
		return *before, shard.Written{}, err
	}
	n := pendingNotice{vendor: p.VendorID, tenant: before.License.TenantID, Notice: contact, key: noticeKey("provision", string(p.ID))}
	if contact.Email != "" && (before.License.Revision == 0 || before.License.NoticeKey != n.key) {
		if p.Notice, err = offerNotice(ctx, s, &n); err != nil {
			return directory.LicenseResult{}, shard.Written{}, err
		}
		p.NoticeKey = n.key
	}
	result, written, err := shard.DoDirectory(ctx, s, directory.OpLicenseProvision, &p)
	old, now := &before.License, &result.License
	replaced := now.NoticeKey == n.key && (old.NoticeKey != n.key || old.Notice != p.Notice)
	if err == nil && old.Notice != directory.NoticeNowhere && p.Notice != directory.NoticeNowhere && replaced {
		dropNotice(ctx, s, &pendingNotice{vendor: old.VendorID, tenant: old.TenantID, key: old.NoticeKey}, old.Notice)
	}
	return finishLicense(ctx, s, result, written, err, &n, p.Notice)
}

// finishLicense runs the saga that an accepted command started. A notice that turns out not to
// be needed is dropped.
func finishLicense(ctx context.Context, s *shard.Shard, result *directory.LicenseResult, written shard.Written, err error, n *pendingNotice, at directory.NoticePlace) (directory.LicenseResult, shard.Written, error) {
	var refusal *shard.Refusal
	if err != nil && !errors.As(err, &refusal) {
		return directory.LicenseResult{}, shard.Written{}, err
	}
	l := &result.License
	if at != directory.NoticeNowhere && (refusal != nil || l.Notice != at || l.NoticeKey != n.key) {
		dropNotice(ctx, s, n, at)
	}
	if refusal != nil {
		refusal.LicenseID = result.Other
		return *result, written, refusal
	}
	synced, more, err := syncLicense(ctx, s, result)
	if err != nil {
		return *result, written, err
	}
	if more.Applied != "" {
		more.Applied = shard.JoinAppliedIndexes(written.Applied, more.Applied)
		written = more
	}
	result.License = synced
	return *result, written, nil
}

// customer returns the customer linked to a CRM account, as the directory's leader has
// it, or a zero Customer if the account is not linked.
func customer(ctx context.Context, s *shard.Shard, vendor core.VendorID, account string) (directory.Customer, error) {
	list := &directory.ListCustomers{VendorID: vendor, CRMAccount: account, Limit: 1}
	page, _, err := shard.ReadDirectory(ctx, s, directory.QueryCustomers, list, shard.ReadOptions{Linearizable: true})
	if err != nil || len(page.Items) == 0 {
		return directory.Customer{}, err
	}
	return page.Items[0].Customer, nil
}

// pendingNotice is a notice to a license's contact that has not been sent yet.
type pendingNotice struct {
	license.Notice
	vendor core.VendorID
	tenant core.TenantID
	key    [16]byte
}

// account returns the account that stores the notices of a place.
func (n *pendingNotice) account(at directory.NoticePlace) core.TenantID {
	if at == directory.NoticeAtVendor {
		return n.vendor.Account()
	}
	return n.tenant
}

// noticeKey derives the key of a notice; the same request yields the same key.
func noticeKey(parts ...string) [16]byte {
	sum := sha256.Sum256([]byte(strings.Join(parts, "\x00")))
	return [16]byte(sum[:16])
}

// offerNotice stores a notice, unless the directory is going to refuse the license: text
// from a blocked vendor must never reach the tenant's group.
func offerNotice(ctx context.Context, s *shard.Shard, n *pendingNotice) (directory.NoticePlace, error) {
	list := &directory.ListLinks{TenantID: n.tenant, VendorID: n.vendor, Limit: 1}
	page, _, err := shard.ReadDirectory(ctx, s, directory.QueryLinks, list, shard.ReadOptions{Linearizable: true})
	if err != nil {
		return directory.NoticeNowhere, err
	}
	known := len(page.Items) > 0
	if known && page.Items[0].Link.BlockedMillis != 0 {
		return directory.NoticeNowhere, nil
	}
	return putNotice(ctx, s, n, known && page.Items[0].Link.AskedMillis == 0)
}

// putNotice stores a notice in the tenant's group or, as long as the tenant does not exist or has not
// accepted the vendor, in the vendor's own account.
func putNotice(ctx context.Context, s *shard.Shard, n *pendingNotice, accepted bool) (directory.NoticePlace, error) {
	at := directory.NoticeAtTenant
	if n.tenant.Validate() != nil || !accepted {
		at = directory.NoticeAtVendor
	}
	for {
		_, _, err := shard.Do(ctx, s, n.account(at), license.OpPutNotice, &license.PutNotice{
			Key: n.key, VendorID: n.vendor, Notice: n.Notice, ExpiresMillis: s.Now().Add(core.NoticeLife).UnixMilli(),
		})
		if errors.Is(err, shard.ErrTenantNotFound) && at == directory.NoticeAtTenant {
			at = directory.NoticeAtVendor
			continue
		}
		return at, err
	}
}

// dropNotice removes a notice that is not needed. If that fails, the notice expires.
func dropNotice(ctx context.Context, s *shard.Shard, n *pendingNotice, at directory.NoticePlace) {
	if at == directory.NoticeNowhere {
		return
	}
	if err := forgetNotice(ctx, s, n, at); err != nil {
		s.Logger().Warn("a notice that nothing came of stays until it expires", "vendor", string(n.vendor), "error", err)
	}
}

// forgetNotice removes a notice from where it is stored.
func forgetNotice(ctx context.Context, s *shard.Shard, n *pendingNotice, at directory.NoticePlace) error {
	_, _, err := shard.Do(ctx, s, n.account(at), license.OpDropNotice, &license.DropNotice{Key: n.key[:]})
	if errors.Is(err, shard.ErrTenantNotFound) {
		return nil // suspended meanwhile
	}
	if err != nil {
		return fmt.Errorf("forget a notice of %s: %w", n.vendor, err)
	}
	return nil
}
