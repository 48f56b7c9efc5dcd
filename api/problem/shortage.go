package problem

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// shortage words the figures of a checkout that lacks seats.
type shortage struct{ *license.Shortage }

func said(key string, args ...any) Message { return Message{key, args} }

// explain returns the detail of a refusal. plain is its detail without figures.
func (s shortage) explain(code core.Code, why core.Why, plain Message) Message {
	m := s.cause(code, why, plain)
	if s.Unfit > 0 {
		return said("%s. The product's other licenses don't cover this checkout", m)
	}
	return m
}

// withoutFigures words a refusal of a checkout that several pools could serve. It is empty where the plain words are true of all.
func withoutFigures(code core.Code, why core.Why) Message {
	if code.NoSeat() && why == "" {
		return said("none of the product's licenses has enough free seats")
	}
	switch why {
	case core.WhyNeverEnough:
		return said("none of the product's licenses can give that many seats, so waiting would not help")
	case core.WhySeatsLinger:
		return said("the free seats are kept for their last users")
	case core.WhyNotNamed:
		return said("the product's licenses are for named users, and all places are taken by others")
	case core.WhyBorrowTooLong:
		return said("that is longer than any of the product's licenses allows")
	case core.WhyVersionNotCovered:
		return said("none of the product's licenses allows this version")
	default:
		return Message{}
	}
}

func (s shortage) cause(code core.Code, why core.Why, plain Message) Message {
	noOverage := code == core.OverageDeclined || code == core.OverageCapReached || why == core.WhyNoneToBorrow
	switch {
	case why == core.WhyNeverEnough:
		return s.neverEnough(plain)
	case why == core.WhyQueueFull || why == core.WhyNotContinued || why == core.WhyOverhang:
		return s.beside(plain, why == core.WhyNotContinued)
	case why == core.WhySeatsReserved && s.Free > s.Reserved && s.Asked > s.Free-s.Reserved:
		return s.withKept(s.tooFew(), s.Reserved)
	case !noOverage && s.Asked > s.Free:
		return s.withKept(s.tooFew(), 0)
	case !noOverage || s.Asked <= s.FreeCommit:
		return s.beside(plain, noOverage || s.Declines && s.Total > s.Commit)
	case why == core.WhyNoneToBorrow:
		return said("%s, and only committed seats can be borrowed", s.tooFewCommitted())
	case code == core.OverageCapReached:
		return said("%s, and more overage would exceed this month's cap", s.tooFewCommitted())
	case s.Declines:
		return said("%s, and overage is declined by allow_overage", s.tooFewCommitted())
	}
	return said("%s, and your company's overage rules decline overage", s.tooFewCommitted())
}

// neverEnough always says "waiting would not help", which `run` of release 1.1.0 looks for.
func (s shortage) neverEnough(plain Message) Message {
	hopeless := func(m Message) Message { return said("%s, so waiting would not help", m) }
	switch {
	case s.Asked > s.Total:
		return hopeless(s.tooFew())
	case s.Asked > s.Total-s.Borrowed-s.Reserved:
		return hopeless(s.withKept(said("%s, and the license has %d", s.asked(), s.Total), s.Reserved))
	case s.Asked > s.Commit-s.Borrowed-s.Reserved:
		return said("%s. Overage counts only with allow_overage, and within your company's overage rules",
			hopeless(s.withKept(said("%s, and the license has %d committed", s.asked(), s.Commit), s.Reserved)))
	}
	return plain
}

// tooFew says that fewer seats are free than were asked for.
func (s shortage) tooFew() Message {
	switch {
	case s.Asked > s.Total:
		return said("%s, and the license has %d", s.asked(), s.Total)
	case s.Free > 0:
		return said("%s, and the license has %d, with %d in use", s.asked(), s.Total, s.Total-s.Free)
	case s.Total == 1:
		return said("The only seat is in use")
	}
	return said("All %d %s are in use", s.Total, s.noun())
}

// tooFewCommitted is tooFew for a checkout that can't have overage.
func (s shortage) tooFewCommitted() Message {
	switch {
	case s.Asked > s.Commit:
		return said("%s, the license has %d committed", s.asked(), s.Commit)
	case s.FreeCommit > 0:
		return said("%s, the license has %d committed with %d in use", s.asked(), s.Commit, s.Commit-s.FreeCommit)
	case s.Commit == 1:
		return said("The only committed seat is in use")
	}
	return said("All %d committed %s are in use", s.Commit, s.noun())
}

// beside adds the seats in use to a cause that they don't explain.
func (s shortage) beside(cause Message, onlyCommitted bool) Message {
	if onlyCommitted {
		return said("%s (committed %s in use: %d of %d)", cause, s.noun(), s.Commit-s.FreeCommit, s.Commit)
	}
	return said("%s (%s in use: %d of %d)", cause, s.noun(), s.Total-s.Free, s.Total)
}

// withKept adds the seats that don't come free when programs end.
func (s shortage) withKept(m Message, reserved int64) Message {
	switch {
	case s.Borrowed > 0 && reserved > 0:
		return said("%s (%d borrowed, %d reserved for others)", m, s.Borrowed, reserved)
	case s.Borrowed > 0:
		return said("%s (%d borrowed)", m, s.Borrowed)
	case reserved > 0:
		return said("%s (%d reserved for others)", m, reserved)
	}
	return m
}

func (s shortage) asked() Message {
	switch {
	case s.Asked != 1:
		return said("%d %s were asked for", s.Asked, s.noun())
	case s.Units:
		return said("1 unit was asked for")
	}
	return said("1 seat was asked for")
}

func (s shortage) noun() Message {
	if s.Units {
		return said("units")
	}
	return said("seats")
}
