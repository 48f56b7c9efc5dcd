package billing

import (
	"bytes"
	"io"
	"iter"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// csvHeader names the columns. Importers depend on the exact text.
const csvHeader = "CRM_Account_ID,Customer_Name,Product,Total_Overage_Checkouts,Total_Cost,Currency,Billing_Period\n"

// flushAt is the size at which a document's buffer is written out.
const flushAt = 32 << 10

// WriteCSV writes the export in UTF-8 without a byte-order mark: the header, then a row
// for each customer, month, product and currency. Amounts have as many decimals as the
// currency. Fields are quoted as in RFC 4180; lines end in LF, which RFC 4180 readers
// accept.
//
// Text that a spreadsheet would run as a formula is prefixed with an apostrophe, which
// marks it as text: see guardFormula. Numbers are generated here and not guarded, so a
// negative cost stays a number.
//
// An export with units has a last column that says what each row counts, so charges is iterated twice.
//
// Errors: see Export.
func (e *Export) WriteCSV(w io.Writer, charges iter.Seq2[Charge, error]) error {
	if err := e.Period.Validate(); err != nil {
		return err
	}
	b := append(make([]byte, 0, flushAt+4096), csvHeader...)
	inUnits := false
	for c, err := range charges { // rows reports what is wrong with one
		if inUnits = err == nil && c.Contract != nil && c.Contract.Weighted; inUnits {
			b = append(b[:len(b)-1], ",Overage_Unit\n"...)
			break
		}
	}
	var known decimals
	for row, err := range e.rows(charges) {
		if err != nil {
			return err
		}
		count, err := known.of(row.currency)
		if err != nil {
			return err
		}
		b = append(AppendCSVText(b, row.contract.CRMAccount), ',')
		b = append(AppendCSVText(b, row.contract.CustomerName), ',')
		b = append(AppendCSVText(b, row.contract.ProductName), ',')
		b = append(strconv.AppendInt(b, row.uses, 10), ',')
		b = append(appendMoney(b, row.minor, count), ',')
		b = append(append(b, row.currency...), ',')
		if b = row.month.append(b); inUnits {
			b = append(append(b, ','), row.contract.useNoun()...)
		}
		b = append(b, '\n')
		if b, err = flush(w, b, flushAt); err != nil {
			return err
		}
	}
	_, err := flush(w, b, 0)
	return err
}

// flush writes b out once it has at least from bytes.
func flush(w io.Writer, b []byte, from int) ([]byte, error) {
	if len(b) < from {
		return b, nil
	}
	_, err := w.Write(b)
	return b[:0], err
}

// AppendCSVText appends a guarded text as a field of RFC 4180. It is quoted if it has a
// comma, a quote, a line break, or a leading or trailing space, which some readers would
// trim. Invalid UTF-8 becomes U+FFFD, as in JSON.
func AppendCSVText(b []byte, text string) []byte {
	text = guardFormula(validText(text))
	if text == "" {
		return b
	}
	edge := text[0] == ' ' || text[len(text)-1] == ' '
	if !edge && !strings.ContainsAny(text, ",\"\r\n") {
		return append(b, text...)
	}
	b = append(b, '"')
	for {
		i := strings.IndexByte(text, '"')
		if i < 0 {
			return append(append(b, text...), '"')
		}
		b = append(append(b, text[:i]...), '"', '"')
		text = text[i+1:]
	}
}

// guardFormula prefixes a text with an apostrophe if a spreadsheet might take it for a
// formula or a command: that is, if its first character other than white space and
// apostrophes is = + - @ or a full-width form of these, or if a tab or line break
// precedes it (OWASP, "CSV Injection"). Two different texts never become the same.
func guardFormula(text string) string {
	if isFormula(text) {
		return "'" + text
	}
	return text
}

func isFormula(text string) bool {
	for _, r := range text {
		switch r {
		case '=', '+', '-', '@', '＝', '＋', '－', '＠', '\t', '\r', '\n', '\v', '\f', 0:
			return true
		case '\'', '\u200b', '\ufeff':
			continue
		}
		if !unicode.IsSpace(r) {
			return false
		}
	}
	return false
}

// validText replaces each invalid UTF-8 byte by U+FFFD.
func validText(text string) string {
	if utf8.ValidString(text) {
		return text
	}
	return string(bytes.Runes([]byte(text)))
}
