package books

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// TestCycles plays the stories of stories.md in which a renewal or a first price begins a billing cycle. They begin in 2028.
func TestCycles(t *testing.T) {
	t.Parallel()
	for billing, cycle := range map[string]string{"monthly": "monthly", "prepaid": "yearly"} {
		t.Run(billing, func(t *testing.T) {
			t.Parallel()
			c := cycles{t, cycle}
			all := []tale{
				{"a co-termed add-on", 0, 24000 + 2182.77 + 3999.96, c.coTermedAddOn},
				{"a renewal in the middle of a calendar month", 1, 2 * 10800, c.midMonth},
				{"a trial gets a price for a year", 0, 2 * 3999.96, c.firstPrice},
				{"a year from 29 February", 1, 24000, c.leapYear},
			}
			if billing == "prepaid" {
				all = append(all, tale{"both invoices of a month are replaced and corrected", 2, 10800 - 50 + 7200, c.replaced})
			}
			tellAll(t, all, billing == "prepaid", parseDay(t, "1 May 2030"))
		})
	}
}

// cycles tells those stories with one billing cycle.
type cycles struct {
	t     *testing.T
	cycle string
}

var fromItsDay = contract("cycle_start", "start_date")

func (c cycles) on(s *teller, date string) *teller { return s.until(parseDay(c.t, date)) }

// sell sells a license that renews.
func (c cycles) sell(s *teller, fee float64, until string, options ...option) string {
	return s.sell(5, fee, append(options, contract("billing_cycle", c.cycle), contract("auto_renew", true), contract("end_date", parseDay(c.t, until)))...)
}

// stop turns off the renewal of some licenses in their second term.
func (c cycles) stop(s *teller, ids ...string) {
	for _, id := range ids {
		c.on(s, "1 Dec 2029").must(s.vendor, "PATCH /licenses/"+id, object{"contract": object{"auto_renew": false}}, nil)
	}
}

// monthly returns an invoice for the first of each of some months.
func (c cycles) monthly(first, last string, euros float64) (all []string) {
	for at := parseDay(c.t, first); at <= parseDay(c.t, last); at = at.nextMonth() {
		all = append(all, fmt.Sprintf("%s %.2f", at, euros))
	}
	return all
}

// invoiced requires the day and the product's sum of each valid document in the end.
func (c cycles) invoiced(s *teller, prepaid []string, monthly ...[]string) {
	c.on(s, "1 May 2030")
	var got []string
	for _, v := range s.documents {
		if euros := sum([]document{v}, func(_ *document, l line) bool { return l.Product == s.product }); euros != 0 {
			text := fmt.Sprintf("%s %.2f", v.Issued, euros)
			if v.Corrects != "" {
				text += fmt.Sprintf(" of %.2f", s.document(v.Corrects).Total)
			}
			got = append(got, text)
		}
	}
	if c.cycle == "monthly" {
		prepaid = slices.Concat(monthly...)
	}
	assert.ElementsMatch(c.t, prepaid, got, s.name)
}

func (c cycles) coTermedAddOn(s *teller) {
	id := c.sell(c.on(s, "1 Feb"), 1000, "31 Jan 2029", fromItsDay)
	c.stop(s, c.sell(c.on(s, "15 Jul"), 333.33, "31 Jan 2029", fromItsDay, addOn), id)
	c.invoiced(s, []string{"2028-03-01 12000.00", "2028-08-01 2182.77", "2029-02-01 15999.96"},
		c.monthly("1 Mar", "1 Aug", 1000), c.monthly("1 Sep", "1 Jan 2029", 1333.33), []string{"2029-02-01 1516.12"}, c.monthly("1 Mar 2029", "1 Feb 2030", 1333.33))
}

func (c cycles) midMonth(s *teller) {
	c.stop(s, c.sell(c.on(s, "16 Apr"), 900, "15 Apr 2029"))
	c.invoiced(s, []string{"2028-05-01 10350.00", "2029-04-01 450.00", "2029-05-01 10350.00", "2030-04-01 450.00"},
		[]string{"2028-05-01 450.00", "2030-05-01 450.00"}, c.monthly("1 Jun", "1 Apr 2030", 900))
}

func (c cycles) firstPrice(s *teller) {
	id := c.on(s, "1 Feb").sell(5, 0, free, fromItsDay, contract("billing_cycle", c.cycle), contract("end_date", "2028-02-29"))
	c.on(s, "20 Feb").patch(s.buyer, id, object{"entitlement": seats(5, 333.33), "contract": object{"end_date": "2029-02-19", "auto_renew": true}})
	c.stop(s, id)
	c.invoiced(s, []string{"2028-03-01 3999.96", "2029-03-01 3999.96"}, c.monthly("1 Apr", "1 Mar 2030", 333.33))
}

func (c cycles) leapYear(s *teller) {
	c.stop(s, c.sell(c.on(s, "29 Feb"), 1000, "28 Feb 2029", fromItsDay))
	c.invoiced(s, []string{"2028-03-01 12000.00", "2029-03-01 12000.00"}, c.monthly("1 Apr", "1 Mar 2030", 1000))
}

// replaced voids the two invoices of April 2029, and then lowers the fee from 11 April.
func (c cycles) replaced(s *teller) {
	id := c.sell(c.on(s, "16 Apr"), 900, "15 Apr 2029")
	c.on(s, "10 May 2029")
	both := slices.DeleteFunc(slices.Clone(s.documents), func(v document) bool { return v.Account != s.buyer.account() || v.Issued < parseDay(c.t, "1 Apr 2029") })
	require.Len(c.t, both, 2)
	s.void(both[0], false)
	s.void(both[1], true)
	c.on(s, "11 May 2029").runMonth(both[0].Period)
	c.on(s, "12 May 2029").patch(s.buyer, id, object{"entitlement": seats(5, 600), "correct_from": "2029-04-11"})
	c.stop(s, id)
	c.invoiced(s, []string{
		"2028-05-01 10350.00", "2029-05-10 10350.00", "2029-05-11 450.00", "2029-06-01 -50.00 of 450.00", "2029-06-01 -3450.00 of 10350.00", "2030-04-01 300.00",
	})
}
