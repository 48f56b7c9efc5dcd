package cmdutil

import (
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/internal/files/textfile"
	"github.com/cloudlicenses/cloudlicenses/internal/security/pki"
)

// ErrNoKey: the file exists, but does not contain a key.
var ErrNoKey = fmt.Errorf("is not a valid key: want %d bytes in hex", pki.SecretBytes)

// ReadKeyFile reads a file of secrets without decoding it.
func ReadKeyFile(path, remedy string) ([]byte, error) {
	data, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil, Usagef("key missing: %s; %s", path, remedy)
	}
	return data, err
}

// SecretLines returns what is in a file of secrets, one a line.
func SecretLines(data []byte) (lines []string, err error) {
	text, err := textfile.Decode(data)
	if err != nil {
		return nil, err
	}
	for line := range strings.Lines(string(text)) {
		if line = strings.TrimSpace(line); line != "" {
			lines = append(lines, line)
		}
	}
	return lines, nil
}

// ReadSecrets reads 32-byte keys in hex. There is at least one.
func ReadSecrets(path, remedy string) ([][]byte, error) {
	data, err := ReadKeyFile(path, remedy)
	if err != nil {
		return nil, err
	}
	lines, err := SecretLines(data)
	if err != nil {
		return nil, fmt.Errorf("%s %w; it %w", path, ErrNoKey, err)
	}
	var keys [][]byte
	for _, line := range lines {
		key, err := hex.DecodeString(line)
		if err != nil || len(key) != pki.SecretBytes {
			return nil, fmt.Errorf("%s %w", path, ErrNoKey)
		}
		keys = append(keys, key)
	}
	if len(keys) == 0 {
		return nil, fmt.Errorf("%s %w", path, ErrNoKey)
	}
	return keys, nil
}

// ReadSecret reads the first key of a file.
func ReadSecret(path, remedy string) ([]byte, error) {
	keys, err := ReadSecrets(path, remedy)
	if err != nil {
		return nil, err
	}
	return keys[0], nil
}
