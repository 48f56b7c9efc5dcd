package txn

import (
	"errors"
	"fmt"
	"reflect"

	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Part holds the handlers of one part. Its commands get a T, and its queries read a V.
type Part[T, V any] struct {
	Commands []*Command[T]
	Queries  []Query[V]
}

// Command is the handler of a command.
type Command[T any] struct {
	Op     fsm.Op
	Name   string // of the payload's type
	Result reflect.Type
	// Apply decodes a payload and applies it.
	Apply func(t T, payload []byte) (msgp.Marshaler, error)
	// Small marks commands that only extend or end what exists. They are accepted when disk space is low.
	Small bool
}

// Query is the handler of a query.
type Query[V any] struct {
	Op     fsm.Op
	Answer func(read Reader[V], payload []byte) (msgp.Marshaler, error)
}

// Reader runs look while the machine is locked for reading. It returns core.StalePlacement instead if the
// query is about a tenant that is not here. Once the machine is closed it doesn't run look either.
type Reader[V any] func(look func(V) error) (core.Code, error)

// ErrQuery is returned for queries that can't be decoded.
var ErrQuery = errors.New("undecodable query")

// Handle adds the handler of a command to a part.
func Handle[T, V, P, R any, PM fsm.Message[P], RM fsm.Result[R]](part *Part[T, V], c license.Command[P, R], apply func(T, PM) (RM, error)) *Command[T] {
	added := &Command[T]{
		Op: c.Op, Name: reflect.TypeFor[P]().Name(), Result: reflect.TypeFor[R](),
		Apply: func(t T, payload []byte) (msgp.Marshaler, error) {
			command := PM(new(P))
			if err := Decode(command, payload); err != nil {
				return nil, err
			}
			return apply(t, command)
		},
	}
	part.Commands = append(part.Commands, added)
	return added
}

// Answer adds the handler of a query to a part.
func Answer[T, V, P, R any, PM fsm.Message[P], RM fsm.Message[R]](part *Part[T, V], q license.Query[P, R], look func(Reader[V], PM) (RM, error)) {
	part.Queries = append(part.Queries, Query[V]{q.Op, func(read Reader[V], payload []byte) (msgp.Marshaler, error) {
		query := PM(new(P))
		if err := Decode(query, payload); err != nil {
			return nil, fmt.Errorf("%w: %w", ErrQuery, err)
		}
		return look(read, query)
	}})
}
