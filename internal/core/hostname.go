package core

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// LowerHostname returns a hostname in the form in which keys keep the names that they are
// restricted to.
func LowerHostname(name string) string { return strings.Map(lowerLetter, name) }

// LowerName returns the name of a user, host, project or group in the form in which seat rules compare it.
func LowerName(name string) string { return strings.Map(lowerLetter, name) }

// SameHostname reports whether name is the one that lower stands for, whatever its case and with
// or without the dot at the end of a full name. It does not allocate.
func SameHostname(name, lower string) bool {
	name, lower = strings.TrimSuffix(name, "."), strings.TrimSuffix(lower, ".")
	for _, letter := range name {
		want, size := utf8.DecodeRuneInString(lower)
		if size == 0 || lowerLetter(letter) != want {
			return false
		}
		lower = lower[size:]
	}
	return lower == ""
}

// lastFolded is the last Cyrillic letter. Which of the letters up to here are capitals is settled;
// a later version of Unicode may add others, and replicas of two releases must agree.
const lastFolded = 0x52f

// lowerLetter returns the small letter of a capital. Letters that are not ASCII never become ASCII
// letters: the Kelvin sign does not match "k".
func lowerLetter(letter rune) rune {
	switch {
	case letter >= 'A' && letter <= 'Z':
		return letter + 'a' - 'A'
	case letter < utf8.RuneSelf || letter > lastFolded:
		return letter
	}
	if lower := unicode.ToLower(letter); lower >= utf8.RuneSelf {
		return lower
	}
	return letter
}
