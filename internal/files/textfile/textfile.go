// Package textfile reads text files however an editor or a shell has saved them.
package textfile

import (
	"bytes"
	"os"
	"slices"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
)

// Read is os.ReadFile followed by Decode.
func Read(path string) ([]byte, error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	return Decode(data), nil
}

// Decode converts UTF-16 and UTF-32 to UTF-8, and line ends to "\n". It drops byte-order marks, and the zeros or
// Ctrl-Z that some tools append. Other bytes stay as they are, even if they are not UTF-8: they may be a password.
func Decode(data []byte) []byte {
	text := make([]byte, 0, len(data))
	for line := range bytes.Lines(toUTF8(data)) {
		line, ended := bytes.CutSuffix(line, []byte("\n"))
		if ended {
			line = bytes.TrimRight(line, "\r")
		}
		for part := range bytes.SplitSeq(line, []byte("\r")) {
			// Files that were concatenated, such as certificates, have a mark at the start of each part.
			text = append(append(text, bytes.TrimLeft(part, "\ufeff")...), '\n')
		}
		if !ended {
			text = text[:len(text)-1]
		}
	}
	return bytes.TrimRight(text, "\x00\x1a")
}

// toUTF8 decodes UTF-16 and UTF-32, which Notepad and PowerShell write, and returns anything else as it is.
func toUTF8(data []byte) []byte {
	zeroAt := func(places ...int) bool {
		return !slices.ContainsFunc(places, func(i int) bool { return i >= len(data) || data[i] != 0 })
	}
	var saved encoding.Encoding
	switch {
	case bytes.HasPrefix(data, []byte("\xff\xfe\x00\x00")), zeroAt(1, 2, 3, 6, 7):
		saved = utf32.UTF32(utf32.LittleEndian, utf32.UseBOM)
	case bytes.HasPrefix(data, []byte("\x00\x00\xfe\xff")), zeroAt(0, 1, 2, 4, 5):
		saved = utf32.UTF32(utf32.BigEndian, utf32.UseBOM)
	case bytes.HasPrefix(data, []byte("\xff\xfe")), zeroAt(1, 3):
		saved = unicode.UTF16(unicode.LittleEndian, unicode.UseBOM)
	case bytes.HasPrefix(data, []byte("\xfe\xff")), zeroAt(0, 2):
		saved = unicode.UTF16(unicode.BigEndian, unicode.UseBOM)
	default:
		return data
	}
	text, _ := saved.NewDecoder().Bytes(data) // what is invalid becomes U+FFFD
	return text
}
