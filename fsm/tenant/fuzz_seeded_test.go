package tenant_test

import (
	"reflect"
	"slices"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/assert"
	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/machinefuzz"
)

// TestSeededFuzz fuzzes the machine along the log of each session, and along a random one.
func TestSeededFuzz(t *testing.T) {
	seed, payloads := machinefuzz.Seed(t), map[fsm.Op]reflect.Type{}
	for _, s := range samples() {
		payloads[s.op] = reflect.TypeOf(s.body).Elem()
	}
	target := machinefuzz.Target{
		Open: func(t *testing.T) machinefuzz.Machine { return openMachine(t, vfs.NewMem(), "data", smallStore()) },
		Decodes: func(command []byte) bool {
			h, _, payload, _ := fsm.SplitHeader(command)
			rest, err := reflect.New(payloads[h.Op]).Interface().(msgp.Unmarshaler).UnmarshalMsg(payload)
			return err == nil && len(rest) == 0
		},
		Commands: encodeSamples(samples()), Queries: encodeSamples(querySamples()),
	}
	target.Queries = append(target.Queries, encode(license.QueryHash.Op, "", 0, nil), encode(license.QueryOutboxState.Op, "", 0, nil),
		encode(license.QueryRetention.Op, "acme", 1, nil), encode(license.QueryPrivacy.Op, "acme", 1, nil))
	for op := range fsm.Op(255) {
		command, query := tenant.Knows(op)
		assert.Equal(t, command, payloads[op] != nil, "a sample of command %d", op)
		assert.Equal(t, query, slices.ContainsFunc(target.Queries, func(q []byte) bool { return q[0] == byte(op) }), "a sample of query %d", op)
	}
	fuzz := func(t *testing.T, log []entry, rounds int) {
		var entries []machinefuzz.Entry
		for _, e := range log {
			entries = append(entries, machinefuzz.Entry{StampMillis: e.stamp, Commands: e.commands})
		}
		for round := range uint64(runs(rounds)) {
			target.Run(t, seed<<8+round, entries, 250)
		}
	}
	datadriven.Walk(t, "testdata/sessions", func(t *testing.T, path string) {
		s := newSession(t)
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			s.r.t, s.steps = t, s.steps+1
			s.run(d)
			return d.Expected // TestSessions checks it
		})
		fuzz(t, s.r.log, 10)
	})
	t.Run("random", func(t *testing.T) { fuzz(t, randomLog(t, seed, 200), 20) })
	t.Run("jobs", func(t *testing.T) { fuzz(t, randomLog(t, 12*seed+weighedSeed, 200), 20) })
}

func encodeSamples(all []sample) (messages [][]byte) {
	for _, s := range all {
		if s.ofTenant {
			messages = append(messages, encode(s.op, "acme", 1, s.body))
		} else {
			messages = append(messages, encode(s.op, "", 0, s.body))
		}
	}
	return messages
}
