package tenant

import (
	"reflect"

	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// exceedsFormat5 reports whether a command breaks license.MaxLength, or is no MessagePack.
func exceedsFormat5(h fsm.Header, rest []byte) bool {
	if h.Format > 5 || h.Op == license.OpReceive.Op || h.Op == license.OpPutClientCRL.Op {
		return false
	}
	for len(rest) > 0 {
		var items uint32
		var value []byte
		var err error
		switch msgp.NextType(rest) {
		case msgp.ArrayType:
			items, rest, err = msgp.ReadArrayHeaderBytes(rest)
		case msgp.BinType:
			value, rest, err = msgp.ReadBytesZC(rest)
		default:
			rest, err = msgp.Skip(rest)
		}
		if err != nil || items > license.MaxLength || len(value) > license.MaxLength {
			return true
		}
	}
	return false
}

// tooLong returns the result of such a command. Its sender should have split or refused the input.
func (o *operation) tooLong() msgp.Marshaler {
	result := reflect.New(o.result)
	result.Elem().FieldByName("Code").SetString(string(core.Internal))
	if detail := result.Elem().FieldByName("Detail"); detail.IsValid() {
		detail.SetString(o.name + ": length limit exceeded")
	}
	return result.Interface().(msgp.Marshaler) //nolint:forcetypeassert // a handler's result is a fsm.Result
}

// checkDelivery checks a delivery that arrives with a tenant. Release 1.1.0 refuses a copy with a longer payload, and all replicas must agree.
func checkDelivery(value []byte, f fsm.Format) error {
	var o license.Outgoing
	if err := txn.Decode(&o, value); err != nil || f > 5 || len(o.Payload) <= license.MaxLength {
		return err
	}
	return msgp.ErrLimitExceeded
}
