package controller

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSecretsSavedOnWindows(t *testing.T) {
	for saved, want := range map[string]string{
		"":                      "",
		"a":                     "a",
		"p\xe4ss":               "p\xe4ss",
		"\ufeffa\n\ufeffb":      "a\nb",
		"\xff\xfea\x00\xe4\x00": "aä",
		"\xfe\xff\x00a\x00\xe4": "aä",
	} {
		require.Equal(t, want, string(decodeText([]byte(saved))), "%q", saved)
	}
}
