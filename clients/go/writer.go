package licenseclient

import (
	"encoding/binary"
	"encoding/json"
	"slices"
	"strconv"
	"unicode/utf8"
)

// writer writes a request's body in JSON or in MessagePack. This package needs few of MessagePack's types, and has no dependencies.
type writer struct {
	b       []byte
	packed  bool
	entries int // of the innermost open object or array
}

// opened is where an object or array begins, and how many entries the one around it has.
type opened struct{ at, outer int }

// open begins an object or array by its JSON bracket.
func (w *writer) open(bracket byte) opened {
	o := opened{len(w.b), w.entries}
	w.b, w.entries = append(w.b, bracket), 0
	return o
}

// close ends an object or array. In MessagePack, the number of its entries replaces the bracket.
func (w *writer) close(o opened) {
	bracket, short, long := byte(']'), byte(0x90), byte(0xdd) // fixarray, array 32
	if w.b[o.at] == '{' {
		bracket, short, long = '}', 0x80, 0xdf // fixmap, map 32
	}
	switch {
	case !w.packed:
		w.b = append(w.b, bracket)
	case w.entries < 16:
		w.b[o.at] = short | byte(w.entries)
	default:
		w.b = slices.Replace(w.b, o.at, o.at+1, binary.BigEndian.AppendUint32([]byte{long}, uint32(w.entries))...)
	}
	w.entries = o.outer
}

// next begins an element of an array.
func (w *writer) next() *writer {
	if w.entries++; w.entries > 1 && !w.packed {
		w.b = append(w.b, ',')
	}
	return w
}

// name begins a member of an object. Names are short, and need no escapes.
func (w *writer) name(name string) *writer {
	if w.next(); w.packed {
		w.b = append(append(w.b, 0xa0|byte(len(name))), name...)
	} else {
		w.b = append(append(append(w.b, '"'), name...), '"', ':')
	}
	return w
}

func (w *writer) text(text string) {
	if !w.packed {
		w.b = appendText(w.b, text)
		return
	}
	switch text = validText(text); {
	case len(text) < 32:
		w.b = append(w.b, 0xa0|byte(len(text))) // fixstr
	case len(text) < 256:
		w.b = append(w.b, 0xd9, byte(len(text))) // str 8
	default:
		w.b = binary.BigEndian.AppendUint32(append(w.b, 0xdb), uint32(len(text))) // str 32
	}
	w.b = append(w.b, text...)
}

// json writes a value that is encoded already. In MessagePack it is a string.
func (w *writer) json(value []byte) {
	if w.packed {
		w.text(string(value))
	} else {
		w.b = append(w.b, value...)
	}
}

func (w *writer) truth(is bool) {
	switch {
	case !w.packed:
		w.b = strconv.AppendBool(w.b, is)
	case is:
		w.b = append(w.b, 0xc3)
	default:
		w.b = append(w.b, 0xc2)
	}
}

// textMember, trueMember and numberMember leave a zero value out.
func (w *writer) textMember(name, text string) {
	if text != "" {
		w.name(name).text(text)
	}
}

func (w *writer) trueMember(name string, is bool) {
	if is {
		w.name(name).truth(true)
	}
}

func (w *writer) numberMember(name string, n int64) {
	if n == 0 {
		return
	}
	if w.name(name); w.packed {
		w.b = binary.BigEndian.AppendUint64(append(w.b, 0xd3), uint64(n)) // int 64
	} else {
		w.b = strconv.AppendInt(w.b, n, 10)
	}
}

// validText replaces each byte that is not UTF-8, as encoding/json does. So a retry in the other encoding is the same request.
func validText(text string) string {
	if utf8.ValidString(text) {
		return text
	}
	return string([]rune(text))
}

// appendText appends a JSON string.
func appendText(b []byte, text string) []byte {
	for i := range len(text) {
		if c := text[i]; c < ' ' || c == '"' || c == '\\' || c >= utf8.RuneSelf {
			quoted, _ := json.Marshal(text) // of a string: never fails
			return append(b, quoted...)
		}
	}
	return append(append(append(b, '"'), text...), '"')
}
