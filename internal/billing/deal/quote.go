package deal

import (
	"cmp"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Describe returns the quote for a change of a license, without the sums. was is nil for a new license.
func Describe(was, l *directory.License, now int64) core.Quote {
	t, waits := &l.Terms, waitsWith(was, l, now)
	if !waits {
		t = new(l.InForce(now))
	}
	q := core.Quote{Currency: t.Currency, Monthly: json.Number(money(t.CommitFeeMinor, t.Currency))}
	from := max(midnight(now), t.StartMillis)
	switch {
	case over(l):
		q.Monthly, from = json.Number(money(0, t.Currency)), midnight(now)
	case l.Deal.OfferMillis != 0:
		q.Waits, from = true, l.Deal.OfferMillis
	case waits:
		q.Waits, from = true, t.Former.UntilMillis
		q.EarlySeats = Acceptable(l, now) && t.CommitQty > l.InForce(now).CommitQty
	case was == nil:
		from = max(t.StartMillis, midnight(l.Deal.AcceptedMillis))
	default:
		from = min(from, firstDifference(was.Prices, l.Prices, from))
	}
	q.From, q.Terms = day(from), quoteTerms(cmp.Or(was, l).InForce(now), l.InForce(now), *t)
	if l.Terms.AutoRenew && !l.Renews() {
		q.Renewal = Renewal(l)
	}
	if was != nil && Waits(was, now) {
		q.Replaces = replacedTerms(was, l, now)
	}
	for _, item := range l.Deal.Items {
		unchanged := func(o directory.Item) bool { return Name(&o) == Name(&item) && o.NotedMillis == item.NotedMillis }
		if item.RefusedMillis == 0 && !over(l) && (was == nil || !slices.ContainsFunc(was.Deal.Items, unchanged)) {
			q.RefusableUntil = max(q.RefusableUntil, lastDay(Deadline(l, &item, now)))
		}
	}
	return q
}

// replacedTerms returns the scheduled terms that a change overwrites, or nil.
func replacedTerms(was, l *directory.License, now int64) *core.Replaced {
	had, r := was.InForce(now), core.Replaced{From: day(was.Terms.Former.UntilMillis)}
	for _, term := range terms {
		if scheduled := term.text(&was.Terms); scheduled != term.text(&had) && scheduled != term.text(&l.Terms) && term.name != "correct_from" {
			r.Terms = append(r.Terms, core.QuotedTerm{Term: term.name, Value: scheduled})
		}
	}
	if r.Terms == nil {
		return nil
	}
	return &r
}

// waitsWith reports whether the quote for a change tells of what waits. That for a change which applies at once
// leaves out what was waiting already.
func waitsWith(was, l *directory.License, now int64) bool {
	if was == nil || !Waits(was, now) || !Waits(l, now) {
		return was != nil && Waits(l, now)
	}
	had, kept, applies := was.InForce(now), l.InForce(now), false
	for _, term := range terms {
		written := term.text(&l.Terms)
		if written != term.text(&kept) && written != term.text(&was.Terms) {
			return true
		}
		applies = applies || term.text(&kept) != term.text(&had)
	}
	return !applies
}

// firstDifference returns the first day that two lists of prices differ on, or else another.
func firstDifference(a, b []directory.Price, otherwise int64) int64 {
	feeAt := func(prices []directory.Price, at int64) [2]int64 {
		p := priceAt(prices, at+millisPerDay-1)
		return [2]int64{p.CommitFeeMinor, p.CommitQty}
	}
	for _, change := range slices.Concat(a, b) {
		if at := midnight(change.FromMillis); at < otherwise && at >= b[0].FromMillis && feeAt(a, at) != feeAt(b, at) {
			otherwise = at
		}
	}
	return otherwise
}

// quoteTerms lists the terms as they are written, except those that have their default and keep it. had and kept are
// what is in force without the change, and with it.
func quoteTerms(had, kept, written license.Contract) (all []core.QuotedTerm) {
	for _, term := range terms {
		one, old := core.QuotedTerm{Term: term.name, Value: term.text(&written)}, term.text(&had)
		if still := term.text(&kept); still != one.Value {
			one.Waits, old = true, still
		}
		if old != one.Value {
			one.Before = &old
		}
		if term.always || one.Before != nil || one.Value != term.text(&license.Contract{}) {
			all = append(all, one)
		}
	}
	return all
}

// Inherited returns the names of the seat terms that a license has from another, other than defaults.
func Inherited(l *directory.License) (names []string) {
	own := l.Terms.Amended(l.Deal.Inherited, &license.Contract{})
	for _, term := range terms {
		if term.text(&own) != term.text(&l.Terms) {
			names = append(names, term.name)
		}
	}
	return names
}

var terms = []struct {
	name   string
	always bool
	text   func(*license.Contract) string
}{
	{"commit_qty", true, func(c *license.Contract) string { return number(c.CommitQty) }},
	{"total_licenses", true, func(c *license.Contract) string { return number(c.Total) }},
	{"commit_fee_monthly", true, func(c *license.Contract) string { return money(c.CommitFeeMinor, c.Currency) }},
	{"overage_per_use", true, func(c *license.Contract) string { return money(c.OverageFeeMinor, c.Currency) }},
	{"start_date", true, func(c *license.Contract) string { return billing.DayAt(c.StartMillis).String() }},
	{"end_date", true, func(c *license.Contract) string { return lastDay(c.EndMillis) }},
	{"auto_renew", true, func(c *license.Contract) string { return strconv.FormatBool(c.AutoRenew) }},
	{"billing_cycle", true, func(c *license.Contract) string { return string(c.Cycle) }},
	{"billed_until", false, func(c *license.Contract) string { return lastDay(c.BilledMillis) }},
	{"correct_from", false, func(c *license.Contract) string { return day(c.Raise.FromMillis) }},
	{"version", false, func(c *license.Contract) string { return c.Constraint }},
	{"share", false, func(c *license.Contract) string { return core.ShareNames[c.Seats.Share] }},
	{"linger_seconds", false, func(c *license.Contract) string { return number(c.Seats.LingerSeconds) }},
	{"max_borrow_days", false, func(c *license.Contract) string { return number(c.Seats.BorrowDays) }},
	{"named_users", false, func(c *license.Contract) string { return number(c.Seats.NamedUsers) }},
	{"named_user_change_days", false, func(c *license.Contract) string { return number(c.Seats.NamedChangeDays) }},
	{"expiry_grace_seconds", false, func(c *license.Contract) string {
		return number(c.Seats.ExpiryGrace.Or(core.ExpiryGrace) / time.Second)
	}},
	{"revocation_grace_seconds", false, func(c *license.Contract) string {
		return number(c.Seats.RevocationGrace.Or(core.RevocationGrace) / time.Second)
	}},
	{"metering", false, func(c *license.Contract) string {
		by, period := c.Seats.Metering.Unit.Metering()
		return strings.TrimSpace(by + " " + period)
	}},
	{"free_minutes", false, func(c *license.Contract) string { return number(c.Seats.Metering.FreeMinutes) }},
	{"included_uses", false, func(c *license.Contract) string { return number(c.Seats.Metering.IncludedUses) }},
	{"weights", false, func(c *license.Contract) string {
		var each []string
		for line := range strings.Lines(string(c.Seats.Weights)) {
			each = append(each, strings.TrimSpace(line))
		}
		return strings.Join(each, "; ")
	}},
	{"attributes", false, func(c *license.Contract) string { return c.Seats.Attributes }},
}

func number[N ~int32 | ~int64](n N) string { return strconv.FormatInt(int64(n), 10) }

func money(minor int64, in core.Currency) string {
	return core.Money{Minor: minor, Currency: in}.String()
}

// day returns the day of a time, or "" for 0.
func day(millis int64) string {
	if millis == 0 {
		return ""
	}
	return billing.DayAt(millis).String()
}

// lastDay returns the day that ends at a midnight, or "" for 0.
func lastDay(millis int64) string { return day(max(0, millis-1)) }
