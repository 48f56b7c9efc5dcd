package machinefuzz

import (
	"math"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
)

var (
	oddNumbers = []int64{0, 1, 2, 3, -1, 100, 255, 1000, 86_400_000, math.MaxInt32, math.MaxUint32, 1 << 40, math.MaxInt64, math.MinInt64}
	oddTexts   = []string{"", " ", "*", "@", ".", "/", "-", "0", "-1", "\x00", "\xff", "İß", "2026-02-30", "::/0", strings.Repeat("9", 300)}
)

// value is a msgpack value within a message.
type value struct {
	at  int
	raw []byte
}

// values returns the fields of a message's payload at all depths.
func values(message []byte) (all []value) {
	_, _, rest, err := fsm.SplitHeader(message)
	if err == nil {
		_, rest, err = msgp.ReadArrayHeaderBytes(rest)
	}
	for err == nil && len(rest) > 0 {
		var next []byte
		next, err = msgp.Skip(rest)
		all = append(all, value{len(message) - len(rest), rest[:len(rest)-len(next)]})
		if _, inside, err := msgp.ReadArrayHeaderBytes(rest); err == nil {
			next = inside
		}
		rest = next
	}
	return all
}

// shape is what two values share if one may stand in for the other.
type shape struct {
	kind msgp.Type
	size int
}

func shapeOf(raw []byte) shape {
	switch kind := msgp.NextType(raw); kind {
	case msgp.BinType:
		return shape{kind, len(raw)}
	case msgp.ArrayType:
		n, _, _ := msgp.ReadArrayHeaderBytes(raw)
		return shape{kind, int(n)}
	default:
		return shape{kind: kind}
	}
}

// mutator changes single fields, so that a message mostly keeps its valid key and ids.
type mutator struct {
	*rand.Rand
	seen map[shape][][]byte // values of the log so far, which name what exists
}

func oneOf[T any](m *mutator, all ...T) T { return all[m.IntN(len(all))] }

func (m *mutator) learn(message []byte) {
	for _, v := range values(message) {
		if len(v.raw) > 1 {
			m.seen[shapeOf(v.raw)] = append(m.seen[shapeOf(v.raw)], v.raw)
		}
	}
}

// intent is the shape of an idempotency key. A command with a known one is only answered again.
var intent = shape{msgp.BinType, 2 + 16}

func (m *mutator) mutate(message []byte) []byte {
	message = slices.Clone(message)
	for _, v := range values(message) {
		if shapeOf(v.raw) == intent && m.IntN(4) > 0 {
			v.raw[len(v.raw)-1], v.raw[len(v.raw)-2] = byte(m.Int()), byte(m.Int())
		}
	}
	for range oneOf(m, 1, 1, 2, 3) {
		all := values(message)
		if len(all) == 0 {
			break
		}
		v := oneOf(m, all...)
		if len(v.raw) == 1 { // prefers fields that are set
			v = oneOf(m, all...)
		}
		message = slices.Concat(message[:v.at], m.change(v.raw), message[v.at+len(v.raw):])
	}
	return message
}

// change returns another value of the same type.
func (m *mutator) change(raw []byte) []byte {
	s := shapeOf(raw)
	if alike := m.seen[s]; len(alike) > 0 && m.IntN(4) == 0 {
		return oneOf(m, alike...)
	}
	switch s.kind {
	case msgp.BoolType:
		b, _, _ := msgp.ReadBoolBytes(raw)
		return msgp.AppendBool(nil, !b)
	case msgp.IntType, msgp.UintType:
		n, _, _ := msgp.ReadInt64Bytes(raw)
		return msgp.AppendInt64(nil, oneOf(m, oneOf(m, n+1, n-1, 2*n, -n), oneOf(m, oddNumbers...)))
	case msgp.StrType:
		text, _, _ := msgp.ReadStringBytes(raw)
		odd, cut := oneOf(m, oddTexts...), m.IntN(len(text)+1)
		return msgp.AppendString(nil, oneOf(m, "", odd, text[:cut], text[:cut]+odd+text[cut:], strings.ToUpper(text), " "+text, text+" "))
	case msgp.BinType:
		b, _, _ := msgp.ReadBytesBytes(raw, nil)
		return msgp.AppendBytes(nil, oneOf(m, nil, b[:m.IntN(len(b)+1)], make([]byte, len(b)), append(b, byte(m.Int()))))
	case msgp.ArrayType:
		n, items, _ := msgp.ReadArrayHeaderBytes(raw)
		return oneOf(m, msgp.AppendNil(nil), msgp.AppendArrayHeader(nil, 0), slices.Concat(msgp.AppendArrayHeader(nil, 2*n), items, items))
	default:
		return raw
	}
}
