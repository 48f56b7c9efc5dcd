package textfile

import (
	"os"
	"path/filepath"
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
		"\xff\xfea\x00b":                    "a\ufffd",
		"a\r\r\ufeff\ufeffb\ufeff\r":        "a\n\nb\ufeff\n",
		"a\r\n\x1a":                         "a\n",
		"a\n\x00\x00":                       "a\n",
		"\ufeffp\xe4ss":                     "p\xe4ss",
		" p\xe4ss\t":                        " p\xe4ss\t",
	} {
		text, err := Decode([]byte(saved))
		require.NoError(t, err, "%q", saved)
		require.Equal(t, want, string(text), "%q", saved)
	}
}

func TestAFileWithNULsIsRefused(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	for name, saved := range map[string]string{
		"UTF-16LE without a mark": "a\x00b\x00",
		"UTF-16BE without a mark": "\x00a\x00b",
		"UTF-16 after UTF-8":      "a\n\xff\xfeb\x00\n\x00",
		"UTF-32LE":                "\xff\xfe\x00\x00a\x00\x00\x00",
		"UTF-32BE":                "\x00\x00\xfe\xff\x00\x00\x00a",
		"UTF-32LE without a mark": "a\x00\x00\x00b\x00\x00\x00",
	} {
		require.NoError(t, os.WriteFile(path, []byte(saved), 0o600))
		_, err := Read(path)
		require.EqualError(t, err, path+" contains NUL bytes: save it as text in UTF-8", name)
	}
}
