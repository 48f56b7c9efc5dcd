package main

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"os"

	"github.com/cloudlicenses/cloudlicenses/internal/files/atomicfile"
)

// Permissions of the files that commands write.
const (
	modeSecret fs.FileMode = 0o600
	modePublic fs.FileMode = 0o644
	modeFolder fs.FileMode = 0o700
)

// writeJSONFile writes v as indented JSON with atomicfile.Write.
func writeJSONFile(path string, v any, mode fs.FileMode) error {
	data, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return err
	}
	return atomicfile.Write(path, append(data, '\n'), mode)
}

// exists reports whether there is something at path.
func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// readJSONFile reads a file written by writeJSONFile. If it does not exist, the error wraps
// os.ErrNotExist.
func readJSONFile(path string, into any) error {
	data, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(data, into); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}
