package platform

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/deal"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// AnnounceRenewals mails customers the automatic renewals that begin soon, as long as this node leads the directory. It
// returns when ctx is done.
func AnnounceRenewals(ctx context.Context, s *shard.Shard) {
	s.WhileLeading(ctx, shard.ResumeEvery, "renewals can't be announced yet", func(ctx context.Context) error { return announceRenewals(ctx, s) })
}

func announceRenewals(ctx context.Context, s *shard.Shard) error {
	var errs []error
	list, p := directory.ListRenewals{UntilMillis: s.Now().UnixMilli() + deal.Notice}, shard.NewPass(s.Logger())
	needs := func(l *directory.License) []cluster.GroupID { return []cluster.GroupID{groupOf(ctx, s, l.TenantID)} }
	for more := true; more && ctx.Err() == nil; {
		page, _, err := shard.ReadDirectory(ctx, s, directory.QueryRenewals, &list, shard.ReadOptions{})
		if err != nil {
			return shard.Failures(append(errs, fmt.Errorf("read the renewals to announce: %w", err)))
		}
		for i, err := range shard.AtOnce(p, page.Items, needs, func(l *directory.License) error { return announceRenewal(ctx, s, l.ID) }) {
			if err != nil {
				errs = append(errs, fmt.Errorf("announce the renewal of %s: %w", page.Items[i].ID, err))
			}
		}
		if more = len(page.Items) == core.MaxListLimit; more {
			last := &page.Items[len(page.Items)-1]
			list.AfterMillis, list.AfterID = last.Terms.EndMillis, last.ID
		}
	}
	return shard.Failures(errs)
}

// announceRenewal mails a renewal and then notes that, so after a failure it may be mailed again.
func announceRenewal(ctx context.Context, s *shard.Shard, id core.LicenseID) error {
	ctx, cancel := shard.WithDeadline(ctx)
	defer cancel()
	var mailed int64 // the end whose renewal it is
	_, _, err := store(ctx, s, &directory.GetProduct{ID: id}, false, func(d *deal.Draft) error {
		if l, renewed := d.License(id), d.Announce(id); renewed != nil && mailed != l.Terms.EndMillis {
			mailed = l.Terms.EndMillis
			return mailRenewal(ctx, s, id, invoicing.QuoteRenewal(d.Original, renewed, id, d.Now))
		}
		return nil
	})
	return err
}

func mailRenewal(ctx context.Context, s *shard.Shard, id core.LicenseID, q *core.Quote) error {
	text, err := json.Marshal(q)
	if err != nil {
		return err
	}
	r, err := readLicense(ctx, s, "", id)
	if err != nil {
		return err
	}
	tell := &license.TellQuote{LicenseID: id, ProductName: r.License.ProductName, VendorName: r.Vendor(), Quote: string(text), Renews: true}
	_, _, err = shard.Do(ctx, s, r.License.TenantID, license.OpTellQuote, tell)
	return err
}
