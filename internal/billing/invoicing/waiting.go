package invoicing

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// HeldFor says why the automatic run doesn't issue a draft.
type HeldFor string

// Drafts that are held for an earlier month or a credit wait until the vendor issues or dismisses them.
const (
	HeldForDetails HeldFor = "details"       // it has gaps, or a lost cluster may have issued it
	HeldForEarlier HeldFor = "earlier_month" // the vendor's account was made after its month
	HeldForCredit  HeldFor = "credit"        // the invoice that it corrects has a credit by hand
)

// asksVendor reports whether drafts wait for the vendor's word. Nodes that don't know format 6 would issue a held credit.
func asksVendor(s *shard.Shard) bool { return s.Format() >= 6 }

// heldFor returns why a document waits for the vendor's word, or "".
func (d *document) heldFor() HeldFor {
	switch {
	case d.against > 0:
		return HeldForCredit
	case d.earlier:
		return HeldForEarlier
	}
	return ""
}

// maxPlanned bounds the work of a request for earlier months: it begins no further one after so many contracts.
const maxPlanned = 2000

// eachWaiting calls visit for each month with drafts that wait for the vendor's word, oldest first. It returns how many
// earlier months it has left out. A month of which nothing was done doesn't count towards maxPlanned, or no request would get past it.
func (v *Standing) eachWaiting(ctx context.Context, s *shard.Shard, vendor core.VendorID, why HeldFor, opt shard.ReadOptions,
	visit func(*plan, []*document) (done bool, err error),
) (omitted int, err error) {
	_, months := v.HeldCredits()
	latest := max(v.Through, v.DraftMonth(s))
	if why == HeldForEarlier {
		months, err = v.EarlierMonths(ctx, s, vendor, opt)
	} else if latest > v.Through {
		months = append(slices.DeleteFunc(months, func(m billing.Month) bool { return m == latest }), latest)
	}
	for planned := 0; len(months) > 0 && err == nil && (why != HeldForEarlier || planned < maxPlanned); months = months[1:] {
		p, err := planMonth(ctx, s, vendor, months[0], replaceMonth(months[0]))
		if err != nil {
			return 0, err
		}
		var due []*document
		for i := range p.due {
			if d := &p.due[i]; d.heldFor() == why && (why == HeldForEarlier || !d.movesOn() || p.month == latest) {
				due = append(due, d)
			}
		}
		done, err := visit(p, due)
		if err := errors.Join(append(p.failed, err)...); err != nil {
			return 0, err
		}
		if done {
			planned += len(p.contracts)
		}
	}
	return len(months), err
}

// Waiting is the drafts that wait.
type Waiting struct {
	Items   []Invoice // oldest month first
	Omitted int       // earlier months whose drafts are not among them
}

// WaitingDrafts returns the drafts that are held or in their draft days, or only those that are held for one reason.
// Errors: those of Drafts.
func WaitingDrafts(ctx context.Context, s *shard.Shard, vendor core.VendorID, only HeldFor, opt shard.ReadOptions) (all Waiting, fresh shard.Freshness, err error) {
	v, fresh, err := ReadStanding(ctx, s, vendor, opt)
	months := v.HeldMonths()
	if month := v.DraftMonth(s); month != 0 && !slices.Contains(months, month) {
		months = append(months, month)
	}
	for i := 0; i < len(months) && err == nil && (only == "" || only == HeldForDetails); i++ {
		var some []Invoice
		some, fresh, err = Drafts(ctx, s, vendor, months[i], false)
		all.Items = append(all.Items, slices.DeleteFunc(some, func(d Invoice) bool { return d.HeldFor != HeldForDetails && d.HeldFor != only })...)
	}
	for _, why := range []HeldFor{HeldForCredit, HeldForEarlier} {
		if err == nil && (only == "" || only == why) {
			all.Omitted, err = v.eachWaiting(ctx, s, vendor, why, opt, func(p *plan, due []*document) (bool, error) {
				some, err := p.drafts(ctx, due)
				all.Items, fresh = append(all.Items, some...), p.r.Freshness()
				return true, err
			})
		}
	}
	slices.SortStableFunc(all.Items, func(a, b Invoice) int { return int(a.Month) - int(b.Month) })
	return all, fresh, err
}

// Decided is the result of issuing or dismissing all drafts that are held for one reason.
type Decided struct {
	Periods    []billing.Month // whose drafts these were
	Left       int             // earlier months that need another request
	Incomplete int64           // drafts that still wait, since they lack details
	shard.Written
}

// IssueWaiting issues the drafts that are held for an earlier month or for a credit, except those that lack details.
// Refusal: invalid_field, after a restore.
func IssueWaiting(ctx context.Context, s *shard.Shard, vendor core.VendorID, why HeldFor, by license.By) (Decided, error) {
	return decideAll(ctx, s, vendor, why, by, withAll)
}

// DismissWaiting dismisses them.
func DismissWaiting(ctx context.Context, s *shard.Shard, vendor core.VendorID, why HeldFor, by license.By) (Decided, error) {
	return decideAll(ctx, s, vendor, why, by, dismissal)
}

func decideAll(ctx context.Context, s *shard.Shard, vendor core.VendorID, why HeldFor, by license.By, on occasion) (done Decided, err error) {
	run, err := retried(func() (run InvoiceRun, err error) {
		v, err := readSeller(ctx, s, vendor, shard.ReadOptions{Linearizable: true})
		switch {
		case err != nil || !asksVendor(s):
		case v.Paused:
			err = errPaused
		case why == HeldForEarlier && on == dismissal:
			done.Periods, run.Written, err = v.dismissEarlier(ctx, by)
		default:
			done.Left, err = v.eachWaiting(ctx, s, vendor, why, v.r.Options, func(p *plan, due []*document) (bool, error) {
				before := run.Held
				err := p.decide(ctx, &run, due, by, on)
				some := int64(len(due)) > run.Held-before
				if some && !slices.Contains(done.Periods, p.month) {
					done.Periods = append(done.Periods, p.month)
				}
				return some, err
			})
		}
		if err == nil && run.Applied == "" { // nothing has waited
			run.Applied = v.r.Freshness().Applied
		}
		return run, err
	})
	done.Written, done.Incomplete = run.Written, run.Held
	return done, err
}

// dismissEarlier dismisses all earlier months. However many they are, that takes a share for each license and price.
func (v *seller) dismissEarlier(ctx context.Context, by license.By) ([]billing.Month, shard.Written, error) {
	items, err := v.r.earlierItems(ctx, v.vendor, &v.Standing)
	if err != nil {
		return nil, shard.Written{}, err
	}
	shares := make([]license.Share, len(items))
	for i := range items {
		shares[i] = items[i].Share
	}
	w, err := v.dismissShares(ctx, fmt.Sprint("inv-", v.From-1, "-all", v.Ledger.Changes), shares, by)
	return periodsOf(items), w, err
}

// decide issues or dismisses some of the plan's documents.
func (p *plan) decide(ctx context.Context, run *InvoiceRun, due []*document, by license.By, on occasion) (err error) {
	for i := 0; i < len(due) && err == nil; i++ {
		if on == dismissal {
			err = p.dismiss(ctx, run, due[i], by)
		} else {
			err = p.settle(ctx, run, due[i], by, on, nil)
		}
	}
	if err == nil && slices.ContainsFunc(due, func(d *document) bool { return d.against > 0 }) {
		var review InvoiceRun
		if review, err = reviewCredits(ctx, p.s, p.vendor, p.month, by); review.Applied != "" {
			run.Written = review.Written
		}
	}
	return err
}

// dismiss records a document as settled elsewhere, without the lines that the vendor has added to it.
func (p *plan) dismiss(ctx context.Context, run *InvoiceRun, due *document, by license.By) error {
	own, _, err := p.ownLines(ctx, due)
	if len(own) > 0 && err == nil {
		_, _, err = shard.Do(ctx, p.s, p.vendor.Account(), license.OpCorrections, &license.SetCorrections{By: by, ID: string(due.ID)})
	}
	switch {
	case err != nil:
	case due.earlier:
		run.Written, err = p.dismissShares(ctx, string(due.ID), sharesOf(&due.Invoice), by)
	default:
		due.dismissed = true
		err = p.settle(ctx, run, due, by, dismissal, nil)
	}
	return err
}

// DismissDraft dismisses a draft that is held for an earlier month or for a credit. Refusals: not_found, invalid_field.
func DismissDraft(ctx context.Context, s *shard.Shard, vendor core.VendorID, id string, by license.By) (Decided, error) {
	run, err := retried(func() (run InvoiceRun, err error) {
		p, due, err := planOf(ctx, s, vendor, id)
		switch {
		case err != nil:
			return run, err
		case due == nil:
			return run, p.missing()
		case p.Paused:
			return run, errPaused
		case due.heldFor() == "":
			return run, &shard.Refusal{Code: core.InvalidField, Detail: core.WhyNotDismissible.In("id")}
		}
		run.Month = p.month
		err = p.decide(ctx, &run, []*document{due}, by, dismissal)
		return run, err
	})
	return Decided{Periods: []billing.Month{run.Month}, Written: run.Written}, err
}
