package main

import (
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestOnlyTheMessageBoundsALength reads the decoders of all commands, queries, results and records. A fixed limit would refuse
// what an encoder can write, and no limit would let a few bytes take all memory.
func TestOnlyTheMessageBoundsALength(t *testing.T) {
	machines, made := os.DirFS("../../fsm"), regexp.MustCompile(`make\(.+, (zb\d+)\)`)
	lengths := 0
	require.NoError(t, fs.WalkDir(machines, ".", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, "_gen.go") {
			return err
		}
		code, err := fs.ReadFile(machines, path)
		for function := range strings.SplitSeq(string(code), "\nfunc ") {
			name, _, _ := strings.Cut(function, "\n")
			if strings.Contains(function, "ErrLimitExceeded") {
				t.Errorf("%s: %s has a fixed limit: generate it with codecgen, and without a limit tag", path, name)
			}
			for _, length := range made.FindAllStringSubmatch(function, -1) {
				if lengths++; !strings.Contains(function, "if "+length[1]+" > uint32(len(bts)) {") {
					t.Errorf("%s: %s trusts the length in %s: generate it with codecgen", path, name, length[0])
				}
			}
		}
		return err
	}))
	require.NotZero(t, lengths)
}
