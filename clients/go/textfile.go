package licenseclient

import (
	"bytes"
	"encoding/binary"
	"os"
	"unicode/utf16"
)

// readTextFile reads a file in UTF-8, or in UTF-16 with a byte-order mark, and returns UTF-8 without the mark.
func readTextFile(path string) ([]byte, error) {
	text, err := os.ReadFile(path)
	switch {
	case err != nil:
		return nil, err
	case bytes.HasPrefix(text, []byte("\xff\xfe")):
		text = fromUTF16(text, binary.LittleEndian)
	case bytes.HasPrefix(text, []byte("\xfe\xff")):
		text = fromUTF16(text, binary.BigEndian)
	}
	// Certificates that were concatenated have a mark at the start of each part.
	text = bytes.ReplaceAll(text, []byte("\n\ufeff"), []byte("\n"))
	return bytes.TrimPrefix(text, []byte("\ufeff")), nil
}

func fromUTF16(data []byte, order binary.ByteOrder) []byte {
	units := make([]uint16, len(data)/2)
	for i := range units {
		units[i] = order.Uint16(data[2*i:])
	}
	return []byte(string(utf16.Decode(units)))
}
