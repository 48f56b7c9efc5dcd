package notify

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestNormalizeEmail(t *testing.T) {
	const info = "info@xn--mller-bau-q9a.example"
	for text, want := range map[string]string{
		"info@müller-bau.example":       info,
		" Info@MÜLLER-Bau.example ":     info,
		"info@mu\u0308ller-bau.example": info, // as Macs write it
		info:                            info,
		"a@straße.example":              "a@xn--strae-oqa.example",
		"a@例え.テスト":                      "a@xn--r8jz45g.xn--zckzah",
		" Ann.Lee+lic@ACME.example ":    "ann.lee+lic@acme.example",
		"a@xn--bcher-kva.de":            "a@xn--bcher-kva.de",
	} {
		got, err := NormalizeEmail(text)
		require.NoError(t, err, text)
		require.Equal(t, want, got)
	}
	for _, text := range []string{"jörg@acme.example", "a@", "a@b@müller.example", "a@mül ler.example", "a@-ü.example", "a@\xfc.example", "a@ü\r\nBcc: x@y"} {
		_, err := NormalizeEmail(text)
		require.ErrorIs(t, err, core.ErrEmail, "%q", text)
	}
}
