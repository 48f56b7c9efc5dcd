package billing

import (
	"errors"
	"fmt"
	"io"
	"iter"
	"strconv"

	"codeberg.org/go-pdf/fpdf"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// ErrTooLong means that there are more than MaxPDFRows rows. Nothing was written.
var ErrTooLong = errors.New("too many rows for a PDF: take CSV or JSON, or a shorter period")

// The page: A4 landscape, in millimeters.
const (
	pageWidth, pageHeight = 297.0, 210.0
	margin                = 12.0
	rowHeight             = 5.6
	titleHeight           = 26.0 // title, vendor and period, on the first page
	footHeight            = 8.0
	fontSize              = 9.0 // points
	boldness              = 0.15
)

// pdfColumn is a column of the statement. Numbers are right-aligned, and their columns
// are wide enough for the largest one: a number is never cut.
type pdfColumn struct {
	title string
	width float64
	align string
}

var pdfColumns = [...]pdfColumn{
	{"Customer", 62, "L"}, {"CRM account", 38, "L"}, {"Product", 60, "L"}, {"Month", 18, "L"},
	{"Overage checkouts", 38, "R"}, {"Cost", 40, "R"}, {"Currency", 17, "L"},
}

// pdfLine is a line of the table, with one text per column. A note has a single text that
// spans the whole width.
type pdfLine struct {
	texts [len(pdfColumns)]string
	bold  bool
	rule  bool // draw a rule above it
	note  bool
}

// WritePDF writes the export as a printable statement: title, vendor, period, the rows of
// the CSV, a total per currency, page numbers. Identical input yields identical bytes:
// the document's dates are the last day of the period.
//
// Names may use Latin, Greek, Cyrillic, Armenian, Georgian, Arabic, Hebrew, Thai, Devanagari,
// Chinese, Japanese and Korean letters and the symbols of the fonts. Any other character
// (emoji…) is shown as □, and a name that is too long ends in …; in both cases a note at the
// end says so and refers to CSV and JSON, which have every name in full. The CRM account in
// the next column still identifies the customer.
//
// Errors: ErrTooLong, and see Export.
func (e *Export) WritePDF(w io.Writer, charges iter.Seq2[Charge, error]) error {
	return e.writePDF(w, charges, true)
}

func (e *Export) writePDF(w io.Writer, charges iter.Seq2[Charge, error], compressed bool) error {
	if err := e.Period.Validate(); err != nil {
		return err
	}
	s := newStatement(e.Period.End, compressed)
	lines, err := e.pdfLines(s, charges)
	if err != nil {
		return err
	}
	vendor := string(e.Vendor)
	if e.VendorName != "" {
		vendor = fmt.Sprintf("%s (%s)", e.VendorName, e.Vendor)
	}
	vendor = s.fit(vendor, pageWidth-2*margin)
	period := fmt.Sprintf("Period %s to %s (UTC, both days included)", e.Period.Start, e.Period.End)
	lines = append(lines, s.notes()...)
	s.print([3]string{"Overage statement", vendor, period}, lines)
	if err := s.pdf.Output(w); err != nil {
		return fmt.Errorf("write PDF: %w", err)
	}
	return nil
}

// pdfLines returns the rows and totals as lines.
func (e *Export) pdfLines(s *statement, charges iter.Seq2[Charge, error]) ([]pdfLine, error) {
	var lines []pdfLine
	var totals tally
	uses, inUnits := int64(0), false
	for row, err := range e.rows(charges) {
		if err != nil {
			return nil, err
		}
		if len(lines) == core.MaxPDFRows {
			return nil, ErrTooLong
		}
		count, err := row.currency.Decimals()
		if err != nil {
			return nil, err
		}
		if err := totals.add(row.currency, row.minor); err != nil {
			return nil, err
		}
		if uses, err = add(uses, row.uses); err != nil {
			return nil, err
		}
		c := row.contract
		product := c.ProductName
		if c.billedUnit() != core.UnitUse {
			product += " (" + c.useNoun() + "s)"
		}
		inUnits = inUnits || c.Weighted
		lines = append(lines, pdfLine{texts: [...]string{
			s.fit(c.CustomerName, pdfColumns[0].width), s.fit(c.CRMAccount, pdfColumns[1].width),
			s.fit(product, pdfColumns[2].width), row.month.String(),
			strconv.FormatInt(row.uses, 10), string(appendMoney(nil, row.minor, count)), string(row.currency),
		}})
	}
	if len(lines) == 0 {
		return []pdfLine{{texts: [len(pdfColumns)]string{"No overage in this period."}, note: true}}, nil
	}
	for i, t := range totals {
		count, err := t.Currency.Decimals()
		if err != nil {
			return nil, err
		}
		total := pdfLine{bold: true, rule: i == 0}
		total.texts[5], total.texts[6] = string(appendMoney(nil, t.Minor, count)), string(t.Currency)
		if i == 0 {
			total.texts[0], total.texts[4] = "Total", strconv.FormatInt(uses, 10)
		}
		if inUnits { // which don't add up with checkouts, or with another pool's
			total.texts[4] = ""
		}
		lines = append(lines, total)
	}
	return lines, nil
}

// statement is a PDF under construction.
type statement struct {
	pdf      *fpdf.Fpdf
	others   *typesetter // for texts that are not plain
	degraded bool        // a character could not be shown
	cut      bool        // a name was too long
	ellipsis float64     // its width in parts of the font's size
}

// newPDF begins a PDF whose dates are day, in the text font.
func newPDF(page fpdf.SizeType, day Day, compressed bool) *fpdf.Fpdf {
	// A page in landscape would have the library's templates in the wrong place.
	pdf := fpdf.NewCustom(&fpdf.InitType{OrientationStr: "P", UnitStr: "mm", Size: page})
	pdf.SetCompression(compressed)
	pdf.SetCatalogSort(true)
	pdf.SetCreationDate(day.date())
	pdf.SetModificationDate(day.date())
	pdf.SetProducer("cloudlicenses", true)
	pdf.SetAutoPageBreak(false, 0)
	pdf.AddUTF8FontFromBytes(textFont, "", readFont(textFont))
	pdf.SetFont(textFont, "", fontSize)
	return pdf
}

func newStatement(day Day, compressed bool) *statement {
	pdf := newPDF(fpdf.SizeType{Wd: pageWidth, Ht: pageHeight}, day, compressed)
	pdf.SetTitle("Overage statement", true)
	pdf.SetLang("en")
	pdf.SetMargins(margin, margin, margin)
	pdf.SetCellMargin(1)
	others := newTypesetter()
	return &statement{pdf: pdf, others: others, ellipsis: others.widths([]rune("…"))[0]}
}

// fit returns as much of a text as can be shown in width millimeters.
func (s *statement) fit(text string, width float64) string {
	text, degraded := shown(text)
	s.degraded = s.degraded || degraded
	_, size := s.pdf.GetFontSize()
	room := (width - 2*s.pdf.GetCellMargin()) / size
	letters := []rune(text)
	used, fits := 0.0, 0 // with room for an ellipsis
	for i, w := range s.others.widths(letters) {
		if used += w; used+s.ellipsis <= room {
			fits = i + 1
		}
	}
	if used <= room {
		return text
	}
	s.cut = true
	return string(letters[:fits]) + "…"
}

func (s *statement) notes() (notes []pdfLine) {
	note := func(text string) {
		notes = append(notes, pdfLine{texts: [len(pdfColumns)]string{text}, note: true})
	}
	if s.degraded {
		note(string(missingGlyph) + " stands for a character that this document cannot show. The CSV and JSON exports have every name in full.")
	}
	if s.cut {
		note("… ends a name that is too long for its column. The CSV and JSON exports have every name in full.")
	}
	return notes
}

// print lays the lines out on pages. All lines have the same height, so the number of
// pages is known in advance.
func (s *statement) print(heading [3]string, lines []pdfLine) {
	fit := func(height float64) int { return int((height - 2*margin - footHeight) / rowHeight) }
	first, other := fit(pageHeight-titleHeight)-1, fit(pageHeight)-1 // less the table's header
	pages := 1 + (max(0, len(lines)-first)+other-1)/other
	for page := 1; page <= pages; page++ {
		s.pdf.AddPage()
		room := other
		if page == 1 {
			room = first
			s.title(heading)
		}
		s.head()
		room = min(room, len(lines))
		for _, l := range lines[:room] {
			s.row(l)
		}
		lines = lines[room:]
		s.pdf.SetXY(margin, pageHeight-margin-rowHeight)
		s.text(pageWidth-2*margin, fmt.Sprintf("Page %d of %d", page, pages), "R", false)
	}
}

func (s *statement) title(heading [3]string) {
	s.pdf.SetFontSize(16)
	s.pdf.SetXY(margin, margin)
	s.text(pageWidth-2*margin, heading[0], "L", true)
	s.pdf.SetFontSize(fontSize)
	for i, text := range heading[1:] {
		s.pdf.SetXY(margin, margin+9+float64(i)*rowHeight)
		s.text(pageWidth-2*margin, text, "L", false)
	}
	s.pdf.SetXY(margin, margin+titleHeight)
}

// head prints the column titles with a rule below.
func (s *statement) head() {
	l := pdfLine{bold: true}
	for i, c := range pdfColumns {
		l.texts[i] = c.title
	}
	s.row(l)
	s.rule()
}

func (s *statement) rule() {
	s.pdf.SetLineWidth(0.2)
	y := s.pdf.GetY()
	s.pdf.Line(margin, y, pageWidth-margin, y)
}

func (s *statement) row(l pdfLine) {
	if l.rule {
		s.rule()
	}
	y := s.pdf.GetY()
	if l.note {
		s.text(pageWidth-2*margin, l.texts[0], "L", false)
	} else {
		for i, c := range pdfColumns {
			s.text(c.width, l.texts[i], c.align, l.bold)
		}
	}
	s.pdf.SetXY(margin, y+rowHeight)
}

// text prints a cell. Bold is the same font with its outlines drawn as well.
func (s *statement) text(width float64, text, align string, bold bool) {
	if !plain(text) { // a name, which is neither bold nor aligned to the right
		x, y := s.pdf.GetXY()
		_, size := s.pdf.GetFontSize()
		s.others.write(s.pdf, x+s.pdf.GetCellMargin(), y+rowHeight/2+0.3*size, text) // where CellFormat has its line
		s.pdf.SetXY(x+width, y)
		return
	}
	if bold {
		s.pdf.SetLineWidth(boldness)
		s.pdf.SetTextRenderingMode(2)
		defer s.pdf.SetTextRenderingMode(0)
	}
	s.pdf.CellFormat(width, rowHeight, text, "", 0, align+"M", false, 0, "")
}
