package tenant

import (
	"errors"
	"fmt"
	"reflect"

	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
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
	subject subject
	leased  bool // its result is a LeaseResult
	// apply decodes a payload and applies it. t is nil unless the subject is a tenant.
	apply func(m *Machine, name core.TenantID, t *tenant, payload []byte) (msgp.Marshaler, error)

	// check decodes payloads that may grow beyond what can be decoded, so that Admit can
	// refuse them; nil: the payload can't grow that large.
	check func(payload []byte) error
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
	errTrailing  = errors.New("bytes left over after the payload")
	errTenant    = errors.New("the header names a tenant and must not, or the reverse")
)

// decode decodes a payload and fails if any bytes are left over.
func decode(into msgp.Unmarshaler, payload []byte) error {
	rest, err := into.UnmarshalMsg(payload)
	if err == nil && len(rest) > 0 {
		err = errTrailing
	}
	return err
}

// register adds a command to the table. It panics if the number is taken.
func register[P, R any](c license.Command[P, R], o operation) *operation {
	o.name = reflect.TypeFor[P]().Name()
	_, o.leased = any((*R)(nil)).(*license.LeaseResult)
	if operations[c.Op] != nil {
		panic(fmt.Sprintf("command %d is registered twice: %s and %s", c.Op, operations[c.Op].name, o.name))
	}
	operations[c.Op] = &o
	return &o
}

// handle registers the handler of a command for an existing tenant.
func handle[P, R any, PM fsm.Message[P], RM fsm.Result[R]](c license.Command[P, R], apply func(*Machine, *tenant, PM) (RM, error)) *operation {
	return handleInto(c, func(*Machine) PM { return new(P) }, apply)
}

// handleInto is like handle, for frequent commands: the payload is decoded into a struct that
// the machine reuses.
func handleInto[P, R any, PM fsm.Message[P], RM fsm.Result[R]](c license.Command[P, R], into func(*Machine) PM, apply func(*Machine, *tenant, PM) (RM, error)) *operation {
	return register(c, operation{subject: subjectTenant, apply: func(m *Machine, _ core.TenantID, t *tenant, payload []byte) (msgp.Marshaler, error) {
		command := into(m)
		*command = *new(P) // fields of later formats may be missing in the payload
		if err := decode(command, payload); err != nil {
			return nil, err
		}
		return apply(m, t, command)
	}})
}

// handleNamed registers the handler of a command for a tenant that may not exist here.
func handleNamed[P, R any, PM fsm.Message[P], RM fsm.Result[R]](c license.Command[P, R], apply func(*Machine, core.TenantID, PM) (RM, error)) *operation {
	return register(c, operation{subject: subjectName, apply: func(m *Machine, name core.TenantID, _ *tenant, payload []byte) (msgp.Marshaler, error) {
		command := PM(new(P))
		if err := decode(command, payload); err != nil {
			return nil, err
		}
		return apply(m, name, command)
	}})
}

// handleGroup registers the handler of a command for the whole group.
func handleGroup[P, R any, PM fsm.Message[P], RM fsm.Result[R]](c license.Command[P, R], apply func(*Machine, PM) (RM, error)) *operation {
	return register(c, operation{apply: func(m *Machine, _ core.TenantID, _ *tenant, payload []byte) (msgp.Marshaler, error) {
		command := PM(new(P))
		if err := decode(command, payload); err != nil {
			return nil, err
		}
		return apply(m, command)
	}})
}

// grows makes Admit refuse commands that have grown too long to be decoded.
func grows[P, R any, PM fsm.Message[P]](_ license.Command[P, R], o *operation) {
	o.check = func(payload []byte) error { return decode(PM(new(P)), payload) }
}

// answer registers the handler of a query.
func answer[P, R any, PM fsm.Message[P], RM fsm.Message[R]](q license.Query[P, R], look func(*question, PM) (RM, error)) {
	if answers[q.Op] != nil {
		panic(fmt.Sprintf("query %d is answered twice", q.Op))
	}
	answers[q.Op] = func(asked *question, payload []byte) (msgp.Marshaler, error) {
		query := PM(new(P))
		if err := decode(query, payload); err != nil {
			return nil, fmt.Errorf("%w: %w", errQuery, err)
		}
		return look(asked, query)
	}
}
