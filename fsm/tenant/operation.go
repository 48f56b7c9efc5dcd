package tenant

import (
	"bytes"
	"errors"
	"fmt"
	"reflect"

	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// subject is what the header of a command refers to.
type subject uint8

const (
	subjectGroup  subject = iota // no tenant: the command concerns the whole group
	subjectTenant                // an existing tenant, with its epoch
	subjectName                  // a tenant that may not exist here
)

// operation describes how the machine applies a command.
type operation struct {
	name    string // the payload type's name
	result  reflect.Type
	subject subject
	leased  bool // its result is a LeaseResult
	// apply decodes a payload and applies it. t is nil unless the subject is a tenant.
	apply func(m *Machine, name core.TenantID, t *tenant, payload []byte) (msgp.Marshaler, error)

	// byKey marks commands that begin with a Caller: Admit refuses unknown keys.
	byKey bool
	// small marks commands that only extend or end what exists. They are accepted even when
	// disk space is low, so that no lease lapses although its holder did everything right.
	small bool
}

// The tables of commands and queries, indexed by number.
var (
	operations [256]*operation
	answers    [256]func(q *question, payload []byte) (msgp.Marshaler, error)
)

// Errors for commands that can't be decoded.
var (
	errUnknownOp = errors.New("unknown command")
	errTenant    = errors.New("the header names a tenant and must not, or the reverse")
)

// register adds a command to the table.
func register[P, R any](c license.Command[P, R], o operation) *operation {
	o.name, o.result = reflect.TypeFor[P]().Name(), reflect.TypeFor[R]()
	_, o.leased = any((*R)(nil)).(*license.LeaseResult)
	return addOperation(c.Op, &o)
}

// addOperation panics if the number is taken.
func addOperation(op fsm.Op, o *operation) *operation {
	if operations[op] != nil {
		panic(fmt.Sprintf("command %d is registered twice: %s and %s", op, operations[op].name, o.name))
	}
	operations[op] = o
	return o
}

// addAnswer panics if the number is taken.
func addAnswer(op fsm.Op, answer func(*question, []byte) (msgp.Marshaler, error)) {
	if answers[op] != nil {
		panic(fmt.Sprintf("query %d is answered twice", op))
	}
	answers[op] = answer
}

// handle registers the handler of a command for an existing tenant.
func handle[P, R any, PM fsm.Message[P], RM fsm.Result[R]](c license.Command[P, R], apply func(*Machine, *tenant, PM) (RM, error)) *operation {
	return register(c, operation{subject: subjectTenant, apply: func(m *Machine, _ core.TenantID, t *tenant, payload []byte) (msgp.Marshaler, error) {
		command := PM(new(P))
		if err := txn.Decode(command, payload); err != nil {
			return nil, err
		}
		return apply(m, t, command)
	}})
}

// handleByKey is like handle, for the frequent commands, which begin with a Caller. The payload is decoded into a struct that
// the machine reuses.
func handleByKey[P, R any, PM fsm.Message[P], RM fsm.Result[R]](c license.Command[P, R], into func(*Machine) (PM, *license.Caller), apply func(*Machine, *tenant, PM) (RM, error)) *operation {
	return register(c, operation{subject: subjectTenant, byKey: true, apply: func(m *Machine, _ core.TenantID, t *tenant, payload []byte) (msgp.Marshaler, error) {
		command, caller := into(m)
		*command = *new(P) // fields of later formats may be missing in the payload
		if err := m.callers.decode(command, caller, payload); err != nil {
			return nil, err
		}
		return apply(m, t, command)
	}})
}

// callers remembers the last caller, since the commands of a batch all have the same. Their leases then share its texts.
type callers struct {
	last          license.Caller
	encoded, rest []byte
}

// decode decodes a payload whose first field is caller.
func (c *callers) decode(command msgp.Unmarshaler, caller *license.Caller, payload []byte) error {
	fields, first, err := msgp.ReadArrayHeaderBytes(payload)
	if err != nil || fields == 0 {
		return txn.Decode(command, payload)
	}
	if len(c.encoded) == 0 || !bytes.HasPrefix(first, c.encoded) {
		c.last, c.encoded = license.Caller{}, c.encoded[:0]
		rest, err := c.last.UnmarshalMsg(first)
		if err != nil {
			return err
		}
		c.encoded = append(c.encoded, first[:len(first)-len(rest)]...)
	}
	c.rest = append(msgp.AppendArrayHeader(msgp.AppendArrayHeader(c.rest[:0], fields), 0), first[len(c.encoded):]...) // with a caller of no fields
	err = txn.Decode(command, c.rest)
	*caller = c.last
	return err
}

// handleNamed registers the handler of a command for a tenant that may not exist here.
func handleNamed[P, R any, PM fsm.Message[P], RM fsm.Result[R]](c license.Command[P, R], apply func(*Machine, core.TenantID, PM) (RM, error)) *operation {
	return register(c, operation{subject: subjectName, apply: func(m *Machine, name core.TenantID, _ *tenant, payload []byte) (msgp.Marshaler, error) {
		command := PM(new(P))
		if err := txn.Decode(command, payload); err != nil {
			return nil, err
		}
		return apply(m, name, command)
	}})
}

// handleGroup registers the handler of a command for the whole group.
func handleGroup[P, R any, PM fsm.Message[P], RM fsm.Result[R]](c license.Command[P, R], apply func(*Machine, PM) (RM, error)) *operation {
	return register(c, operation{apply: func(m *Machine, _ core.TenantID, _ *tenant, payload []byte) (msgp.Marshaler, error) {
		command := PM(new(P))
		if err := txn.Decode(command, payload); err != nil {
			return nil, err
		}
		return apply(m, command)
	}})
}

// answer registers the handler of a query.
func answer[P, R any, PM fsm.Message[P], RM fsm.Message[R]](q license.Query[P, R], look func(*question, PM) (RM, error)) {
	addAnswer(q.Op, func(asked *question, payload []byte) (msgp.Marshaler, error) {
		query := PM(new(P))
		if err := txn.Decode(query, payload); err != nil {
			return nil, fmt.Errorf("%w: %w", txn.ErrQuery, err)
		}
		return look(asked, query)
	})
}

// mount registers the handlers of a part whose commands and queries are about one tenant.
func mount[T, V any](part *txn.Part[T, V], begin func(change) T, narrow func(view) V) {
	mountAs(subjectTenant, part, begin, func(q *question, look func(V) error) (core.Code, error) {
		return q.read(func(v view) error { return look(narrow(v)) })
	})
}

func mountAs[T, V any](about subject, part *txn.Part[T, V], begin func(change) T, read func(*question, func(V) error) (core.Code, error)) {
	for _, c := range part.Commands {
		o := addOperation(c.Op, &operation{name: c.Name, result: c.Result, subject: about, small: c.Small})
		o.apply = func(m *Machine, _ core.TenantID, t *tenant, payload []byte) (msgp.Marshaler, error) {
			return c.Apply(begin(m.on(t)), payload)
		}
	}
	for _, query := range part.Queries {
		addAnswer(query.Op, func(q *question, payload []byte) (msgp.Marshaler, error) {
			return query.Answer(func(look func(V) error) (core.Code, error) { return read(q, look) }, payload)
		})
	}
}
