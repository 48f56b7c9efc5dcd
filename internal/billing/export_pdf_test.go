package billing

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"math"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"testing"
	"unicode/utf16"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

var (
	showsText = regexp.MustCompile(`(?s)BT ([-0-9.]+) ([-0-9.]+) Td \((.*?)\) ?Tj ET`)
	fontName  = regexp.MustCompile(`/F[0-9a-f]{40}`)
)

// pdfPages returns the drawing commands of each page of an uncompressed PDF.
func pdfPages(document []byte) (pages []string) {
	for stream := range strings.SplitSeq(string(document), "stream\n") {
		if strings.HasPrefix(stream, "0 J\n") && strings.Contains(stream, "Tj ET") {
			pages = append(pages, strings.TrimSuffix(stream, "end"))
		}
	}
	return pages
}

var unescaped = strings.NewReplacer(`\\`, `\`, `\(`, `(`, `\)`, `)`, `\r`, "\r")

// pdfText decodes a string of a page.
func pdfText(escaped string) string {
	raw := []byte(unescaped.Replace(escaped))
	units := make([]uint16, len(raw)/2)
	for i := range units {
		units[i] = binary.BigEndian.Uint16(raw[2*i:])
	}
	return string(utf16.Decode(units))
}

// pdfTexts returns the texts of an uncompressed PDF in order, page by page.
func pdfTexts(document []byte) (pages [][]string) {
	for _, page := range pdfPages(document) {
		var texts []string
		for _, m := range showsText.FindAllStringSubmatch(page, -1) {
			texts = append(texts, pdfText(m[3]))
		}
		pages = append(pages, texts)
	}
	return pages
}

func pdfOf(t require.TestingT, e *Export, compressed bool, charges ...Charge) []byte {
	var b bytes.Buffer
	require.NoError(t, e.writePDF(&b, each(charges...), compressed))
	return b.Bytes()
}

func TestPDFShowsCharges(t *testing.T) {
	m, b := mercedes(t), bmw(t)
	document := pdfOf(t, november(t), false, Charge{m, uses(t, m, "2025-11", 44)}, Charge{b, uses(t, b, "2025-11", 12)})
	require.True(t, bytes.HasPrefix(document, []byte("%PDF-")))
	require.Equal(t, [][]string{{
		"Overage statement", "Vector Informatik GmbH (vector-de)", "Period 2025-11-01 to 2025-11-30 (UTC, both days included)",
		"Customer", "CRM account", "Product", "Month", "Overage checkouts", "Cost", "Currency",
		"Mercedes-Benz AG", "ACC-98765", "DaVinci Configurator SE", "2025-11", "44", "22000.00", "EUR",
		"BMW AG", "ACC-54321", "DaVinci Configurator SE", "2025-11", "12", "6000.00", "EUR",
		"Total", "56", "28000.00", "EUR", "Page 1 of 1",
	}}, pdfTexts(document))
	require.Contains(t, string(document), "/CreationDate (D:20251130000000")
	require.Contains(t, string(document), "/ModDate (D:20251130000000")
	require.Contains(t, string(document), "/Producer (\xfe\xff\x00c\x00l\x00o\x00u\x00d")
	require.Contains(t, string(document), "/Title (\xfe\xff\x00O\x00v\x00e\x00r\x00a\x00g\x00e")
	require.Contains(t, string(document), "/Lang (en)")
}

func TestPDFOfNothing(t *testing.T) {
	e := november(t)
	e.VendorName = ""
	texts := pdfTexts(pdfOf(t, e, false))[0]
	require.Equal(t, []string{"vector-de", "No overage in this period."}, []string{texts[1], texts[10]})
}

// TestPDFCutsEachNameToItsColumn has letters of 2.8 mm, and columns that keep 2 mm free.
func TestPDFCutsEachNameToItsColumn(t *testing.T) {
	wide := func(n int) string { return strings.Repeat("W", n) }
	long, fitting, e := mercedes(t), bmw(t), november(t)
	e.VendorName, long.CustomerName, long.CRMAccount, long.ProductName = wide(200), wide(22), wide(13), wide(21)
	fitting.CustomerName, fitting.ProductName, fitting.Unit = wide(21), "CAD", core.UnitSeatHour
	texts := pdfTexts(pdfOf(t, e, false, Charge{long, uses(t, long, "2025-11", 1)}, Charge{fitting, uses(t, fitting, "2025-11", 1)}))[0]
	require.Equal(t, wide(94)+"…", texts[1])
	require.Equal(t, []string{wide(20) + "…", wide(11) + "…", wide(19) + "…"}, texts[10:13])
	require.Equal(t, []string{wide(21), "ACC-54321", "CAD (seat-hours)"}, texts[17:20])
}

// TestPDFIsIdentical includes documents that are generated concurrently.
func TestPDFIsIdentical(t *testing.T) {
	m := mercedes(t)
	m.CustomerName = "Žluťoučký Ελλάς Ёж 東京 ﷺ 🚀"
	charge := Charge{m, uses(t, m, "2025-11", 44)}
	first := pdfOf(t, november(t), true, charge)
	var written bytes.Buffer
	require.NoError(t, november(t).WritePDF(&written, each(charge)))
	require.True(t, bytes.Equal(first, written.Bytes()), "it is compressed")
	var group sync.WaitGroup
	for range 8 {
		group.Go(func() {
			if !bytes.Equal(first, pdfOf(t, november(t), true, charge)) {
				t.Error("another document of the same input")
			}
		})
	}
	group.Wait()
}

func TestPDFDegradesVisibly(t *testing.T) {
	for name, want := range map[string]string{
		"Müller & Søn ŁÓDŹ": "Müller & Søn ŁÓDŹ", "Ελληνικά ΑΕ": "Ελληνικά ΑΕ", "ООО «Ромашка»": "ООО «Ромашка»", "Հայ ქართ €£¥": "Հայ ქართ €£¥",
		"東京エレクトロン株式会社": "東京エレクトロン株式会社", "華為 Müller": "華為| Müller",
		"ACME 🚀": "ACME □", "a\u202eb": "a□b", "x\x00\ny": "x□□y", "a\xffb": "a□b", "a\u00a0b": "a b",
		"a\u2003b": "a□b", "a\u00adb": "a□b", "e\u0301": "e\u0301", "🚀" + strings.Repeat("W", 200): "□" + strings.Repeat("W", 19) + "…",
		strings.Repeat("W", 200): strings.Repeat("W", 20) + "…", `(\)`: `(\)`, "": "",
	} {
		m := mercedes(t)
		m.CustomerName = name
		pages := pdfTexts(pdfOf(t, november(t), false, Charge{m, uses(t, m, "2025-11", 44)}))
		texts := strings.Join(pages[0], "|")
		require.Contains(t, texts, "Currency|"+want)
		require.Equal(t, strings.Contains(want, "□"), strings.Contains(texts, "□ stands for"), name)
		require.Equal(t, strings.Contains(want, "…"), strings.Contains(texts, "… ends a name"), name)
	}
}

// TestPDFHasAFontForEachPart checks that the parts of a name are set in a font that has their letters.
func TestPDFHasAFontForEachPart(t *testing.T) {
	c := mercedes(t)
	c.CustomerName = "華為 Müller 東京"
	document := pdfOf(t, november(t), false, Charge{c, uses(t, c, "2025-11", 1)})
	var fonts []string
	for _, part := range []string{"華為", "Müller", "東京", "ACC-98765"} {
		var text []byte
		for _, unit := range utf16.Encode([]rune(part)) {
			text = binary.BigEndian.AppendUint16(text, unit)
		}
		before, _, found := bytes.Cut(document, text)
		require.True(t, found, part)
		set := fontName.FindAll(before, -1)
		fonts = append(fonts, string(set[len(set)-1]))
	}
	latin, east := fonts[1], fonts[0]
	require.NotEqual(t, latin, east)
	require.Equal(t, []string{east, latin, east, latin}, fonts)
}

// Names in these scripts need what a person who reads them expects.
func TestPDFShowsEveryScript(t *testing.T) {
	for _, name := range []string{"東京エレクトロン株式会社", "华为技术有限公司", "삼성전자", "شركة النور", "חברת החשמל", "บริษัท ปตท. จำกัด", "टाटा मोटर्स लिमिटेड", "株式会社 Müller"} {
		text, degraded := shown(name)
		require.False(t, degraded, name)
		require.Equal(t, name, text)
		require.False(t, plain(name), name)
	}
	set := newTypesetter()
	require.Len(t, set.line([]rune("لا"))[0].Glyphs, 1, "two letters join")
	require.Len(t, set.line([]rune("क्ष"))[0].Glyphs, 1, "three join")
	mixed := set.line([]rune("אב GmbH"))
	require.Len(t, mixed, 2)
	require.Equal(t, 1, mixed[0].Glyphs[0].TextIndex(), "from right to left, before what is not")
	for text, want := range map[string]string{"אב (20) ג": "ג )20( בא", "A (אב) 5": "A (בא) 5", "אב 1-2": "1-2 בא", "אב…": "בא…", "אב 12 גד A 3 ה": "דג 12 בא A 3 ה"} {
		letters := []rune(text)
		var seen []rune // from left to right
		for _, part := range set.line(letters) {
			for i := range part.Glyphs {
				seen = append(seen, letters[part.Glyphs[i].TextIndex()])
			}
		}
		require.Equal(t, want, string(seen), text)
	}
}

// A row costs about as much in any script, or a few large documents would exhaust a node's memory.
func TestPDFRowsCostAlike(t *testing.T) {
	cost := func(name string, rows int) (size, allocated float64) {
		var charges []Charge
		for i := range rows {
			c := mercedes(t)
			c.CustomerName, c.CRMAccount = fmt.Sprintf("%s %03d", name, i), fmt.Sprintf("ACC-%03d", i)
			charges = append(charges, Charge{c, uses(t, c, "2025-11", 2)})
		}
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		document := pdfOf(t, november(t), true, charges...)
		runtime.ReadMemStats(&after)
		return float64(len(document)), float64(after.TotalAlloc - before.TotalAlloc)
	}
	more := func(name string) (size, allocated float64) { // for 500 more rows
		size, allocated = cost(name, 100)
		s, a := cost(name, 600)
		return s - size, a - allocated
	}
	cost("", 1) // reads the fonts
	size, allocated := more("Tokyo Electron Limited")
	for _, name := range []string{"東京エレクトロン株式会社", "삼성전자 주식회사", "شركة النور للتجارة", "חברת החשמל לישראל", "บริษัท ปตท. จำกัด", "टाटा मोटर्स लिमिटेड"} {
		s, a := more(name)
		require.Less(t, s, 4*size, name)
		require.Less(t, a, 3*allocated, name)
	}
}

// TestPDFTakesAnyName checks that any company name can be printed. All are in one document, since each
// document reads its fonts anew.
func TestPDFTakesAnyName(t *testing.T) {
	contract := mercedes(t)
	charge := Charge{contract, uses(t, contract, "2025-11", 44)}
	e, s := november(t), newStatement(1, true)
	rapid.Check(t, func(t *rapid.T) {
		contract.CustomerName = rapid.String().Draw(t, "name")
		contract.ProductName = string(rapid.SliceOfN(rapid.Byte(), 0, 40).Draw(t, "bytes"))
		contract.CRMAccount = strconv.Itoa(rapid.IntRange(0, 9).Draw(t, "account"))
		lines, err := e.pdfLines(s, each(charge))
		require.NoError(t, err)
		s.print([3]string{}, append(lines, s.notes()...))
		require.NoError(t, s.pdf.Error())
	})
	require.NoError(t, s.pdf.Output(io.Discard))
}

func TestPDFPages(t *testing.T) {
	charges := func(n int) (list []Charge) {
		for i := range n {
			c := mercedes(t)
			c.Tenant, c.CRMAccount = core.TenantID(fmt.Sprintf("t%d", i)), fmt.Sprintf("ACC-%05d", i)
			if i%3 == 0 {
				c.Currency = "JPY"
			}
			list = append(list, Charge{c, uses(t, c, "2025-11", 2)})
		}
		return list
	}
	for n, pages := range map[int]int{0: 1, 1: 1, 24: 1, 25: 2, 54: 2, 55: 3, 200: 7} {
		got := pdfTexts(pdfOf(t, november(t), false, charges(n)...))
		require.Len(t, got, pages, "%d rows", n)
		accounts := 0
		for i, texts := range got {
			require.Equal(t, fmt.Sprintf("Page %d of %d", i+1, pages), texts[len(texts)-1])
			require.Contains(t, texts, "Customer")
			accounts += strings.Count(strings.Join(texts, " "), "ACC-")
		}
		require.Equal(t, n, accounts)
	}
	last := pdfTexts(pdfOf(t, november(t), false, charges(200)...))[6]
	require.Equal(t, []string{"Total", "400", "133000.00", "EUR", "6700000", "JPY", "Page 7 of 7"}, last[len(last)-7:])
	var b bytes.Buffer
	tooMany := charges(core.MaxPDFRows + 1)
	require.ErrorIs(t, november(t).WritePDF(&b, each(tooMany...)), ErrTooLong)
	require.Zero(t, b.Len())
	for _, c := range tooMany { // without names to measure
		c.Contract.CustomerName, c.Contract.CRMAccount, c.Contract.ProductName = "", "", ""
	}
	_, err := november(t).pdfLines(newStatement(1, false), each(tooMany[1:]...))
	require.NoError(t, err)
}

// TestPDFNumbersHaveRoom: the columns are wide enough for the largest amounts.
func TestPDFNumbersHaveRoom(t *testing.T) {
	s := newStatement(november(t).Period.End, true)
	width := 0.0
	for _, c := range pdfColumns {
		width += c.width
	}
	require.InDelta(t, pageWidth-2*margin, width, 1e-9)
	for column, text := range map[int]string{4: strconv.Itoa(math.MinInt64), 5: string(appendMoney(nil, math.MinInt64, 3)), 6: "WWW"} {
		require.Less(t, s.pdf.GetStringWidth(text), pdfColumns[column].width-2*s.pdf.GetCellMargin())
	}
}

// TestPDFDrawing pins where everything is drawn: texts with the same height are in one line, after
// the drawing commands before them.
func TestPDFDrawing(t *testing.T) {
	datadriven.RunTest(t, "testdata/pdf", func(t *testing.T, d *datadriven.TestData) string {
		var rows int
		d.ScanArgs(t, "rows", &rows)
		var charges []Charge
		for i := range rows {
			c := mercedes(t)
			if i == rows-1 {
				c = bmw(t)
				c.CustomerName = strings.Repeat("Bayerische Motoren Werke ", 5)
			}
			c.License, c.Product, c.ProductName = core.LicenseID(fmt.Sprint("lic-", i)), core.ProductID(fmt.Sprint("product-", i)), fmt.Sprintf("Product %02d", i)
			charges = append(charges, Charge{c, uses(t, c, "2025-11", int64(i+1))})
		}
		var out strings.Builder
		height := ""
		for _, page := range pdfPages(pdfOf(t, november(t), false, charges...)) {
			for line := range strings.Lines(page) {
				line = fontName.ReplaceAllString(strings.TrimSpace(line), "/F")
				at := showsText.FindStringSubmatch(line)
				switch {
				case at == nil:
					fmt.Fprintf(&out, "\n%s", line)
					height = ""
					continue
				case at[2] != height:
					height = at[2]
					fmt.Fprintf(&out, "\n%s:", height)
				}
				fmt.Fprintf(&out, " %s %q", at[1], pdfText(at[3]))
			}
		}
		return strings.TrimSpace(out.String()) + "\n"
	})
}

// TestPDFDrawnNames pins the outlines of letters that the library can't set, and where they are put.
// The next column's text shows where the row has its line.
func TestPDFDrawnNames(t *testing.T) {
	datadriven.RunTest(t, "testdata/pdf_names", func(t *testing.T, d *datadriven.TestData) string {
		c := mercedes(t)
		c.CustomerName = d.Input
		document := pdfOf(t, november(t), false, Charge{c, uses(t, c, "2025-11", 1)})
		var out strings.Builder
		for _, drawn := range regexp.MustCompile(`(?m)^(q .* cm|/TPL\d+ Do Q|[-0-9. ]+ [mlcv]|f|BT .*ACC.*)$`).FindAll(bytes.ReplaceAll(document, []byte{0}, nil), -1) {
			out.Write(append(drawn, '\n'))
		}
		return out.String()
	})
}
