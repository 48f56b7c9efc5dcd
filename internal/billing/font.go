package billing

import (
	"bytes"
	"embed"
	"strings"
	"sync"
	"unicode"

	"github.com/go-text/typesetting/font"
)

// fontFiles are those of a PDF (licenses beside them), each for the scripts that those before it lack.
//
//go:embed font/*.ttf
var fontFiles embed.FS

// The fonts that the PDF library sets text with. A document embeds the glyphs that it uses.
const (
	textFont = "DejaVuSansCondensed"
	eastFont = "DroidSansFallback" // Chinese, Japanese and Korean
)

var fontNames = [...]string{
	textFont, "NotoSansArabic-Regular", "NotoSansHebrew-Regular", "NotoSansThai-Regular", "NotoSansDevanagari-Regular",
	eastFont,
}

// readFont returns a font's file, which the caller may change.
func readFont(name string) []byte {
	data, err := fontFiles.ReadFile("font/" + name + ".ttf")
	if err != nil {
		panic(err) // it is embedded
	}
	return data
}

// fonts are parsed on first use.
var fonts = sync.OnceValue(func() (all [len(fontNames)]*font.Font) {
	for i, name := range fontNames {
		face, err := font.ParseTTF(bytes.NewReader(readFont(name)))
		if err != nil {
			panic(err)
		}
		all[i] = face.Font
	}
	return all
})

// fontOf returns the index of the font for a character, or false if none has it.
func fontOf(r rune) (int, bool) {
	for i, f := range fonts() {
		// DejaVu's Arabic and Hebrew don't match the rest.
		if i == 0 && !unicode.In(r, plainScripts...) {
			continue
		}
		if _, ok := f.NominalGlyph(r); ok {
			return i, true
		}
	}
	return 0, false
}

// plainScripts are written left to right, one glyph after another, so the PDF library can set them.
// Others are shaped and drawn: see typesetter.
var plainScripts = []*unicode.RangeTable{
	unicode.Latin, unicode.Greek, unicode.Cyrillic, unicode.Armenian, unicode.Georgian,
	unicode.Common, unicode.Inherited,
}

// plain reports whether the PDF library, which knows 16 bits of a character, can set a text with the
// text font.
func plain(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool {
		i, _ := fontOf(r)
		return i != 0 || r > 0xFFFF || joins(r)
	})
}

// drawn reports whether the PDF library can't set a character with any font.
func drawn(r rune) bool {
	i, _ := fontOf(r)
	return fontNames[i] != textFont && fontNames[i] != eastFont || r > 0xFFFF || joins(r)
}

// joins reports whether r has no glyph, but says whether its neighbors are joined: names in Persian
// and Hindi have it.
func joins(r rune) bool { return r == '\u200c' || r == '\u200d' }

// missingGlyph replaces characters that a PDF cannot show.
const missingGlyph = '□'

// shown replaces every character that a PDF cannot show by missingGlyph, and reports
// whether there were any. These are characters that the fonts lack, that are invisible or
// that change the text direction.
func shown(text string) (string, bool) {
	degraded := false
	text = strings.Map(func(r rune) rune {
		if r == ' ' || r == '\u00a0' {
			return ' '
		}
		if _, ok := fontOf(r); joins(r) || ok && unicode.IsGraphic(r) && !unicode.IsSpace(r) && r != unicode.ReplacementChar {
			return r
		}
		degraded = true
		return missingGlyph
	}, text)
	return text, degraded
}
