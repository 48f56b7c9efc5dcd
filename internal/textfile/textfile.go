// Package textfile reads text files however an editor or a shell has saved them.
package textfile

import (
	"bytes"
	"os"
	"regexp"
	"slices"

	"golang.org/x/text/encoding/unicode"
)

var (
	lineEnd = regexp.MustCompile(`\r+\n|\r`)
	// Files that were concatenated, such as certificates, have a mark at the start of each part.
	byteOrderMark = regexp.MustCompile(`(?m)^\x{feff}+`)
)

// Read is os.ReadFile followed by Decode.
func Read(path string) ([]byte, error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	return Decode(data), nil
}

// Decode converts UTF-16 to UTF-8 and line ends to "\n". It drops byte-order marks, and the zeros or Ctrl-Z
// that some tools append. Other bytes stay as they are, even if they are not UTF-8: they may be a password.
func Decode(data []byte) []byte {
	data = lineEnd.ReplaceAll(fromUTF16(data), []byte("\n"))
	return bytes.TrimRight(byteOrderMark.ReplaceAll(data, nil), "\x00\x1a")
}

// fromUTF16 decodes what Notepad and PowerShell's ">" write, and returns anything else as it is.
func fromUTF16(data []byte) []byte {
	zeroAt := func(places ...int) bool {
		return !slices.ContainsFunc(places, func(i int) bool { return i >= len(data) || data[i] != 0 })
	}
	var order unicode.Endianness
	switch {
	case bytes.HasPrefix(data, []byte("\xff\xfe")), zeroAt(1, 3):
		order = unicode.LittleEndian
	case bytes.HasPrefix(data, []byte("\xfe\xff")), zeroAt(0, 2):
		order = unicode.BigEndian
	default:
		return data
	}
	text, _ := unicode.UTF16(order, unicode.UseBOM).NewDecoder().Bytes(data) // what is invalid becomes U+FFFD
	return text
}
