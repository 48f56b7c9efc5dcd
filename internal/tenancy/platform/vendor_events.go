package platform

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TellVendors delivers the directory's decisions about licenses and customers to the
// vendors' accounts, as long as this node leads the directory. It returns when ctx is
// done.
func TellVendors(ctx context.Context, s *shard.Shard) {
	s.WhileLeading(ctx, shard.ResumeEvery, "vendors can't be told of events yet", func(ctx context.Context) error { return tellVendors(ctx, s) })
}

// toldEvents are the events for one vendor, in order.
type toldEvents struct {
	vendor core.VendorID
	events []license.VendorEvent
}

// tellVendors makes one pass over the pending events. A vendor that can't be reached,
// such as a suspended one, delays only its own events.
func tellVendors(ctx context.Context, s *shard.Shard) error {
	var errs []error
	failed, p := map[core.VendorID]bool{}, shard.NewPass(s.Logger())
	needs := func(t *toldEvents) []cluster.GroupID { return []cluster.GroupID{groupOf(ctx, s, t.vendor.Account())} }
	for list := (directory.ListVendorEvents{Limit: core.MaxListLimit}); ; {
		page, _, err := shard.ReadDirectory(ctx, s, directory.QueryVendorEvents, &list, shard.ReadOptions{})
		if err != nil {
			return shard.Failures(append(errs, fmt.Errorf("read events for vendors: %w", err)))
		}
		if len(page.Items) == 0 || ctx.Err() != nil {
			return shard.Failures(errs)
		}
		last := &page.Items[len(page.Items)-1]
		list.VendorID, list.After = last.VendorID, last.Sequence
		told := slices.DeleteFunc(toldOf(page), func(t toldEvents) bool { return failed[t.vendor] })
		for i, err := range shard.AtOnce(p, told, needs, func(t *toldEvents) error { return tellVendor(ctx, s, t.vendor, t.events) }) {
			if err == nil {
				continue
			}
			failed[told[i].vendor] = true
			// suspended: its events wait until it is active again
			if !errors.Is(err, shard.ErrTenantNotFound) {
				errs = append(errs, err)
			}
		}
	}
}

// toldOf groups a page by vendor.
func toldOf(page *directory.VendorEvents) (all []toldEvents) {
	places := make(map[core.VendorID]int)
	for i := range page.Items {
		e := &page.Items[i]
		at, known := places[e.VendorID]
		if !known {
			at = len(all)
			places[e.VendorID] = at
			all = append(all, toldEvents{vendor: e.VendorID})
		}
		all[at].events = append(all[at].events, license.VendorEvent{
			Sequence: e.Sequence, AtMillis: e.AtMillis, Kind: e.Kind, TenantID: e.TenantID, CRMAccount: e.CRMAccount,
			LicenseID: e.LicenseID, ProductID: e.ProductID,
		})
	}
	return all
}

func tellVendor(ctx context.Context, s *shard.Shard, vendor core.VendorID, events []license.VendorEvent) error {
	ctx, cancel := context.WithTimeout(ctx, core.RequestTimeout)
	defer cancel()
	_, _, err := shard.Do(ctx, s, vendor.Account(), license.OpTellVendor, &license.TellVendor{Events: events})
	if err != nil {
		return fmt.Errorf("tell %s of events: %w", vendor, err)
	}
	_, _, err = shard.DoDirectory(ctx, s, directory.OpVendorTold, &directory.VendorTold{VendorID: vendor, UpTo: events[len(events)-1].Sequence})
	if err != nil {
		return fmt.Errorf("end the telling of %s: %w", vendor, err)
	}
	return nil
}
