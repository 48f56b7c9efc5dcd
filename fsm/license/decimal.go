package license

import (
	"cmp"
	"regexp"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// decimalPrefix begins a range whose versions compare as decimal numbers, as in FlexNet and RLM: 11.10 is 11.1,
// and less than 11.9.
const decimalPrefix = "decimal "

var (
	// decimalForm matches a version. What follows its second number does not count.
	decimalForm = regexp.MustCompile(`^[vV]?(\d+)(?:\.(\d*)(?:[ .+_-].*)?|[ +_-].*)?$`)
	boundForm   = regexp.MustCompile(`^ *([<>]=?|=) *(\d+)(?:\.(\d+))?(?: *,| |$)`)
)

// decimalBound is one comparison of a decimal range.
type decimalBound struct{ operator, whole, fraction string }

//msgp:ignore decimalBound

// parseDecimalRange parses what follows the decimalPrefix, such as ">=2.5, <=11.10".
func parseDecimalRange(text string) (*VersionRange, error) {
	r := &VersionRange{}
	for r.decimal == nil || strings.TrimSpace(text) != "" {
		m := boundForm.FindStringSubmatch(text)
		if m == nil {
			return nil, errVersion
		}
		r.decimal, text = append(r.decimal, decimalBound{m[1], strings.TrimLeft(m[2], "0"), strings.TrimRight(m[3], "0")}), text[len(m[0]):]
	}
	return r, nil
}

func (r *VersionRange) checkDecimal(version string) core.Code {
	m := decimalForm.FindStringSubmatch(strings.TrimSpace(version))
	if m == nil {
		return core.InvalidField
	}
	whole, fraction := strings.TrimLeft(m[1], "0"), strings.TrimRight(m[2], "0")
	for _, b := range r.decimal {
		order := cmp.Or(cmp.Compare(len(whole), len(b.whole)), cmp.Compare(whole, b.whole), cmp.Compare(fraction, b.fraction))
		if strings.IndexByte(b.operator, "<=>"[order+1]) < 0 {
			return core.VersionNotAllowed
		}
	}
	return core.OK
}
