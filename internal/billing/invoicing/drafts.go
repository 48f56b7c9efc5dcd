package invoicing

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// A draft is what running its month would issue now. Only its corrections are stored, so it follows
// every change of contracts, settings and buyers, and no customer can come across it.

var errNoDraft = &shard.Refusal{Code: core.NotFound, Detail: core.WhyDraftMissing.Text()}

func today(s *shard.Shard) billing.Day { return billing.DayAt(s.Now().UnixMilli()) }

// issueDay returns the day on which the invoices of a month are issued automatically.
func issueDay(month billing.Month, settings *license.InvoiceSettings) billing.Day {
	return (month + 1).First() + billing.Day(settings.DraftDays)
}

// DraftMonth returns the month whose invoices wait for their draft days to pass, or 0.
func (v *Standing) DraftMonth(s *shard.Shard) billing.Month {
	if month := monthOver(s); v.Settings.DraftDays > 0 && v.From <= month && v.Through < month {
		return month
	}
	return 0
}

// Drafts returns the drafts of a month, without those that would leave no paper. As in RunInvoices, void
// invoices are replaced only if byHand is set. Errors: ErrMonthRuns, and those of drafts that can't be computed,
// since a list without them would pass for complete.
func Drafts(ctx context.Context, s *shard.Shard, vendor core.VendorID, month billing.Month, byHand bool) (all []Invoice, fresh shard.Freshness, err error) {
	var again replacing
	if byHand {
		again = replaceMonth(month)
	}
	p, err := planMonth(ctx, s, vendor, month, again)
	if err == nil {
		err = errors.Join(p.failed...)
	}
	if err != nil {
		return nil, fresh, err
	}
	due := make([]*document, len(p.due))
	for i := range due {
		due[i] = &p.due[i]
	}
	all, err = p.drafts(ctx, due)
	return all, p.r.Freshness(), err
}

func (p *plan) drafts(ctx context.Context, due []*document) (all []Invoice, err error) {
	p.r.Options = shard.ReadOptions{MinIndex: p.r.Freshness().Applied} // as fresh, without asking a leader for each
	for _, d := range due {
		draft, err := p.draft(ctx, d)
		if err != nil {
			return nil, err
		}
		if leavesPaper(&draft.Invoice) || d.Total != 0 {
			all = append(all, draft)
		}
	}
	return all, nil
}

func (p *plan) draft(ctx context.Context, due *document) (Invoice, error) {
	kept, err := p.finish(ctx, due)
	kept.CreatedMillis = max(today(p.s), issueDay(due.Period, &p.Settings)).UnixMillis()
	nameParties(&kept, p.name)
	why := due.heldFor()
	if why == "" && err == nil && p.holds(&kept) {
		why = HeldForDetails
	}
	return Invoice{Invoice: kept, Vendor: p.vendor, Draft: true, HeldFor: why}, err
}

// monthOf returns the month in an invoice's id.
func monthOf(id string) (billing.Month, bool) {
	rest, ok := strings.CutPrefix(strings.TrimPrefix(id, "void-"), "inv-")
	month, err := billing.ParseMonth(rest[:min(len(rest), len("2025-11"))])
	return month, ok && err == nil
}

// planOf returns the plan of a draft's month, and the draft in it or nil. Refusal: not_found.
func planOf(ctx context.Context, s *shard.Shard, vendor core.VendorID, id string) (*plan, *document, error) {
	month, ok := monthOf(id)
	if !ok || month > monthOver(s) {
		return nil, nil, errNoDraft
	}
	p, err := planMonth(ctx, s, vendor, month, replaceMonth(month))
	if err != nil {
		return nil, nil, err
	}
	if at := slices.IndexFunc(p.due, func(v document) bool { return string(v.ID) == id }); at >= 0 {
		return p, &p.due[at], nil
	}
	return p, nil, nil
}

// missing returns why the plan lacks a draft, which may be one of those that can't be computed.
func (p *plan) missing() error { return cmp.Or[error](errors.Join(p.failed...), errNoDraft) }

// Draft returns one draft. Refusal: not_found, or the error of Drafts if that fails.
func Draft(ctx context.Context, s *shard.Shard, vendor core.VendorID, id string) (Invoice, shard.Freshness, error) {
	p, due, err := planOf(ctx, s, vendor, id)
	if err == nil && due == nil {
		err = p.missing()
	}
	if err != nil {
		return Invoice{}, shard.Freshness{}, err
	}
	draft, err := p.draft(ctx, due)
	return draft, p.r.Freshness(), err
}

// CorrectDraft replaces the corrections of a draft with those that read returns for its currency, and returns
// the draft. Refusal: not_found. Errors: read's, billing.ErrOverflow.
func CorrectDraft(ctx context.Context, s *shard.Shard, vendor core.VendorID, id string, by license.By,
	read func(core.Currency) ([]license.Correction, error),
) (draft Invoice, written shard.Written, err error) {
	p, due, err := planOf(ctx, s, vendor, id)
	if err == nil && due == nil {
		err = p.missing()
	}
	if err != nil {
		return draft, written, err
	}
	items, err := read(due.Currency)
	if err != nil {
		return draft, written, err
	}
	if _, written, err = shard.Do(ctx, s, vendor.Account(), license.OpCorrections, &license.SetCorrections{By: by, ID: id, Items: items}); err != nil {
		return draft, written, err
	}
	draft, err = p.draft(ctx, due)
	return draft, written, err
}

// IssueDraft issues one draft now. If it has been issued, that invoice is returned, and sent again if it could
// not be sent. Refusal: not_found.
func IssueDraft(ctx context.Context, s *shard.Shard, vendor core.VendorID, id string, by license.By) (InvoiceRun, error) {
	return retried(func() (run InvoiceRun, err error) {
		p, due, err := planOf(ctx, s, vendor, id)
		if err != nil {
			return run, err
		}
		run.Month, _ = monthOf(id)
		if run.Known = p.known(); due != nil {
			if err = p.decide(ctx, &run, []*document{due}, by, byName); err == nil && due.replaces != "" {
				err = p.correctAgain(ctx, &run, p.earlier[due.replaces], by)
			}
			return run, err
		}
		at := slices.IndexFunc(p.there, func(v license.Invoice) bool { return v.ID == id })
		if at < 0 {
			return run, p.missing()
		}
		if err := errors.Join(p.resend(ctx, p.there[at:at+1], by)...); err != nil {
			return run, err
		}
		v, err := p.r.invoice(ctx, vendor, id)
		if err == nil {
			run.Issued, run.Applied = []license.Invoice{v.Invoice}, p.r.Freshness().Applied
		}
		return run, err
	})
}
