package fsm

import (
	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Message is implemented by *T for the payloads of commands, queries and their results.
type Message[T any] interface {
	*T
	msgp.Marshaler
	msgp.Unmarshaler
}

// Result is a Message that a command returns.
type Result[T any] interface {
	Message[T]
	// Refusal returns why the command was refused; core.OK if it was not.
	Refusal() (code core.Code, detail string)
}

// Nothing is the payload of a query without parameters.
type Nothing struct{}

// MarshalMsg implements msgp.Marshaler.
func (*Nothing) MarshalMsg(b []byte) ([]byte, error) { return b, nil }

// UnmarshalMsg implements msgp.Unmarshaler.
func (*Nothing) UnmarshalMsg(b []byte) ([]byte, error) { return b, nil }
