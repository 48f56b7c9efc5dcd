package platform

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// A request for seats names a person and has free text, so only the customer's group keeps it. The vendor is
// mailed, and reads its customers' requests where they are.

// SeatRequest is a request with its license as it is now.
type SeatRequest struct {
	license.SeatRequest
	License directory.License
	vendor  string // its name, for an answer
}

// newSeatRequest shows the license with the terms that apply at a time, since a request is granted from today.
func newSeatRequest(r license.SeatRequest, l *directory.License, now int64) SeatRequest {
	shown := SeatRequest{SeatRequest: r, License: *l}
	shown.License.Terms = l.InForce(now)
	return shown
}

// RequestSeats asks a license's vendor for another number of committed seats. A request that the vendor can't be
// told of is withdrawn again, so that repeating the call tells it.
func RequestSeats(ctx context.Context, s *shard.Shard, tenant core.TenantID, p *license.RequestSeats) (license.SeatRequest, shard.Written, error) {
	ctx, cancel := shard.WithDeadline(ctx)
	defer cancel()
	l, err := readLicense(ctx, s, "", p.LicenseID)
	if shard.IsRefusal(err) || err == nil && (l.License.TenantID != tenant || l.License.Revision == 0) {
		err = &shard.Refusal{Code: core.NotFound}
	}
	if err == nil {
		err = refuseBlocked(ctx, s, &l.License)
	}
	if err != nil {
		return license.SeatRequest{}, shard.Written{}, err
	}
	result, written, err := shard.Do(ctx, s, tenant, license.OpRequestSeats, p)
	if err != nil || result.Request.ID != p.ID {
		return result.Request, written, err
	}
	announce := &license.AnnounceRequest{Request: result.Request, Company: cmp.Or(l.License.Company, string(tenant))}
	if _, _, err = shard.Do(ctx, s, l.License.VendorID.Account(), license.OpAnnounceRequest, announce); err == nil {
		return result.Request, written, nil
	}
	later, stop := context.WithTimeout(context.WithoutCancel(ctx), core.RequestTimeout)
	defer stop()
	if _, _, err := shard.Do(later, s, tenant, license.OpWithdrawRequest, &license.WithdrawRequest{By: license.By{Platform: true}, LicenseID: p.LicenseID, ID: p.ID}); err != nil {
		s.Logger().Warn("a request for seats is open, and its vendor has no mail about it", "license", string(p.LicenseID), "error", err)
	}
	if errors.Is(err, shard.ErrTenantNotFound) {
		err = &shard.Refusal{Code: core.LicenseNotActive, Detail: core.WhyVendorAway.Text()}
	}
	return license.SeatRequest{}, shard.Written{}, err
}

func readLicense(ctx context.Context, s *shard.Shard, vendor core.VendorID, id core.LicenseID) (*directory.LicenseResult, error) {
	l, _, err := shard.ReadDirectory(ctx, s, directory.QueryLicense, &directory.GetLicense{VendorID: vendor, ID: id}, shard.ReadOptions{Linearizable: true})
	return l, err
}

// refuseBlocked refuses a license whose tenant has blocked its vendor, who can neither amend it nor write to
// the tenant.
func refuseBlocked(ctx context.Context, s *shard.Shard, l *directory.License) error {
	list := &directory.ListLinks{TenantID: l.TenantID, VendorID: l.VendorID, Limit: 1}
	page, _, err := shard.ReadDirectory(ctx, s, directory.QueryLinks, list, shard.ReadOptions{Linearizable: true})
	if err == nil && len(page.Items) > 0 && page.Items[0].Link.BlockedMillis != 0 {
		return &shard.Refusal{Code: core.LicenseNotActive, Detail: core.WhyVendorBlocked.Text()}
	}
	return err
}

// ReadSeatRequest returns the latest request about one of a vendor's licenses, as the leaders have it.
func ReadSeatRequest(ctx context.Context, s *shard.Shard, vendor core.VendorID, id core.LicenseID) (r SeatRequest, fresh shard.Freshness, err error) {
	l, err := readLicense(ctx, s, vendor, id)
	if err != nil {
		return r, fresh, err
	}
	list := &license.ListSeatRequests{VendorID: vendor, LicenseID: id}
	found, fresh, err := shard.Read(ctx, s, l.License.TenantID, license.QuerySeatRequests, list, shard.ReadOptions{Linearizable: true})
	switch {
	case errors.Is(err, shard.ErrTenantNotFound), err == nil && len(found.Items) == 0:
		return r, fresh, &shard.Refusal{Code: core.NotFound, Detail: core.WhyRequestMissing.Text()}
	case err != nil:
		return r, fresh, err
	}
	r = newSeatRequest(found.Items[0], &l.License, s.Now().UnixMilli())
	r.vendor = l.Vendor()
	return r, fresh, nil
}

// Amendment returns the amendment that gives the license so many committed seats for a fee. Its overage seats
// stay as they are.
func (r *SeatRequest) Amendment(seats, feeMinor int64) directory.AmendLicense {
	l := &r.License
	terms := license.Terms{CommitQty: seats, Total: l.Terms.Total - l.Terms.CommitQty + seats, CommitFeeMinor: feeMinor}
	return directory.AmendLicense{
		VendorID: l.VendorID, ID: l.ID, Revision: l.Revision,
		Fields: license.AmendCommitQty | license.AmendTotal | license.AmendCommitFee, Terms: license.Contract{Terms: terms},
	}
}

// DeclineRequest declines a request that ReadSeatRequest has returned.
func DeclineRequest(ctx context.Context, s *shard.Shard, r *SeatRequest, answer string) (*license.SeatRequestResult, shard.Written, error) {
	l := &r.License
	if err := refuseBlocked(ctx, s, l); err != nil {
		return nil, shard.Written{}, err
	}
	return shard.Do(ctx, s, l.TenantID, license.OpDeclineRequest, &license.DeclineRequest{VendorID: l.VendorID, VendorName: r.vendor, LicenseID: l.ID, ID: r.ID, Answer: answer})
}

// VendorSeatRequests returns the latest request about each of a vendor's licenses, in the order of
// license.CompareRequests. Replicas answer it.
func VendorSeatRequests(ctx context.Context, s *shard.Shard, vendor core.VendorID, opt shard.ReadOptions) (all []SeatRequest, fresh shard.Freshness, err error) {
	r := s.NewReader(opt)
	licenses, asked := make(map[core.LicenseID]*directory.License), make(map[core.TenantID]bool)
	var requests []license.SeatRequest
	list := directory.ListLicenses{VendorID: vendor, Limit: core.MaxListLimit}
	for more := true; more; {
		page, err := shard.FromDirectory(ctx, r, directory.QueryLicenses, &list)
		if err != nil {
			return nil, fresh, err
		}
		for i := range page.Items {
			l := &page.Items[i]
			if licenses[l.ID] = l; l.Synced == 0 || asked[l.TenantID] {
				continue
			}
			asked[l.TenantID] = true
			found, err := shard.FromAccount(ctx, r, l.TenantID, license.QuerySeatRequests, &license.ListSeatRequests{VendorID: vendor})
			if err != nil && !errors.Is(err, shard.ErrTenantNotFound) {
				return nil, fresh, err
			}
			requests = append(requests, found.Items...)
		}
		list.Cursor, more = page.Next, page.Next != ""
	}
	slices.SortFunc(requests, func(a, b license.SeatRequest) int { return license.CompareRequests(&a, &b) })
	for _, one := range requests[:min(len(requests), core.MaxSeatRequestsListed)] {
		if l := licenses[one.LicenseID]; l != nil {
			all = append(all, newSeatRequest(one, l, s.Now().UnixMilli()))
		}
	}
	return all, r.Freshness(), nil
}
