package invoicing

import (
	"cmp"
	"context"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// Resumption is what a vendor knows of invoices that were issued elsewhere, mostly by a cluster that was lost.
type Resumption struct {
	Next    int64         // the next number; 0: as it is
	Prefix  string        // of that number, which is used from now on; empty: as it is
	Through billing.Month // the last month that has its invoices
	Held    bool          // so have the drafts with gaps; otherwise they wait to be issued by hand
}

// lostNumbers are those of lost documents, by id.
type lostNumbers map[string]string

// Resume lets a vendor's invoicing go on after a restore. At other times it only skips numbers, or counts held drafts as billed.
// Refusal: invalid_field.
func Resume(ctx context.Context, s *shard.Shard, vendor core.VendorID, in Resumption, by license.By) (shard.Written, error) {
	v, err := readSeller(ctx, s, vendor, shard.ReadOptions{Linearizable: true})
	if err != nil {
		return shard.Written{}, err
	}
	series, first := v.Settings.SeriesWith(cmp.Or(in.Prefix, v.Settings.Numbering().Prefix))[0], max(v.Through+1, v.From)
	refuse := func(detail string) (shard.Written, error) {
		return shard.Written{}, &shard.Refusal{Code: core.InvalidField, Detail: detail}
	}
	switch {
	case in.Next == 0 && !v.Statements() && (v.Paused || !in.Held):
		return refuse(core.WhyNumberNeeded.In("next_number", series.Next()))
	case in.Next != 0 && in.Next < series.First+series.Issued:
		return refuse(core.WhyNumberGiven.In("next_number", series.Next()))
	case in.Through == 0 && (in.Held || v.Paused && first <= monthOver(s)):
		return refuse(core.WhyMonthsUnknown.In("invoiced_through", (first - 1).String()))
	}
	months := slices.DeleteFunc(v.HeldMonths(), func(month billing.Month) bool { return !v.Paused && in.occasion(month) == afterLoss })
	for month := first; v.Paused && month <= min(in.Through, monthOver(s)); month++ {
		if !slices.Contains(months, month) {
			months = append(months, month)
		}
	}
	numbers, err := v.lostNumbers(ctx, &in, series, months)
	for i := 0; i < len(months) && err == nil; i++ {
		_, err = retried(func() (InvoiceRun, error) {
			return runInvoices(ctx, s, vendor, months[i], by, in.occasion(months[i]), numbers)
		})
	}
	if err != nil {
		return shard.Written{}, err
	}
	command := &license.ResumeInvoicing{By: by, RestoredMillis: v.RestoredMillis, Next: in.Next, Prefix: in.Prefix, AsOfMillis: v.AsOfMillis}
	_, written, err := shard.Do(ctx, s, vendor.Account(), license.OpResumeInvoicing, command)
	return written, err
}

func (in *Resumption) occasion(month billing.Month) occasion {
	if in.Held && month <= in.Through {
		return writeOff
	}
	return afterLoss
}

// lostNumbers returns the numbers that the lost runs of some months have given, or none if they are in doubt: the runs must
// account for every number that is skipped, and nobody may have issued their documents in another order.
func (v *seller) lostNumbers(ctx context.Context, in *Resumption, series license.NumberSeries, months []billing.Month) (lostNumbers, error) {
	all, skipped := make(lostNumbers), in.Next-series.First-series.Issued
	if !v.Paused || skipped < 1 || skipped > 1 && (in.Held || v.Settings.DraftDays > 0) {
		return all, nil
	}
	for _, month := range months {
		p, err := planMonth(ctx, v.s, v.vendor, month, nil)
		if err != nil {
			return nil, err
		}
		p.identify(eraOf(p.Ledger.ResumedMillis))
		for i := range p.due {
			kept, err := p.finish(ctx, &p.due[i])
			if err != nil {
				return nil, err
			}
			if leavesPaper(&kept) && !kept.Details.Statement && !p.waits(&p.due[i], &kept, in.occasion(month)) {
				all[kept.ID] = series.Next()
				series.Issued++
			}
		}
	}
	if int64(len(all)) != skipped {
		clear(all)
	}
	return all, nil
}
