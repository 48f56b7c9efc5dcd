package platform

import (
	"context"
	"fmt"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// A vendor's settings are stored in two places: the public ones in the directory, where
// every node sees them, the rest in the vendor's account. The directory first checks a
// change without applying it, so that a refused one changes nothing. Then the change goes
// to the account, which decides whether the caller may make it and records it in the
// audit log.

// Vendor returns a vendor as the directory has it. If it does not exist, which the leader
// confirms, the *shard.Refusal is not_found.
func Vendor(ctx context.Context, s *shard.Shard, id core.VendorID, opt shard.ReadOptions) (directory.Vendor, shard.Freshness, error) {
	result, fresh, err := shard.ReadDirectory(ctx, s, directory.QueryVendor, &directory.GetVendor{ID: id}, opt)
	return result.Vendor, fresh, shard.WithDetail(err, core.WhyVendorMissing.Text())
}

// InvoiceHook returns where a vendor's invoices are sent, including the token, which must
// not be shown.
func InvoiceHook(ctx context.Context, s *shard.Shard, id core.VendorID, opt shard.ReadOptions) (license.InvoiceHook, shard.Freshness, error) {
	result, fresh, err := shard.Read(ctx, s, id.Account(), license.QueryInvoiceHook, &license.GetInvoiceHook{}, opt)
	return result.Invoice, fresh, err
}

// Product returns a product from a vendor's catalog. If it does not exist, the *shard.Refusal
// is product_not_found.
func Product(ctx context.Context, s *shard.Shard, vendor core.VendorID, id core.ProductID, opt shard.ReadOptions) (license.Product, error) {
	page, _, err := shard.Read(ctx, s, vendor.Account(), license.QueryProducts, &license.ListProducts{ID: id}, opt)
	if err != nil {
		return license.Product{}, shard.WithDetail(err, core.WhyProductMissing.Text())
	}
	return page.Items[0], nil
}

// VendorChange is a change of a vendor's settings.
type VendorChange struct {
	Public  directory.SetVendor // its ID is ignored
	Account license.VendorSettings
}

// ChangeVendor changes a vendor's settings, if the caller (Account.By) may do so.
// Refusals (*shard.Refusal): unauthenticated, key_expired, key_revoked, forbidden_role,
// invalid_field, already_exists.
func ChangeVendor(ctx context.Context, s *shard.Shard, id core.VendorID, change VendorChange) (shard.Written, error) {
	ctx, cancel := shard.WithDeadline(ctx)
	defer cancel()
	change.Public.ID = id
	if change.Public.Set != 0 {
		check := change.Public
		check.Check = true
		if _, err := setPublic(ctx, s, &check); err != nil {
			return shard.Written{}, err
		}
	}
	_, inAccount, err := shard.Do(ctx, s, id.Account(), license.OpVendorSettings, &change.Account)
	if err != nil || change.Public.Set == 0 {
		return inAccount, err
	}
	public, err := setPublic(ctx, s, &change.Public)
	return shard.Written{Applied: shard.JoinAppliedIndexes(inAccount.Applied, public.Applied), LeaderURL: inAccount.LeaderURL}, err
}

// setPublic changes the settings in the directory.
func setPublic(ctx context.Context, s *shard.Shard, set *directory.SetVendor) (shard.Written, error) {
	_, written, err := shard.DoDirectory(ctx, s, directory.OpVendorSet, set)
	return written, err
}

// SetVendor changes a vendor's name, its status (active or suspended) and whether tenants need not accept
// it, on behalf of the operator; zero values are left unchanged.
func SetVendor(ctx context.Context, s *shard.Shard, id core.VendorID, name string, status core.TenantStatus, trusted *bool) (directory.Vendor, shard.Written, error) {
	ctx, cancel := shard.WithDeadline(ctx)
	defer cancel()
	vendor, _, err := Vendor(ctx, s, id, shard.ReadOptions{Linearizable: true})
	if err != nil {
		return directory.Vendor{}, shard.Written{}, err
	}
	if status != "" && vendor.Status != core.TenantActive && vendor.Status != core.TenantSuspended {
		return directory.Vendor{}, shard.Written{}, &shard.Refusal{Code: core.InvalidField, Detail: core.WhyVendorIs.In("status", vendor.Status)}
	}
	result, written := &directory.VendorResult{Vendor: vendor}, shard.Written{}
	set := &directory.SetVendor{ID: id, Name: name}
	if name != "" {
		set.Set |= directory.VendorName
	}
	if trusted != nil {
		set.Set, set.Trusted = set.Set|directory.VendorTrusted, *trusted
	}
	if set.Set != 0 {
		result, written, err = shard.DoDirectory(ctx, s, directory.OpVendorSet, set)
	}
	for more := err == nil && status != ""; more; more = shard.RefusedWith(err, core.Overloaded) && ctx.Err() == nil { // until what it offered is over
		result, written, err = shard.DoDirectory(ctx, s, directory.OpVendorStatus, &directory.SetVendorStatus{ID: id, Status: status})
	}
	if err != nil {
		return directory.Vendor{}, shard.Written{}, fmt.Errorf("set vendor %s: %w", id, err)
	}
	s.Forget(id.Account())
	return result.Vendor, written, nil
}

// HostRecord returns the TXT record that proves ownership of a vendor's white-label host.
// It is derived from vendor and host, so it never changes.
func HostRecord(s *shard.Shard, vendor core.VendorID, host string) (name, value string, err error) {
	token, err := hostToken(s, vendor, host)
	return verificationLabel + host, VerificationPrefix + token, err
}

func hostToken(s *shard.Shard, vendor core.VendorID, host string) (string, error) {
	sum, err := s.HashSecret("white-label host", string(vendor), host)
	if err != nil {
		return "", err
	}
	token := make([]byte, verificationRandom)
	for i := range token {
		token[i] = secrets.Base62[int(sum[i])%len(secrets.Base62)]
	}
	return string(token), nil
}

// VerifyHost checks the TXT record of the vendor's white-label host, through a DNS resolver
// ("host:port"), and activates the host. Refusals (*shard.Refusal): those of ChangeVendor, and
// verification_pending; errors: ErrResolver and those of shard.Do.
func VerifyHost(ctx context.Context, s *shard.Shard, resolver string, vendor *directory.Vendor, by license.By) (shard.Written, error) {
	ctx, cancel := shard.WithDeadline(ctx)
	defer cancel()
	host := vendor.Settings.Host
	token, err := hostToken(s, vendor.ID, host)
	if err != nil {
		return shard.Written{}, err
	}
	if !vendor.Settings.HostVerified {
		if err := proved(ctx, resolver, host, token); err != nil {
			return shard.Written{}, err
		}
	}
	if _, err := ChangeVendor(ctx, s, vendor.ID, VendorChange{Account: license.VendorSettings{By: by}}); err != nil {
		return shard.Written{}, err
	}
	result, written, err := shard.DoDirectory(ctx, s, directory.OpVendorHost, &directory.VerifyVendorHost{ID: vendor.ID, Host: host})
	*vendor = result.Vendor
	return written, err
}

// SetVendorShare sets the platform's share of a vendor's overage revenue.
func SetVendorShare(ctx context.Context, s *shard.Shard, id core.VendorID, rate int64) (directory.Vendor, shard.Written, error) {
	result, w, err := shard.DoDirectory(ctx, s, directory.OpVendorShare, &directory.SetVendorShare{ID: id, Rate: rate})
	return result.Vendor, w, err
}
