package books

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/stretchr/testify/require"
)

// document is an invoice or a credit note.
type document struct {
	ID            string `json:"invoice_id"`
	Number, State string
	Currency      string
	Voids         string `json:"voids_number"`
	Corrects      string `json:"corrects_number"`
	CorrectsID    string `json:"corrects"` // also of a lost invoice whose number is in doubt
	Replaces      string // an id
	Period        day
	Issued        day    `json:"issue_date"`
	Account       string `json:"crm_account_id"`
	Seller, Buyer party
	Order         string `json:"purchase_order"`
	Lines         []line `json:"line_items"`
	Total         float64
	Gross         float64 `json:"total_with_tax"`
	Tax           struct {
		Category     string
		Rate, Amount float64
	}
	Gaps     []string
	HeldFor  string `json:"held_for"`
	Delivery struct{ State string }
}

type line struct {
	Kind, Description string
	Product           string `json:"product_id"`
	License           string `json:"license_id"`
	Start             day    `json:"period_start"`
	End               day    `json:"period_end"`
	Order             string `json:"purchase_order"`
	Amount            float64
}

// valid reports whether a document is neither void nor the credit note of a void one.
func (v *document) valid() bool { return v.State != "void" && v.Voids == "" }

// meets reports whether two lines bill the same for some day.
func (l line) meets(o line) bool {
	return o.License == l.License && (o.Kind == "commit") == (l.Kind == "commit") && o.Start <= l.End && l.Start <= o.End
}

func (v document) String() string {
	text := fmt.Sprintf("%s of %s for %s to %s (%s, %s %s): %.2f, %s %v%%", v.Number, v.Issued, v.Period.period(), v.Account,
		v.Buyer.Street, v.Buyer.Country, v.Buyer.VATID, v.Total, v.Tax.Category, v.Tax.Rate)
	if v.Voids != "" {
		return text + ", voids " + v.Voids
	}
	if v.Corrects != "" {
		text += ", corrects " + v.Corrects
	}
	for _, l := range v.Lines {
		text += fmt.Sprintf("; %s %s %s to %s %.2f", l.Product, l.Kind, l.Start, l.End, l.Amount)
	}
	return text
}

func differ(a, b float64) bool { return math.Abs(a-b) > 0.001 }

// give notes what a number or an id stands for.
func (w *world) give(kind, id, meaning string) (fresh bool) {
	before, known := w.given[kind+id]
	if w.given[kind+id] = meaning; known && before != meaning {
		w.broken("M5, "+kind+" is given twice", "%s was %s, and is %s", id, before, meaning)
	}
	return before != meaning
}

func (w *world) document(number string) *document {
	if at := slices.IndexFunc(w.documents, func(v document) bool { return v.Number == number }); at >= 0 {
		return &w.documents[at]
	}
	return nil
}

// original returns the id of the invoice that a document is or corrects, also by way of a supplement.
func (w *world) original(v *document) string {
	if of := withID(w.documents, v.CorrectsID); of != nil && of.CorrectsID != "" {
		return of.CorrectsID
	}
	return cmp.Or(v.CorrectsID, v.ID)
}

func withID(documents []document, id string) *document {
	if at := slices.IndexFunc(documents, func(v document) bool { return v.ID == id }); at >= 0 {
		return &documents[at]
	}
	return nil
}

// gone returns the documents that restores have lost, whether they count or not.
func (w *world) gone() []document {
	return slices.DeleteFunc(slices.Collect(maps.Values(w.issued)), func(v document) bool {
		return slices.ContainsFunc(w.documents[len(w.lost):], func(o document) bool { return o.Number == v.Number })
	})
}

// unsure reports whether a line is of a deal or a chain whose sums are not judged.
func (w *world) unsure(l line) bool {
	for i := range w.deals {
		if w.deals[i].product == l.Product {
			return w.deals[i].unsure
		}
	}
	return slices.ContainsFunc(w.chains, func(ch chain) bool { return ch.product == l.Product && ch.unsure })
}

// judgeDocuments reads all documents once they are delivered, and judges the new ones.
func (w *world) judgeDocuments(automatic bool) {
	var all []document
	w.await("documents are delivered", func() bool {
		all = list[document](w, w.vendor, "/billing/invoices?")
		return !slices.ContainsFunc(all, func(v document) bool { return v.Delivery.State == "pending" })
	})
	slices.SortFunc(all, func(a, b document) int { return cmp.Compare(a.Number, b.Number) })
	w.documents = slices.Concat(w.lost, all)
	for i, v := range all {
		if !w.give("an invoice number", v.Number, fmt.Sprint(v, v.Seller, v.Buyer, v.Order, v.Gross)) {
			continue
		}
		w.say("%s", v)
		w.give("an invoice id", v.ID, cmp.Or(v.Voids, v.Number)) // a void that is repeated after a restore must not be booked twice
		if w.issued[v.Number] = v; v.Number != fmt.Sprintf("INV-%04d", len(w.issued)) {
			w.broken("M5, numbers have a gap", "%s is the %dth", v.Number, len(w.issued))
		}
		if automatic && len(v.Gaps) > 0 && !w.hooked && v.Corrects == "" {
			w.broken("M4, an incomplete invoice leaves by itself", "%s lacks %v", v.Number, v.Gaps)
		}
		w.judgeSums(&v)
		w.judgeFees(&v)
		w.judgeHolding(&v, all[:i])
		w.judgeCorrection(&v, all[:i])
	}
}

func (w *world) judgeSums(v *document) {
	net := 0.0
	for _, l := range v.Lines {
		if net += l.Amount; l.Product != "" && l.Order != v.Order {
			w.broken("M4, a document is for several orders", "%s for %q has a line for %q", v.Number, v.Order, l.Order)
		}
	}
	if differ(net, v.Total) || differ(v.Total+v.Tax.Amount, v.Gross) || math.Abs(v.Total*v.Tax.Rate/100-v.Tax.Amount) > 0.0051 {
		w.broken("M4, a document doesn't add up", "%s with %v", v, v.Tax)
	}
}

// judgeCorrection judges a document by the earlier ones that the node has.
func (w *world) judgeCorrection(v *document, earlier []document) {
	of := w.document(cmp.Or(v.Voids, v.Corrects))
	ofLost := v.CorrectsID != "" && withID(earlier, v.CorrectsID) == nil
	for _, l := range v.Lines {
		named := func(o document) bool { // an invoice stands for its supplements
			return o.valid() && w.original(&o) == w.original(v) && slices.ContainsFunc(o.Lines, l.meets)
		}
		billed := sum(earlier, func(_ *document, o line) bool { return l.meets(o) })
		if v.Voids == "" && l.License != "" && billed > 0.001 && !w.beginsResold(l) && !ofLost && (of == nil || !of.valid() || !slices.ContainsFunc(earlier, named)) {
			w.broken("M4, a correction doesn't name its invoice", "%s changes %.2f that were billed for %s from %s", v, billed, l.Product, l.Start)
		}
	}
	if of == nil {
		mirrors := func(o document) bool {
			return o.Account == v.Account && o.Tax.Category == v.Tax.Category && o.Tax.Rate == v.Tax.Rate
		}
		if !ofLost || !w.forgot && !slices.ContainsFunc(w.gone(), mirrors) {
			w.judgeTax(v)
		}
		return
	}
	if v.Seller != of.Seller || v.Buyer != of.Buyer || v.Tax.Category != of.Tax.Category || v.Tax.Rate != of.Tax.Rate {
		w.broken("M4, a correction has other parties or tax than its invoice", "%s corrects %s", v, of)
	}
	if v.Voids != "" && (differ(v.Total, -of.Total) || differ(v.Gross, -of.Gross)) {
		w.broken("M4, a void is not canceled in full", "%s voids %s", v, of)
	}
	supplements := slices.DeleteFunc(w.gone(), func(o document) bool { return o.Total < 0 })
	corrections := slices.DeleteFunc(append(supplements, w.documents[len(w.lost):]...), func(o document) bool { return o.Corrects != of.Number })
	credits := sum([]document{*of}, func(_ *document, l line) bool { return l.Kind == "commit" && l.Amount < 0 }) // of other licenses, beside its additions
	// What the vendor adds to the draft of a credit is its own word.
	counts := func(o *document, l line) bool {
		return o.Total > 0 || !strings.HasPrefix(l.Description, goodwill) || !slices.ContainsFunc(o.Lines, func(l line) bool { return l.License != "" })
	}
	if left := sum(append([]document{*of}, corrections...), counts); left < min(credits, of.Total)-0.001 &&
		!(w.forgot && slices.ContainsFunc(of.Lines, w.unsure)) {
		w.broken("M4, more is credited than was billed", "%.2f are left of %s", left, of)
	}
}

// judgeTax judges an invoice that corrects none. The seller is German.
func (w *world) judgeTax(v *document) {
	c := w.customers[slices.IndexFunc(w.customers[:], func(c customer) bool { return c.account() == v.Account })]
	known := cmp.Or(c.entered, c.own, party{Country: c.country, VATID: c.vatID})
	if c.entered == (party{}) && known.Country == c.country { // the sign-up's VAT ID stands until another is entered
		known.VATID = cmp.Or(known.VATID, c.vatID)
	}
	taxed := known.Country == "" || known.Country == "DE" || known.Country == "FR" && known.VATID == ""
	if taxed != (v.Tax.Rate > 0) {
		w.broken("M4, the tax doesn't fit the buyer", "%s to a buyer in %s %s", v, known.Country, known.VATID)
	}
	if v.Tax.Category == "reverse_charge" && v.Seller.VATID == "" && len(v.Gaps) == 0 {
		w.broken("M4, a gap is not shown", "%s lacks the seller's VAT ID", v.Number)
	}
	for _, l := range v.Lines {
		replaces := func(o document) bool { // a fee that was billed in advance keeps its rate
			return o.State == "void" && cmp.Or(o.Tax.Rate, w.rates[o.Issued]) == v.Tax.Rate && o.Issued < l.Start &&
				slices.ContainsFunc(o.Lines, func(was line) bool { return was.License == l.License && was.Start <= l.Start && l.Start <= was.End })
		}
		if l.License != "" && v.Tax.Rate > 0 && !slices.Contains(w.rates[l.Start:l.End+1], v.Tax.Rate) && !slices.ContainsFunc(w.documents, replaces) {
			w.broken("M4, the tax rate is not that of the time of supply", "%s", v)
		}
	}
}

// sum adds up lines of valid documents.
func sum(documents []document, counts func(*document, line) bool) (total float64) {
	for i := range documents {
		for _, l := range documents[i].Lines {
			if v := &documents[i]; v.valid() && counts(v, l) {
				total += l.Amount
			}
		}
	}
	return total
}

// billed returns what valid documents bill of a deal's commit fee of a month.
func (w *world) billed(d *deal, month day) float64 {
	return sum(w.settled(), func(_ *document, l line) bool { return d.feeOf(month)(l) })
}

func (d *deal) feeOf(month day) func(line) bool {
	return func(l line) bool { return l.Product == d.product && l.Kind == "commit" && d.monthOf(l.Start) == month }
}

const rounding = 0.03 // of a deal's lines of a month

// audit holds the vendor's overviews, the customers' costs and the journal against the deals and the documents.
func (w *world) audit() {
	w.judgeHeldCredits()
	for month := firstDay.month().plus(-1); month <= w.today; month = month.nextMonth() {
		var shown struct{ Revenue []figures }
		w.must(w.vendor, "GET /billing/overview?period="+month.period(), nil, &shown)
		w.judgeMonth("the overview", month, shown.Revenue, nil)
		for i := range w.customers {
			if c := &w.customers[i]; c.accepted != 0 && c.deleted == 0 {
				var shown struct{ Totals []figures }
				w.must(w.admin(c), "GET /costs?consistency=linearizable&period="+month.period(), nil, &shown)
				w.judgeMonth("the costs of "+c.id, month, shown.Totals, c)
			}
		}
	}
	for from := firstDay.month(); from <= w.today; from = from.plus(3) {
		w.judgeJournal(from, from.plus(3)-1)
	}
}

type figures struct {
	Commit             float64 `json:"commit_fee"`
	Total, Corrections float64
	NotInvoiced        float64 `json:"not_invoiced"`
}

// judgeMonth judges what is shown of a month of one customer, or of all.
func (w *world) judgeMonth(view string, month day, currencies []figures, only *customer) {
	shown := append(currencies, figures{})[0]
	var earned, billed [2]float64 // at least, at most
	add := func(to *[2]float64, least, most float64) { to[0], to[1] = to[0]+least-rounding, to[1]+most+rounding }
	add(&billed, 0, 0)
	sure := true
	for _, d := range w.deals {
		if c := &w.customers[d.buyer]; c.accepted != 0 && (only == nil || only == c) {
			d.renew(month.nextMonth() + d.shift() - 1)
			least, most := d.costs(month)
			add(&earned, least, most)
			elsewhere, _ := w.split(&d, month)
			invoiced := w.billed(&d, month) + sum(w.documents, func(v *document, l line) bool {
				return v.Period == month && l.Product == d.product && l.Kind != "commit"
			})
			add(&billed, elsewhere[0]+invoiced, elsewhere[1]+invoiced)
			sure = sure && !d.unsure
		}
	}
	if only == nil || only == &w.customers[regular] {
		least, most, invoiced, known := w.chainCosts(month)
		add(&earned, least, most)
		add(&billed, invoiced, invoiced)
		sure = sure && known
	}
	if shown.Commit < earned[0] || shown.Commit > earned[1] {
		w.broken("M3, a month's fees differ from the deals", "%s in %s: %.2f, not %.2f", month.period(), view, shown.Commit, earned)
	}
	own := sum(w.documents, func(v *document, l line) bool {
		return v.Period == month && l.License == "" && (only == nil || v.Account == only.account())
	})
	own -= sum(w.settled()[len(w.documents):], func(v *document, _ line) bool { // what was credited by hand has become a lower fee
		return v.Period == month && (only == nil || v.Account == only.account())
	})
	if rest := shown.Total - shown.NotInvoiced; sure && (rest < billed[0] || rest > billed[1] || len(w.lost) == 0 && differ(own, shown.Corrections)) {
		w.broken("M4, a difference is not shown", "%s in %s: %+v, but %.2f are billed, with corrections of %.2f", month.period(), view, shown, billed, own)
	}
}

// judgeJournal requires that the journal of some days has the documents of those days, void or not.
func (w *world) judgeJournal(from, to day) {
	var journal struct {
		Items []struct{ Number string }
		Sums  []struct {
			Rate       float64 `json:"tax_rate"`
			VATID      string  `json:"buyer_vat_id"`
			Total, Tax float64
		}
	}
	w.must(w.vendor, fmt.Sprintf("GET /billing/journal?start_date=%s&end_date=%s", from, to), nil, &journal)
	var want, got []string
	left := map[string]float64{}
	for _, v := range w.documents[len(w.lost):] {
		if from <= v.Issued && v.Issued <= to {
			want = append(want, v.Number)
			left[fmt.Sprint("net ", v.Tax.Rate, v.Buyer.VATID)] += v.Total
			left[fmt.Sprint("tax ", v.Tax.Rate, v.Buyer.VATID)] += v.Tax.Amount
		}
	}
	for _, item := range journal.Items {
		got = append(got, item.Number)
	}
	for _, s := range journal.Sums {
		left[fmt.Sprint("net ", s.Rate, s.VATID)] -= s.Total
		left[fmt.Sprint("tax ", s.Rate, s.VATID)] -= s.Tax
	}
	if maps.DeleteFunc(left, func(_ string, rest float64) bool { return !differ(rest, 0) }); len(left) > 0 || !slices.Equal(want, got) {
		w.broken("M4, the journal differs from the documents", "from %s: %v, not %v; its sums lack %v", from, got, want, left)
	}
}

// judgeEnd judges books in which nothing is left to bill.
func (w *world) judgeEnd() {
	for i := range w.deals {
		d := &w.deals[i]
		if d.unsure {
			continue
		}
		for month := day(0); month < w.today+400; month = month.nextMonth() {
			_, rest := w.split(d, month)
			least, most := rest[0], rest[1]
			if w.customers[d.buyer].accepted == 0 {
				least, most = 0, 0
			}
			if billed := w.billed(d, month); billed > most+rounding {
				w.broken("M3, more is billed than was agreed", "%s in %s: %.2f, not %.2f", d.product, month.period(), billed, most)
			} else if billed < least-rounding {
				w.broken("M3, less is billed than was agreed", "%s in %s: %.2f, not %.2f", d.product, month.period(), billed, least)
			}
		}
		overage := sum(w.documents, func(_ *document, l line) bool { return l.Product == d.product && l.Kind != "commit" })
		if differ(overage, d.overage) {
			w.broken("M4, overage on invoices differs from use", "%s: %.2f, not %.2f", d.product, overage, d.overage)
		}
	}
	for i := range w.chains {
		w.judgeSoldDays(&w.chains[i])
	}
	for _, v := range w.documents {
		w.judgeOwnLines(&v)
	}
	w.judgePosts()
}

// judgeOwnLines requires that a discount or a credit is given once, as long as what it was for is billed.
func (w *world) judgeOwnLines(v *document) {
	of := cmp.Or(w.document(v.Corrects), v)
	billed := sum(w.documents, func(_ *document, l line) bool {
		return slices.ContainsFunc(of.Lines, func(o line) bool {
			return o.License != "" && o.License == l.License && o.Kind == l.Kind && o.Start == l.Start
		})
	})
	for _, l := range v.Lines {
		if v.Voids != "" || !strings.HasPrefix(l.Description, goodwill) {
			continue
		}
		given := sum(w.documents, func(_ *document, o line) bool { return o.Description == l.Description })
		if given < l.Amount-0.001 || given == 0 && billed > 0.001 && !w.dropped(l) && !w.stoodIn(l) {
			w.broken("M4, a replacement loses or repeats the vendor's lines", "%s of %s: %.2f", l.Description, v.Number, given)
		}
	}
}

// dropped reports whether the vendor has voided a correction with this line.
func (w *world) dropped(l line) bool {
	return slices.ContainsFunc(w.withdrawn, func(number string) bool { return slices.Contains(w.issued[number].Lines, l) })
}

// judgePosts compares the vendor's billing system with the documents that the node has.
func (w *world) judgePosts() {
	w.mu.Lock()
	defer w.mu.Unlock()
	booked, documents := 0.0, w.documents[len(w.lost):]
	for _, p := range w.posted {
		var body struct {
			Total float64
			Voids string
		}
		require.NoError(w.t, json.Unmarshal([]byte(p.body), &body))
		if w.give("a Webhook-Id", p.id, cmp.Or(body.Voids, p.body)) && slices.ContainsFunc(documents, func(v document) bool { return v.ID == p.id }) {
			booked += body.Total
		}
	}
	if total := sum(documents, func(*document, line) bool { return true }); differ(booked, total) && !w.forgot {
		w.broken("M4, the billing system books another sum than the documents have", "%.2f, not %.2f", booked, total)
	}
}
