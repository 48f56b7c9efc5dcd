package billing

import (
	"errors"
	"math"
	"regexp"
	"strings"
	"unicode"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TaxAbroad returns the category of a sale of licenses to a business, or false if the seller's tax at home
// applies: to a buyer in its own country or an unknown one, and within the EU to a buyer without a VAT ID
// of another member state (Directive 2006/112/EC, articles 44 and 196).
func TaxAbroad(seller, buyer *Party) (TaxCategory, bool) {
	home := vatPrefix(seller.Country)
	switch {
	case seller.Country == "" || buyer.Country == "" || buyer.Country == seller.Country:
		return TaxUnstated, false
	case !InEU(seller.Country) || !InEU(buyer.Country):
		return TaxOutsideScope, true
	case len(buyer.VATID) > 2 && buyer.VATID[:2] != home && euVATIDs[buyer.VATID[:2]] != nil:
		return TaxReverseCharge, true
	}
	return TaxUnstated, false
}

// TaxOn returns the tax on the sum of an invoice's lines. It is rounded once, half away from zero, and not
// line by line (EN 16931, BR-CO-17). Error: ErrOverflow, also if the sum with tax does not fit.
func TaxOn(net int64, rate BasisPoints) (int64, error) {
	tax, err := portion(net, uint64(rate), 100*100)
	if err == nil {
		_, err = add(net, tax)
	}
	return tax, err
}

// InEU reports whether the EU's rules for VAT apply in a country.
func InEU(country string) bool { return euVATIDs[vatPrefix(country)] != nil }

// NationalCurrency returns the currency in which a seller has to state VAT, or "" if no such rule of its country is known.
func NationalCurrency(country string) core.Currency {
	if c := nationalCurrencies[country]; c != "" || !InEU(country) {
		return c
	}
	return "EUR"
}

var nationalCurrencies = map[string]core.Currency{
	"CZ": "CZK", "DK": "DKK", "HU": "HUF", "PL": "PLN", "RO": "RON", "SE": "SEK",
	"GB": "GBP", "IM": "GBP", "NO": "NOK", "AE": "AED", "SA": "SAR", "SG": "SGD",
}

// RateDecimals is the number of decimals in an exchange rate, and RateOne the rate 1.
const (
	RateDecimals = 8
	RateOne      = 100_000_000
)

// Convert returns an amount in another currency, of which one unit of its own is worth rate. Errors: ErrOverflow, core.ErrCurrency.
func Convert(amount core.Money, to core.Currency, rate int64) (int64, error) {
	from, err := amount.Currency.Decimals()
	if err != nil {
		return 0, err
	}
	into, err := to.Decimals()
	if err != nil {
		return 0, err
	}
	return portion(amount.Minor, uint64(rate)*uint64(math.Pow10(into)), RateOne*uint64(math.Pow10(from)))
}

// RateText returns an exchange rate as a number, such as "0.92".
func RateText(rate int64) string {
	return strings.TrimSuffix(strings.TrimRight(string(appendMoney(nil, rate, RateDecimals)), "0"), ".")
}

// vatPrefix returns what the VAT IDs of a country begin with.
func vatPrefix(country string) string {
	switch country {
	case "GR":
		return "EL"
	case "MC": // part of France for VAT
		return "FR"
	}
	return country
}

// euVATIDs has the form of each member state's VAT IDs, by their prefix.
var euVATIDs = func() map[string]*regexp.Regexp {
	forms := make(map[string]*regexp.Regexp)
	for prefixes, form := range map[string]string{
		"AT": `U\d{8}`, "BE": `[01]\d{9}`, "BG": `\d{9,10}`, "CY": `\d{8}[A-Z]`, "CZ": `\d{8,10}`, "DE EE EL PT": `\d{9}`,
		"DK FI HU LU MT SI": `\d{8}`, "ES": `\w\d{7}\w`, "FR": `\w\w\d{9}`, "HR IT LV": `\d{11}`, "IE": `\d[\w+*]\d{5}[A-Z]{1,2}`,
		"LT": `\d{9}|\d{12}`, "NL": `[\w+*]{10}\d\d`, "PL SK": `\d{10}`, "RO": `\d{2,10}`, "SE": `\d{12}`,
	} {
		for prefix := range strings.FieldsSeq(prefixes) {
			forms[prefix] = regexp.MustCompile(`^(` + form + `)$`)
		}
	}
	return forms
}()

// The forms of other identifiers.
var (
	otherVATID = regexp.MustCompile(`^[A-Z0-9]{2,20}$`)
	ibanForm   = regexp.MustCompile(`^[A-Z]{2}\d\d[A-Z0-9]{11,30}$`)
	bicForm    = regexp.MustCompile(`^[A-Z0-9]{4}[A-Z]{2}[A-Z0-9]{2}([A-Z0-9]{3})?$`)
)

// Errors of identifiers. They are worded to follow the name of a field.
var (
	ErrVATID = errors.New("must be a VAT ID such as DE123456789")
	ErrIBAN  = errors.New("must be an IBAN with the right check digits")
	ErrBIC   = errors.New("must be a BIC of 8 or 11 characters")
)

// compact returns an identifier in upper case, without what people put between its groups.
func compact(typed string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsSpace(r) || unicode.In(r, unicode.Pd, unicode.Cf) || r == '.' || r == '/' || r == ':' {
			return -1
		}
		return unicode.ToUpper(r)
	}, typed)
}

// ParseVATID returns a VAT ID as invoices have it. One that was typed without its prefix gets that of
// the country. Only its form is checked, not whether it is registered. Error: ErrVATID.
func ParseVATID(typed, country string) (string, error) {
	id := compact(typed)
	prefix := vatPrefix(id[:min(2, len(id))])
	if core.ValidCountry(prefix) || prefix == "EL" || prefix == "XI" {
		id = id[2:]
	} else {
		prefix = vatPrefix(country)
	}
	form := euVATIDs[prefix]
	if form == nil {
		form = otherVATID
	}
	if prefix == "" || !form.MatchString(id) || strings.Contains(id, "_") {
		return "", ErrVATID
	}
	return prefix + id, nil
}

// ParseIBAN returns an IBAN without spaces, if its check digits are right (ISO 13616). Error: ErrIBAN.
func ParseIBAN(typed string) (string, error) {
	iban := strings.TrimPrefix(compact(typed), "IBAN")
	if !ibanForm.MatchString(iban) {
		return "", ErrIBAN
	}
	rest := 0
	for _, c := range iban[4:] + iban[:4] {
		if c >= 'A' {
			rest = (rest*100 + int(c-'A') + 10) % 97
		} else {
			rest = (rest*10 + int(c-'0')) % 97
		}
	}
	if rest != 1 {
		return "", ErrIBAN
	}
	return iban, nil
}

// ParseBIC returns a BIC without spaces (ISO 9362). Error: ErrBIC.
func ParseBIC(typed string) (string, error) {
	if bic := compact(typed); bicForm.MatchString(bic) {
		return bic, nil
	}
	return "", ErrBIC
}
