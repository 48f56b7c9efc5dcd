// Package textfile reads text files as editors and shells save them.
package textfile

import (
	"bytes"
	"errors"
	"fmt"
	"os"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// ErrNUL is the error for a binary file, for UTF-32, and for UTF-16 without a byte-order mark. It follows the file's name.
var ErrNUL = errors.New("contains NUL bytes: save it as text in UTF-8")

// Read is os.ReadFile followed by Decode.
func Read(path string) ([]byte, error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	text, err := Decode(data)
	if err != nil {
		return nil, fmt.Errorf("%s %w", path, err)
	}
	return text, nil
}

// Decode converts UTF-16 with a byte-order mark to UTF-8, and line ends to "\n". It drops byte-order marks, and the zeros or
// Ctrl-Z that some tools append. Other bytes stay as they are, even if they are not UTF-8: they may be a password.
// Its only error is ErrNUL.
func Decode(data []byte) ([]byte, error) {
	data, _, _ = transform.Bytes(unicode.BOMOverride(transform.Nop), data) // invalid UTF-16 becomes U+FFFD
	text := make([]byte, 0, len(data))
	for line := range bytes.Lines(data) {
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
	text = bytes.TrimRight(text, "\x00\x1a")
	if bytes.ContainsRune(text, 0) {
		return nil, ErrNUL
	}
	return text, nil
}
