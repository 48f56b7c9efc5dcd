package deal

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// The fields of a contract, as they change together.
const (
	seatsAndFee = license.AmendTotal | license.AmendCommitQty | license.AmendMaxOverage | license.AmendCommitFee
	grantFields = seatsAndFee | license.AmendOverageFee | license.AmendConstraint | license.AmendSeatTerms
	dateFields  = license.AmendEnd | license.AmendAutoRenew
)

// grant returns the part of a contract that applies from an amendment's day.
func grant(c *license.Contract) license.Contract { return license.Contract{}.Amended(grantFields, c) }

// differences returns the grantFields in which two contracts differ.
func differences(a, b *license.Contract) (fields license.AmendFields) {
	for field := license.AmendFields(1); field != 0; field <<= 1 {
		if field&grantFields != 0 && a.Amended(field, b) != *a {
			fields |= field
		}
	}
	return fields
}

// isWorse reports whether terms can cost more or give less.
func isWorse(had, gets *license.Contract) bool { return costsMore(had, gets) || smaller(had, gets) }

func costsMore(had, gets *license.Contract) bool {
	moreOverage := overageSeats(gets) > overageSeats(had) && gets.OverageFeeMinor > 0
	return gets.CommitFeeMinor > had.CommitFeeMinor || moreOverage || dearerOverage(had, gets)
}

// givesAway reports whether terms lower the monthly fee or the overage price, or add seats without raising the fee.
func givesAway(had, gets *license.Contract) bool {
	cheaperOverage := overageSeats(had) > 0 && overageSeats(gets) > 0 && gets.OverageFeeMinor < had.OverageFeeMinor
	freeSeats := (gets.CommitQty > had.CommitQty || gets.Total > had.Total) && gets.CommitFeeMinor == had.CommitFeeMinor
	return gets.CommitFeeMinor < had.CommitFeeMinor || cheaperOverage || freeSeats
}

// dearerEach reports whether a committed seat or the same overage costs more.
func dearerEach(had, gets *license.Contract) bool {
	firstSeats := had.CommitQty == 0 && had.CommitFeeMinor == 0 && gets.CommitQty > 0
	return gets.CommitFeeMinor > directory.PriceOf(&had.Terms).FeeFor(gets.CommitQty) && !firstSeats || dearerOverage(had, gets)
}

func dearerOverage(had, gets *license.Contract) bool {
	if overageSeats(had) == 0 || overageSeats(gets) == 0 || gets.OverageFeeMinor == 0 {
		return false
	}
	old, meter := had.Seats.Metering, gets.Seats.Metering
	return gets.OverageFeeMinor > had.OverageFeeMinor || meter.Unit != old.Unit || meter.FreeMinutes < old.FreeMinutes || meter.IncludedUses < old.IncludedUses
}

func overageSeats(c *license.Contract) int64 { return c.Total - c.CommitQty }

// smaller reports whether there are fewer seats, or a seat can do less.
func smaller(had, gets *license.Contract) bool {
	return gets.CommitQty < had.CommitQty || gets.Total < had.Total || narrower(had, gets)
}

// endsLater reports whether a contract gets a later end, loses its end, or gets one after it had none.
func endsLater(had, gets *license.Contract) bool {
	return gets.EndMillis > had.EndMillis || gets.EndMillis == 0 && had.EndMillis != 0
}

// narrower reports whether a seat can do less. Grace periods belong to the end of a license, and attributes to its vendor.
func narrower(had, gets *license.Contract) bool {
	old, s := &had.Seats, &gets.Seats
	fewerNames := s.NamedUsers != 0 && (old.NamedUsers == 0 || s.NamedUsers < old.NamedUsers || s.NamedChangeDays > old.NamedChangeDays)
	return fewerNames || !s.Share.Covers(old.Share) || s.LingerSeconds > old.LingerSeconds || s.BorrowDays < old.BorrowDays ||
		!covers(gets.Constraint, had.Constraint) || heavier(had, gets)
}

// heavier reports whether a product loses its weight, takes more units, or has fewer versions.
func heavier(had, gets *license.Contract) bool {
	weights := map[core.ProductID]license.Weight{}
	for _, w := range gets.Seats.Weights.List() {
		weights[w.ProductID] = w
	}
	return slices.ContainsFunc(had.Seats.Weights.List(), func(old license.Weight) bool {
		w, has := weights[old.ProductID]
		return !has || w.Units > old.Units || !covers(cmp.Or(w.Versions, gets.Constraint), cmp.Or(old.Versions, had.Constraint))
	})
}

// priced reports whether terms can cost anything.
func priced(c *license.Contract) bool {
	return c.CommitFeeMinor > 0 || c.OverageFeeMinor > 0 && overageSeats(c) > 0
}

// covers reports whether a range has all versions of another. Ranges can differ only at the versions that they name,
// so it tries those and their neighbors.
func covers(wide, narrow string) bool {
	if wide == "" || wide == narrow {
		return true
	}
	outer, err := license.ParseVersionRange(wide, fsm.LatestFormat)
	if err != nil {
		return false
	}
	inner, err := license.ParseVersionRange(narrow, fsm.LatestFormat)
	if err != nil { // also the empty one, which has any version
		return false
	}
	return !slices.ContainsFunc(neighbors(wide+" "+narrow), func(version string) bool {
		return inner.Check(version, fsm.LatestFormat) == core.OK && outer.Check(version, fsm.LatestFormat) != core.OK
	})
}

var versionForm = regexp.MustCompile(`(R?)(\d+(?:\.\d+)*)[\w+-]*`)

// neighbors returns the versions in a text, and those next to them in each of their numbers.
func neighbors(text string) (all []string) {
	for _, found := range versionForm.FindAllStringSubmatch(text, -1) {
		all = append(all, found[0])
		numbers := append(strings.Split(found[2], "."), "0")
		for i, digits := range numbers {
			n, _ := strconv.Atoi(digits) // too many digits are no version
			prefix := strings.Join(append(numbers[:i:i], ""), ".")
			for _, near := range []int{max(0, n-1), n, n + 1} {
				version := found[1] + prefix + strconv.Itoa(near)
				if found[1] != "" { // a release of MATLAB
					all = append(all, version+"a", version+"b")
					continue
				}
				all = append(all, version, version+".999999")
			}
		}
	}
	return all
}
