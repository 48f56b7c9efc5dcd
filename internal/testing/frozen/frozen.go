// Package frozen keeps test data of released formats, which `make golden` doesn't rewrite.
package frozen

import (
	"compress/gzip"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
)

// Advice is what a test says when a released format has changed.
const Advice = "a released format must not change: raise fsm.LatestFormat and make the change depend on it (CONTRIBUTING.md)"

var freeze = flag.Bool("freeze", false, "keep the latest format as a released one")

// Log is a machine's input, and the digest of what the release made of it.
type Log struct {
	Entries []Entry
	Digest  string
}

// Entry is an entry of a Log.
type Entry struct {
	Index       uint64
	StampMillis int64
	Commands    [][]byte
}

// Each checks the named cases that are kept under a name, for each format. With -freeze it first keeps
// those of the latest format, and fails if that is frozen already.
func Each[T any](t *testing.T, name string, latest func() map[string]T, check func(t *testing.T, name string, kept T)) {
	base := filepath.Join("../../fsm/testdata/frozen", name) // all callers are two folders deep
	if *freeze {
		write(t, fmt.Sprintf("%s-%d.json.gz", base, fsm.LatestFormat), latest())
	}
	paths, err := filepath.Glob(base + "-*.json.gz")
	require.NoError(t, err)
	require.NotEmpty(t, paths)
	for _, path := range paths {
		var cases map[string]T
		read(t, path, &cases)
		for name, kept := range cases {
			t.Run(filepath.Base(path)+"/"+name, func(t *testing.T) { check(t, name, kept) })
		}
	}
}

func write(t *testing.T, path string, value any) {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	require.NoError(t, err)
	packed := gzip.NewWriter(file)
	require.NoError(t, json.NewEncoder(packed).Encode(value))
	require.NoError(t, packed.Close())
	require.NoError(t, file.Close())
}

func read(t *testing.T, path string, into any) {
	file, err := os.Open(path)
	require.NoError(t, err)
	defer file.Close()
	packed, err := gzip.NewReader(file)
	require.NoError(t, err)
	require.NoError(t, json.NewDecoder(packed).Decode(into))
}
