package license

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Weight says that a checkout of another product takes Units seats of a license's pool for each that it asks for.
type Weight struct {
	ProductID core.ProductID
	Units     int64
	Versions  string // a VersionRange; empty: that of the license
}

//msgp:ignore Weight

// Weights are those of a license. They are a text so that terms can be compared, with a line for each in order of product:
//
//	product units versions
type Weights string

// WeightsOf returns the text of some weights, none of whose parts has a line feed.
func WeightsOf(list []Weight) Weights {
	var text []byte
	for _, w := range slices.SortedFunc(slices.Values(list), func(a, b Weight) int { return cmp.Compare(a.ProductID, b.ProductID) }) {
		text = strconv.AppendInt(append(append(text, w.ProductID...), ' '), w.Units, 10)
		text = append(append(append(text, ' '), w.Versions...), '\n')
	}
	return Weights(text)
}

// List is the reverse of WeightsOf.
func (w Weights) List() (list []Weight) {
	for line := range strings.Lines(string(w)) {
		product, rest, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		digits, versions, _ := strings.Cut(rest, " ")
		units, _ := strconv.ParseInt(digits, 10, 64) // check refuses 0
		list = append(list, Weight{core.ProductID(product), units, versions})
	}
	return list
}

// Lightest returns the fewest units that a product takes; 0: there are no weights.
func (w Weights) Lightest() (units int64) {
	for _, one := range w.List() {
		units = min(one.Units, cmp.Or(units, one.Units))
	}
	return units
}

// findWeight returns the index of a product in the List of some weights, and whether it is there.
func findWeight(list []Weight, product core.ProductID) (int, bool) {
	return slices.BinarySearchFunc(list, product, func(w Weight, id core.ProductID) int { return cmp.Compare(w.ProductID, id) })
}

// Above returns a product that takes more units than it does by others, and one of theirs that is missing; "": none.
func (w Weights) Above(others Weights) (heavier, missing core.ProductID) {
	list := w.List()
	for _, other := range others.List() {
		if at, found := findWeight(list, other.ProductID); !found {
			missing = other.ProductID
		} else if list[at].Units > other.Units {
			heavier = other.ProductID
		}
	}
	return heavier, missing
}

// check returns the Reason why the weights are not valid, or "".
func (w Weights) check(f fsm.Format) string {
	const field = "entitlement/weights"
	list := w.List()
	if len(list) > core.MaxWeights {
		return core.WhyTooMany.In(field, core.MaxWeights)
	}
	ranges := map[string]bool{}
	for i, one := range list {
		switch {
		case core.ValidateID(string(one.ProductID)) != nil, i > 0 && one.ProductID <= list[i-1].ProductID:
			return core.WhyNotAnID.In(field)
		case one.Units < 1 || one.Units > core.MaxSeatsPerCheckout:
			return core.WhyOutOfRange.In(field, 1, core.MaxSeatsPerCheckout)
		case one.Versions == "" || ranges[one.Versions]:
		case len(ranges) == core.MaxWeightRanges: // each takes long to parse
			return core.WhyTooMany.In(field+"/version", core.MaxWeightRanges)
		default:
			ranges[one.Versions] = true
			if _, err := ParseVersionRange(one.Versions, f); err != nil {
				return core.WhyNotAVersionRange.In(field)
			}
		}
	}
	return ""
}

// QueryRuns says which products have drawn on a license by their weights.
var QueryRuns = Query[ListRuns, RunsPage]{Op: 21, Since: 3}

// ListRuns asks for the runs of a license in a month (not_found if the license is missing).
//
//msgp:vartuple ListRuns
type ListRuns struct {
	LicenseID core.LicenseID
	Month     uint32
}

// RunsPage has all of them, in order of product and version.
//
//msgp:vartuple RunsPage
type RunsPage struct {
	Code  core.Code
	Items []Run
}

// Refusal implements Result.
func (p *RunsPage) Refusal() (core.Code, string) { return p.Code, "" }

// Run is the use of one version of a product that has a weight.
//
//msgp:vartuple Run
type Run struct {
	ProductID  core.ProductID
	Version    string // empty: none was named, or the month has core.MaxRuns others
	Checkouts  int64
	SeatMillis int64 // as they were asked for
	UnitMillis int64 // the same by their weights, shared units included
}
