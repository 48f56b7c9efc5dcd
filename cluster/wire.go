package cluster

import (
	"encoding/binary"
	"errors"
	"slices"
)

var (
	errShortFrame    = errors.New("frame is cut short")
	errUnknownMethod = errors.New("peer asks for a method this version does not know")
	errEntry         = errors.New("log entry is damaged or of a newer version")
)

// localBytes is room for most results of a checkout.
const localBytes = 256

// A reply between nodes: applied index (u64), staleness in ms (i64), value.
func appendReply(b []byte, r Reply) []byte {
	b = binary.BigEndian.AppendUint64(b, r.Index)
	b = binary.BigEndian.AppendUint64(b, uint64(r.StalenessMillis))
	if r.Local != nil {
		b, _ = r.Local.MarshalMsg(slices.Grow(b, localBytes)) // a machine's results always encode
	}
	return append(b, r.Value...)
}

func splitReply(b []byte) (Reply, error) {
	if len(b) < 16 {
		return Reply{}, errShortFrame
	}
	return Reply{
		Index:           binary.BigEndian.Uint64(b),
		StalenessMillis: int64(binary.BigEndian.Uint64(b[8:])),
		Value:           b[16:],
	}, nil
}

// Frames are concatenated: length (u32), bytes.
func appendFrame(b, frame []byte) []byte {
	b = binary.BigEndian.AppendUint32(b, uint32(len(frame)))
	return append(b, frame...)
}

func splitFrames(b []byte) ([][]byte, error) {
	var frames [][]byte
	for len(b) > 0 {
		if len(b) < 4 {
			return nil, errShortFrame
		}
		n := uint64(binary.BigEndian.Uint32(b))
		if uint64(len(b)-4) < n {
			return nil, errShortFrame
		}
		frames = append(frames, b[4:4+n:4+n])
		b = b[4+n:]
	}
	return frames, nil
}
