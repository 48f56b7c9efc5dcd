package billing

import (
	"errors"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// InvoiceSum is the sum of invoices and credit notes in one currency, in minor units.
type InvoiceSum struct {
	Currency        core.Currency
	Count           int64
	Net, Tax, Gross int64
}

// AddInvoice adds an invoice to sums that are in order of currency. Error: ErrOverflow.
func AddInvoice(sums []InvoiceSum, c core.Currency, net, tax int64) ([]InvoiceSum, error) {
	at, found := slices.BinarySearchFunc(sums, c, func(s InvoiceSum, c core.Currency) int {
		return strings.Compare(string(s.Currency), string(c))
	})
	if !found {
		sums = slices.Insert(sums, at, InvoiceSum{Currency: c})
	}
	s := &sums[at]
	var errs [3]error
	s.Count++
	s.Net, errs[0] = add(s.Net, net)
	s.Tax, errs[1] = add(s.Tax, tax)
	s.Gross, errs[2] = add(s.Net, s.Tax)
	return sums, errors.Join(errs[:]...)
}
