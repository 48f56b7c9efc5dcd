package books

import (
	"slices"
	"strings"
)

// The drafts that wait for the vendor's word, and their judges (M6).

const (
	earlierMonth = "earlier_month"
	heldCredit   = "credit"
)

// decision is a held draft that the vendor has issued or dismissed.
type decision struct {
	document
	dismissed, undone bool
}

func (w *world) held(reason string) []document {
	var waiting struct{ Items []document }
	w.must(w.vendor, "GET /billing/drafts?held_for="+reason, nil, &waiting)
	return waiting.Items
}

func (v document) onlyFees() bool {
	return !slices.ContainsFunc(v.Lines, func(l line) bool { return l.Kind != "commit" })
}

// decideHeld has the vendor issue or dismiss the first held draft of each kind, or all. It dismisses only fees.
func (w *world) decideHeld(dismisses, all bool) {
	if w.old {
		return
	}
	for _, reason := range []string{earlierMonth, heldCredit} {
		drafts, one := w.held(reason), ""
		if len(drafts) == 0 {
			continue
		}
		if !all {
			drafts, one = drafts[:1], drafts[0].ID+"/"
		}
		dismissed := dismisses && !slices.ContainsFunc(drafts, func(v document) bool { return !v.onlyFees() })
		verb := map[bool]string{false: "issue", true: "dismiss"}[dismissed]
		for _, v := range drafts {
			w.say("%s: %s", verb, v)
			w.decided = append(slices.Clip(w.decided), decision{document: v, dismissed: dismissed})
			w.named[v.Period] = w.named[v.Period] || !dismissed
		}
		w.must(w.vendor, "POST /billing/drafts/"+one+verb+map[bool]string{true: "?held_for=" + reason}[all], nil, nil)
		left := w.held(reason)
		if at := slices.IndexFunc(left, func(v document) bool {
			lacksDetails := !dismissed && len(v.Gaps) > 0 && v.CorrectsID == ""
			return all && !lacksDetails || !all && slices.Equal(v.Lines, drafts[0].Lines)
		}); at >= 0 {
			w.broken("M6, a draft waits although the vendor has decided", "%s", left[at])
		}
	}
}

// dismissed reports whether the vendor has said of such a fee that it was billed elsewhere.
func (w *world) dismissed(fits func(line) bool) bool {
	return slices.ContainsFunc(w.decided, func(d decision) bool {
		return d.dismissed && d.HeldFor == earlierMonth && slices.ContainsFunc(d.Lines, fits)
	})
}

// split is deal.split, where what the vendor has dismissed was billed elsewhere too, up to what the month costs.
func (w *world) split(d *deal, month day) (elsewhere, rest [2]float64) {
	dismissed := 0.0
	for _, v := range w.decided {
		if v.dismissed && v.HeldFor == earlierMonth {
			dismissed += sum([]document{v.document}, func(_ *document, l line) bool { return d.feeOf(month)(l) })
		}
	}
	elsewhere, rest = d.split(month)
	for i := range rest {
		part := min(dismissed, rest[i])
		elsewhere[i], rest[i] = elsewhere[i]+part, rest[i]-part
	}
	return elsewhere, rest
}

// byHand returns what the vendor has credited in some documents of the invoice with an id.
func byHand(documents []document, invoice string) float64 {
	return -sum(documents, func(v *document, l line) bool {
		discount := slices.ContainsFunc(v.Lines, func(o line) bool { return o.License != "" }) // on a supplement's draft
		return v.CorrectsID == invoice && strings.HasPrefix(l.Description, goodwill) && !discount
	})
}

// decidedOn returns the held credits of an invoice and its supplements that the vendor has dismissed, or else issued.
func (w *world) decidedOn(invoice string, dismissed bool) (total float64) {
	for _, d := range w.decided {
		if d.HeldFor == heldCredit && w.original(&d.document) == invoice && d.dismissed == dismissed {
			total -= sum([]document{d.document}, func(_ *document, l line) bool { return l.License != "" })
		}
	}
	return total
}

// settled returns the documents, and the dismissed credits for which a credit by hand still stands.
func (w *world) settled() []document {
	all := slices.Clip(w.documents)
	for _, d := range w.decided {
		if d.dismissed && d.HeldFor == heldCredit && !d.undone {
			all = append(all, d.document)
		}
	}
	return all
}

// undoDismissals follows a void: a dismissal lasts while the credits by hand cover it.
func (w *world) undoDismissals() {
	w.decided = slices.Clone(w.decided)
	for i, d := range w.decided {
		of, corrected := w.original(&d.document), withID(w.documents, d.CorrectsID)
		if d.HeldFor == heldCredit && (byHand(w.documents, of) < w.decidedOn(of, true)-0.001 || corrected != nil && !corrected.valid()) {
			w.decided[i].undone = true
		}
	}
}

// judgeHolding requires that a new document isn't one that has to wait for the vendor.
func (w *world) judgeHolding(v *document, earlier []document) {
	if v.Voids != "" {
		w.undoDismissals()
		return
	}
	if v.Corrects == "" && v.Period < firstDay.month() && !w.named[v.Period] {
		w.broken("M6, an earlier month is invoiced without the vendor's word", "%s", v)
	}
	of := w.original(v)
	given := byHand(earlier, of)
	refunds := func(l line) bool { // a charge for one license makes up for no credit of another
		return l.Kind == "commit" && sum([]document{*v}, func(_ *document, o line) bool { return o.License == l.License }) < -0.001
	}
	if w.old || w.forgot || v.Corrects == "" || given == 0 || !slices.ContainsFunc(v.Lines, refunds) ||
		slices.ContainsFunc(w.decided, func(d decision) bool { return d.ID == v.ID }) {
		return
	}
	waits := -sum(w.held(heldCredit), func(o *document, l line) bool { return w.original(o) == of && l.License != "" })
	left := sum(w.documents, func(o *document, _ line) bool { return o.Number == v.Corrects || o.Corrects == v.Corrects })
	if waits+w.decidedOn(of, false)+w.decidedOn(of, true) < given-0.001 && left > 0.001 {
		w.broken("M6, a credit by hand is refunded again", "%s, after %.2f by hand; %.2f wait", v, given, waits)
	}
}

// judgeHeldCredits requires that no more of a fee's refund waits than was credited by hand. A replacement keeps such credits as its own lines.
func (w *world) judgeHeldCredits() {
	if w.old {
		return
	}
	drafts := w.held(heldCredit)
	for _, v := range drafts {
		if w.forgot && withID(w.documents, v.CorrectsID) == nil { // it may be a lost supplement
			continue
		}
		of := w.original(&v)
		waits := -sum(drafts, func(o *document, l line) bool { return w.original(o) == of && l.Kind == "commit" })
		kept := -sum(w.documents, func(o *document, l line) bool {
			return o.ID == of && strings.HasPrefix(l.Description, goodwill)
		})
		if given := byHand(w.documents, of) + kept; waits > given+0.001 {
			w.broken("M6, more is held than was credited by hand", "%s, after %.2f by hand", v, given)
		}
	}
}

// stoodIn reports whether a credit by hand has stood for a dismissed one, or for a fall in the fees of an invoice that is void.
// A replacement then has the lower fee in its place.
func (w *world) stoodIn(l line) bool {
	return slices.ContainsFunc(w.documents, func(v document) bool {
		at := slices.IndexFunc(v.Lines, func(own line) bool { return own.Description == l.Description })
		of := w.original(&v)
		return at >= 0 && v.State == "void" && (w.decidedOn(of, true) > 0 || w.fallInFees(of) > -v.Lines[at].Amount-0.001)
	})
}

// fallInFees returns how much less the replacements of a void invoice bill in fees than it and its corrections did.
func (w *world) fallInFees(invoice string) (total float64) {
	fall := map[string]float64{}
	family := slices.DeleteFunc(slices.Clone(w.documents), func(v document) bool {
		return v.Voids != "" || w.original(&v) != invoice || slices.Contains(w.withdrawn, v.Number)
	})
	for _, v := range w.documents {
		for _, l := range v.Lines {
			switch {
			case l.Kind != "commit" || v.Voids != "":
			case withID(family, v.ID) != nil:
				fall[l.License] += l.Amount
			case v.Replaces == invoice && slices.ContainsFunc(family, func(o document) bool { return slices.ContainsFunc(o.Lines, l.meets) }):
				fall[l.License] -= l.Amount
			}
		}
	}
	for _, amount := range fall {
		total += max(0, amount)
	}
	return total
}

// cancelByHand has the vendor credit a license's latest invoice and end the license, before the next month's run.
func (w *world) cancelByHand(s *sale, amount float64, creditFirst bool) {
	credit := func() {
		for _, v := range slices.Backward(w.documents[len(w.lost):]) {
			if v.valid() && v.Total > 0 && slices.ContainsFunc(v.Lines, func(l line) bool { return l.License == s.id }) {
				w.credit(v, amount)
				return
			}
		}
	}
	if creditFirst {
		credit()
	}
	if w.shorten(s, 0, ""); !creditFirst {
		credit()
	}
	w.pass(w.today.nextMonth() + day(w.draftDays))
	w.judgeHeldCredits()
}
