package body

import (
	"math"
	"unicode/utf8"

	"github.com/tinylib/msgp/msgp"
)

// A Reader presents MessagePack as the JSON tokens that it stands for. So one Decoder applies the same rules and
// limits to both encodings.

// tokenOf maps the first byte of a MessagePack value to that of the same kind in JSON. bin and ext have none.
var tokenOf = func() (tokens [256]byte) {
	for _, kind := range []struct {
		from, to int
		token    byte
	}{
		{0x00, 0x7f, '0'}, {0x80, 0x8f, '{'}, {0x90, 0x9f, '['}, {0xa0, 0xbf, '"'}, {0xc0, 0xc0, 'n'}, {0xc2, 0xc2, 'f'}, {0xc3, 0xc3, 't'},
		{0xca, 0xd3, '0'}, {0xd9, 0xdb, '"'}, {0xdc, 0xdd, '['}, {0xde, 0xdf, '{'}, {0xe0, 0xff, '0'},
	} {
		for c := kind.from; c <= kind.to; c++ {
			tokens[c] = kind.token
		}
	}
	return tokens
}()

// DecodePackedBatch is DecodeBatch for MessagePack. It also returns the batch's own nonce, or nil.
func (d *Decoder) DecodePackedBatch(body []byte, ops []Operation) (_ []Operation, nonce []byte) {
	d.Reset(nil)
	d.Reader.text, d.packed = body, true
	return d.batch(ops)
}

// advance moves on to what msgp has left of the text. The value's type is known, so an error means that it is cut off.
func (r *Reader) advance(rest []byte, err error) bool {
	if err != nil {
		r.failHere("incomplete value")
		return false
	}
	r.at = len(r.text) - len(rest)
	return true
}

func (r *Reader) openPacked(what byte) bool {
	read := msgp.ReadArrayHeaderBytes
	if what == '{' {
		read = msgp.ReadMapHeaderBytes
	}
	n, rest, err := read(r.text[r.at:])
	r.left[r.depth-1] = n
	return r.advance(rest, err)
}

func (r *Reader) morePacked() bool {
	switch {
	case r.Failed():
		return false
	case r.left[r.depth-1] == 0:
		r.depth--
		return false
	}
	r.left[r.depth-1]--
	return true
}

func (r *Reader) packedString() []byte {
	if c, rest := r.text[r.at], r.text[r.at+1:]; c < 0xc0 && int(c&0x1f) <= len(rest) && isASCII(rest[:c&0x1f]) { // fixstr, as most are
		r.at += 1 + int(c&0x1f)
		return rest[:c&0x1f]
	}
	s, rest, err := msgp.ReadStringZC(r.text[r.at:])
	if !utf8.Valid(s) {
		r.failHere("invalid UTF-8 in a string")
		return nil
	}
	r.advance(rest, err)
	return s
}

func isASCII(s []byte) bool {
	var all byte
	for _, c := range s {
		all |= c
	}
	return all < utf8.RuneSelf
}

// packedInteger reads any number, and reports whether it is an integer.
func (r *Reader) packedInteger() (int64, bool) {
	switch text := r.text[r.at:]; text[0] {
	case 0xca, 0xcb: // float 32 and 64
		f, rest, err := msgp.ReadFloat64Bytes(text)
		r.advance(rest, err)
		return whole(f)
	case 0xcf: // uint 64
		n, rest, err := msgp.ReadUint64Bytes(text)
		return int64(n), r.advance(rest, err) && n <= math.MaxInt64
	default:
		n, rest, err := msgp.ReadInt64Bytes(text)
		return n, r.advance(rest, err)
	}
}

// packedObject reads a string that holds a JSON object. Such objects are stored and compared as JSON text.
func (d *Decoder) packedObject(name string, most int) []byte {
	if d.peek() != '"' {
		d.wrongType(name, "must be a string that holds a JSON object")
		return nil
	}
	inner := Decoder{Reader: Reader{text: d.str(), depth: d.depth}, Invalid: d.Invalid}
	object := inner.object(name, most)
	if inner.End(); inner.Failed() {
		d.fail(name[1:]+": "+inner.Problem, inner.Args...)
	}
	d.Invalid = inner.Invalid
	return object
}
