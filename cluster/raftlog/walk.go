package raftlog

import (
	"crypto/cipher"
	"errors"
	"os"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"
)

// Walk calls visit with every entry in a log's folder, in the order in which they were written. key opens encrypted
// entries. It changes nothing, and also serves while a node writes to the log.
func Walk(dir string, key cipher.AEAD, visit func(GroupID, *raft.Log) error) error {
	fs := vfs.Default
	names, err := fs.List(dir)
	if err != nil {
		return err
	}
	var numbers []uint64
	for _, name := range names {
		if number, ok := parseSegmentName(name); ok {
			numbers = append(numbers, number)
		}
	}
	slices.Sort(numbers)
	for _, number := range numbers {
		content, err := readFile(fs, fs.PathJoin(dir, segmentName(number)))
		if errors.Is(err, os.ErrNotExist) {
			continue // the node has removed it meanwhile
		}
		if err != nil {
			return err
		}
		_, _, err = scanSegment(content, number, func(_ int, r *logRecord) error {
			if r.kind != recordEntry {
				return nil
			}
			var l raft.Log
			if err := (logSeal{key}).decode(r.group, r.index, r.body, &l); err != nil {
				return err
			}
			return visit(r.group, &l)
		})
		if err != nil {
			return err
		}
	}
	return nil
}
