package fsm

import (
	"bytes"
	"encoding/binary"
	"time"

	"github.com/cockroachdb/pebble/v2"
)

// Pebble keeps what was replaced or deleted until it happens to merge those files, which for history is never. When that
// must not stay, each replica has the files rewritten. Until then it has a record:
//
//	"\0scrub"  →  applied index(8)
var keyScrub = []byte("\x00scrub")

// scrubEvery is the least time between two scrubs, each of which may rewrite all live records.
const scrubEvery = 12 * time.Hour

// Scrub has all that was replaced or deleted so far removed from the files, in the background. The caller holds the owner's lock.
func (s *Store) Scrub() { s.pending.scrubs = true }

// noteScrub adds the record to a cut that asks for a scrub.
func noteScrub(c *cut) error {
	if !c.layer.scrubs {
		return nil
	}
	return c.batch.Set(keyScrub, binary.BigEndian.AppendUint64(nil, c.index), nil)
}

// scrub rewrites the files, and deletes the record that has asked for it.
func (s *Store) scrub(asked []byte) error {
	if err := s.compact(scrubbing, allKeys); err != nil {
		return err
	}
	return s.commitOwn(func(batch *pebble.Batch) error {
		if now, err := s.read(keyScrub); err != nil || !bytes.Equal(now, asked) {
			return err
		}
		return batch.Delete(keyScrub, nil)
	})
}
