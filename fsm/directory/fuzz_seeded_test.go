package directory

import (
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/assert"
	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/machinefuzz"
)

// TestSeededFuzz fuzzes the machine along generated logs.
func TestSeededFuzz(t *testing.T) {
	seed := machinefuzz.Seed(t)
	target := machinefuzz.Target{
		Open: func(t *testing.T) machinefuzz.Machine { return open(t, vfs.NewMem(), "d", byHand) },
		Decodes: func(command []byte) bool {
			_, _, err := decodeCommand(command)
			return err == nil
		},
		Commands: commandSamples(), Queries: querySamples(t),
	}
	sampled := map[byte]bool{}
	for _, c := range target.Commands {
		sampled[c[0]] = true
	}
	for op, name := range commandNames {
		assert.True(t, name == "" || sampled[byte(op)], "commandSamples lacks %s", name)
	}
	rounds := uint64(30)
	if testing.Short() {
		rounds = 6
	}
	for round := range rounds {
		t.Run(strconv.FormatUint(round, 10), func(t *testing.T) {
			seed := seed<<8 + round
			for _, log := range [][]entry{variedLog(t, seed, 200), livelyLog(t, seed, 200), randomLog(rand.New(rand.NewPCG(seed, 1)), 100)} {
				var entries []machinefuzz.Entry
				for _, e := range log {
					entries = append(entries, machinefuzz.Entry{StampMillis: e.stamp, Commands: e.commands})
				}
				target.Run(t, seed, entries, 1500)
			}
		})
	}
}

// querySamples pairs each query with the payloads that it decodes.
func querySamples(t *testing.T) (all [][]byte) {
	payloads := []msgp.Marshaler{
		new(fsm.Nothing), &List{Limit: 2}, &GetTenant{ID: "mercedes"}, &GetVendor{ID: "vector-de"}, &GetLicense{}, &FindToken{},
		&ListLicenses{VendorID: "vector-de", Limit: 2}, &ListCustomers{VendorID: "vector-de", Limit: 2},
		&ListLinks{}, &ListUnsettled{}, &ListVendorEvents{Limit: 2}, &ListCertFiles{}, &ListRenewals{UntilMillis: 1 << 50},
		&GetDomain{Domain: "mercedes.com"}, &GetVacancy{ID: "mercedes", VendorID: "vector-de"},
	}
	for _, sample := range licenseSamples() {
		if _, ok := sample.body.(*GenerateLicense); ok {
			payloads = append(payloads, sample.body)
		}
	}
	for op, answer := range queries {
		if answer == nil {
			continue
		}
		before := len(all)
		for _, payload := range payloads {
			if _, err := answer(newState(discard{}), encoded(payload)); err == nil {
				all = append(all, command(fsm.Op(op), payload))
			}
		}
		assert.Greater(t, len(all), before, "no payload fits query %d", op)
	}
	return all
}
