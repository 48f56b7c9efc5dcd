package importer

import (
	"bytes"
	"errors"
	"io"
	"mime/quotedprintable"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/unicode/norm"

	"github.com/cloudlicenses/cloudlicenses/internal/files/textfile"
)

// line is a line of a file, without what editors and mail programs have added to it.
type line struct {
	Place
	text     string // without space at either end
	indented bool
}

var (
	errNotText = errors.New("is no plain text: unpack it, or save it as text in UTF-8")

	mailQuote     = regexp.MustCompile(`^(?:\s*>)+ ?`)
	colorCode     = regexp.MustCompile(`\x1b\[[0-9;]*m`)
	printableMail = regexp.MustCompile(`(?im)^Content-Transfer-Encoding: *quoted-printable`)
)

// splitLines decodes a file.
func splitLines(f File) ([]line, error) {
	data, err := textfile.Decode(f.Data)
	if err != nil || bytes.HasPrefix(data, []byte(`{\rtf`)) || bytes.HasPrefix(data, []byte("%PDF")) {
		return nil, errNotText
	}
	printable := printableMail.Match(data)
	texts := strings.Split(string(data), "\n")
	lines := make([]line, 0, len(texts))
	for i := 0; i < len(texts); i++ {
		at, text := Place{f.Name, i + 1}, texts[i]
		if printable {
			first := i
			for strings.HasSuffix(texts[i], "=") && i+1 < len(texts) {
				i++
			}
			if plain, err := io.ReadAll(quotedprintable.NewReader(strings.NewReader(strings.Join(texts[first:i+1], "\n")))); err == nil {
				text = string(plain)
			} else {
				i = first
			}
		}
		// Line by line, since files are put together from parts in different encodings.
		if !utf8.ValidString(text) {
			text, _ = charmap.Windows1252.NewDecoder().String(text) // every byte has a character
		}
		text = norm.NFC.String(strings.Map(plainRune, colorCode.ReplaceAllString(text, "")))
		text = mailQuote.ReplaceAllString(text, "")
		lines = append(lines, line{at, strings.TrimSpace(text), strings.HasPrefix(text, " ")})
	}
	return lines, nil
}

// plainRune undoes a word processor's typography. It drops what can't be seen, so that nothing in a
// file can steer the terminal that shows the plan.
func plainRune(c rune) rune {
	switch {
	case unicode.IsSpace(c):
		return ' '
	case unicode.IsControl(c), unicode.Is(unicode.Cf, c):
		return -1
	case strings.ContainsRune("“”„‟", c):
		return '"'
	case strings.ContainsRune("‐‑–−", c):
		return '-'
	}
	return c
}

// splitWords splits at spaces outside of quotes, and drops the quotes and a comment at the end.
func splitWords(text string) (words []string) {
	var word strings.Builder
	quoted := false
	for _, c := range text + " " {
		switch {
		case c == '"':
			quoted = !quoted
		case quoted:
			word.WriteRune(c)
		case c == '#' && word.Len() == 0:
			return words
		case c != ' ':
			word.WriteRune(c)
		default:
			// A backslash is left within a line when a mail program has joined two.
			if w := strings.TrimSpace(word.String()); w != "" && w != `\` {
				words = append(words, w)
			}
			word.Reset()
		}
	}
	if w := strings.TrimSpace(word.String()); w != "" {
		words = append(words, w)
	}
	return words
}

// brief shortens a text for a note.
func brief(text string) string {
	const most = 50
	if runes := []rune(text); len(runes) > most {
		return string(runes[:most]) + "…"
	}
	return text
}
