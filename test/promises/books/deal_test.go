package books

import (
	"strings"
	"time"
)

// day counts from 1 January 2026.
type day int

const (
	firstDay day = 365 + 9
	horizon  day = 7 * 365
)

var epoch = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

func dayAt(t time.Time) day       { return day(t.Sub(epoch) / (24 * time.Hour)) }
func (d day) time() time.Time     { return epoch.AddDate(0, 0, int(d)) }
func (d day) String() string      { return d.time().Format(time.DateOnly) }
func (d day) period() string      { return d.String()[:7] }
func (d day) month() day          { return d - day(d.time().Day()-1) }
func (d day) plus(months int) day { return dayAt(d.time().AddDate(0, months, 0)) }
func (d day) nextMonth() day      { return d.month().plus(1) }

// after returns the day that follows whole months from this one. A month that is too short for it counts in full.
func (d day) after(months int) day { return min(d.plus(months), d.month().plus(months+1)) }

// on returns a day of the month that is so many after this one's, or its last day if it is too short.
func (d day) on(months, number int) day {
	return min(d.month().plus(months)+day(number), d.month().plus(months+1)) - 1
}

// keeps returns the day on which months begin from this day on: as before, if one begins today.
func (d day) keeps(number int) int {
	if d.on(0, number) == d {
		return number
	}
	return d.time().Day()
}

func (d day) MarshalText() ([]byte, error) { return []byte(d.String()), nil }

// UnmarshalText reads a day, a time, or a month as its first day.
func (d *day) UnmarshalText(text []byte) error {
	t, err := time.Parse(time.DateOnly, (string(text) + "-01")[:10])
	*d = dayAt(t)
	return err
}

const (
	usePrice     = 10
	overageSeats = 10
	refusalDays  = 30
)

var cycleMonths = map[string]int{"monthly": 1, "quarterly": 3, "yearly": 12}

// terms are what a vendor has stated together.
type terms struct {
	fee    float64 // of a month
	seats  int     // committed
	shared bool    // by one user's programs
}

func (t terms) worseThan(had terms) bool {
	return t.seats < had.seats || had.shared && !t.shared || t.fee*float64(had.seats) > had.fee*float64(t.seats)+0.001
}

// with returns the terms with the fee of an amendment, and what else that changes of the written ones.
func (t terms) with(written, next terms) terms {
	if next.seats != written.seats {
		t.seats = next.seats
	}
	if next.shared != written.shared {
		t.shared = next.shared
	}
	return terms{next.fee, t.seats, t.shared}
}

func (t terms) twice() terms { return terms{2 * t.fee, 2 * t.seats, t.shared} }

// dayTerms are the terms of a day, and the monthly fee that is owed for it. Its bounds differ where the promises leave a choice.
type dayTerms struct {
	terms
	least, most float64
}

// item is something that a customer didn't ask for.
type item struct {
	kind        string
	first, last day // of the item; to refuse it
	above       int // a checkout of more seats needs it
	needed      bool
	seen        bool // the customer accepted the vendor with this license on offer, which may count as asking for it
}

// deal is what a vendor and a customer have agreed about a product, under whichever licenses.
type deal struct {
	product, license string
	buyer            int
	cycle            string
	fromDay          bool // its months begin on the day on which it did
	start, end       day
	since            day                 // the start of its latest license
	renewed          day                 // the start of its latest renewal since the switch
	billedUntil      day                 // by the vendor's earlier system
	billed           [horizon][2]float64 // the monthly fee at which that has billed each day: at least, at most
	months           int                 // of a renewal
	renews, over     bool
	unsure           bool // a restore has lost invoices, and changes that went into them
	written          terms
	days             [horizon]dayTerms
	waits            day   // the last day before a scheduled change
	had              terms // when the day changed began, or since the customer agreed or the vendor corrected past days
	changed          day
	delivered        day
	items            []item
	replaced         []item // the items of its earlier licenses
	overage          float64
}

// set lets terms apply from a day on.
func (d *deal) set(from day, t terms) {
	for at := from; at < horizon; at++ {
		d.days[at] = dayTerms{t, t.fee, t.fee}
	}
}

// touch notes what the customer had before the first change of a day.
func (d *deal) touch(today day) {
	if d.changed != today {
		d.had, d.changed = d.days[max(today, d.since)].terms, today
	}
}

func (d *deal) scheduled(today day) bool { return d.waits >= max(today, d.since) }

// agree lets terms apply that the customer wants.
func (d *deal) agree(today day, t terms) {
	d.set(today, t)
	d.written, d.had, d.waits = t, t, 0
}

func (d *deal) add(kind string, mailed, first day, above int) {
	d.items = append(d.items, item{kind: kind, first: first, last: max(mailed, first) + refusalDays, above: above})
}

// lower lowers the bounds of the fees of some days.
func (d *deal) lower(from, to day, least, most float64) {
	for at := from; at <= to; at++ {
		t := &d.days[at]
		t.least, t.most = min(t.least, least), min(t.most, most)
	}
}

// shift is how many days after a calendar month the deal's month begins.
func (d *deal) shift() day {
	if d.fromDay {
		return d.start - d.start.month()
	}
	return 0
}

func (d *deal) monthOf(at day) day { return (at - d.shift()).month() }

// cycleEnd returns the last day of the billing cycle that has a month of the deal.
func (d *deal) cycleEnd(month day) day {
	next := d.monthOf(max(d.since, d.renewed))
	for next <= month {
		next = next.plus(cycleMonths[d.cycle])
	}
	return next + d.shift() - 1
}

// costs returns the bounds of the commit fee of a month.
func (d *deal) costs(month day) (least, most float64) {
	first, next := month+d.shift(), month.nextMonth()+d.shift()
	for at := max(first, d.start); at < next && at <= d.end; at++ {
		least += d.days[at].least / float64(next-first)
		most += d.days[at].most / float64(next-first)
	}
	return least, most
}

// split divides the bounds of a month's commit fee into what the vendor's earlier system has billed, and the rest.
func (d *deal) split(month day) (elsewhere, rest [2]float64) {
	first, next := month+d.shift(), month.nextMonth()+d.shift()
	for at := max(first, d.start); at < next && at <= d.end; at++ {
		t, share := d.days[at], 1/float64(next-first)
		for i, fee := range []float64{t.least, t.most} {
			elsewhere[i] += min(fee, d.billed[at][i]) * share
			rest[i] += max(0, fee-d.billed[at][1-i]) * share
		}
	}
	return elsewhere, rest
}

// mayHaveBilled widens the bounds of what the vendor's earlier system has billed for some days.
func (d *deal) mayHaveBilled(from, to day, fee float64) {
	for at := from; at <= min(to, d.billedUntil); at++ {
		d.billed[at] = [2]float64{min(d.billed[at][0], fee), max(d.billed[at][1], fee)}
	}
}

// keepBilled lets the days from one until before another cost no more than the vendor's earlier system has billed.
func (d *deal) keepBilled(from, until day) {
	for at := from; at < until; at++ {
		d.lower(at, at, d.billed[at][0], d.billed[at][1])
	}
}

// renew lets the deal run until a day, if it renews itself.
func (d *deal) renew(until day) {
	for d.renews && d.end < until {
		d.end = (d.end + 1).plus(d.months) - 1
	}
}

// customer is a company that may sign up.
type customer struct {
	id, country, vatID string
	key                string // empty: it has not signed up
	token              string // of a service account, if it has one
	accepted, deleted  day    // 0: it has not accepted the vendor; it stays
	left, used         bool
	leaving, upgraded  bool  // of the regular customer: it is deleting its account; its plan has no limit
	entered, own       party // by the vendor, and by itself
}

func (c *customer) account() string { return "ACC-" + strings.ToUpper(c.id) }

type party struct {
	Name       string `json:"name"`
	Street     string `json:"street"`
	PostalCode string `json:"postal_code"`
	City       string `json:"city"`
	Country    string `json:"country"`
	VATID      string `json:"vat_id"`
	TaxNumber  string `json:"tax_number"`
	Email      string `json:"email"`
	Phone      string `json:"phone"`
}

func address(name, street, country, vatID string) party {
	return party{name, street, "12345", "City", country, vatID, "", "books@" + name + ".com", "+49 711 1234"}
}
