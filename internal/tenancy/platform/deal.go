package platform

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/deal"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// A change of contract is read, decided and stored: the directory takes the result only if the product is still as it
// was read, and otherwise it is decided again.

var fromLeaders = shard.ReadOptions{Linearizable: true}

// decision changes a draft, or returns why not.
type decision func(*deal.Draft) error

func refusalOf(r *deal.Refusal) error {
	if r == nil {
		return nil
	}
	return &shard.Refusal{Code: r.Code, Detail: r.Detail, LicenseID: r.Other}
}

// Changed is a license after a change, with the quote for that; nil: there is none.
type Changed struct {
	directory.LicenseResult
	Quote *core.Quote
}

// draft reads a product, and decides.
func draft(ctx context.Context, s *shard.Shard, of *directory.GetProduct, decide decision) (*deal.Draft, *directory.ProductResult, error) {
	product, _, err := shard.ReadDirectory(ctx, s, directory.QueryProduct, of, fromLeaders)
	if err != nil {
		return nil, nil, err
	}
	d := newDraft(product.Licenses, s.Now().UnixMilli(), s.Format())
	return d, product, decide(d)
}

func newDraft(licenses []directory.License, now int64, f fsm.Format) *deal.Draft {
	d := deal.New(licenses, now)
	d.Format = f
	return d
}

// store decides a change until the directory takes it. It does not tell the tenant's group.
func store(ctx context.Context, s *shard.Shard, of *directory.GetProduct, amends bool, decide decision) (*deal.Draft, shard.Written, error) {
	for {
		d, product, err := draft(ctx, s, of, decide)
		if err != nil || len(d.Changes()) == 0 {
			return d, shard.Written{}, err
		}
		result, written, err := shard.DoDirectory(ctx, s, directory.OpLicensesChange, &directory.ChangeLicenses{Revision: product.Revision, Changes: d.Changes(), Amends: amends})
		if !result.Stale() || ctx.Err() != nil {
			return d, written, err
		}
	}
}

// change stores a change, and brings the tenant's group up to date.
func change(ctx context.Context, s *shard.Shard, of *directory.GetProduct, amends bool, decide decision) (Changed, shard.Written, error) {
	d, written, err := store(ctx, s, of, amends, decide)
	if err != nil {
		return Changed{}, written, err
	}
	ids := []core.LicenseID{of.ID}
	for _, other := range d.Changes() {
		if other.License.ID != of.ID {
			ids = append(ids, other.License.ID)
		}
	}
	after := d.After()
	for i := range after { // the directory has revised these
		if l := &after[i]; l.Renews() != d.Original[i].Renews() && !slices.Contains(ids, l.ID) {
			ids = append(ids, l.ID)
		}
	}
	changed := Changed{Quote: invoicing.QuoteChange(d.Original, after, of.ID, d.Now)}
	for _, id := range ids {
		r, fresh, err := shard.ReadDirectory(ctx, s, directory.QueryLicense, &directory.GetLicense{ID: id}, fromLeaders)
		if err != nil {
			return changed, written, err
		}
		if written.Applied == "" { // nothing had to change
			written.Applied = fresh.Applied
		}
		if l := &r.License; l.Status == core.LicenseRevoked && l.Revision == 0 {
			dropNotice(ctx, s, &pendingNotice{vendor: l.VendorID, tenant: l.TenantID, key: l.NoticeKey}, l.Notice)
		}
		var synced directory.LicenseResult
		synced, written, err = finishLicense(ctx, s, r, written, nil, nil, directory.NoticeNowhere)
		onItsWay := func(l directory.License) bool { return l.ID == id && l.Revision > 0 && l.Synced == 0 }
		if err != nil && slices.ContainsFunc(d.Original, onItsWay) { // the change stands, even if the license has to wait
			synced, written, err = awaitRoom(ctx, s, *r, written, err)
		}
		if id == of.ID {
			changed.LicenseResult = synced
		}
		if shard.IsRefusal(err) && id == of.ID {
			err = cmp.Or(takeBackHeirs(ctx, s, d, id), err)
		}
		if shard.RefusedWith(err, core.PlanLimitExceeded) {
			err = cmp.Or(refuseOverPlan(ctx, s, d, of, true), err)
		}
		if err != nil {
			return changed, written, err
		}
	}
	if of.VendorID != "" && len(d.Changes()) > 0 {
		tellEnding(ctx, s, &changed)
	}
	return changed, written, nil
}

// tellEnding mails the quote of a vendor's change that leaves a license ended, if its tenant has had the license. No right
// depends on this mail, so a failure is only logged.
func tellEnding(ctx context.Context, s *shard.Shard, c *Changed) {
	l := &c.License
	if l.Status != core.LicenseRevoked && l.Status != core.LicenseExpired || l.Synced == 0 {
		return
	}
	text, err := json.Marshal(c.Quote)
	if err == nil {
		tell := &license.TellQuote{LicenseID: l.ID, ProductName: l.ProductName, VendorName: c.Vendor(), Quote: string(text), Ended: true}
		_, _, err = shard.Do(ctx, s, l.TenantID, license.OpTellQuote, tell)
	}
	if err != nil && !errors.Is(err, shard.ErrTenantNotFound) {
		s.Logger().Warn("the end of a license was not mailed", "license", l.ID, "error", err)
	}
}

// takeBackHeirs undoes what other licenses have inherited of an amendment that the tenant's group has refused.
func takeBackHeirs(ctx context.Context, s *shard.Shard, d *deal.Draft, amended core.LicenseID) error {
	for _, c := range d.Changes() {
		if l := &c.License; l.ID != amended && l.Before != nil {
			if _, _, err := shard.DoDirectory(ctx, s, directory.OpLicenseFailed, &directory.LicenseFailed{ID: l.ID, Revision: l.Revision}); err != nil {
				return err
			}
		}
	}
	return nil
}

// quote returns the quote or the refusal that a change would get.
func quote(ctx context.Context, s *shard.Shard, of *directory.GetProduct, amends bool, decide decision) (*core.Quote, error) {
	d, product, err := draft(ctx, s, of, decide)
	if err != nil {
		return nil, err
	}
	if amends && product.Closed != "" && len(d.Changes()) > 0 {
		return nil, &shard.Refusal{Code: core.LicenseNotActive, Detail: product.Closed}
	}
	if amends {
		if err := refuseOverPlan(ctx, s, d, of, false); err != nil {
			return nil, err
		}
	}
	return invoicing.QuoteChange(d.Original, d.After(), of.ID, d.Now), nil
}

// decideGeneration completes a generation with its decision, and returns the product's other licenses.
func decideGeneration(ctx context.Context, s *shard.Shard, g *directory.GenerateLicense) (*deal.Draft, error) {
	of := &directory.GetProduct{VendorID: g.VendorID, TenantID: g.TenantID, CRMAccount: g.CRMAccount, ProductID: g.ProductID}
	d, product, err := draft(ctx, s, of, func(*deal.Draft) error { return nil })
	if err == nil {
		g.Decision = &directory.Decision{Revision: product.Revision, Deal: d.Generate(g)}
	}
	return d, err
}

// generate proposes a generation.
func generate(ctx context.Context, s *shard.Shard, asked directory.GenerateLicense) (*directory.LicenseResult, shard.Written, error) {
	for {
		g := asked
		d, err := decideGeneration(ctx, s, &g)
		if err != nil {
			return &directory.LicenseResult{}, shard.Written{}, err
		}
		result, written, err := shard.DoDirectory(ctx, s, directory.OpLicenseGenerate, &g)
		if !result.Stale() || ctx.Err() != nil {
			return result, written, adviseOnTrial(ctx, s, d, &g, "", result, err)
		}
	}
}

// CheckGeneration returns what GenerateLicense would come to: a refusal, the license that the same request has
// generated, or else the quote.
func CheckGeneration(ctx context.Context, s *shard.Shard, asked directory.GenerateLicense) (Changed, error) {
	for {
		g := asked
		d, err := decideGeneration(ctx, s, &g)
		if err != nil {
			return Changed{}, err
		}
		result, _, err := shard.ReadDirectory(ctx, s, directory.QueryGeneration, &g, fromLeaders)
		if result.Stale() && ctx.Err() == nil {
			continue
		}
		err = adviseOnTrial(ctx, s, d, &g, g.VendorID, result, err)
		checked := Changed{LicenseResult: *result}
		if err == nil && !result.Replayed {
			l := g.License(d.Now, d.Format)
			if len(d.Original) > 0 {
				l.TenantID = d.Original[0].TenantID
			}
			l.TenantID = cmp.Or(l.TenantID, "new")
			checked.Quote = invoicing.QuoteChange(d.Original, d.Sold(*l), "", d.Now)
		}
		return checked, err
	}
}

// QuoteLicense returns the quote for a license's latest step: for the whole of it, or with an amendment under way for that.
func QuoteLicense(ctx context.Context, s *shard.Shard, l *directory.License, whole bool) (*core.Quote, error) {
	product, _, err := shard.ReadDirectory(ctx, s, directory.QueryProduct, &directory.GetProduct{ID: l.ID}, fromLeaders)
	if err != nil {
		return nil, err
	}
	now := s.Now().UnixMilli()
	before := slices.DeleteFunc(product.Licenses, func(o directory.License) bool { return o.ID == l.ID })
	after := append(slices.Clone(before), *l)
	if b := l.Before; b != nil && b.Deal != nil && !whole {
		was := *l
		was.Terms, was.Prices, was.Deal = b.Terms, b.Prices, *b.Deal
		for i := range before { // in format 5 its add-ons are amended with it
			if its := before[i].Before; its != nil && before[i].Terms.AddOn {
				before[i].Terms.AutoRenew = its.Terms.AutoRenew
			}
		}
		before = newDraft(append(before, was), now, s.Format()).After()
	}
	return invoicing.QuoteChange(before, after, l.ID, now), nil
}

// AmendLicense changes a license's terms. What applies at once is in force once it returns.
func AmendLicense(ctx context.Context, s *shard.Shard, a directory.AmendLicense) (Changed, shard.Written, error) {
	ctx, cancel := shard.WithDeadline(ctx)
	defer cancel()
	if err := addPaidAndAsked(ctx, s, &a); err != nil {
		return Changed{}, shard.Written{}, err
	}
	return change(ctx, s, &directory.GetProduct{VendorID: a.VendorID, ID: a.ID}, true, amendment(&a))
}

// QuoteAmendment returns the quote or the refusal that AmendLicense would give.
func QuoteAmendment(ctx context.Context, s *shard.Shard, a directory.AmendLicense) (*core.Quote, error) {
	if err := addPaidAndAsked(ctx, s, &a); err != nil {
		return nil, err
	}
	return quote(ctx, s, &directory.GetProduct{VendorID: a.VendorID, ID: a.ID}, true, amendment(&a))
}

// amendment returns the decision of a vendor's amendment.
func amendment(a *directory.AmendLicense) decision {
	return func(d *deal.Draft) error { return refusalOf(d.Amend(a)) }
}

// addPaidAndAsked completes a vendor's amendment with what the directory doesn't know: what is paid, and how
// many seats the tenant has asked for.
func addPaidAndAsked(ctx context.Context, s *shard.Shard, a *directory.AmendLicense) (err error) {
	corrects := int64(0)
	if a.Fields&(license.AmendCommitFee|license.AmendCommitQty) != 0 {
		corrects = cmp.Or(a.FromMillis, a.EffectiveMillis)
	}
	if a.Paid, err = invoicing.ReadPaid(ctx, s, a.VendorID, a.ID, corrects); err != nil || a.Fields&license.AmendCommitQty == 0 {
		return err
	}
	r, _, err := ReadSeatRequest(ctx, s, a.VendorID, a.ID)
	if err == nil && r.Status == license.RequestOpen {
		a.Asked, a.AskedQty = true, r.CommitQty
	}
	if shard.IsRefusal(err) { // there is none
		return nil
	}
	return err
}

// SetLicenseStatus suspends, resumes or revokes a license, effective once it returns.
func SetLicenseStatus(ctx context.Context, s *shard.Shard, c directory.SetLicenseStatus) (Changed, shard.Written, error) {
	ctx, cancel := shard.WithDeadline(ctx)
	defer cancel()
	if err := addPaid(ctx, s, &c); err != nil {
		return Changed{}, shard.Written{}, err
	}
	if c.Status != core.LicenseRevoked { // no contract changes, so the directory decides
		result, written, err := shard.DoDirectory(ctx, s, directory.OpLicenseStatus, &c)
		synced, written, err := finishLicense(ctx, s, result, written, err, nil, directory.NoticeNowhere)
		return Changed{LicenseResult: synced}, written, err
	}
	return change(ctx, s, &directory.GetProduct{VendorID: c.VendorID, ID: c.ID}, false, func(d *deal.Draft) error { return refusalOf(d.End(&c)) })
}

// QuoteEnd returns the quote or the refusal that SetLicenseStatus would give for a revocation.
func QuoteEnd(ctx context.Context, s *shard.Shard, c directory.SetLicenseStatus) (*core.Quote, error) {
	if err := addPaid(ctx, s, &c); err != nil {
		return nil, err
	}
	return quote(ctx, s, &directory.GetProduct{VendorID: c.VendorID, ID: c.ID}, false, func(d *deal.Draft) error { return refusalOf(d.End(&c)) })
}

// addPaid completes a revocation with what is paid.
func addPaid(ctx context.Context, s *shard.Shard, c *directory.SetLicenseStatus) (err error) {
	corrects := int64(0)
	if c.Annul {
		corrects = 1 // from its start
	}
	if c.Status == core.LicenseRevoked {
		c.Paid, err = invoicing.ReadPaid(ctx, s, c.VendorID, c.ID, corrects)
	}
	return err
}
