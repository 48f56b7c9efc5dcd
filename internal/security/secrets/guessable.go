package secrets

import (
	"bytes"
	"compress/gzip"
	_ "embed"
	"io"
	"slices"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"
)

// commonFile is the list of some 20,000 common passwords that Django refuses, in lower case.
//
//go:embed common/passwords.txt.gz
var commonFile []byte

var commonPasswords = sync.OnceValue(func() []string {
	r, err := gzip.NewReader(bytes.NewReader(commonFile))
	if err != nil {
		panic(err) // the file is part of the program
	}
	text, err := io.ReadAll(r)
	if err != nil {
		panic(err)
	}
	return strings.Fields(string(text))
})

// minOwnCharacters is how many characters a password must have besides a common password or a name.
// 6 refuses those with a year and a sign.
const minOwnCharacters = 6

// manyWords is how many words nobody guesses, whatever they are.
const manyWords = 4

// spelled undoes the usual replacements of letters.
var spelled = strings.NewReplacer("@", "a", "4", "a", "3", "e", "1", "i", "0", "o", "5", "s", "$", "s", "7", "t")

// Guessable reports whether a password is among the first that attackers try: little more than a
// common password and the names, such as the user's and the company's.
func Guessable(password string, names ...string) bool {
	few := func(text string) bool { return utf8.RuneCountInString(text) < minOwnCharacters }
	if len(strings.Fields(password)) >= manyWords {
		return false
	}
	password = strings.ToLower(password)
	for _, text := range []string{password, spelled.Replace(password)} {
		for _, name := range wordsOf(names) {
			text = strings.ReplaceAll(text, name, "")
		}
		if few(text) || slices.ContainsFunc(commonPasswords(), func(word string) bool {
			return strings.Contains(text, word) && few(strings.ReplaceAll(text, word, ""))
		}) {
			return true
		}
	}
	return false
}

// wordsOf returns names, their words, and each name without what is between its words, the longest
// first. It leaves out what is so short that it is part of many other words.
func wordsOf(names []string) (words []string) {
	for _, name := range names {
		name = strings.ToLower(name)
		parts := strings.FieldsFunc(name, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
		words = append(append(words, name, strings.Join(parts, "")), parts...)
	}
	slices.SortFunc(words, func(a, b string) int { return len(b) - len(a) })
	return slices.DeleteFunc(words, func(word string) bool { return len(word) < 4 })
}
