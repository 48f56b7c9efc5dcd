package body

import (
	"strconv"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// DecodeBatch decodes {"operations":[…]} into ops. Each operation holds its own errors.
func (d *Decoder) DecodeBatch(body []byte, ops []Operation) []Operation {
	d.Reset(body)
	ops, _ = d.batch(ops)
	return ops
}

func (d *Decoder) batch(ops []Operation) (_ []Operation, nonce []byte) {
	ops = ops[:0]
	if !d.open('{') {
		d.wrongType("", "must be an object")
		d.End()
		return ops, nil
	}
	var seen, seenNonce bool
	for first := true; d.more(&first, '}'); {
		name := d.key()
		isList, isNonce := string(name) == "operations", string(name) == "nonce" && d.packed
		switch {
		case d.Failed():
		case isList && seen, isNonce && seenNonce:
			d.duplicate(name)
		case isList:
			ops = d.operations(ops)
		case !isNonce:
			d.fail("unknown member %s", quoteName(name))
		case d.peek() == 'n':
			d.literal("null")
		default:
			nonce = d.text("/nonce", core.MaxIDLength, byteCount)
		}
		seen, seenNonce = seen || isList, seenNonce || isNonce
	}
	d.End()
	switch {
	case d.Failed():
	case !seen:
		d.complain("/operations", "is required")
	case len(d.Invalid) == 0 && (len(ops) < 1 || len(ops) > core.MaxBatchOperations):
		d.complain("/operations", "must be 1 to "+strconv.Itoa(core.MaxBatchOperations)+" operations")
	}
	return ops, nonce
}

func (d *Decoder) operations(ops []Operation) []Operation {
	if !d.open('[') {
		d.wrongType("/operations", "must be an array")
		return ops
	}
	ofBatch := d.Invalid
	d.Invalid = nil
	for first := true; d.more(&first, ']'); {
		if len(ops) > core.MaxBatchOperations {
			d.Skip() // over the limit: the rest must only be well-formed
			continue
		}
		ops = append(ops, Operation{})
		o := &ops[len(ops)-1]
		d.operation(None, o)
		if len(d.Invalid) > 0 {
			at := "/operations/" + strconv.Itoa(len(ops)-1)
			for i := range d.Invalid {
				d.Invalid[i].Pointer = at + d.Invalid[i].Pointer
			}
			o.Invalid, d.Invalid = d.Invalid, nil
		}
	}
	d.Invalid = ofBatch
	return ops
}
