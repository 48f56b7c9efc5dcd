package wire

import (
	"bytes"
	"encoding/json"
	"strconv"
	"time"
	"unicode/utf8"
)

const hexDigits = "0123456789abcdef"

// AppendString appends s as a JSON string. Invalid UTF-8 becomes U+FFFD; '<' and '&' are
// escaped, so that the body is harmless if it is displayed as HTML.
func AppendString(b []byte, s string) []byte {
	b = append(b, '"')
	plain := 0
	for i := 0; i < len(s); {
		c := s[i]
		if c < utf8.RuneSelf {
			if c >= ' ' && c != '"' && c != '\\' && c != '<' && c != '&' {
				i++
				continue
			}
			b = append(b, s[plain:i]...)
			switch c {
			case '"', '\\':
				b = append(b, '\\', c)
			case '\n':
				b = append(b, '\\', 'n')
			case '\t':
				b = append(b, '\\', 't')
			default:
				b = append(b, '\\', 'u', '0', '0', hexDigits[c>>4], hexDigits[c&15])
			}
			i++
			plain = i
			continue
		}
		r, size := utf8.DecodeRuneInString(s[i:])
		if r == utf8.RuneError && size == 1 {
			b = append(b, s[plain:i]...)
			b = append(b, "\ufffd"...)
			i++
			plain = i
			continue
		}
		i += size
	}
	b = append(b, s[plain:]...)
	return append(b, '"')
}

// AppendTime appends a quoted RFC 3339 time in UTC, with milliseconds unless they are zero.
func AppendTime(b []byte, millis int64) []byte {
	b = time.UnixMilli(millis).UTC().AppendFormat(append(b, '"'), time.RFC3339) // much quicker than any other layout
	if part := (millis%1000 + 1000) % 1000; part != 0 {
		b = append(b[:len(b)-1], '.', byte('0'+part/100), byte('0'+part/10%10), byte('0'+part%10), 'Z')
	}
	return append(b, '"')
}

// appendDate appends the quoted UTC day of a time, or null for 0.
func appendDate(b []byte, millis int64) []byte {
	if millis == 0 {
		return append(b, "null"...)
	}
	b = append(b, '"')
	b = time.UnixMilli(millis).UTC().AppendFormat(b, time.DateOnly)
	return append(b, '"')
}

// AppendMember appends a string after name, which has its own quotes, comma and colon.
func AppendMember(b []byte, name, value string) []byte {
	b = append(b, name...)
	return AppendString(b, value)
}

// AppendNumber is AppendMember for a number.
func AppendNumber(b []byte, name string, value int64) []byte {
	b = append(b, name...)
	return strconv.AppendInt(b, value, 10)
}

// appendUnlessZero is AppendNumber for a member that is left out while it is 0.
func appendUnlessZero(b []byte, name string, value int64) []byte {
	if value == 0 {
		return b
	}
	return AppendNumber(b, name, value)
}

// appendUnlessNil appends a member whose value consists of numbers and texts.
func appendUnlessNil[T any](b []byte, name string, value *T) []byte {
	if value == nil {
		return b
	}
	b, err := AppendJSON(append(b, name...), value)
	if err != nil {
		panic("encode " + name + err.Error())
	}
	return b
}

// AppendJSON appends v as encoding/json does, but without escaping <, > and &, which would
// make ">=8.0.0" hard to read.
func AppendJSON(b []byte, v any) ([]byte, error) {
	out := bytes.NewBuffer(b)
	encoder := json.NewEncoder(out)
	encoder.SetEscapeHTML(false)
	err := encoder.Encode(v)
	return bytes.TrimSuffix(out.Bytes(), []byte{'\n'}), err
}
