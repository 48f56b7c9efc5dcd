package notify

import (
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// amount is a number as the API writes it, with a currency before it if it is money: "12",
// "EUR 5000.00".
type amount string

// priced returns a number with its currency, if it has one.
func priced(currency core.Currency, n json.Number) amount {
	return amount(strings.TrimSpace(string(currency) + " " + n.String()))
}

var amountParts = regexp.MustCompile(`^(?:([A-Z]{3}) )?(-?)(\d+)(?:\.(\d+))?$`)

// currencySigns stand for their codes, as in the portal.
var currencySigns = map[string]string{"EUR": "€", "USD": "$", "GBP": "£", "JPY": "¥"}

// in writes the amount as the portal does: "€5,000.00" and "CHF 5,000.00", or "5.000,00 €".
func (a amount) in(lang core.Language) string {
	parts := amountParts.FindStringSubmatch(string(a))
	if parts == nil {
		return Line(string(a))
	}
	currency, minus, number, fraction := parts[1], parts[2], parts[3], parts[4]
	for at := len(number) - 3; at > 0; at -= 3 {
		number = number[:at] + core.In(lang, ",", ".") + number[at:]
	}
	if fraction != "" {
		number += core.In(lang, ".", ",") + fraction
	}
	sign := currencySigns[currency]
	switch {
	case lang == core.German:
		return strings.TrimSpace(minus + number + " " + cmp.Or(sign, currency))
	case sign == "" && currency != "":
		sign = currency + " "
	}
	return minus + sign + number
}

// Counts are numbers that a text can compare, and that print with the separators of their language.
type (
	englishCount int64
	germanCount  int64
)

func (n englishCount) String() string {
	return amount(strconv.FormatInt(int64(n), 10)).in(core.English)
}
func (n germanCount) String() string { return amount(strconv.FormatInt(int64(n), 10)).in(core.German) }

func countIn(lang core.Language, n int64) fmt.Stringer {
	return core.In[fmt.Stringer](lang, englishCount(n), germanCount(n))
}

// day is a day as the API writes it: "2026-01-31".
type day string

// in writes the day as readers of the language do.
func (d day) in(lang core.Language) string {
	at, err := time.Parse(time.DateOnly, string(d))
	if err != nil {
		return Line(string(d))
	}
	return at.Format(core.In(lang, "Jan 2, 2006", "02.01.2006"))
}

// clean turns every field into text of the language, on a single line that is safe in a header.
func clean(lang core.Language, f fields) {
	for key, value := range f {
		switch v := value.(type) {
		case string:
			f[key] = Line(v)
		case int:
			f[key] = countIn(lang, int64(v))
		case int64:
			f[key] = countIn(lang, v)
		case amount:
			f[key] = v.in(lang)
		case day:
			f[key] = v.in(lang)
		case time.Time:
			f[key] = v.UTC().Format(core.In(lang, timeFormat, germanTimeFormat))
		}
	}
}
