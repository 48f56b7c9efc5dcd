package billing

import (
	"bytes"
	"regexp"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/go-text/typesetting/font"
	"github.com/go-text/typesetting/font/opentype"
	"github.com/stretchr/testify/require"
	"golang.org/x/image/math/fixed"
)

// printedOn returns the uncompressed PDF of a page.
func printedOn(t *testing.T, draw func(sheets)) []byte {
	s := newSheets(1, false)
	s.pdf.AddPage()
	draw(s)
	var b bytes.Buffer
	require.NoError(t, s.pdf.Output(&b))
	return b.Bytes()
}

// TestWidthIsWhatATextTakes includes syllables of several glyphs, which all count for their first letter.
func TestWidthIsWhatATextTakes(t *testing.T) {
	printedOn(t, func(s sheets) {
		for _, text := range []string{"पि", "लिमिटेड", "จำกัด", "شركة النور", "אב GmbH 東京", "Müller", "華為"} {
			end := 0.0
			for _, p := range s.texts.pieces(text) {
				if p.face == s.texts.faces[len(fontNames)-1] { // its letters are square
					end += float64(len([]rune(p.letters))) * fontSize * millimetersPerPoint
					continue
				}
				end = s.texts.draw(s.pdf, end, 0, &p) + s.pdf.GetStringWidth(p.letters)
			}
			require.InDelta(t, end, s.width(text, style{points: fontSize}), 0.02, text)
		}
	})
}

func TestWhichLettersAreDrawn(t *testing.T) {
	for letters, want := range map[string][2]bool{ // plain, drawn
		"aΩЖՀქ€\u0301": {true, false}, "東한": {false, false}, "אبกप𝔸\u200c\u200d": {false, true},
	} {
		for _, r := range letters {
			_, degraded := shown(string(r))
			require.Equal(t, [3]bool{want[0], want[1], false}, [3]bool{plain(string(r)), drawn(r), degraded}, "%U", r)
		}
	}
	for text, want := range map[string]bool{"1": true, "1-2": true, "1-": false, "-1": false, "1a2": false} {
		require.Equal(t, want, isNumber([]rune(text)), text)
	}
}

// TestMixedScripts pins where the parts of a text are put, in two sizes. A glyph has one outline for both.
func TestMixedScripts(t *testing.T) {
	datadriven.RunTest(t, "testdata/typeset", func(t *testing.T, d *datadriven.TestData) string {
		return layoutOf(t, printedOn(t, func(s sheets) {
			s.print(10, s.print(10, 10, style{points: 10}, d.Input), style{points: 20}, d.Input)
		}))
	})
}

func TestRaisedGlyph(t *testing.T) {
	drawnAt := func(y float64, raised fixed.Int26_6) string {
		return string(regexp.MustCompile(`q .* cm`).Find(printedOn(t, func(s sheets) {
			p := s.texts.pieces("א")[0]
			p.glyphs[0].YOffset = raised
			s.texts.draw(s.pdf, 10, y, &p)
		})))
	}
	require.NotEmpty(t, drawnAt(50, 0))
	require.Equal(t, drawnAt(50-fontSize*millimetersPerPoint, 0), drawnAt(50, fixed.I(emUnits)), "by the font's size")
}

func TestCubicOutline(t *testing.T) {
	page := printedOn(t, func(s sheets) {
		drawOutline(s.pdf, 0, 297, millimetersPerPoint, []font.Segment{
			{Op: opentype.SegmentOpCubeTo, Args: [3]font.SegmentPoint{{X: 1, Y: 2}, {X: 3, Y: 4}, {X: 5, Y: 6}}},
		})
	})
	require.True(t, bytes.Contains(page, []byte("1.00000 2.00000 3.00000 4.00000 5.00000 6.00000 c\nf\n")))
}
