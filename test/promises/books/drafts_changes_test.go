package books

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// charges amends a license's seats and fee from a day.
func (d desk) charges(id string, count int, fee float64, from string) {
	d.must(d.vendor, "PATCH /licenses/"+id, object{"entitlement": seats(count, fee), "effective_date": date(from)}, nil)
}

// paperOf returns the first document with a total.
func (d desk) paperOf(total float64) paper {
	d.t.Helper()
	all := d.papers()
	at := slices.IndexFunc(all, func(v paper) bool { return v.Total == total })
	require.GreaterOrEqual(d.t, at, 0, "%v", all)
	return all[at]
}

func TestHeldCreditOfASupplement(t *testing.T) {
	for voided, totals := range map[float64][]float64{-3000: {3000, -3000}, 12000: {-12000, -3000, 3000, 12000}} {
		t.Run(fmt.Sprint(voided), func(t *testing.T) {
			d := newDesk(t, "01-01", true)
			id := d.sell(5, 1000)
			d.fillsIn()
			d.at(date("05-10"))
			d.charges(id, 8, 1500, "07-01")
			d.at(date("06-02"))
			d.charges(id, 5, 1000, "07-01")
			d.credits(d.paperOf(12000), 3000)
			d.at(date("07-02"))
			d.invoiced(12000, 3000, -3000)
			d.do("/drafts/" + d.waits("credit 2028-06 -3000")[0].ID + "/dismiss")
			d.waits()
			d.do("/invoices/" + d.paperOf(voided).ID + "/void")
			d.runMonth(date("01-01"))
			d.at(afterTheYear)
			d.invoiced(append(totals, 12000, 3000, -3000)...)
			d.addsUp(0)
		})
	}
}

func TestChargeReleasesNoHeldCredit(t *testing.T) {
	d := newDesk(t, "01-01", true)
	ending := d.sell(5, 1000)
	d.product = "ide"
	rising := d.sell(5, 100)
	d.fillsIn()
	d.at(date("06-10"))
	d.credits(d.paperOf(13200), 6000)
	d.ends(ending, "2028-06-30")
	d.at(date("07-02"))
	d.charges(rising, 10, 500, "08-01")
	d.at(date("08-02"))
	d.invoiced(13200, -6000, 2000)
	d.waits("credit 2028-07 -6000")
}

func TestReplacementWhileACreditIsHeld(t *testing.T) {
	for byHand, total := range map[float64]float64{500: 6000, 6000: 6000, 7000: 5000} {
		t.Run(fmt.Sprint(byHand), func(t *testing.T) {
			d := newDesk(t, "01-01", true)
			_, invoice, _ := d.creditedByHand(byHand, false)
			d.do("/invoices/" + invoice.ID + "/void")
			d.runMonth(date("01-01"))
			d.at(date("08-02"))
			d.waits()
			sum := 0.0
			for _, v := range d.papers() {
				sum += v.Total
			}
			require.InDelta(t, total, sum, 0.001)
		})
	}
}

func TestVoidOfAReplacementAfterDismissal(t *testing.T) {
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
	d.do("/drafts/dismiss?held_for=credit")
	d.do("/invoices/" + invoice.ID + "-r2/void")
	d.runMonth(date("01-01"))
	d.at(date("08-02"))
	d.invoiced(12000, -6000, 6000, -12000, 6000, -6000, 6000)
	var last document
	d.must(d.vendor, "GET /billing/invoices/"+invoice.ID+"-r3", nil, &last)
	require.Len(t, last.Lines, 6, "only the months up to June")
	d.addsUp(0)
}

func TestHeldReplacementOfAnOlderCreditNote(t *testing.T) {
	d := newDesk(t, "01-01", true)
	id := d.sell(5, 1000)
	d.fillsIn()
	d.at(date("06-10"))
	d.ends(id, "2028-06-30")
	d.at(date("09-02"))
	d.do("/invoices/" + d.paperOf(-6000).ID + "/void")
	d.credits(d.paperOf(12000), 6000)
	d.runMonth(date("06-01"))
	d.home("credits_held", "[1]")
	d.do("/drafts/" + d.waits("credit 2028-06 -6000")[0].ID + "/dismiss")
	d.home("credits_held")
	d.at(date("10-02"))
	d.invoiced(12000, -6000, 6000, -6000)
	d.addsUp(0)
}

// takesBackOverage has 500 of January's overage taken back in February, after a credit by hand.
func (d desk) takesBackOverage(byHand float64) (id string, credit paper) {
	id = d.sell(5, 1000)
	d.fillsIn()
	d.works(6, 1, 1)
	d.at(date("02-10"))
	credit = d.credits(d.paperOf(12500), byHand)
	d.takeBack(&deal{license: id}, date("01-01"))
	d.at(date("03-02"))
	return id, credit
}

func TestHeldOverageOutlastsAChangeOfFees(t *testing.T) {
	d := newDesk(t, "01-01", true)
	id, credit := d.takesBackOverage(500)
	d.ends(id, "2028-06-30")
	d.at(date("03-03"))
	d.waits("credit 2028-02 -500")
	d.do("/invoices/" + credit.ID + "/void")
	d.at(date("04-02"))
	d.waits()
	d.invoiced(12500, -500, 500, -500, -6000)
}

func TestOverageIsHeldInPart(t *testing.T) {
	for verb, more := range map[string][]float64{"issue": {-10}, "dismiss": nil} {
		t.Run(verb, func(t *testing.T) {
			d := newDesk(t, "01-01", true)
			d.takesBackOverage(10)
			d.invoiced(12500, -10, -490)
			d.at(date("04-02"))
			d.do("/drafts/" + d.waits("credit 2028-02 -10")[0].ID + "/" + verb)
			d.runMonth(date("02-01"))
			d.invoiced(append(more, 12500, -10, -490)...)
			d.do("/invoices/" + d.paperOf(-490).ID + "/void")
			d.runMonth(date("02-01"))
			d.at(afterTheYear)
			d.waits()
			d.invoiced(append(more, 12500, -10, -490, 490, -490)...)
			d.addsUp(0)
		})
	}
}

func TestDismissedMonthGetsDearer(t *testing.T) {
	d := newDesk(t, "03-10", false)
	id := d.sell(5, 1000, fromJanuary, everyMonth)
	d.fillsIn()
	d.do("/drafts/dismiss?held_for=earlier_month")
	d.charges(id, 8, 1500, "02-01")
	d.at(date("04-02"))
	d.invoiced(2000)
	d.at(afterTheYear)
	d.addsUp(2000)
	d.post(id, "annul")
	d.at(afterTheYear + 31)
	d.addsUp(0)
}

func TestRepeatedDismissalTakesNoOtherDraft(t *testing.T) {
	d := newDesk(t, "02-10", false)
	first := d.sell(5, 1000, fromJanuary, everyMonth)
	d.product = "ide"
	d.sell(5, 100, fromJanuary, everyMonth)
	d.must(d.vendor, "PUT /billing/buyer?customer="+d.buyer.account(), object{"buyer": address("acme", "First Street", "DE", ""), "license_orders": []object{{"license_id": first, "purchase_order": "PO-1"}}}, nil)
	drafts := d.waits("earlier_month 2028-01 1000", "earlier_month 2028-01 100")
	d.do("/drafts/" + drafts[0].ID + "/dismiss")
	d.try(d.vendor, "POST /billing/drafts/"+drafts[0].ID+"/dismiss", nil, nil)
	require.Equal(t, drafts[1:], d.waits("earlier_month 2028-01 100"))
}

func TestIssuingAllLeavesIncompleteDrafts(t *testing.T) {
	d := newDesk(t, "03-10", false)
	d.sell(5, 1000, fromJanuary, everyMonth)
	var reply object
	d.must(d.vendor, "POST /billing/drafts/issue?held_for=earlier_month", nil, &reply)
	require.Equal(t, object{"periods": []any{}, "months_left": 0.0, "incomplete": 2.0}, reply)
	d.invoiced()
	d.fillsIn()
	d.do("/drafts/issue?held_for=earlier_month")
	d.invoiced(1000, 1000)
}

func TestOverdueWithASupplement(t *testing.T) {
	d := newDesk(t, "01-01", false)
	id := d.sell(5, 1000, everyMonth, contract("end_date", "2028-02-29"))
	d.fillsIn()
	d.at(date("02-01"))
	d.credits(d.paperOf(1000), 300)
	d.charges(id, 8, 1500, "01-01")
	d.at(date("03-01"))
	d.at(date("04-01"))
	d.invoiced(1000, -300, 500, 1500)
	d.home("invoices_overdue", "[3 3213 EUR]")
}

func TestOverdueIsNotWhatABillingSystemSends(t *testing.T) {
	d := newDesk(t, "01-01", false)
	d.sell(5, 1000, everyMonth)
	d.connect()
	d.at(date("02-01"))
	d.at(date("02-20"))
	d.invoiced(1000)
	d.home("invoices_overdue")
}
