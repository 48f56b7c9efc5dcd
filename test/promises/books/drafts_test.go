package books

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
)

// desk is a vendor with one customer, in the stories about drafts that wait for the vendor's word (M6).
type desk struct{ *teller }

// paper is a document or a draft.
type paper struct {
	ID          string `json:"invoice_id"`
	Period      string
	HeldFor     string `json:"held_for"`
	Total       float64
	CorrectedBy []string `json:"corrected_by"`
}

// newDesk creates the vendor on a day of 2028. It has no billing system, and no address of its customer.
func newDesk(t *testing.T, created string, prepaid bool) desk {
	t.Parallel()
	w := newWorld(t)
	t.Cleanup(w.close)
	w.setDay(date(created))
	w.start()
	w.vendor.host = "vendors.localhost"
	w.register(w.vendor, "vendor", "tool-de", object{"name": "Tool", "country": "DE"}, object{})
	w.vendor.token = w.welcome(w.vendor.host, "tool-de", object{"vendor_id": "tool-de"})
	w.seller, w.inAdvance = address("tool", "First Street", "DE", "DE123456789"), prepaid
	w.setRate(19, 0)
	w.customers[0] = customer{id: "acme", country: "DE"}
	d := desk{&teller{world: w, name: t.Name(), product: "cad", buyer: &w.customers[0]}}
	w.signUp(d.buyer)
	w.must(w.operator(), "PATCH /vendors/tool-de", object{"trusted": true}, nil) // days before an acceptance would be free
	return d
}

func (d desk) fillsIn() { d.enter(0, address("acme", "First Street", "DE", ""), false) }

// at goes to a day, on which the node does what is due.
func (d desk) at(to day) {
	d.setDay(to)
	require.NoError(d.t, invoicing.InvoiceDue(d.t.Context(), d.node.Shard))
}

func (d desk) do(request string) { d.must(d.vendor, "POST /billing"+request, nil, nil) }

func (d desk) papers() []paper { return list[paper](d.world, d.vendor, "/billing/invoices?") }

// invoiced requires the totals of all documents, in any order.
func (d desk) invoiced(totals ...float64) {
	d.t.Helper()
	var got []float64
	for _, v := range d.papers() {
		got = append(got, v.Total)
	}
	require.ElementsMatch(d.t, totals, got)
}

// waits requires the drafts, each as its reason, month and total, and returns them.
func (d desk) waits(want ...string) []paper {
	d.t.Helper()
	var drafts struct{ Items []paper }
	d.must(d.vendor, "GET /billing/drafts", nil, &drafts)
	var got []string
	for _, v := range drafts.Items {
		got = append(got, fmt.Sprint(v.HeldFor, " ", v.Period, " ", v.Total))
	}
	require.Equal(d.t, want, got)
	return drafts.Items
}

// home requires what Home says of a kind: counts, each with its date or amount.
func (d desk) home(kind string, want ...string) {
	d.t.Helper()
	var today struct{ Items []object }
	d.must(d.logIn(d.vendor.host, "tool-de", object{"vendor_id": "tool-de"}), "GET /today?consistency=linearizable", nil, &today)
	var got []string
	for _, it := range today.Items {
		if it["kind"] == kind {
			facts := slices.DeleteFunc([]any{it["count"], it["date"], it["amount"], it["currency"]}, func(v any) bool { return v == nil })
			got = append(got, fmt.Sprint(facts))
		}
	}
	require.ElementsMatch(d.t, want, got)
}

// addsUp requires that the overviews and the customer's costs of 2028 come to the documents and what was billed elsewhere (M4).
func (d desk) addsUp(elsewhere float64) {
	d.t.Helper()
	billed := elsewhere
	for _, v := range d.papers() {
		billed += v.Total
	}
	for path, by := range map[string]caller{"/billing/overview": d.vendor, "/costs": d.owner(d.buyer)} {
		var shown float64
		for month := date("01-01"); month <= d.today; month = month.nextMonth() {
			var reply struct{ Revenue, Totals []figures }
			d.must(by, "GET "+path+"?consistency=linearizable&period="+month.period(), nil, &reply)
			for _, f := range append(reply.Revenue, reply.Totals...) {
				shown += f.Total - f.NotInvoiced + f.Corrections
			}
		}
		require.InDelta(d.t, billed, shown, 0.001, path)
	}
}

var (
	fromJanuary  = contract("start_date", "2028-01-01")
	everyMonth   = contract("billing_cycle", "monthly")
	afterTheYear = date("12-31") + 10
)

func TestVendorMovesIn(t *testing.T) {
	for name, c := range map[string]struct {
		months int // that are invoiced in the end
		decide func(desk, []paper)
	}{
		"issues all":    {12, func(d desk, _ []paper) { d.do("/drafts/issue?held_for=earlier_month") }},
		"dismisses all": {10, func(d desk, _ []paper) { d.do("/drafts/dismiss?held_for=earlier_month") }},
		"decides each": {11, func(d desk, drafts []paper) {
			d.do("/drafts/" + drafts[0].ID + "/dismiss")
			d.home("earlier_months", "[1 2028-02-01]")
			d.do("/drafts/" + drafts[1].ID + "/issue")
		}},
		"runs one month": {11, func(d desk, _ []paper) {
			d.runMonth(date("02-01"))
			d.waits("earlier_month 2028-01 1000")
			d.do("/drafts/dismiss?held_for=earlier_month")
		}},
	} {
		t.Run(name, func(t *testing.T) {
			d := newDesk(t, "03-10", false)
			d.sell(5, 1000, fromJanuary, everyMonth)
			d.home("earlier_months", "[2 2028-01-01]")
			d.at(date("04-02"))
			d.fillsIn()
			d.connect()
			d.at(date("05-02"))
			d.runMonth(date("04-01"))
			d.invoiced(1000, 1000)
			d.addsUp(0)
			c.decide(d, d.waits("earlier_month 2028-01 1000", "earlier_month 2028-02 1000"))
			d.waits()
			d.home("earlier_months")
			d.runMonth(date("01-01"))
			d.at(afterTheYear)
			d.invoiced(slices.Repeat([]float64{1000}, c.months)...)
			d.addsUp(float64(12-c.months) * 1000)
		})
	}
}

func TestVendorMovesInWithoutDrafts(t *testing.T) {
	billed := contract("billed_until", "2028-02-29")
	for name, c := range map[string]struct {
		prepaid bool
		terms   []option
		totals  []float64
	}{
		"prepaid":             {true, nil, []float64{12000}},
		"yearly in arrears":   {false, nil, []float64{12000}},
		"has billed, monthly": {false, []option{billed, everyMonth}, slices.Repeat([]float64{1000}, 10)},
		"has billed, prepaid": {true, []option{billed}, []float64{10000}},
	} {
		t.Run(name, func(t *testing.T) {
			d := newDesk(t, "03-10", c.prepaid)
			d.sell(5, 1000, append(c.terms, fromJanuary)...)
			d.fillsIn()
			d.waits()
			d.home("earlier_months")
			d.at(afterTheYear)
			d.invoiced(c.totals...)
		})
	}
}

// TestDismissedMonthsStayDismissed: neither a fee in advance nor a later sale is dismissed with them, and nothing refunds them.
func TestDismissedMonthsStayDismissed(t *testing.T) {
	d := newDesk(t, "03-10", true)
	id := d.sell(5, 1000, fromJanuary, everyMonth)
	d.fillsIn()
	d.do("/drafts/" + d.waits("earlier_month 2028-01 1000", "earlier_month 2028-02 1000")[1].ID + "/dismiss")
	d.do("/drafts/dismiss?held_for=earlier_month")
	d.at(date("04-02"))
	d.invoiced(2000)

	d.product = "ide"
	d.sell(5, 100, contract("start_date", "2027-10-01"), contract("end_date", "2028-06-30"), contract("billing_cycle", "quarterly"))
	d.post(id, "annul")
	d.at(date("05-02"))
	d.invoiced(2000, -2000, 600)
	d.waits("earlier_month 2027-12 300")
}

// creditedByHand has a prepaid year, which the vendor ends on 30 June and credits by hand. It returns the invoice and that credit.
func (d desk) creditedByHand(amount float64, endsFirst bool) (id string, invoice, credit paper) {
	id = d.sell(5, 1000)
	d.fillsIn()
	d.at(date("06-10"))
	invoice = d.papers()[0]
	if endsFirst {
		d.ends(id, "2028-06-30")
	}
	credit = d.credits(invoice, amount)
	if !endsFirst {
		d.ends(id, "2028-06-30")
	}
	d.at(date("07-02"))
	return id, invoice, credit
}

func (d desk) ends(id, last string) {
	d.must(d.vendor, "PATCH /licenses/"+id, object{"contract": object{"end_date": last}}, nil)
}

func (d desk) credits(invoice paper, amount float64) (credit paper) {
	d.must(d.vendor, "POST /billing/invoices/"+invoice.ID+"/credit", object{"items": []object{{"description": "Refund", "amount": amount}}}, &credit)
	return credit
}

func TestCreditByHandHoldsTheAutomaticOne(t *testing.T) {
	for _, byHand := range []float64{6000, 500} {
		for i, request := range []string{"/drafts/%s/issue", "/drafts/%s/dismiss", "/drafts/issue?held_for=credit%.0s", "/drafts/dismiss?held_for=credit%.0s"} {
			t.Run(fmt.Sprint(byHand, request), func(t *testing.T) {
				d := newDesk(t, "01-01", true)
				d.creditedByHand(byHand, i == 1 || i == 2)
				totals := slices.DeleteFunc([]float64{12000, -byHand, byHand - 6000}, func(v float64) bool { return v == 0 })
				d.waits(fmt.Sprint("credit 2028-06 ", -byHand))
				d.runMonth(date("06-01"))
				d.at(date("08-02"))
				d.invoiced(totals...)
				d.home("credits_held", "[1]")

				d.do(fmt.Sprintf(request, d.waits(fmt.Sprint("credit 2028-07 ", -byHand))[0].ID))
				if i%2 == 0 {
					totals = append(totals, -byHand)
				}
				d.home("credits_held")
				d.at(afterTheYear)
				d.waits()
				d.invoiced(totals...)
				d.addsUp(0)
				all := d.papers()
				invoice := all[slices.IndexFunc(all, func(v paper) bool { return v.Total > 0 })]
				require.Len(t, invoice.CorrectedBy, len(all)-1, "the invoice names the documents that exist")
			})
		}
	}
}

// TestCreditByHandHoldsOnce: a second automatic credit isn't held for a credit by hand that the vendor has decided on.
func TestCreditByHandHoldsOnce(t *testing.T) {
	for verb, totals := range map[string][]float64{"issue": {12000, -500, -2500, -500, -1000}, "dismiss": {12000, -500, -2500, -1000}} {
		t.Run(verb, func(t *testing.T) {
			d := newDesk(t, "01-01", true)
			id := d.sell(5, 1000)
			d.fillsIn()
			d.at(date("06-10"))
			d.credits(d.papers()[0], 500)
			d.ends(id, "2028-09-30")
			d.at(date("07-02"))
			d.do("/drafts/" + verb + "?held_for=credit")
			d.ends(id, "2028-08-31")
			d.at(date("08-02"))
			d.waits()
			d.invoiced(totals...)
		})
	}
}

func TestVoidAfterDismissal(t *testing.T) {
	t.Run("of the credit by hand", func(t *testing.T) {
		d := newDesk(t, "01-01", true)
		_, _, credit := d.creditedByHand(6000, false)
		d.do("/drafts/dismiss?held_for=credit")
		d.do("/invoices/" + credit.ID + "/void")
		d.at(date("08-02"))
		d.invoiced(12000, -6000, 6000, -6000)
		d.addsUp(0)
	})
	t.Run("of the invoice", func(t *testing.T) {
		d := newDesk(t, "01-01", true)
		_, invoice, _ := d.creditedByHand(6000, false)
		d.do("/drafts/dismiss?held_for=credit")
		d.do("/invoices/" + invoice.ID + "/void")
		d.runMonth(date("01-01"))
		d.at(date("08-02"))
		d.waits()
		d.invoiced(12000, -6000, 6000, -12000, 6000)
		d.addsUp(0)
	})
}

// TestReplacementKeepsItsCreditByHand, which holds an automatic credit as it would have on the void invoice.
func TestReplacementKeepsItsCreditByHand(t *testing.T) {
	d := newDesk(t, "01-01", true)
	id := d.sell(5, 1000)
	d.fillsIn()
	d.at(date("06-10"))
	invoice := d.papers()[0]
	d.credits(invoice, 6000)
	d.do("/invoices/" + invoice.ID + "/void")
	d.runMonth(date("01-01"))
	d.ends(id, "2028-06-30")
	d.at(date("07-02"))
	d.waits("credit 2028-06 -6000")
}

// TestHeldCreditOutlastsARestore: resuming counts the lost run as done, and still leaves the decision to the vendor.
func TestHeldCreditOutlastsARestore(t *testing.T) {
	d := newDesk(t, "01-01", true)
	id := d.sell(5, 1000)
	d.fillsIn()
	d.at(date("06-10"))
	d.credits(d.papers()[0], 500)
	d.ends(id, "2028-06-30")
	d.backUp()
	d.at(date("07-02"))
	d.stop()
	d.starts++
	d.cluster("restore", d.path("backups"), "--kek-file", d.path("kek.key"), "--data-dir", d.dataDir(), "--node-id", "n1", "--nodes", "n1", "--replicas", "1")
	d.start()
	d.at(date("07-03"))
	d.must(d.vendor, "POST /billing/resume", object{"next_number": 4, "invoiced_through": "2028-06", "including_held": true}, nil)
	d.home("credits_held", "[1]")
	d.do("/drafts/" + d.waits("credit 2028-06 -500")[0].ID + "/issue")
	d.at(date("08-02"))
	d.invoiced(12000, -500, -500)
}

// TestHeldCreditOfOverage stays in its month, and is issued once the credit by hand is void.
func TestHeldCreditOfOverage(t *testing.T) {
	d := newDesk(t, "01-01", false)
	id := d.sell(5, 1000, everyMonth)
	d.fillsIn()
	d.works(6, 1, 1)
	d.at(date("02-10"))
	credit := d.credits(d.papers()[0], 500)
	d.takeBack(&deal{license: id}, date("01-01"))
	d.at(date("04-02"))
	d.invoiced(1500, -500, 1000, 1000)
	d.waits("credit 2028-02 -500")
	d.do("/invoices/" + credit.ID + "/void")
	d.at(date("04-03"))
	d.home("credits_held")
	d.invoiced(1500, -500, 500, -500, 1000, 1000)
}

func TestOverdueInvoices(t *testing.T) {
	d := newDesk(t, "01-01", false)
	d.sell(5, 1000, everyMonth)
	d.product = "ide"
	d.sell(5, 100, everyMonth, dollars)
	d.fillsIn()
	d.at(date("02-01"))
	d.runMonth(date("01-01")) // the one in dollars lacks an exchange rate
	d.at(date("02-15"))
	d.home("invoices_overdue")
	d.at(date("02-16"))
	d.home("invoices_overdue", "[1 1190 EUR]", "[1 119 USD]")
	d.at(date("03-01"))
	d.runMonth(date("02-01"))
	d.at(date("04-01"))
	for _, v := range d.papers() {
		if v.Period == "2028-01" && v.Total == 100 {
			d.must(d.vendor, "PUT /billing/invoices/"+v.ID+"/payment", object{"paid": true}, nil)
		} else if v.Period == "2028-01" {
			d.credits(v, 400)
		}
	}
	d.home("invoices_overdue", "[2 1904 EUR]", "[1 119 USD]")

	var sums struct{ Items []object }
	d.must(d.vendor, "GET /billing/invoices/sums?payment_state=overdue", nil, &sums)
	require.Equal(t, object{"currency": "EUR", "count": 2.0, "total": 1600.0, "tax": 304.0, "total_with_tax": 1904.0}, sums.Items[0])
	var periods []string
	for cursor := ""; len(periods) == 0 || cursor != "&cursor="; {
		var page struct {
			Items []paper
			Next  string `json:"next_cursor"`
		}
		d.must(d.vendor, "GET /billing/invoices?payment_state=overdue&limit=1"+cursor, nil, &page)
		periods, cursor = append(periods, page.Items[0].Period), "&cursor="+page.Next
	}
	require.Equal(t, []string{"2028-02", "2028-02", "2028-01"}, periods)
	require.False(t, d.try(d.vendor, "GET /billing/invoices?payment_state=late", nil, nil))
}
