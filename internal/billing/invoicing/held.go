package invoicing

import (
	"slices"
	"strconv"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
)

// Drafts are not stored. So a month keeps these marks among its gaps for as long as it has held drafts, and they let later
// runs compute the same drafts and no others. They don't bind a run that issues everything.
const (
	markNoSeller = "no_seller" // the platform had named no seller when the month ended, so its plans and shares are not billed
	markLost     = "lost"      // a lost cluster may have issued the drafts, so they are not issued
	markPast     = "past"      // see billing.Hold.Past
	markKnown    = "known:"    // followed by billing.Hold.KnownMillis; releases before 1.1 leave it out
	markReplaces = "replaces:" // followed by the id of a void invoice, whose replacement a run by hand has held
)

func (p *plan) mark(mark string) {
	if !slices.Contains(p.marks, mark) {
		p.marks = append(p.marks, mark)
	}
}

// holdOf returns what the run that has held a month's drafts has covered.
func holdOf(m *license.LedgerMonth, settings *license.InvoiceSettings) billing.Hold {
	day := issueDay(billing.Month(m.Month), settings)
	h := billing.Hold{KnownMillis: day.UnixMillis() - 1, Day: day, Past: slices.Contains(m.Gaps, markPast)}
	for _, gap := range m.Gaps {
		if text, is := strings.CutPrefix(gap, markKnown); is {
			if millis, err := strconv.ParseInt(text, 10, 64); err == nil {
				h.KnownMillis = millis
			}
		}
	}
	return h
}

// replacesHeld returns the void invoices of the plan's month whose replacements are held.
func (p *plan) replacesHeld() replacing {
	gaps := p.Ledger.Month(uint32(p.month)).Gaps
	return func(id string) bool { return slices.Contains(gaps, markReplaces+id) }
}

// readHolds enters the held months into the books, and sets the marks that the plan's month has if its drafts are held.
func (p *plan) readHolds(byHand bool) {
	b := &p.books.Books
	b.Held, b.OnlyHeld = make(map[billing.Month]billing.Hold), p.held && !byHand
	for i := range p.Ledger.Months {
		if m := &p.Ledger.Months[i]; m.Held > 0 {
			b.Held[billing.Month(m.Month)] = holdOf(m, &p.Settings)
		}
	}
	p.marks = slices.DeleteFunc(slices.Clone(p.Ledger.Month(uint32(p.month)).Gaps), func(gap string) bool {
		return gap != markLost && gap != markPast && (gap != markNoSeller || byHand) && (!strings.HasPrefix(gap, markKnown) || !b.OnlyHeld)
	})
	if b.OnlyHeld {
		return
	}
	var latest int64
	for i := range p.contracts {
		latest = max(latest, p.contracts[i].KnownMillis)
	}
	p.mark(markKnown + strconv.FormatInt(latest, 10))
	if !p.held && p.month < p.Through {
		p.mark(markPast)
	}
}
