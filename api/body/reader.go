package body

import (
	"bytes"
	"math"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Reader parses one JSON text (RFC 8259) strictly and without allocating. Duplicate keys,
// invalid UTF-8, lone surrogates, nesting beyond MaxJSONDepth and trailing data are errors.
//
// Only the first error is kept; after it all methods return zero values. Returned byte slices
// alias the text, or scratch if a string had escapes.
type Reader struct {
	text    []byte
	at      int
	depth   int
	Problem string // the error, for a human reader; empty: none so far
	Args    []any  // for the %s in Problem, where that can be translated
	scratch []byte

	packed bool                      // the text is MessagePack; see packed.go
	left   [core.MaxJSONDepth]uint32 // if so, the unread entries of each open map and array
}

// byteOrderMark is what some editors and programs put before a text (RFC 8259, 8.1).
var byteOrderMark = []byte("\ufeff")

// Reset starts a new text. A byte-order mark before it is ignored.
func (r *Reader) Reset(text []byte) {
	text = bytes.TrimPrefix(text, byteOrderMark)
	*r = Reader{text: text, scratch: r.scratch[:0]}
	if !utf8.Valid(text) {
		r.fail("the body is not valid UTF-8")
	}
}

// Text returns the text without its byte-order mark.
func (r *Reader) Text() []byte { return r.text }

// Failed reports whether there was an error.
func (r *Reader) Failed() bool { return r.Problem != "" }

// fail records the first error and stops parsing.
func (r *Reader) fail(problem string, args ...any) {
	if r.Problem == "" {
		r.Problem, r.Args = problem, args
	}
	r.at = len(r.text)
}

func (r *Reader) failHere(problem string) {
	if r.Problem == "" {
		r.fail(problem + " at byte " + strconv.Itoa(r.at))
	}
}

// peek returns the first byte of the next token, or 0 at the end.
func (r *Reader) peek() byte {
	if r.packed && r.at < len(r.text) {
		return tokenOf[r.text[r.at]]
	}
	for r.at < len(r.text) {
		switch c := r.text[r.at]; c {
		case ' ', '\t', '\n', '\r':
			r.at++
		default:
			return c
		}
	}
	return 0
}

// End fails if anything but white space is left.
func (r *Reader) End() {
	if r.peek() != 0 || r.at < len(r.text) {
		r.failHere("unexpected data after the value")
	}
}

// open enters an object or array; what is its opening byte.
func (r *Reader) open(what byte) bool {
	if r.peek() != what || r.Failed() {
		return false
	}
	r.depth++
	if r.depth > core.MaxJSONDepth {
		r.fail("the body is nested deeper than " + strconv.Itoa(core.MaxJSONDepth) + " levels")
		return false
	}
	if r.packed {
		return r.openPacked(what)
	}
	r.at++
	return true
}

// more reports whether another member or element follows; *first is true before the first one.
// At the end it consumes the closing byte.
func (r *Reader) more(first *bool, closing byte) bool {
	if r.packed {
		return r.morePacked()
	}
	c := r.peek()
	switch {
	case r.Failed():
		return false
	case c == closing:
		r.at++
		r.depth--
		return false
	case *first:
		*first = false
		return true
	case c != ',':
		r.failHere("expected ',' or '" + string(closing) + "'")
		return false
	}
	r.at++
	if r.peek() == closing {
		r.failHere("unexpected '" + string(closing) + "' after ','")
		return false
	}
	return true
}

// key reads a member's name and its colon.
func (r *Reader) key() []byte {
	if r.peek() != '"' {
		r.failHere("expected a member name")
		return nil
	}
	name := r.str()
	if r.packed {
		return name
	}
	if r.peek() != ':' {
		r.failHere("expected ':'")
		return nil
	}
	r.at++
	return name
}

// str reads a string; the next byte must be its opening quote.
func (r *Reader) str() []byte {
	if r.packed {
		return r.packedString()
	}
	r.at++
	start := r.at
	for i := start; i < len(r.text); i++ {
		switch c := r.text[i]; {
		case c == '"':
			r.at = i + 1
			return r.text[start:i]
		case c == '\\':
			return r.escaped(start, i)
		case c < ' ':
			r.at = i
			r.failHere("control character in a string")
			return nil
		}
	}
	r.failHere("string without end")
	return nil
}

// escaped reads the rest of a string whose first escape is at i.
func (r *Reader) escaped(start, i int) []byte {
	begin := len(r.scratch)
	r.scratch = append(r.scratch, r.text[start:i]...)
	for r.at = i; r.at < len(r.text); {
		switch c := r.text[r.at]; {
		case c == '"':
			r.at++
			return r.scratch[begin:]
		case c < ' ':
			r.failHere("control character in a string")
			return nil
		case c == '\\':
			if !r.escape() {
				r.failHere("invalid escape in a string")
				return nil
			}
		default:
			r.scratch = append(r.scratch, c)
			r.at++
		}
	}
	r.failHere("string without end")
	return nil
}

// escape reads one escape into scratch.
func (r *Reader) escape() bool {
	if r.at+1 >= len(r.text) {
		return false
	}
	c := r.text[r.at+1]
	switch c {
	case '"', '\\', '/':
	case 'b':
		c = '\b'
	case 'f':
		c = '\f'
	case 'n':
		c = '\n'
	case 'r':
		c = '\r'
	case 't':
		c = '\t'
	case 'u':
		return r.unicode()
	default:
		return false
	}
	r.scratch = append(r.scratch, c)
	r.at += 2
	return true
}

// unicode reads \uXXXX, or a surrogate pair.
func (r *Reader) unicode() bool {
	first, ok := r.hex4(r.at)
	if !ok {
		return false
	}
	r.at += 6
	if utf16.IsSurrogate(first) {
		second, ok := r.hex4(r.at)
		if !ok {
			return false
		}
		if first = utf16.DecodeRune(first, second); first == utf8.RuneError {
			return false
		}
		r.at += 6
	}
	r.scratch = utf8.AppendRune(r.scratch, first)
	return true
}

func (r *Reader) hex4(at int) (rune, bool) {
	if at+6 > len(r.text) || r.text[at] != '\\' || r.text[at+1] != 'u' {
		return 0, false
	}
	var v rune
	for _, c := range r.text[at+2 : at+6] {
		d := unhex(c)
		if d > 15 {
			return 0, false
		}
		v = v<<4 | rune(d)
	}
	return v, true
}

// number returns the text of a number; the next byte must be its first.
func (r *Reader) number() []byte {
	start := r.at
	if r.text[r.at] == '-' {
		r.at++
	}
	whole := r.at
	ok := r.digits()
	if ok && r.text[whole] == '0' && r.at > whole+1 {
		ok = false
	}
	if ok && r.at < len(r.text) && r.text[r.at] == '.' {
		r.at++
		ok = r.digits()
	}
	if ok && r.at < len(r.text) && r.text[r.at]|0x20 == 'e' {
		r.at++
		if r.at < len(r.text) && (r.text[r.at] == '+' || r.text[r.at] == '-') {
			r.at++
		}
		ok = r.digits()
	}
	if !ok {
		r.failHere("invalid number")
		return nil
	}
	return r.text[start:r.at]
}

// integer reads a number, and reports whether it is an integer.
func (r *Reader) integer() (int64, bool) {
	if r.packed {
		return r.packedInteger()
	}
	return Integer(r.number())
}

func (r *Reader) digits() bool {
	from := r.at
	for r.at < len(r.text) && r.text[r.at] >= '0' && r.text[r.at] <= '9' {
		r.at++
	}
	return r.at > from
}

// literal reads true, false or null.
func (r *Reader) literal(word string) {
	if r.packed {
		r.at++
		return
	}
	if len(r.text)-r.at < len(word) || string(r.text[r.at:r.at+len(word)]) != word {
		r.failHere("invalid literal")
		return
	}
	r.at += len(word)
}

// Skip parses and ignores any value, as strictly as the others.
func (r *Reader) Skip() {
	switch c := r.peek(); {
	case r.Failed():
	case c == '{':
		r.skipObject()
	case c == '[':
		if r.open('[') {
			for first := true; r.more(&first, ']'); {
				r.Skip()
			}
		}
	case c == '"':
		r.str()
	case c == 't':
		r.literal("true")
	case c == 'f':
		r.literal("false")
	case c == 'n':
		r.literal("null")
	case c == '0' && r.packed:
		r.packedInteger()
	case c == '-' || c >= '0' && c <= '9':
		r.number()
	case r.packed && r.at < len(r.text):
		r.failHere("unsupported type, such as bin or ext,")
	default:
		r.failHere("expected a value")
	}
}

// skipObject parses and ignores an object. Its names must still be unique.
func (r *Reader) skipObject() {
	if !r.open('{') {
		return
	}
	var (
		few   [8][]byte
		count int
		many  map[string]struct{}
	)
	for first := true; r.more(&first, '}'); count++ {
		name := r.key()
		if count < len(few) {
			for _, other := range few[:count] {
				if string(other) == string(name) {
					r.duplicate(name)
					return
				}
			}
			few[count] = name
		} else {
			if many == nil {
				many = make(map[string]struct{}, 4*len(few))
				for _, other := range few {
					many[string(other)] = struct{}{}
				}
			}
			if _, there := many[string(name)]; there {
				r.duplicate(name)
				return
			}
			many[string(name)] = struct{}{}
		}
		r.Skip()
	}
}

func (r *Reader) duplicate(name []byte) {
	r.fail("duplicate member " + quoteName(name))
}

// quoteName quotes a member's name for an error message, truncated if it is long.
func quoteName(name []byte) string {
	const longest = 64
	if len(name) > longest {
		name = name[:longest]
	}
	return strconv.Quote(string(name))
}

// Integer returns the integer value of a number's text. 1.0 and 1e2 are integers, as in JSON
// Schema.
func Integer(text []byte) (int64, bool) {
	if n, err := strconv.ParseInt(string(text), 10, 64); err == nil {
		return n, true
	}
	f, err := strconv.ParseFloat(string(text), 64)
	if err != nil {
		return 0, false
	}
	return whole(f)
}

func whole(f float64) (int64, bool) {
	if f != math.Trunc(f) || math.Abs(f) > 1<<53 {
		return 0, false
	}
	return int64(f), true
}

// unhex returns the value of a hexadecimal digit, or 255.
func unhex(c byte) byte {
	switch {
	case c >= '0' && c <= '9':
		return c - '0'
	case c >= 'a' && c <= 'f':
		return c - 'a' + 10
	case c >= 'A' && c <= 'F':
		return c - 'A' + 10
	}
	return 255
}
