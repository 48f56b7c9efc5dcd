package core

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// Replicas must agree whichever Go has built them, and an old entry must apply as it did. So the
// machines use these functions, which follow Unicode 15, in place of those of the standard library.

// laterLetters are the letters, numbers and marks that Unicode has gained since version 15.0.
var laterLetters = &unicode.RangeTable{
	R16: []unicode.Range16{
		{0x88F, 0x88F, 1}, {0x897, 0x897, 1}, {0xC5C, 0xC5C, 1}, {0xCDC, 0xCDC, 1}, {0x1ACF, 0x1ADD, 1},
		{0x1AE0, 0x1AEB, 1}, {0x1C89, 0x1C8A, 1}, {0xA7CB, 0xA7CF, 1}, {0xA7D2, 0xA7D2, 1}, {0xA7D4, 0xA7D4, 1},
		{0xA7DA, 0xA7DC, 1}, {0xA7F1, 0xA7F1, 1},
	},
	R32: []unicode.Range32{
		{0x105C0, 0x105F3, 1}, {0x10940, 0x10959, 1}, {0x10D40, 0x10D65, 1}, {0x10D69, 0x10D6D, 1}, {0x10D6F, 0x10D85, 1},
		{0x10EC2, 0x10EC7, 1}, {0x10EFA, 0x10EFC, 1}, {0x11380, 0x11389, 1}, {0x1138B, 0x1138B, 1}, {0x1138E, 0x1138E, 1},
		{0x11390, 0x113B5, 1}, {0x113B7, 0x113C0, 1}, {0x113C2, 0x113C2, 1}, {0x113C5, 0x113C5, 1}, {0x113C7, 0x113CA, 1},
		{0x113CC, 0x113D3, 1}, {0x113E1, 0x113E2, 1}, {0x116D0, 0x116E3, 1}, {0x11B60, 0x11B67, 1}, {0x11BC0, 0x11BE0, 1},
		{0x11BF0, 0x11BF9, 1}, {0x11DB0, 0x11DDB, 1}, {0x11DE0, 0x11DE9, 1}, {0x11F5A, 0x11F5A, 1}, {0x13460, 0x143FA, 1},
		{0x16100, 0x16139, 1}, {0x16D40, 0x16D6C, 1}, {0x16D70, 0x16D79, 1}, {0x16EA0, 0x16EB8, 1}, {0x16EBB, 0x16ED3, 1},
		{0x16FF2, 0x16FF6, 1}, {0x187F8, 0x187FF, 1}, {0x18CFF, 0x18CFF, 1}, {0x18D09, 0x18D1E, 1}, {0x18D80, 0x18DF2, 1},
		{0x1CCF0, 0x1CCF9, 1}, {0x1E5D0, 0x1E5FA, 1}, {0x1E6C0, 0x1E6DE, 1}, {0x1E6E0, 0x1E6F5, 1}, {0x1E6FE, 0x1E6FF, 1},
		{0x2B73A, 0x2B73F, 1}, {0x2CEA2, 0x2CEAD, 1}, {0x2EBF0, 0x2EE5D, 1}, {0x323B0, 0x33479, 1},
	},
}

// InWord reports whether a character is a letter, a number or a mark.
func InWord(r rune) bool {
	return unicode.In(r, unicode.L, unicode.N, unicode.M) && !unicode.Is(laterLetters, r)
}

// ToLower is strings.ToLower.
func ToLower(s string) string {
	return strings.Map(func(r rune) rune {
		if unicode.Is(laterLetters, r) {
			return r
		}
		return unicode.ToLower(r)
	}, s)
}

// EqualFold is strings.EqualFold.
func EqualFold(a, b string) bool {
	if !strings.EqualFold(a, b) {
		return false
	}
	for _, x := range a {
		y, size := utf8.DecodeRuneInString(b)
		if x != y && (foldedLater(x) || foldedLater(y)) {
			return false
		}
		b = b[size:]
	}
	return true
}

// foldedLater also covers the three old letters that were given a partner in Unicode 15.1.
func foldedLater(r rune) bool {
	return r == 0x1FD3 || r == 0x1FE3 || r == 0xFB06 || unicode.Is(laterLetters, r)
}
