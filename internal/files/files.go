// Package files has the permissions of the files that commands write, and reads and writes JSON files.
package files

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"os"

	"github.com/cloudlicenses/cloudlicenses/internal/files/atomicfile"
)

// Permissions of the files that commands write.
const (
	ModeSecret fs.FileMode = 0o600
	ModePublic fs.FileMode = 0o644
	ModeFolder fs.FileMode = 0o700
)

// WriteJSON writes v as indented JSON with atomicfile.Write.
func WriteJSON(path string, v any, mode fs.FileMode) error {
	data, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return err
	}
	return atomicfile.Write(path, append(data, '\n'), mode)
}

// Exists reports whether there is something at path.
func Exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// ReadJSON reads a file written by WriteJSON. If it does not exist, the error wraps
// os.ErrNotExist.
func ReadJSON(path string, into any) error {
	data, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(data, into); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}
