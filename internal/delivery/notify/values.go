package notify

import (
	"encoding/json"
	"regexp"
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

// in writes the amount as readers of the language do: "EUR 5000.00", "5.000,00 EUR".
func (a amount) in(lang core.Language) string {
	parts := amountParts.FindStringSubmatch(string(a))
	if lang != core.German || parts == nil {
		return Line(string(a))
	}
	currency, sign, number, fraction := parts[1], parts[2], parts[3], parts[4]
	for at := len(number) - 3; at > 0; at -= 3 {
		number = number[:at] + "." + number[at:]
	}
	if fraction != "" {
		number += "," + fraction
	}
	return strings.TrimSpace(sign + number + " " + currency)
}

// day is a day as the API writes it: "2026-01-31".
type day string

// in writes the day as readers of the language do.
func (d day) in(lang core.Language) string {
	at, err := time.Parse(time.DateOnly, string(d))
	if err != nil {
		return Line(string(d))
	}
	return at.Format(core.In(lang, time.DateOnly, "02.01.2006"))
}

// clean turns every field into text of the language, on a single line that is safe in a header.
func clean(lang core.Language, f fields) {
	for key, value := range f {
		switch v := value.(type) {
		case string:
			f[key] = Line(v)
		case amount:
			f[key] = v.in(lang)
		case day:
			f[key] = v.in(lang)
		case time.Time:
			f[key] = v.UTC().Format(core.In(lang, timeFormat, germanTimeFormat))
		}
	}
}
