package billing

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"
)

// layoutOf describes the pages of an uncompressed PDF. A line has what is drawn at one height in one style: the
// height, the style, and each text with its left edge. Lengths are millimeters from the top left corner of A4.
func layoutOf(t *testing.T, document []byte) string {
	length := func(points string) float64 {
		n, err := strconv.ParseFloat(points, 64)
		require.NoError(t, err)
		return n * 25.4 / 72
	}
	var out strings.Builder
	for number, page := range pdfPages(document) {
		fmt.Fprintf(&out, "\npage %d", number+1)
		set, last := map[string]string{}, "" // the latest value of each setting; the latest line's beginning
		for command := range strings.Lines(page) {
			words, text := strings.Fields(command), showsText.FindStringSubmatch(command)
			switch {
			case len(words) == 0:
			case len(words) == 2:
				set[words[1]] = words[0]
			case len(words) == 5 && words[3] == "Tf":
				set["Tf"] = words[2]
			case text != nil && words[0] == "BT":
				begin := fmt.Sprintf("%.1f, %s pt", 297-length(text[2]), strings.TrimSuffix(set["Tf"], ".00"))
				if set["g"] != "0.000" {
					begin += ", gray " + set["g"]
				}
				if set["Tr"] == "2" {
					begin += fmt.Sprintf(", bold by %.2f in %s", length(set["w"]), set["G"])
				}
				if begin != last {
					fmt.Fprintf(&out, "\n%s:", begin)
				}
				last = begin
				fmt.Fprintf(&out, " %.1f %q", length(text[1]), pdfText(text[3]))
			case len(words) == 7 && words[6] == "S":
				fmt.Fprintf(&out, "\n%.1f, rule of %.2f in %s: %.1f to %.1f", 297-length(words[1]), length(set["w"]), set["G"], length(words[0]), length(words[3]))
			default:
				last = ""
				fmt.Fprintf(&out, "\n%s", strings.TrimSpace(command))
			}
		}
	}
	return out.String()[1:] + "\n"
}

// laidOut are changes to germanDocument.
var laidOut = map[string]func(*Document){
	"with-everything": func(d *Document) {
		d.Language, d.BuyerReference, d.Bank.BIC = "en", "04011000-12345-03", "BYLADEM1001"
		d.Seller.Contact, d.Seller.TaxNumber = "Accounts receivable for software licenses and services", "12/345/67890"
		d.Buyer.ID, d.Buyer.Contact, d.Buyer.Country, d.Buyer.VATID = "ACC-1", "Purchasing, for the attention of the head of the department", "AT", "ATU12345678"
		d.PurchaseOrder, d.Note = "PO-1\nPO-2\nPO-3\nPO-4\nPO-5", "HRB 1\nDirectors: Ann Lee"
		d.Lines[0].Name = "CANape with the options for measurement, calibration and diagnostics"
	},
	"bare-draft": func(d *Document) {
		*d = Document{
			Kind: KindCreditNote, Draft: true, Language: "de", Issued: d.Issued, Currency: "JPY", Seller: Party{Name: "Südwerk"}, Buyer: Party{Name: "Müller"},
			Cancels: "RE-1", PurchaseOrder: "1\n2\n3\n4\n5\n6", Total: -math.MaxInt64,
			Lines: []DocumentLine{{Name: "Kulanz", Period: Range{d.Issued, d.Issued}, Quantity: -math.MaxInt64 / 7, UnitPrice: 7, Amount: -math.MaxInt64}},
		}
	},
	"long-head": func(d *Document) {
		d.Seller.Name, d.Buyer.Name = strings.Repeat("Südwerk ", 27)+"GmbH", strings.Repeat("Müller\n", 26)
		d.Buyer.ID, d.Buyer.Country, d.BuyerReference, d.Lines = "ACC-1", "X1", "KST-1", d.Lines[2:]
		d.Tax = DocumentTax{Category: TaxExempt, Reason: "§ 4"}
	},
}

func TestDocumentLayout(t *testing.T) {
	datadriven.RunTest(t, "testdata/document_pdf", func(t *testing.T, d *datadriven.TestData) string {
		document := germanDocument()
		laidOut[d.Cmd](document)
		var b bytes.Buffer
		require.NoError(t, document.writePDF(&b, false))
		return layoutOf(t, b.Bytes())
	})
}

// TestWherePagesBreak checks that the sums stay with the last line, and the columns' titles with the first.
func TestWherePagesBreak(t *testing.T) {
	for name, c := range map[string]struct {
		lines, reason, note int      // how many lines there are, and how many the texts have
		want                []string // of each page: the columns' titles, lines, sums, and lines of the note
	}{
		"all that fits":          {lines: 7, want: []string{"1 7 1 0", "0 0 0 0"}},
		"a line too many":        {lines: 8, want: []string{"1 7 0 0", "1 1 1 0"}},
		"full pages":             {lines: 24, want: []string{"1 9 0 0", "1 14 0 0", "1 1 1 0"}},
		"a long note":            {lines: 1, note: 30, want: []string{"1 1 1 22", "0 0 0 8"}},
		"no room for the titles": {lines: 2, reason: 29, want: []string{"0 0 0 0", "1 2 1 0"}},
		"room for them":          {lines: 2, reason: 28, want: []string{"1 1 0 0", "1 1 1 0"}},
	} {
		d := germanDocument()
		d.Lines, d.CancelReason, d.Note = slices.Repeat(d.Lines[:1], c.lines), strings.Repeat("why\n", c.reason), strings.Repeat("HRB\n", c.note)
		var got []string
		for _, page := range printedPages(t, d) {
			got = append(got, fmt.Sprint(strings.Count(page, "Pos."), strings.Count(page, "Lizenz"), strings.Count(page, "Summe netto"), strings.Count(page, "HRB")))
		}
		require.Equal(t, c.want, got, name)
	}
}

// TestWrap has room for four digits.
func TestWrap(t *testing.T) {
	s := newSheets(1, false)
	for text, want := range map[string][]string{
		"1234": {"1234"}, "123456789": {"1234", "5678", "9"}, "1 2 345": {"1 2", "345"}, "1 23\u00a04": {"1", "23 4"},
		"  1234 \n\n2": {"1234", "2"}, "1\x002": {"1□2"}, "": nil,
	} {
		require.Equal(t, want, s.wrap(text, style{points: 10}, 8.2), "%q", text)
	}
	require.Equal(t, []string{"1", "2"}, s.wrap("12", style{points: 10}, 1), "a letter that is too wide has a line")
}

// TestArchivedPDF pins what is appended to the pages of a document, with an invoice and without.
func TestArchivedPDF(t *testing.T) {
	const pages = "%PDF-1.3\ntrailer\n<<\n/Size 7\n/Root 6 0 R\n>>\nstartxref\n9\n%%EOF\n"
	a := archived{title: "Rechnung <1>", language: "de", day: NewDay(2026, 12, 1)}
	datadriven.RunTest(t, "testdata/pdfa", func(t *testing.T, d *datadriven.TestData) string {
		if d.Cmd == "profile" {
			return hex.Dump(grayProfile())
		}
		if a.invoice = nil; d.Input != "" {
			a.invoice = []byte(d.Input)
		}
		file, err := a.appendTo([]byte(pages))
		require.NoError(t, err)
		id := sha256.Sum256(file[:bytes.LastIndex(file, []byte("\nxref\n"))+1])
		update, ok := strings.CutPrefix(string(file), pages)
		require.True(t, ok)
		return strings.NewReplacer(string(grayProfile()), "(the profile)", fmt.Sprintf("%X", id[:16]), "hash of the above", "\ufeff", "(BOM)").Replace(update)
	})
	_, err := a.appendTo([]byte("%PDF-1.3\n"))
	require.ErrorContains(t, err, "no trailer")
}
