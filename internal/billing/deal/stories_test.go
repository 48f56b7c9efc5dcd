package deal

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

type stories map[string]struct {
	play func(*story)
	want string
}

// check compares the prices and open items after each story.
func (all stories) check(t *testing.T, terms ...func(*license.Contract)) {
	all.see(t, (*story).shown, terms...)
}

// see compares one view of the licenses after each story.
func (all stories) see(t *testing.T, view func(*story) string, terms ...func(*license.Contract)) {
	for name, c := range all {
		t.Run(name, func(t *testing.T) {
			y := tell(t, terms...)
			c.play(y)
			require.Equal(t, c.want, view(y))
		})
	}
}

func asked(seats int64) func(*directory.AmendLicense) {
	return func(c *directory.AmendLicense) { c.Asked, c.AskedQty = true, seats }
}

func from(day string) func(*directory.AmendLicense) {
	return func(c *directory.AmendLicense) { c.EffectiveMillis = at(day) }
}

func until(first string) func(*directory.AmendLicense) {
	return func(c *directory.AmendLicense) { c.Fields, c.Terms.EndMillis = c.Fields|license.AmendEnd, at(first) }
}

func fromJanuary(c *directory.AmendLicense) { c.FromMillis = at("01-01") }
func addOn(c *license.Contract)             { c.AddOn = true }
func renews(c *license.Contract)            { c.AutoRenew = true }
func free(c *license.Contract)              { c.CommitFeeMinor, c.OverageFeeMinor = 0, 0 }
func nextYear(c *license.Contract)          { c.EndMillis = at("2029-01-01") }

func endless(c *license.Contract) { c.EndMillis = 0 }

const sold = "01-01 5 for 1000"

func lingers(c *license.Contract)   { c.Seats.LingerSeconds = 60 } // a seat can do less
func borrows(c *license.Contract)   { c.Seats.BorrowDays = 7 }     // and more
func hourly(c *license.Contract)    { c.Seats.Metering.Unit = core.UnitPersonHour }
func stops(c *license.Contract)     { c.AutoRenew = false }
func dearerUse(c *license.Contract) { c.OverageFeeMinor += 100_00 }

func fee(monthly int64) func(*license.Contract) {
	return func(c *license.Contract) { c.CommitFeeMinor = monthly * 100 }
}
func named(places int32) func(*license.Contract) {
	return func(c *license.Contract) { c.Seats.NamedUsers = places }
}
func starts(first string) func(*license.Contract) {
	return func(c *license.Contract) { c.StartMillis = at(first) }
}
func ends(first string) func(*license.Contract) {
	return func(c *license.Contract) { c.EndMillis = at(first) }
}

func seats(committed, overage int64) func(*license.Contract) {
	return func(c *license.Contract) { c.CommitQty, c.MaxOverage, c.Total = committed, overage, committed+overage }
}

// also lets an amendment state the terms that a function changes.
func also(change func(*license.Contract)) func(*directory.AmendLicense) {
	return func(c *directory.AmendLicense) {
		was := c.Terms
		change(&c.Terms)
		for field := license.AmendFields(1); field != 0; field <<= 1 {
			if field != license.AmendFormer && was.Amended(field, &c.Terms) != was {
				c.Fields |= field
			}
		}
	}
}

// unfit is a license for which the customer's plan had no room.
func unfit(l *directory.License) { l.Status, l.Unfit, l.Refused = core.LicenseGenerated, true, 1 }

// fromToday names the day on which each story begins.
var fromToday = from("02-10")

// answer has the reason why the last change was refused.
func (y *story) answer() string {
	if y.refusal == nil {
		return "done"
	}
	return y.refusal.Detail
}

// seatTerms has some of the seat terms that apply today.
func (y *story) seatTerms() string {
	s := y.license().InForce(max(y.now, y.license().Terms.StartMillis)).Seats
	return fmt.Sprintf("%d places, borrow %d, linger %d", s.NamedUsers, s.BorrowDays, s.LingerSeconds)
}
