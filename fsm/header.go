package fsm

import (
	"encoding/binary"
	"errors"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Op identifies a machine's command or query. Numbers are never reused.
type Op uint8

// Header precedes the payload of every command and query:
//
//	 0         1         2..5              6          7..7+n       7+n..
//	+---------+---------+-----------------+----------+------------+---------+
//	| op      | format  | epoch (uint32,  | n tenant | tenant id  | payload |
//	| (uint8) | (uint8) | big endian)     | (uint8)  | (n bytes)  | msgpack |
//	+---------+---------+-----------------+----------+------------+---------+
//
// The epoch is that of the tenant's placement as the sender knows it. A machine refuses a
// tenant's command if its own epoch differs (StalePlacement). Commands that concern no tenant
// have an empty tenant id and epoch 0.
type Header struct {
	Op     Op
	Format Format // of the payload, and of the result that the sender expects
	Epoch  uint32
	Tenant core.TenantID
	// Since is the first format that has the command or query; it is not sent.
	Since Format
}

const headerFixed = 7

// ErrHeader is returned for bytes too short to hold a header.
var ErrHeader = errors.New("command too short for its header")

// Append appends the encoded header to b.
func (h Header) Append(b []byte) []byte {
	b = append(b, byte(h.Op), byte(h.Format))
	b = binary.BigEndian.AppendUint32(b, h.Epoch)
	b = append(b, byte(len(h.Tenant)))
	return append(b, h.Tenant...)
}

// FormatOf returns the format of a command or query whose header is complete.
func FormatOf(command []byte) Format { return Format(command[1]) }

// SplitHeader decodes the header of b. tenant and payload alias b, so that a lookup by
// string(tenant) does not allocate; Header.Tenant stays empty.
func SplitHeader(b []byte) (h Header, tenant, payload []byte, err error) {
	if len(b) < headerFixed || len(b) < headerFixed+int(b[6]) {
		return Header{}, nil, nil, ErrHeader
	}
	h = Header{Op: Op(b[0]), Format: Format(b[1]), Epoch: binary.BigEndian.Uint32(b[2:6])}
	cut := headerFixed + int(b[6])
	return h, b[headerFixed:cut], b[cut:], nil
}
