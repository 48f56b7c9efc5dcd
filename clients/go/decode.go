package licenseclient

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

// members is a reply that is read member by member. Where many callers share a request,
// encoding/json would take most of this process's time.
type members interface {
	checked
	// set takes a member's value, and reports whether it understands it. Others are ignored.
	set(name string, value jsonValue) bool
}

// decodeReply decodes a successful reply, unless reply is nil.
func decodeReply(body string, reply checked) error {
	if reply == nil {
		return nil
	}
	if plain, ok := reply.(members); ok && readObject(body, plain.set) && plain.complete() {
		return nil
	}
	// Whatever is unusual in it is encoding/json's to judge.
	if err := json.Unmarshal([]byte(body), reply); err != nil {
		return fmt.Errorf("%w: %w", ErrReply, err)
	} else if !reply.complete() {
		return fmt.Errorf("%w: fields are missing", ErrReply)
	}
	return nil
}

// jsonValue is the JSON text of a value.
type jsonValue string

// UnmarshalJSON implements json.Unmarshaler.
func (v *jsonValue) UnmarshalJSON(text []byte) error {
	*v = jsonValue(text)
	return nil
}

// text reads a string without escapes.
func (v jsonValue) text(to *string) bool {
	if len(v) < 2 || v[0] != '"' || strings.IndexByte(string(v), '\\') >= 0 || !utf8.ValidString(string(v)) {
		return false
	}
	*to = string(v[1 : len(v)-1])
	return true
}

func (v jsonValue) number(to *int) (ok bool) {
	n, err := strconv.Atoi(string(v))
	if err == nil {
		*to = n
	}
	return err == nil
}

func (v jsonValue) fraction(to *float64) bool {
	x, err := strconv.ParseFloat(string(v), 64)
	if err == nil {
		*to = x
	}
	return err == nil
}

func (v jsonValue) truth(to *bool) bool {
	*to = v == "true"
	return *to || v == "false"
}

func (v jsonValue) moment(to *time.Time) bool {
	var text string
	if !v.text(&text) {
		return false
	}
	at, err := time.Parse(time.RFC3339, text)
	if err == nil {
		*to = at
	}
	return err == nil
}

// readObject calls set with each member of a JSON object, until that returns false. It reports
// whether all went well. Texts that are not JSON may pass, but none that is JSON is misread.
func readObject(s string, set func(name string, value jsonValue) bool) bool {
	return readList(s, '{', '}', func(rest string) (after string, ok bool) {
		name, rest, ok := cutValue(rest)
		if !ok || len(name) < 2 || name[0] != '"' || strings.IndexByte(name, '\\') >= 0 {
			return "", false
		}
		rest = skipSpace(rest)
		if rest == "" || rest[0] != ':' {
			return "", false
		}
		value, rest, ok := cutValue(rest[1:])
		return rest, ok && set(name[1:len(name)-1], jsonValue(value))
	})
}

// readArray is readObject for the elements of an array.
func readArray(s string, add func(value string)) bool {
	return readList(s, '[', ']', func(rest string) (after string, ok bool) {
		value, rest, ok := cutValue(rest)
		if ok {
			add(value)
		}
		return rest, ok
	})
}

// readList calls next at the beginning of each entry between two brackets. next returns what follows
// the entry.
func readList(s string, open, end byte, next func(rest string) (after string, ok bool)) bool {
	s = skipSpace(s)
	if s == "" || s[0] != open {
		return false
	}
	s = skipSpace(s[1:])
	for first := true; s != ""; first = false {
		if s[0] == end {
			return skipSpace(s[1:]) == ""
		}
		if !first {
			if s[0] != ',' {
				return false
			}
			s = s[1:]
		}
		var ok bool
		if s, ok = next(s); !ok {
			return false
		}
		s = skipSpace(s)
	}
	return false
}

func skipSpace(s string) string {
	for s != "" && (s[0] == ' ' || s[0] == '\n' || s[0] == '\r' || s[0] == '\t') {
		s = s[1:]
	}
	return s
}

// cutValue cuts off the first value of s.
func cutValue(s string) (value, rest string, ok bool) {
	s = skipSpace(s)
	depth := 0
	for i := 0; i < len(s); i++ {
		switch s[i] {
		case '"':
			if i = endOfString(s, i); i < 0 {
				return "", "", false
			}
			if depth == 0 {
				return s[:i+1], s[i+1:], true
			}
		case '{', '[':
			depth++
		case '}', ']':
			if depth--; depth == 0 {
				return s[:i+1], s[i+1:], true
			}
			if depth < 0 { // the end of what the value is in
				return s[:i], s[i:], i > 0
			}
		case ',', ' ', '\n', '\r', '\t':
			if depth == 0 {
				return s[:i], s[i:], i > 0
			}
		}
	}
	return "", "", false
}

// endOfString returns the index of the quote that ends the string which begins at i, or -1.
func endOfString(s string, i int) int {
	for end := i; ; {
		next := strings.IndexByte(s[end+1:], '"')
		if next < 0 {
			return -1
		}
		end += 1 + next
		escapes := 0
		for s[end-1-escapes] == '\\' {
			escapes++
		}
		if escapes%2 == 0 {
			return end
		}
	}
}
