package billing

import (
	"strings"

	"codeberg.org/go-pdf/fpdf"
)

// style is how a text is printed.
type style struct {
	points float64
	gray   int // 0 is black, 255 white
	bold   bool
}

const millimetersPerPoint = 25.4 / 72

// leading is the distance between lines, in millimeters.
func (s style) leading() float64 { return 1.4 * s.points * millimetersPerPoint }

// sheets are pages of A4 in portrait that texts of any script are printed on. Lengths are in millimeters
// from the top left corner.
type sheets struct {
	pdf   *fpdf.Fpdf
	texts *typesetter
}

func newSheets(day Day, compressed bool) sheets {
	return sheets{newPDF(fpdf.SizeType{Wd: 210, Ht: 297}, day, compressed), newTypesetter()}
}

func (s sheets) width(text string, in style) (width float64) {
	for _, w := range s.texts.widths([]rune(text)) {
		width += w * in.points * millimetersPerPoint
	}
	return width
}

// wrap breaks a text into lines that fit a width: at its line breaks, between words, and within a word
// that is too long. A no-break space joins words.
func (s sheets) wrap(text string, in style, width float64) (lines []string) {
	for paragraph := range strings.Lines(text) {
		source := []rune(strings.TrimSpace(paragraph))
		visible, _ := shown(string(source))
		letters := []rune(visible)
		widths := s.texts.widths(letters)
		for start := 0; start < len(letters); {
			end, afterSpace := start, 0
			for used := 0.0; end < len(letters); end++ {
				if source[end] == ' ' {
					afterSpace = end + 1
				}
				if used += widths[end] * in.points * millimetersPerPoint; used > width && end > start {
					break
				}
			}
			if end < len(letters) && afterSpace > 0 {
				end = afterSpace
			}
			lines, start = append(lines, strings.TrimSpace(string(letters[start:end]))), end
		}
	}
	return lines
}

// print prints lines of wrap below y, and returns where they end.
func (s sheets) print(x, y float64, in style, lines ...string) float64 {
	s.pdf.SetFontSize(in.points)
	s.pdf.SetFillColor(in.gray, in.gray, in.gray)
	s.pdf.SetTextColor(in.gray, in.gray, in.gray)
	if in.bold { // the same font with its outlines drawn as well
		s.pdf.SetDrawColor(in.gray, in.gray, in.gray)
		s.pdf.SetLineWidth(in.points / 75)
		s.pdf.SetTextRenderingMode(2)
		defer s.pdf.SetTextRenderingMode(0)
	}
	for _, line := range lines {
		s.texts.write(s.pdf, x, y+0.75*in.leading(), line)
		y += in.leading()
	}
	return y
}

// block wraps and prints a text, and returns where it ends.
func (s sheets) block(x, y, width float64, in style, text string) float64 {
	return s.print(x, y, in, s.wrap(text, in, width)...)
}

// figure prints a text that ends at right. If it is wider than width it gets smaller: a number is never
// cut or broken.
func (s sheets) figure(right, y, width float64, in style, text string) {
	text, _ = shown(text)
	if needed := s.width(text, in); needed > width {
		in.points *= width / needed
	}
	s.print(right-s.width(text, in), y, in, text)
}

func (s sheets) rule(from, to, y float64, gray int) {
	s.pdf.SetDrawColor(gray, gray, gray)
	s.pdf.SetLineWidth(0.15)
	s.pdf.Line(from, y, to, y)
}
