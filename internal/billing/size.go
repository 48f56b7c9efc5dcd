package billing

import (
	"math"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

const (
	// SizingDays is how far back a license's use is looked at.
	SizingDays = 90
	// settledDays is how much history it takes to say that seats are not needed. Seats are paid by the
	// month, so a shorter history is also compared with a whole month's fee.
	settledDays = 30
	// An estimate must save a twentieth of the cost to be suggested.
	leastEstimatedSaving = 20
	// sizingSteps is how many evenly spaced commitments are tried, beside the peaks of the history.
	sizingSteps = 64
)

// DayUse is the use of a license on one day.
type DayUse struct {
	Day             Day
	Peak            int64 // most seats in use at once
	OveragePeak     int64
	CommitCheckouts int64
	Users           int64
	SeatMillis      int64
	OverageUses     int64 // as charged, before any were taken back
	TurnedAway      int64 // people
	Spare           int64 // seats beside the commitment that they could have had
}

// History is what the right size of a license is worked out from.
type History struct {
	Weights      []int64 // the units that a person may need, in order; nil: the pool has no weights
	Unit         core.OverageUnit
	IncludedUses int64   // of each month
	Today        Price   // as agreed, even if a raise does not count yet
	Prices       []Price // for the commitments of the past; at least one
	OverageSeats int64   // that the tenant can count on
	Reserved     int64   // committed seats that rules keep
	Online       int64   // committed seats that rules keep from being borrowed
	ForNames     int64   // the fewest committed seats that leave each named user a place
	Lingers      bool
	Within       Range           // see SizingRange
	Days         []DayUse        // of Within, in order; those without use may be missing
	NetUses      int64           // overage uses of Within, less those taken back
	MonthUsers   map[Month]int64 // distinct users, where overage counts by person and month
}

// SizingRange returns the days that are looked at for a license that could be used from a day on. Where
// overage depends on the month as a whole, a month that would be cut is left out.
func SizingRange(since, today Day, unit core.OverageUnit, includedUses int64) Range {
	from := today - SizingDays + 1
	if (monthly(unit) || includedUses > 0) && since < from && from != from.Month().First() {
		from = (from.Month() + 1).First()
	}
	return Range{min(max(from, since), today), today}
}

func monthly(u core.OverageUnit) bool {
	return u == core.UnitPersonMonth || u == core.UnitPeakMonth
}

// Accuracy says how well the history tells the overage of a commitment.
type Accuracy string

// The accuracies.
const (
	Exact    Accuracy = "exact"    // it is what happened, or it covers every peak
	Estimate Accuracy = "estimate" // from each day's peak and counts
	AtLeast  Accuracy = "at_least" // the use of those who were turned away would come on top
)

// Commitment is what a number of committed seats would have cost over a history, at today's prices and
// with the fee in proportion to the seats. Amounts are minor units.
type Commitment struct {
	Seats       int64
	MonthlyFee  int64
	Fee         int64
	OverageUses int64
	OverageCost int64
	Total       int64
	Accuracy    Accuracy
	TurnsAway   bool // the peak would not have fit beside the reserved seats, or a named user would lose their place
}

// Advice says why another commitment is suggested.
type Advice string

// The kinds of advice.
const (
	AdviceNone       Advice = "none"
	AdviceOverage    Advice = "overage"     // more seats cost less than the overage that they replace
	AdviceTurnedAway Advice = "turned_away" // more seats for those who found none
	AdviceUnused     Advice = "unused"      // fewer seats cost less
	AdviceTooEarly   Advice = "too_early"   // nothing asks for more seats yet, and the history is short
	AdviceNoPrice    Advice = "no_price"    // without committed seats or their fee, a seat has no price
)

// Size compares a license's commitment with the one that would have been best.
type Size struct {
	Peak       int64
	TurnedAway int64 // each person counts once a day
	Current    Commitment
	Advice     Advice
	Suggested  *Commitment // nil unless the advice is to change
}

// FeeFor returns the monthly fee for a number of seats, in proportion. It returns false if there is none, since
// p has no seats or the amount is too large.
func (p Price) FeeFor(seats int64) (int64, bool) {
	switch {
	case seats == p.CommitQty:
		return p.CommitFeeMonthly, true
	case p.CommitQty <= 0 || seats < 0:
		return 0, false
	}
	fee, err := portion(p.CommitFeeMonthly, uint64(seats), uint64(p.CommitQty))
	return fee, err == nil
}

// Priced reports whether a seat has a price, by which other commitments can be compared.
func (h *History) Priced() bool { return h.Today.CommitQty > 0 && h.Today.CommitFeeMonthly > 0 }

// stretch is a day, or a month if that is what overage is counted by.
type stretch struct {
	DayUse
	commit int64 // the least commitment in force
	month  Month
}

// replay is a history, prepared for trying commitments.
type replay struct {
	*History
	periods []stretch
	peak    int64
	steady  bool    // the commitment has been today's all along
	kept    float64 // the share of overage uses that was not taken back
}

// commitOn returns the least commitment that was in force on a day.
func (h *History) commitOn(d Day) int64 {
	next, _ := slices.BinarySearchFunc(h.Prices, d, func(p Price, d Day) int { return int(p.From - d) })
	least := h.Prices[max(0, next-1)].CommitQty
	for ; next < len(h.Prices) && h.Prices[next].From == d; next++ {
		least = min(least, h.Prices[next].CommitQty)
	}
	return least
}

func (h *History) replay() *replay {
	r := &replay{History: h, steady: true, kept: 1}
	gross := int64(0)
	for _, d := range h.Days {
		commit := h.commitOn(d.Day)
		r.peak, r.steady, gross = max(r.peak, d.Peak), r.steady && commit == h.Today.CommitQty, gross+d.OverageUses
		n := len(r.periods)
		if n == 0 || !monthly(h.Unit) || r.periods[n-1].month != d.Day.Month() {
			r.periods = append(r.periods, stretch{d, commit, d.Day.Month()})
			continue
		}
		p := &r.periods[n-1]
		p.Peak, p.OveragePeak, p.Users = max(p.Peak, d.Peak), max(p.OveragePeak, d.OveragePeak), max(p.Users, d.Users)
		p.OverageUses, p.commit = p.OverageUses+d.OverageUses, min(p.commit, commit)
	}
	if h.NetUses < gross {
		r.kept = float64(max(0, h.NetUses)) / float64(gross)
	}
	return r
}

// holds reports whether committed seats can be unused and yet not free.
func (h *History) holds() bool { return h.Reserved > 0 || h.Lingers }

// needs returns the commitment with which a period would have had no overage.
func (r *replay) needs(p *stretch) int64 {
	if r.holds() && p.OveragePeak > 0 {
		return max(p.Peak, p.commit+p.OveragePeak)
	}
	return p.Peak
}

// usesOf estimates a period's overage uses under a commitment. The uses that were charged are spread
// evenly over the seats above the commitment of the time, and each committed seat that is given up is taken to
// be as busy as the average one. The last seats are less busy than the first, so both tend to too many uses.
func (r *replay) usesOf(p *stretch, seats int64) float64 {
	charged := float64(p.OverageUses) * r.kept
	if seats > p.commit {
		return charged * float64(max(0, r.needs(p)-seats)) / float64(max(1, r.needs(p)-p.commit))
	}
	given := min(p.Peak+r.Reserved, p.commit) - seats
	if given <= 0 || p.Peak == 0 {
		return charged
	}
	uses := charged + float64(given)*r.usesOfSeat(p)
	if r.Unit == core.UnitPersonMonth {
		return max(uses, min(charged+r.personDays(p, seats), float64(max(p.Users, r.MonthUsers[p.month]))))
	}
	return uses
}

// personDays estimates how often a person would have needed one of the seats that are given up in a month. Whoever comes
// last gets the overage, and that can be somebody else each day.
func (r *replay) personDays(p *stretch, seats int64) (days float64) {
	for i := range r.Days {
		d := &r.Days[i]
		if given := min(d.Peak+r.Reserved, p.commit) - seats; given > 0 && d.Peak > 0 && d.Day.Month() == p.month {
			days += float64(given) * max(1, float64(d.Users)/float64(d.Peak))
		}
	}
	return days
}

// usesOfSeat returns how many uses an average committed seat of a period would have been as overage.
func (r *replay) usesOfSeat(p *stretch) float64 {
	const millisPerHour = millisPerDay / 24
	hours, users := float64(p.SeatMillis)/millisPerHour/float64(p.Peak), float64(p.Users)/float64(p.Peak)
	switch r.Unit {
	case core.UnitUse:
		if p.CommitCheckouts == 0 {
			return 0 // held since an earlier day
		}
		return max(1, float64(p.CommitCheckouts)/float64(min(p.Peak, p.commit)))
	case core.UnitSeatHour:
		return hours
	case core.UnitPersonHour:
		return max(1, hours, users)
	case core.UnitPersonDay, core.UnitPersonMonth:
		return max(1, users)
	default:
		return 1
	}
}

// fee returns what a monthly fee comes to over the history. A month that is charged as a whole is paid as one.
func (r *replay) fee(monthlyFee int64) (total int64, err error) {
	paid := r.Within
	if monthly(r.Unit) {
		paid.End = paid.End.Month().Last()
	}
	for m := paid.Start.Month(); m <= paid.End.Month(); m++ {
		part, err := portion(monthlyFee, uint64(paid.intersect(m.Days()).Count()), uint64(m.Days().Count()))
		if err == nil {
			total, err = add(total, part)
		}
		if err != nil {
			return 0, err
		}
	}
	return max(total, monthlyFee), nil
}

// try returns what a commitment would have cost, or ErrOverflow.
func (r *replay) try(seats int64) (c Commitment, err error) {
	monthlyFee, ok := r.Today.FeeFor(seats)
	if !ok {
		return c, ErrOverflow
	}
	c = Commitment{Seats: seats, MonthlyFee: monthlyFee, Accuracy: Estimate}
	c.TurnsAway = seats < r.Today.CommitQty && (seats+r.OverageSeats < r.peak+r.Reserved || seats > 0 && seats < r.ForNames)
	covers := seats >= r.peak && !r.holds()
	priced, ofMonth := int64(0), 0.0
	for i := 0; i < len(r.periods) && (!covers || r.steady && seats == r.Today.CommitQty); i++ {
		p := &r.periods[i]
		if ofMonth += r.usesOf(p, seats); i+1 == len(r.periods) || r.periods[i+1].month != p.month {
			uses := int64(math.Round(ofMonth))
			c.OverageUses, priced, ofMonth = c.OverageUses+uses, priced+max(0, uses-r.IncludedUses), 0
		}
	}
	if r.steady && seats == r.Today.CommitQty && r.IncludedUses == 0 { // the months' roundings need not add up
		c.OverageUses, priced = max(0, r.NetUses), max(0, r.NetUses)
	}
	if covers || r.steady && seats == r.Today.CommitQty && (r.kept == 1 || r.IncludedUses == 0) {
		c.Accuracy = Exact
	}
	if c.Fee, err = r.fee(monthlyFee); err != nil {
		return c, err
	}
	if c.OverageCost, err = multiply(priced, r.Today.OveragePerUse); err != nil {
		return c, err
	}
	c.Total, err = add(c.Fee, c.OverageCost)
	return c, err
}

// cheapest returns the commitment from least to most seats that is worth changing to, or nil. Of equal ones it
// is the largest, which turns fewest away.
func (r *replay) cheapest(least, most int64, current *Commitment) (best *Commitment) {
	var tried []int64
	for i := range r.periods {
		tried = append(tried, r.needs(&r.periods[i]))
	}
	for step := range int64(sizingSteps + 1) {
		tried = append(tried, least+(most-least)*step/sizingSteps)
	}
	slices.Sort(tried)
	for _, seats := range slices.Compact(tried) {
		if seats < least || seats > most || seats == current.Seats {
			continue
		}
		c, err := r.try(seats)
		saving := current.Total - c.Total
		sure := c.Accuracy == Exact && current.Accuracy == Exact || saving >= current.Total/leastEstimatedSaving
		if err == nil && saving > 0 && sure && (best == nil || c.Total <= best.Total) {
			best = &c
		}
	}
	return best
}

// taken returns the most seats that can have been in use or lingering at once on a day. Nothing counts lingering
// seats, but no person leaves more than the peak behind.
func (h *History) taken(d *DayUse) int64 {
	if h.Lingers {
		return d.Peak * max(1, d.Users)
	}
	return d.Peak
}

// least returns the fewest committed seats, up to today's, with which nobody would have been refused. It doesn't count on overage: the history
// doesn't tell who declines it, borrows, waits or has a cap.
func (h *History) least() int64 {
	var taken int64
	for i := range h.Days {
		taken = max(taken, h.taken(&h.Days[i]))
	}
	return min(h.Today.CommitQty, max(1, h.ForNames, taken+max(h.Reserved, h.Online)))
}

// lacking returns the seats for the most people who were turned away on a day, less those that were added since. People
// for whom there was room all day don't count: they have asked for more than a few added seats would give.
func (h *History) lacking() (seats int64) {
	weights := h.Weights
	if weights == nil {
		weights = []int64{1}
	}
	for i := range h.Days {
		d := &h.Days[i]
		commit := h.commitOn(d.Day)
		room := commit + d.Spare - d.Peak - h.Reserved
		if h.Lingers { // most people leave one seat behind
			room -= d.Users * weights[0]
		}
		if at := slices.IndexFunc(weights, func(units int64) bool { return d.TurnedAway*units > room }); at >= 0 {
			needed := max(d.TurnedAway*weights[0], d.TurnedAway*weights[at]-max(0, room))
			seats = max(seats, needed-max(0, h.Today.CommitQty-commit))
		}
	}
	return seats
}

// Try returns what a number of committed seats would have cost. The error is ErrOverflow, also if the
// history is not Priced.
func (h *History) Try(seats int64) (Commitment, error) {
	c, err := h.replay().try(seats)
	if seats > h.Today.CommitQty && h.lacking() > 0 && c.Accuracy == Exact {
		c.Accuracy = AtLeast
	}
	return c, err
}

// RightSize works out which commitment would have suited a history best. The error is ErrOverflow.
func RightSize(h *History) (s Size, err error) {
	r, today := h.replay(), h.Today.CommitQty
	s = Size{Peak: r.peak, Advice: AdviceNoPrice}
	most := today
	for _, d := range h.Days {
		s.TurnedAway += d.TurnedAway
	}
	for i := range r.periods {
		most = max(most, r.needs(&r.periods[i]))
	}
	if s.Current, err = r.try(today); err != nil || !h.Priced() {
		return s, err
	}
	least, lacking := h.least(), h.lacking()
	short := h.Within.Count() < settledDays
	if lacking > 0 || short {
		least = today
	}
	best := r.cheapest(least, most, &s.Current)
	seats := min(today+lacking, core.MaxSeats)
	switch {
	case best != nil && best.Seats > today:
		s.Advice, seats = AdviceOverage, best.Seats
	case best != nil:
		s.Advice, seats = AdviceUnused, best.Seats
	case seats > today:
		s.Advice = AdviceTurnedAway
	case short:
		s.Advice = AdviceTooEarly
		return s, nil
	default:
		s.Advice = AdviceNone
		return s, nil
	}
	suggested, err := h.Try(seats)
	s.Suggested = &suggested
	return s, err
}
