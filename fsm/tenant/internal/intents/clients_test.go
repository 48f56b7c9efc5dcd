package intents

import (
	"maps"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestClientIntentsAreAMapThatShrinks(t *testing.T) {
	var table clientIntents
	model, r := map[Key]uint64{}, rand.New(rand.NewPCG(1, 2))
	for range 400_000 {
		key, lease := Key{byte(r.Int()), 15: byte(r.Int())}, 1+r.Uint64N(2)
		if got := table.get(key); got != model[key] {
			t.Fatalf("%x has lease %d, want %d", key, got, model[key])
		}
		if r.IntN(3) == 0 {
			table.set(key, lease)
			model[key] = lease
		} else if table.drop(key, lease); model[key] == lease {
			delete(model, key)
		}
	}
	require.Equal(t, model, maps.Collect(table.all()))
	for key, lease := range model {
		table.drop(key, lease)
	}
	for i := range table {
		require.Equal(t, intentTable{cells: make([]Cell, 4)}, table[i])
	}
}
