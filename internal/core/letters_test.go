package core

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"testing"
	"unicode"

	"github.com/stretchr/testify/require"
)

// The digest is of the same lines from package unicode of Go 1.26, which has built release 1.0.
func TestLettersStayThoseOfUnicode15(t *testing.T) {
	lines := sha256.New()
	for r := range unicode.MaxRune + 1 {
		lower, least := r, r
		if text := string(r); ToLower(text) != text {
			lower = []rune(ToLower(text))[0]
		}
		for other := unicode.SimpleFold(r); other != r; other = unicode.SimpleFold(other) {
			if EqualFold(string(r), string(other)) {
				least = min(least, other)
			}
		}
		fmt.Fprintf(lines, "%X %t %X %X\n", r, InWord(r), lower, least)
	}
	require.Equal(t, "9194f5e011ded7f727e8c807d87290364b36ae7e15551efb677db6a794852963", hex.EncodeToString(lines.Sum(nil)),
		"add what Unicode %s has gained to laterLetters", unicode.Version)
}

func TestEqualFoldComparesWholeTexts(t *testing.T) {
	require.True(t, EqualFold("Zoë \u212a \ua7cb", "ZOË k \ua7cb"))
	require.False(t, EqualFold("Zoë \u212a \ua7cb", "ZOË k \u0264"))
	require.False(t, EqualFold("Zoë", "Zoë "))
}
