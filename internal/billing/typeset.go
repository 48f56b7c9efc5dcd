package billing

import (
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"codeberg.org/go-pdf/fpdf"
	"github.com/go-text/typesetting/di"
	"github.com/go-text/typesetting/font"
	"github.com/go-text/typesetting/font/opentype"
	"github.com/go-text/typesetting/language"
	"github.com/go-text/typesetting/shaping"
	"golang.org/x/image/math/fixed"
)

// emUnits is the size that texts are shaped in; they are scaled when drawn.
const emUnits = 1000

// typesetter lays out texts that the PDF library can't set with the text font alone. Chinese,
// Japanese and Korean only need another font. Letters that join, stack or run from right to left are
// drawn as outlines, so a reader's search doesn't find them.
type typesetter struct {
	faces  [len(fontNames)]*font.Face
	parts  shaping.Segmenter
	shaper shaping.HarfbuzzShaper
	east   bool            // whether the document has eastFont
	forms  map[glyph]*form // each outline is in a document once, however often it is drawn
}

type glyph struct {
	face *font.Face
	id   font.GID
}

// piece is a part of a text: letters that the PDF library sets, or else glyphs to draw.
type piece struct {
	face    *font.Face
	letters string
	glyphs  []shaping.Glyph
}

func newTypesetter() *typesetter {
	t := &typesetter{forms: make(map[glyph]*form)}
	for i, f := range fonts() {
		t.faces[i] = font.NewFace(f)
	}
	return t
}

// ResolveFace implements shaping.Fontmap.
func (t *typesetter) ResolveFace(r rune) *font.Face {
	i, _ := fontOf(r)
	return t.faces[i]
}

// line shapes a text. Its parts are ordered from left to right.
func (t *typesetter) line(runes []rune) []shaping.Output {
	var line []shaping.Output
	for _, part := range t.parts.Split(shaping.Input{
		Text: runes, RunEnd: len(runes), Size: fixed.I(emUnits), Direction: di.DirectionLTR, Language: language.NewLanguage("en"),
	}, t) {
		line = append(line, t.shaper.Shape(part))
	}
	for start := 0; start < len(line); start++ {
		end := start
		for end < len(line) && (line[end].Direction == di.DirectionRTL || end > start && isNumber(lettersOf(runes, &line[end]))) {
			end++
		}
		slices.Reverse(line[start:end])
		start = max(start, end-1)
	}
	return line
}

func lettersOf(text []rune, part *shaping.Output) []rune {
	return text[part.Runes.Offset : part.Runes.Offset+part.Runes.Count]
}

// isNumber reports whether a part is a number. Within a text that runs from right to left, it runs
// from left to right, but has its place as any word there.
func isNumber(letters []rune) bool {
	return unicode.IsDigit(letters[0]) && unicode.IsDigit(letters[len(letters)-1]) && !slices.ContainsFunc(letters, unicode.IsLetter)
}

// ems converts a length to parts of the font's size.
func ems(length fixed.Int26_6) float64 { return float64(length) / 64 / emUnits }

// pieces returns the pieces of a text from left to right.
func (t *typesetter) pieces(text string) (all []piece) {
	if !strings.ContainsFunc(text, drawn) {
		return t.set(text)
	}
	runes := []rune(text)
	for _, part := range t.line(runes) {
		letters := lettersOf(runes, &part)
		if part.Direction == di.DirectionLTR && !slices.ContainsFunc(letters, drawn) {
			all = append(all, t.set(string(letters))...)
		} else {
			all = append(all, piece{face: part.Face, glyphs: part.Glyphs})
		}
	}
	return all
}

// set returns the pieces of a text that is not drawn: one for each change of the font.
func (t *typesetter) set(text string) (all []piece) {
	start := 0
	for at, r := range text {
		face := t.ResolveFace(r)
		if len(all) == 0 || all[len(all)-1].face != face {
			all, start = append(all, piece{face: face}), at
		}
		all[len(all)-1].letters = text[start : at+utf8.RuneLen(r)]
	}
	return all
}

// widths returns the width of each letter of a text in parts of the font's size. Letters that join
// may have theirs in one of them.
func (t *typesetter) widths(letters []rune) []float64 {
	widths := make([]float64, len(letters))
	if slices.ContainsFunc(letters, drawn) {
		for _, part := range t.line(letters) {
			for i := range part.Glyphs {
				widths[part.Glyphs[i].TextIndex()] += ems(part.Glyphs[i].Advance)
			}
		}
		return widths
	}
	for i, r := range letters {
		face := t.ResolveFace(r)
		id, _ := face.NominalGlyph(r)
		widths[i] = float64(face.HorizontalAdvance(id)) / float64(face.Upem())
	}
	return widths
}

// write writes a text in the current size. It begins at x, on the line y.
func (t *typesetter) write(pdf *fpdf.Fpdf, x, y float64, text string) {
	points, _ := pdf.GetFontSize()
	for _, p := range t.pieces(text) {
		if p.letters == "" {
			x = t.draw(pdf, x, y, &p)
			continue
		}
		if p.face != t.faces[0] {
			if !t.east {
				pdf.AddUTF8FontFromBytes(eastFont, "", readFont(eastFont))
				t.east = true
			}
			pdf.SetFont(eastFont, "", points)
		}
		pdf.Text(x, y, p.letters)
		x += pdf.GetStringWidth(p.letters)
		if p.face != t.faces[0] {
			pdf.SetFont(textFont, "", points)
		}
	}
}

// draw draws glyphs and returns where the next one begins.
func (t *typesetter) draw(pdf *fpdf.Fpdf, x, y float64, p *piece) float64 {
	_, size := pdf.GetFontSize()
	room := formRoom * size
	for i := range p.glyphs {
		g := &p.glyphs[i]
		key := glyph{p.face, g.GlyphID}
		f, ok := t.forms[key]
		if !ok {
			f = t.newForm(key, size)
			t.forms[key] = f
		}
		if f != nil {
			at := fpdf.PointType{X: x + size*ems(g.XOffset) - room, Y: y - size*ems(g.YOffset) - room}
			pdf.UseTemplateScaled(f, at, fpdf.SizeType{Wd: 2 * room, Ht: 2 * room})
		}
		x += size * ems(g.Advance)
	}
	return x
}

// form is an outline that a document refers to by its id. The library's own id is a long hash, which
// it would compute for each use.
type form struct {
	fpdf.Template
	id string
}

// ID implements fpdf.Template.
func (f *form) ID() string { return f.id }

// formRoom is the room for an outline on each side of its origin, in parts of the font's size. The
// widest are ligatures of whole sentences.
const formRoom = 20

// newForm returns a glyph in a size, or nil if there is nothing to draw, as for a space.
func (t *typesetter) newForm(g glyph, size float64) *form {
	outline, ok := g.face.GlyphData(g.id).(font.GlyphOutline)
	if !ok || len(outline.Segments) == 0 {
		return nil
	}
	room := formRoom * size
	template := fpdf.CreateTpl(fpdf.PointType{}, fpdf.SizeType{Wd: 2 * room, Ht: 2 * room}, "P", "mm", "", func(pdf *fpdf.Tpl) {
		drawOutline(&pdf.Fpdf, room, room, size/float64(g.face.Upem()), outline.Segments)
	})
	return &form{template, strconv.Itoa(len(t.forms))}
}

func drawOutline(pdf *fpdf.Fpdf, x, y, scale float64, segments []font.Segment) {
	for _, s := range segments {
		var at [3][2]float64
		for i, p := range s.Args {
			at[i] = [2]float64{x + scale*float64(p.X), y - scale*float64(p.Y)}
		}
		switch s.Op {
		case opentype.SegmentOpMoveTo:
			pdf.MoveTo(at[0][0], at[0][1])
		case opentype.SegmentOpLineTo:
			pdf.LineTo(at[0][0], at[0][1])
		case opentype.SegmentOpQuadTo:
			pdf.CurveTo(at[0][0], at[0][1], at[1][0], at[1][1])
		case opentype.SegmentOpCubeTo:
			pdf.CurveBezierCubicTo(at[0][0], at[0][1], at[1][0], at[1][1], at[2][0], at[2][1])
		}
	}
	pdf.DrawPath("F")
}
