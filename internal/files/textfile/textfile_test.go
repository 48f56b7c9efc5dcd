package textfile

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDecode(t *testing.T) {
	for saved, want := range map[string]string{
		"":                                  "",
		"a\r\nb\rc\r\r\nd\n\n":              "a\nb\nc\nd\n\n",
		"\ufeffa\r\n\ufeffb":                "a\nb",
		"\xff\xfea\x00\xe4\x00\r\x00\n\x00": "aä\n",
		"\xfe\xff\x00a\x00\xe4":             "aä",
		"a\x00b\x00":                        "ab",
		"\x00a\x00b":                        "ab",
		"\xff\xfea\x00b":                    "a\ufffd",
		"\xff\xfe\x00\x00\xe4\x00\x00\x00":  "ä",
		"\x00\x00\xfe\xff\x00\x00\x00\xe4":  "ä",
		"a\x00\x00\x00b\x00\x00\x00":        "ab",
		"\x00\x00\x00a\x00\x00\x00b":        "ab",
		"a\r\r\ufeff\ufeffb\ufeff\r":        "a\n\nb\ufeff\n",
		"a\r\n\x1a":                         "a\n",
		" p\xe4ss\t":                        " p\xe4ss\t",
	} {
		require.Equal(t, want, string(Decode([]byte(saved))), "%q", saved)
	}
}
