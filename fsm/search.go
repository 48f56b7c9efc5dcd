package fsm

import (
	"slices"
	"strings"
)

// Search holds the words that a list is searched for. Only queries may use it: what is upper and lower case
// depends on the release's version of Unicode.
type Search []string

// ParseSearch splits a text into its words.
func ParseSearch(text string) Search {
	words := strings.Fields(strings.ToLower(text))
	slices.Sort(words)
	return slices.Compact(words)
}

// Finds reports whether each word is part of one of the fields, in any case. A search without words finds
// everything.
func (s Search) Finds(fields ...string) bool {
	if len(s) == 0 {
		return true
	}
	var room [256]byte
	text := room[:0]
	for _, field := range fields {
		text = append(append(text, field...), ' ')
	}
	lower := strings.ToLower(string(text))
	return !slices.ContainsFunc(s, func(word string) bool { return !strings.Contains(lower, word) })
}
