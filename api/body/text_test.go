package body_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/body"
)

func TestTidyText(t *testing.T) {
	for text, want := range map[string]string{
		" Mercedes ": "Mercedes", "Mu\u0308ller": "Müller", "Müller": "Müller", "\u202eevil": "evil", "\u200fשלום\u200f": "שלום",
		"\ufeffAcme": "Acme", "a\u00a0": "a", "株式会社": "株式会社", "👩‍💻": "👩‍💻", "a b": "a b", "": "",
		"a\u061c\u200e\u202a\u2066\u2069b": "ab", "a\u2029\u202f\u2065\u206ab": "a\u2029\u202f\u2065\u206ab",
	} {
		require.Equal(t, want, body.TidyText(text), "%q", text)
	}
}
