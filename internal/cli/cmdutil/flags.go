package cmdutil

import (
	"errors"
	"fmt"
	"math/big"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// Day is the unit d of durations.
const Day = 24 * time.Hour

// SubjectFlags name what a command acts on, as --product does wherever it is no list. Whoever gives two values wants
// both, so that is refused. Of other flags the last value counts, which lets scripts override their defaults.
var SubjectFlags = map[string][]string{
	"audit download":       {"period"},
	"audit verify":         {"tenant"},
	"cert create-client":   {"name"},
	"cert create-node":     {"node-id"},
	"cert revoke-client":   {"name"},
	"cert revoke-node":     {"node-id"},
	"cluster skip-entry":   {"data-dir"},
	"cluster token create": {"email", "group"},
	"leases":               {"license", "user"},
	"tenant create":        {"id", "license", "owner-email"},
	"vendor create":        {"id"},
}

// ApplyFlagRules gives the flags of a command, and of all below it, the same syntax.
func ApplyFlagRules(cmd *cobra.Command) {
	_, path, _ := strings.Cut(cmd.CommandPath(), " ")
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		switch f.Value.Type() {
		case "string":
			if f.DefValue == "" && (f.Name == "product" || slices.Contains(SubjectFlags[path], f.Name)) {
				f.Value = CheckedValue{f.Value, onlyOne(f)}
			}
		case "int", "int64":
			f.Value = CheckedValue{f.Value, wholeNumber}
		case "uint32", "uint64":
			f.Value = CheckedValue{f.Value, unsignedNumber}
		case "float64":
			f.Value = CheckedValue{f.Value, number}
		case "duration":
			f.Value = CheckedValue{f.Value, duration(f.Name == "clock-offset")}
		case "intSlice":
			f.Value = checkedList{CheckedValue{f.Value, wholeNumbers}, f.Value.(pflag.SliceValue)}
		case "stringSlice":
			f.Value = checkedList{CheckedValue{f.Value, oneLine}, f.Value.(pflag.SliceValue)}
		}
		if f.DefValue == "0s" || f.DefValue == "[]" && f.Value.Type() != "stringArray" { // pflag leaves these out of the help for its own types only
			f.DefValue = ""
		}
	})
	for _, child := range cmd.Commands() {
		ApplyFlagRules(child)
	}
}

// CheckedValue refuses a flag's text, or rewrites it so that pflag reads it right.
type CheckedValue struct {
	pflag.Value
	Check func(text string) (string, error)
}

// Set implements pflag.Value.
func (v CheckedValue) Set(text string) error {
	text, err := v.Check(text)
	if err != nil {
		return err
	}
	return v.Value.Set(text)
}

// checkedList is a CheckedValue that is still known to be a list.
type checkedList struct {
	CheckedValue
	pflag.SliceValue
}

func onlyOne(f *pflag.Flag) func(string) (string, error) {
	return func(text string) (string, error) {
		if first := f.Value.String(); first != "" && first != text {
			return "", fmt.Errorf("it is already set to %q, and the command takes only one", first)
		}
		return text, nil
	}
}

// unclearNumber matches fractions, and 1.000, which is one or a thousand.
var unclearNumber = regexp.MustCompile(`/|\.\d{3}$`)

// wholeNumber reads 010 as ten, not as octal. It takes exponents, which Helm writes for large numbers.
func wholeNumber(text string) (string, error) {
	n, ok := new(big.Rat).SetString(text)
	switch {
	case !ok || !n.IsInt() || unclearNumber.MatchString(text):
		return "", errors.New("want a whole number")
	case n.Num().BitLen() > 64:
		return "", strconv.ErrRange
	}
	return n.RatString(), nil
}

func unsignedNumber(text string) (string, error) {
	text, err := wholeNumber(text)
	if strings.HasPrefix(text, "-") {
		return "", errors.New("want 0 or more")
	}
	return text, err
}

func number(text string) (string, error) {
	if _, err := strconv.ParseFloat(text, 64); err != nil {
		return "", errors.New("want a number, such as 0.5")
	}
	return text, nil
}

func wholeNumbers(text string) (_ string, err error) {
	numbers := strings.Split(text, ",")
	for i := range numbers {
		if numbers[i], err = wholeNumber(numbers[i]); err != nil {
			return "", err
		}
	}
	return strings.Join(numbers, ","), nil
}

var listLineEnd = regexp.MustCompile(`,?\s*\n\s*`)

// oneLine joins the lines of a list by commas: pflag would drop all but the first.
func oneLine(text string) (string, error) {
	return listLineEnd.ReplaceAllString(strings.TrimSpace(text), ","), nil
}

func duration(signed bool) func(string) (string, error) {
	return func(text string) (string, error) {
		d, err := ParseDuration(text)
		if err == nil && d < 0 && !signed {
			err = errors.New("want a duration that is not negative")
		}
		return d.String(), err
	}
}

// maxDays is about as long as a time.Duration gets.
const maxDays = 100_000

var (
	errTooLong  = fmt.Errorf("want fewer than %d days", maxDays)
	errDuration = errors.New("want a duration with a unit (ms, s, m, h or d), such as 90s, 1h30m or 30d")
	leadingDays = regexp.MustCompile(`^([-+]?)([\d.]+)d(\d.*[a-z])?$`)
)

// ParseDuration is time.ParseDuration with days of 24 hours: 30d, 1d12h.
func ParseDuration(text string) (time.Duration, error) {
	if m := leadingDays.FindStringSubmatch(text); m != nil {
		sign, days, rest := m[1], m[2], m[3]
		if n, _ := strconv.ParseFloat(days, 64); n >= maxDays {
			return 0, errTooLong
		}
		asHours, err := time.ParseDuration(days + "h")
		if err != nil {
			return 0, errDuration
		}
		text = sign + (24 * asHours).String() + rest
	}
	d, err := time.ParseDuration(text)
	if err != nil {
		return 0, errDuration
	}
	return d, nil
}
