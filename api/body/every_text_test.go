package body

import (
	"encoding/json"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/require"
)

// eachText calls f with every text of up to most pieces.
func eachText(pieces []string, most int, f func(text string)) {
	var extend func(text string, left int)
	extend = func(text string, left int) {
		f(text)
		if left > 0 {
			for _, p := range pieces {
				extend(text+p, left-1)
			}
		}
	}
	extend("", most)
}

// TestEveryShortText compares the reader with encoding/json for every short text of some kinds.
func TestEveryShortText(t *testing.T) {
	for name, c := range map[string]struct {
		before, after string
		pieces        []string
		most          int
	}{
		"structure": {"", "", []string{"{", "}", "[", "]", ",", ":", `"a"`, `"b"`, "1", " "}, 5},
		"members":   {`{"a"`, "", []string{"}", "]", ",", ":", `"b"`, "{", "1", "\n"}, 5},
		"numbers":   {"", "", []string{"0", "1", "9", "-", "+", ".", "e", "E", "/"}, 5},
		"array":     {"[", "]", []string{"true", "false", "null", "t", "nul", "-1", "0", ",", `""`, "\t", "\r"}, 4},
	} {
		t.Run(name, func(t *testing.T) {
			var r Reader
			eachText(c.pieces, c.most, func(text string) {
				text = c.before + text + c.after
				r.Reset([]byte(text))
				r.Skip()
				r.End()
				if strings.HasPrefix(r.Problem, "duplicate member") {
					return
				}
				if json.Valid([]byte(text)) == r.Failed() {
					t.Fatalf("%s: %q", text, r.Problem)
				}
			})
		})
	}
}

// TestEveryEscape compares strings with those that encoding/json reads, which puts U+FFFD where the
// reader refuses half of a surrogate pair.
func TestEveryEscape(t *testing.T) {
	var r Reader
	eachText([]string{`\`, `"`, "u", "d83D", "dE00", "00e9", "00Ag", "0", "n", "b", "/", "é", "\x1f", "\x7f"}, 5, func(text string) {
		text = `"` + text + `"`
		var want string
		err := json.Unmarshal([]byte(text), &want)
		valid := err == nil && !strings.ContainsRune(want, utf8.RuneError)
		r.Reset([]byte(text))
		got := string(r.str())
		r.End()
		if valid == r.Failed() || valid && got != want {
			t.Fatalf("%s: want %q, got %q, %q", text, want, got, r.Problem)
		}
	})
	for _, pair := range []string{`"\ud83d\ude00"`, `"\uDBFF\uDFFFx"`, `"\ud800\udc00"`} {
		var want string
		require.NoError(t, json.Unmarshal([]byte(pair), &want))
		r.Reset([]byte(pair))
		require.Equal(t, want, string(r.str()))
	}
	for c := range byte(128) {
		r.Reset([]byte{'"', '\\', 'u', '0', '0', '4', c, '"'})
		r.str()
		require.Equal(t, !strings.ContainsRune("0123456789abcdefABCDEF", rune(c)), r.Failed(), "%q", c)
		text := []byte{'"', '\\', c, '"'}
		var want string
		err := json.Unmarshal(text, &want)
		r.Reset(text)
		got := string(r.str())
		require.Equal(t, err != nil, r.Failed(), "%q", text)
		require.Equal(t, want, got)
	}
}

// TestSyntaxProblems checks that a refusal names the first fault and its place.
func TestSyntaxProblems(t *testing.T) {
	long := strings.Repeat("x", 65)
	for text, want := range map[string]string{
		"\xff":                                   "the body is not valid UTF-8",
		"\ufeff{}":                               "",
		`{"a":1} x`:                              "unexpected data after the value at byte 8",
		"{}\x00":                                 "unexpected data after the value at byte 2",
		`["\ud83d\u0041"]`:                       "invalid escape in a string at byte 8",
		`["\u0041`:                               "string without end at byte 8",
		`["\n a b"]`:                             "",
		`{"a" 1}`:                                "expected ':' at byte 5",
		`{1:1}`:                                  "expected a member name at byte 1",
		`[1 2]`:                                  "expected ',' or ']' at byte 3",
		`{"a":1,}`:                               "unexpected '}' after ',' at byte 7",
		"[\"a\nb\"]":                             "control character in a string at byte 3",
		"[\"\\n\nb\"]":                           "control character in a string at byte 4",
		`["\x"]`:                                 "invalid escape in a string at byte 2",
		`["\`:                                    "invalid escape in a string at byte 2",
		`["\ud83d.ude00"]`:                       "invalid escape in a string at byte 8",
		`["\ud83d\xde00"]`:                       "invalid escape in a string at byte 8",
		`["a`:                                    "string without end at byte 2",
		`["\n`:                                   "string without end at byte 4",
		`[01]`:                                   "invalid number at byte 3",
		`[nil]`:                                  "invalid literal at byte 1",
		``:                                       "expected a value at byte 0",
		strings.Repeat("[", 32) + "1":            "expected ',' or ']' at byte 33",
		strings.Repeat("[", 33) + "1":            "the body is nested deeper than 32 levels",
		`[` + strings.Repeat("[{}],", 40) + `1]`: "",
		`{"` + long + `":1,"` + long + `":1}`:    `duplicate member "` + long[:64] + `"`,
	} {
		var r Reader
		r.Reset([]byte(text))
		r.Skip()
		r.End()
		require.Equal(t, want, r.Problem, "%q", text)
		require.Equal(t, strings.TrimPrefix(text, "\ufeff"), string(r.Text()))
	}
}

// TestInteger checks which numbers are integers.
func TestInteger(t *testing.T) {
	for text, want := range map[string]int64{
		"0": 0, "-0": 0, "1.0": 1, "1e2": 100, "-25E-1": 0, "1.5": 0, "9223372036854775807": 1<<63 - 1,
		"9007199254740992.0": 1 << 53, "-9007199254740992.0": -1 << 53, "9007199254740994.0": 0, "1e400": 0, "10e-1": 1,
	} {
		n, ok := Integer([]byte(text))
		require.Equal(t, want, n, text)
		require.Equal(t, want != 0 || strings.Trim(text, "-0") == "", ok, text)
	}
}
