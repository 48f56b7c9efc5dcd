package deal

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// at returns the first moment of a day, whose year is 2027 unless it has one.
func at(text string) int64 {
	if len(text) == len("01-01") {
		text = "2027-" + text
	}
	t, err := time.Parse(time.DateOnly, text)
	if err != nil {
		panic(err)
	}
	return t.UnixMilli()
}

// story stands in for the directory and the saga. It begins on 10 February, with a license for 2027 that was sold in
// December: 5 committed and 15 overage seats, for 1,000 a month and 500 a use.
type story struct {
	*testing.T
	now      int64
	licenses []directory.License
	id       core.LicenseID     // of the latest
	was      *directory.License // that license before the last change; nil: it has just been sold
	held     bool               // new licenses don't reach the customer
	risks    bool               // a change may be refused
	refusal  *Refusal
	format   fsm.Format // 0: the latest
}

func tell(t *testing.T, terms ...func(*license.Contract)) *story {
	y := &story{T: t, now: at("2026-12-01")}
	y.sell("01-01", 5, 1000, terms...)
	y.on("02-10")
	return y
}

func (y *story) draft(licenses []directory.License) *Draft {
	d := New(licenses, y.now)
	d.Format = cmp.Or(y.format, d.Format)
	return d
}

// old goes on in a cluster that has yet to switch.
func (y *story) old() *story { y.format = 5; return y }

func (y *story) yearly() *story {
	y.license().Terms.Cycle = core.BillingYearly
	return y
}

func (y *story) license() *directory.License { return y.of(y.id) }

func (y *story) of(id core.LicenseID) *directory.License {
	return &y.licenses[slices.IndexFunc(y.licenses, func(l directory.License) bool { return l.ID == id })]
}

func (y *story) on(text string) *story {
	y.now = at(text) + time.Hour.Milliseconds()
	for i := range y.licenses {
		if l := &y.licenses[i]; !over(l) && max(l.Deal.OfferMillis, l.Terms.Former.UntilMillis) <= y.now {
			l.StopWaiting()
			y.deliver(l)
		}
	}
	return y
}

func (y *story) deliver(l *directory.License) {
	switch {
	case over(l):
	case l.Deal.OfferMillis != 0, l.Revision == 0 && y.held:
		l.Status = core.LicenseWaitingForTenant
	case l.Revision == 0:
		l.Status, l.Revision, l.ProvisionedMillis = core.LicenseProvisioned, 1, y.now
	}
	l.Synced, l.Before = l.Revision, nil
}

// sell generates a license up to the end of 2027.
func (y *story) sell(start string, seats, fee int64, terms ...func(*license.Contract)) *story {
	c := directory.GenerateLicense{Terms: license.Contract{Cycle: core.BillingMonthly, Terms: license.Terms{
		Total: seats + 15, CommitQty: seats, MaxOverage: 15, CommitFeeMinor: fee * 100, OverageFeeMinor: 500_00, Currency: "EUR",
		StartMillis: at(start), EndMillis: at("2028-01-01"),
	}}}
	for _, change := range terms {
		change(&c.Terms)
	}
	c.Decision = &directory.Decision{Deal: y.draft(y.licenses).Generate(&c)}
	l := c.License(y.now, y.draft(nil).Format)
	l.ID = core.LicenseID(fmt.Sprint("lic-", len(y.licenses)+1))
	y.deliver(l)
	y.licenses, y.id, y.was = y.draft(append(y.licenses, *l)).After(), l.ID, nil
	return y
}

// try decides a change, and stores it unless it is refused.
func (y *story) try(decide func(*Draft) *Refusal) (changes int, refusal *Refusal) {
	y.now += 1000
	before := fmt.Sprintf("%+v", y.licenses)
	d := y.draft(y.licenses)
	refusal = decide(d)
	require.Equal(y, before, fmt.Sprintf("%+v", y.licenses), "a draft leaves what it has read alone")
	if refusal != nil {
		return 0, refusal
	}
	for _, c := range d.Changes() {
		y.deliver(&c.License)
		*y.of(c.License.ID) = c.License
	}
	copy(y.licenses, y.draft(y.licenses).After())
	return len(d.Changes()), nil
}

func (y *story) do(decide func(*Draft) *Refusal) *story {
	y.Helper()
	y.was = new(*y.license())
	if _, y.refusal = y.try(decide); y.risks {
		return y
	}
	require.Nil(y, y.refusal)
	changes, refusal := y.try(decide)
	require.Nil(y, refusal)
	require.Zero(y, changes, "repeating it changes nothing")
	return y
}

func (y *story) amendment(fields license.AmendFields, change func(*directory.AmendLicense)) func(*Draft) *Refusal {
	c := &directory.AmendLicense{ID: y.id, Fields: fields, Terms: y.license().Terms}
	change(c)
	return func(d *Draft) *Refusal { return d.Amend(c) }
}

func (y *story) amend(fields license.AmendFields, change func(*license.Contract)) *story {
	y.Helper()
	y.do(y.amendment(fields, func(c *directory.AmendLicense) { change(&c.Terms) }))
	return y
}

func (y *story) price(seats, fee int64, more ...func(*directory.AmendLicense)) *story {
	y.Helper()
	y.do(y.amendment(license.AmendCommitFee|license.AmendCommitQty|license.AmendTotal, func(c *directory.AmendLicense) {
		c.Terms.CommitFeeMinor, c.Terms.CommitQty, c.Terms.Total = fee*100, seats, seats+15
		for _, change := range more {
			change(c)
		}
	}))
	return y
}

func (y *story) end(first string) *story {
	y.Helper()
	y.amend(license.AmendEnd, func(c *license.Contract) { c.EndMillis = at(first) })
	return y
}

func (y *story) revoke(annul bool) *story {
	y.Helper()
	y.do(func(d *Draft) *Refusal {
		return d.End(&directory.SetLicenseStatus{ID: y.id, Annul: annul})
	})
	return y
}

func (y *story) accept(from int64) *story {
	y.Helper()
	c, id := &directory.AmendLicense{ID: y.id, Terms: y.license().Terms, FromMillis: from}, ChangeID(y.license())
	y.do(func(d *Draft) *Refusal { return d.Accept(c, id) })
	return y
}

func (y *story) refuse(name string, needed bool) *story {
	y.Helper()
	y.do(func(d *Draft) *Refusal { return d.Refuse(y.id, name, d.Now, needed) })
	return y
}

// set amends the terms that a function changes.
func (y *story) set(change func(*license.Contract), more ...func(*directory.AmendLicense)) *story {
	y.Helper()
	return y.do(y.amendment(0, func(c *directory.AmendLicense) {
		for _, state := range append(more, also(change)) {
			state(c)
		}
	}))
}

// with begins the story again, with other terms.
func (y *story) with(terms ...func(*license.Contract)) *story { *y = *tell(y.T, terms...); return y }

// fresh begins it again with a license that is sold on 10 February.
func (y *story) fresh(start string, terms ...func(*license.Contract)) *story {
	y.licenses = nil
	return y.sell(start, 5, 1000, terms...)
}

// undelivered begins it again with a license that waits for its customer.
func (y *story) undelivered(terms ...func(*license.Contract)) *story {
	y.held = true
	return y.fresh("01-01", terms...)
}

// record changes the license as the directory would.
func (y *story) record(change func(*directory.License)) *story { change(y.license()); return y }

func (y *story) first() *story { y.id = "lic-1"; return y }
func (y *story) risk() *story  { y.risks = true; return y }

func (y *story) expire() *story {
	y.on("2028-01-10").license().Status = core.LicenseExpired
	return y
}

// leave lets the customer end the license.
func (y *story) leave() *story {
	l := y.license()
	l.Leave(y.now, y.now, fsm.LatestFormat)
	l.Status, l.RevokedMillis = core.LicenseRevoked, y.now
	return y
}

func short(millis int64) string { return strings.TrimPrefix(day(millis), "2027-") }

func listed(prices []directory.Price) string {
	var all []string
	for _, p := range prices {
		all = append(all, fmt.Sprintf("%s %d for %d", short(p.FromMillis), p.CommitQty, p.CommitFeeMinor/100))
	}
	return strings.Join(all, ", ")
}

// shown has the seats and the fee of each day on which they change, and what else there is to say of the latest license.
func (y *story) shown() string {
	l := y.license()
	all := []string{listed(l.Prices)}
	if l.IsOffer() {
		all = append(all, "offer until "+short(l.Deal.OfferMillis))
	}
	today := l.Prices[0]
	for _, p := range l.Prices {
		if p.FromMillis <= y.now {
			today = p
		}
	}
	refused := slices.ContainsFunc(l.Deal.Items, func(item directory.Item) bool { return item.RefusedMillis >= midnight(y.now) }) // today may be owed
	if !over(l) && !refused {
		granted := l.InForce(y.now)
		today.FromMillis = 0
		require.Equal(y, today, directory.PriceOf(&granted.Terms), "seats and their price go together")
	}
	for _, item := range OpenItems(l, y.now) {
		all = append(all, Name(&item)+"?")
	}
	return strings.Join(all, ", ")
}
