package platform

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/deal"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// The saga of a license: the directory holds the agreed terms and numbers their
// revisions; each step brings the tenant's group closer to them, and may be repeated by
// any node.
//
//	tell the tenant of the vendor   LinkVendor → LinkTold
//	and of its product's minimum    SetMinClientVersion, if it has one
//	end the renewals it follows     in format 5: these steps, for each license in Ended
//	bring the license up to date    Provision → DropNotice, where one waits
//	                                with the vendor → LicenseSynced
//	and those whose renewal it ends these steps, for each license in Revised
//	or mail an offer                TellQuote → LicenseSynced

// syncLicense brings the license in the tenant's group up to the revision in r, and
// returns the license as it is afterwards.
func syncLicense(ctx context.Context, s *shard.Shard, r *directory.LicenseResult) (directory.License, shard.Written, error) {
	l := &r.License
	if r.Untold || r.Asked {
		link := directory.LinkedVendor{Link: directory.Link{TenantID: l.TenantID, VendorID: l.VendorID, Told: !r.Untold}, Name: r.VendorName, Domain: r.VendorDomain}
		accepted, err := introduce(ctx, s, &link, r.Asked)
		if err != nil {
			return *l, shard.Written{}, err
		}
		if accepted { // which has changed the license
			if r, _, err = shard.ReadDirectory(ctx, s, directory.QueryLicense, &directory.GetLicense{ID: l.ID}, shard.ReadOptions{Linearizable: true}); err != nil {
				return *l, shard.Written{}, err
			}
			l = &r.License
		}
	}
	if l.IsOffer() && !l.Deal.OfferTold {
		return tellOffer(ctx, s, r)
	}
	if l.Revision <= l.Synced {
		return *l, shard.Written{}, nil
	}
	if err := syncOthers(ctx, s, l.Ended); err != nil { // or the plan would count them beside it
		return *l, shard.Written{}, err
	}
	n := pendingNotice{vendor: l.VendorID, tenant: l.TenantID, key: l.NoticeKey}
	provision := &license.Provision{License: granted(l), VendorName: r.Vendor(), NoticeKey: l.NoticeKey, TenantDomain: r.TenantDomain}
	provision.Waits = l.Synced == 0 || l.Before != nil
	if l.Notice == directory.NoticeAtVendor {
		var err error
		if provision.Notice, err = noticeOf(ctx, s, &n); err != nil {
			return *l, shard.Written{}, err
		}
	}
	if err := addQuote(ctx, s, l, provision); err != nil {
		return *l, shard.Written{}, err
	}
	if err := pushMinClientVersionBefore(ctx, s, l); err != nil {
		return *l, shard.Written{}, err
	}
	ack, provisioned, err := shard.Do(ctx, s, l.TenantID, license.OpProvision, provision)
	switch {
	case shard.IsRefusal(err):
		return *l, shard.Written{}, failLicense(ctx, s, l, ack)
	case err != nil:
		return *l, shard.Written{}, fmt.Errorf("provision %s: %w", l.ID, err)
	}
	if l.Notice == directory.NoticeAtVendor { // the notice is now in the tenant's outbox
		if err := forgetNotice(ctx, s, &n, l.Notice); err != nil {
			return *l, shard.Written{}, err
		}
	}
	result, written, err := shard.DoDirectory(ctx, s, directory.OpLicenseSynced, &directory.LicenseSynced{ID: l.ID, Revision: l.Revision, Notified: ack.Notified})
	if err != nil {
		return *l, shard.Written{}, fmt.Errorf("end the provisioning of %s: %w", l.ID, err)
	}
	written.Applied = shard.JoinAppliedIndexes(provisioned.Applied, written.Applied)
	return result.License, written, syncOthers(ctx, s, result.Revised)
}

// syncOthers tells the tenant's group whether some licenses renew.
func syncOthers(ctx context.Context, s *shard.Shard, ids []core.LicenseID) error {
	for _, id := range ids {
		r, _, err := shard.ReadDirectory(ctx, s, directory.QueryLicense, &directory.GetLicense{ID: id}, fromLeaders)
		if err == nil {
			_, _, err = syncLicense(ctx, s, r)
		}
		if err != nil && !shard.IsRefusal(err) { // a refusal is that license's own affair
			return err
		}
	}
	return nil
}

// addQuote has a new license or a vendor's amendment mailed with its quote. Attributes are the vendor's own business.
func addQuote(ctx context.Context, s *shard.Shard, l *directory.License, p *license.Provision) error {
	b := l.Before
	p.Quoted = b == nil || b.Deal != nil
	news := l.Synced == 0 || b != nil && (b.Terms.Amended(license.AmendAttributes, &l.Terms) != l.Terms || !slices.Equal(b.Prices, l.Prices))
	if !p.Quoted || !news {
		return nil
	}
	q, err := QuoteLicense(ctx, s, l, l.Synced == 0)
	if err != nil {
		return fmt.Errorf("quote %s: %w", l.ID, err)
	}
	text, err := json.Marshal(q)
	p.Quote = string(text)
	return err
}

// tellOffer mails an offer to its tenant.
func tellOffer(ctx context.Context, s *shard.Shard, r *directory.LicenseResult) (directory.License, shard.Written, error) {
	l, quoted := &r.License, license.Provision{}
	if err := addQuote(ctx, s, l, &quoted); err != nil {
		return *l, shard.Written{}, err
	}
	tell := &license.TellQuote{LicenseID: l.ID, ProductName: l.ProductName, VendorName: r.Vendor(), Quote: quoted.Quote}
	if _, _, err := shard.Do(ctx, s, l.TenantID, license.OpTellQuote, tell); err != nil {
		return *l, shard.Written{}, fmt.Errorf("tell of the offer %s: %w", l.ID, err)
	}
	told, written, err := shard.DoDirectory(ctx, s, directory.OpLicenseSynced, &directory.LicenseSynced{ID: l.ID})
	if err != nil {
		return *l, shard.Written{}, fmt.Errorf("note that the offer %s is told: %w", l.ID, err)
	}
	return told.License, written, nil
}

// granted converts a license to the form that the tenant's group stores.
func granted(l *directory.License) license.License {
	status := core.LicenseProvisioned
	switch {
	case l.Status == core.LicenseRevoked:
		status = l.Status
	case l.SuspendedMillis != 0:
		status = core.LicenseSuspended
	}
	t := l.Granted()
	t.AutoRenew = l.Renews()
	g := license.License{
		ID: l.ID, VendorID: l.VendorID, ProductID: l.ProductID, ProductName: l.ProductName,
		Terms: t.Terms, Status: status, Revision: l.Revision, Former: t.Former, Raise: t.Raise, Seats: t.Seats, AddOn: t.AddOn,
		PaidMillis: deal.RefusedUntil(l),
	}
	if t.AddOn {
		g.Inherited = l.Deal.Inherited
	}
	return g
}

// failLicense reverts a change that the group refused, and returns the refusal.
func failLicense(ctx context.Context, s *shard.Shard, l *directory.License, ack *license.Ack) error {
	_, _, err := shard.DoDirectory(ctx, s, directory.OpLicenseFailed, &directory.LicenseFailed{ID: l.ID, Revision: l.Revision, Code: ack.Code})
	if err != nil {
		return fmt.Errorf("take %s back: %w", l.ID, err)
	}
	return &shard.Refusal{Code: ack.Code, Detail: ack.Detail, LicenseID: ack.LicenseID, Use: ack.Use}
}

// noticeOf reads a notice from the vendor's account; it is empty if it has expired. While
// the vendor is suspended the notice can't be read, and the license waits.
func noticeOf(ctx context.Context, s *shard.Shard, n *pendingNotice) (license.Notice, error) {
	result, err := shard.ReadNow(ctx, s, n.vendor.Account(), license.QueryNotice, &license.FindNotice{Key: n.key[:]})
	if err != nil && !shard.IsRefusal(err) {
		return license.Notice{}, fmt.Errorf("read the notice of %s: %w", n.vendor, err)
	}
	return result.Notice, nil
}

// introduce informs a tenant's group, once, of a vendor that is linked with the tenant, or asks to be. It
// reports whether a rule of the tenant has accepted the vendor.
func introduce(ctx context.Context, s *shard.Shard, link *directory.LinkedVendor, asks bool) (accepted bool, err error) {
	tenant, vendor := link.Link.TenantID, link.Link.VendorID
	if asks {
		if accepted, err = acceptByRule(ctx, s, link); err != nil {
			return false, err
		}
	}
	if link.Link.Told {
		return accepted, nil
	}
	_, _, err = shard.Do(ctx, s, tenant, license.OpLinkVendor, &license.LinkVendor{VendorID: vendor, Name: link.Name, Domain: link.Domain, Asks: asks && !accepted})
	if err != nil {
		return false, fmt.Errorf("tell %s of %s: %w", tenant, vendor, err)
	}
	_, _, err = shard.DoDirectory(ctx, s, directory.OpLinkTold, &directory.LinkTold{TenantID: tenant, VendorID: vendor})
	if err != nil {
		return false, fmt.Errorf("end the link of %s with %s: %w", tenant, vendor, err)
	}
	return accepted, nil
}

// ResumeLicenses finishes interrupted license sagas, and those started by the passage of
// time, such as by a new tenant or a renewed contract, as long as this node leads the
// directory. It returns when ctx is done.
func ResumeLicenses(ctx context.Context, s *shard.Shard) {
	s.WhileLeading(ctx, shard.ResumeEvery, "licenses can't be provisioned yet", func(ctx context.Context) error { return resumeLicenses(ctx, s) })
}

// tenantSagas are a tenant's unfinished links and licenses, in order. A failed step
// blocks the ones after it.
type tenantSagas struct {
	tenant   core.TenantID
	links    []directory.LinkedVendor
	licenses []directory.LicenseResult
}

// resumeLicenses makes one pass over the unfinished sagas. A failure for one tenant
// blocks only that tenant's sagas.
func resumeLicenses(ctx context.Context, s *shard.Shard) error {
	var errs []error
	failed, p := make(map[core.TenantID]bool), shard.NewPass(s.Logger())
	needs := func(t *tenantSagas) []cluster.GroupID { return sagaNeeds(ctx, s, t) }
	for cursor, more := "", true; more && ctx.Err() == nil; {
		page, _, err := shard.ReadDirectory(ctx, s, directory.QueryUnprovisioned, &directory.List{Cursor: cursor, Limit: core.MaxListLimit}, shard.ReadOptions{})
		if err != nil {
			return shard.Failures(append(errs, fmt.Errorf("read unfinished licenses: %w", err)))
		}
		sagas := slices.DeleteFunc(sagasOf(page), func(t tenantSagas) bool { return failed[t.tenant] })
		for i, err := range shard.AtOnce(p, sagas, needs, func(t *tenantSagas) error { return resumeTenant(ctx, s, t) }) {
			if err != nil {
				failed[sagas[i].tenant] = true
				errs = append(errs, err)
			}
		}
		cursor, more = page.Next, page.Next != ""
	}
	return shard.Failures(errs)
}

// sagaNeeds returns the tenant's group and the groups of vendors that hold a notice for
// it.
func sagaNeeds(ctx context.Context, s *shard.Shard, t *tenantSagas) []cluster.GroupID {
	groups := []cluster.GroupID{groupOf(ctx, s, t.tenant)}
	for i := range t.licenses {
		if l := &t.licenses[i].License; l.Notice == directory.NoticeAtVendor {
			groups = append(groups, groupOf(ctx, s, l.VendorID.Account()))
		}
	}
	return groups
}

// sagasOf groups a page by tenant.
func sagasOf(page *directory.Unprovisioned) (all []tenantSagas) {
	places := make(map[core.TenantID]int)
	of := func(tenant core.TenantID) *tenantSagas {
		at, known := places[tenant]
		if !known {
			at = len(all)
			places[tenant] = at
			all = append(all, tenantSagas{tenant: tenant})
		}
		return &all[at]
	}
	for _, link := range page.Links {
		t := of(link.Link.TenantID)
		t.links = append(t.links, link)
	}
	for _, r := range page.Licenses {
		t := of(r.License.TenantID)
		t.licenses = append(t.licenses, r)
	}
	return all
}

func resumeTenant(ctx context.Context, s *shard.Shard, t *tenantSagas) error {
	bounded := func(step func(context.Context) error) error {
		ctx, cancel := context.WithTimeout(ctx, core.RequestTimeout)
		defer cancel()
		return step(ctx)
	}
	for i := range t.links {
		link := &t.links[i]
		if err := bounded(func(ctx context.Context) error {
			_, err := introduce(ctx, s, link, link.Link.AskedMillis != 0)
			return err
		}); err != nil {
			return err
		}
	}
	for i := range t.licenses {
		if err := bounded(func(ctx context.Context) error { _, _, err := syncLicense(ctx, s, &t.licenses[i]); return err }); err != nil {
			return err
		}
	}
	return nil
}

// groupOf returns the group of a tenant or an account, as far as this node knows.
func groupOf(ctx context.Context, s *shard.Shard, id core.TenantID) cluster.GroupID {
	t, err := s.NewReader(shard.ReadOptions{}).Tenant(ctx, id)
	if err != nil {
		return shard.DirectoryGroup // whoever uses it will find out
	}
	return cluster.GroupID(t.Group)
}
