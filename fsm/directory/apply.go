package directory

import (
	"fmt"
	"reflect"

	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// change is a decoded command, ready to be applied; it returns the command's result.
type change func(s *state) msgp.Marshaler

// The handlers of commands and queries, indexed by their numbers.
var (
	commands     [256]func(payload []byte) (change, error)
	commandNames [256]string
	queries      [256]func(s *state, payload []byte) (msgp.Marshaler, error)
)

func init() {
	handle(OpLead, (*state).lead)
	handle(OpInit, (*state).initCluster)
	handle(OpVendor, (*state).putVendor)
	handle(OpTenant, (*state).createTenant)
	handle(OpTenantUp, (*state).setTenantStatus)
	handle(OpReserve, (*state).reserveLicenses)
	handle(OpVendorStatus, (*state).setVendorStatus)
}

// handle registers the handler of a command. It panics if the number is in use.
func handle[P, R any, PM fsm.Message[P], RM fsm.Result[R]](c Command[P, R], apply func(*state, PM) RM) {
	if commands[c.Op] != nil {
		panic(fmt.Sprintf("directory: command %d is handled twice", c.Op))
	}
	commandNames[c.Op] = reflect.TypeFor[P]().Name()
	commands[c.Op] = func(payload []byte) (change, error) {
		command := PM(new(P))
		if err := decode(payload, command); err != nil {
			return nil, err
		}
		return func(s *state) msgp.Marshaler {
			result := apply(s, command)
			s.review(result)
			return result
		}, nil
	}
}

// answer registers the handler of a query. It panics if the number is in use.
func answer[P, R any, PM fsm.Message[P], RM fsm.Message[R]](q Query[P, R], look func(*state, PM) RM) {
	if queries[q.Op] != nil {
		panic(fmt.Sprintf("directory: query %d is answered twice", q.Op))
	}
	queries[q.Op] = func(s *state, payload []byte) (msgp.Marshaler, error) {
		query := PM(new(P))
		if err := decode(payload, query); err != nil {
			return nil, err
		}
		return look(s, query), nil
	}
}

// inPart makes a handler of a method that sees only one part of the state.
func inPart[T, P, R any](part func(*state) *T, method func(*T, P) R) func(*state, P) R {
	return func(s *state, payload P) R { return method(part(s), payload) }
}

// decodeCommand decodes a command's header and payload.
func decodeCommand(command []byte) (change, fsm.Format, error) {
	h, _, payload, err := fsm.SplitHeader(command)
	if err == nil {
		err = h.Format.Check()
	}
	if err != nil {
		return nil, 0, err
	}
	known := commands[h.Op]
	if known == nil {
		return nil, 0, fmt.Errorf("op %d: unknown command", h.Op)
	}
	c, err := known(payload)
	if err != nil {
		return nil, 0, fmt.Errorf("op %d: %w", h.Op, err)
	}
	return c, h.Format, nil
}

// lead opens a leader's term; the directory does not record it.
func (s *state) lead(*Lead) *Ack { return &Ack{} }

// initCluster stores the first birth record that is applied.
func (s *state) initCluster(c *Init) *Ack {
	if s.cluster != nil {
		if s.cluster.ClusterID == c.ClusterID {
			return &Ack{}
		}
		return &Ack{Code: core.AlreadyExists, Detail: core.WhyClusterExists.Text(s.cluster.ClusterID)}
	}
	if c.ClusterID == "" {
		return &Ack{Code: core.InvalidField, Detail: core.WhyMissing.In("cluster_id")}
	}
	if len(c.Groups) == 0 {
		return &Ack{Code: core.InvalidField, Detail: core.WhyMissing.In("groups")}
	}
	for i, g := range c.Groups {
		if g.ID == 0 || (i > 0 && c.Groups[i-1].ID >= g.ID) {
			return &Ack{Code: core.InvalidField, Detail: core.WhyGroupsDisordered.In("groups")}
		}
	}
	s.cluster = c
	s.put([]byte{kindCluster}, c)
	return &Ack{}
}
