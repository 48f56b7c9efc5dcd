//go:build !race

package budget

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/vmihailenco/msgpack/v5"
)

// cost is that of one operation.
type cost struct {
	edgeAllocs    int // from the socket to the proposal, and back
	machineAllocs int // in Admit and Apply
	logBytes      int // of its command in the Raft log
	storedBytes   int // of the keys and values that it adds or changes in Pebble, before encryption and compression
	reviewAllocs  int // in the review of its whole request
}

// budgets are exact, so that what one change saves isn't spent unnoticed by the next.
var budgets = map[string]cost{
	"checkout":  {3, 5, 138, 193, 0},
	"heartbeat": {1, 2, 67, 91, 0},
	"return":    {1, 2, 67, 184, 0},

	"batch/checkout":  {2, 3, 138, 191, 0},
	"batch/heartbeat": {0, 0, 68, 92, 0},
	"batch/return":    {0, 0, 68, 184, 0},

	"packed/checkout":  {2, 3, 146, 199, 0},
	"packed/heartbeat": {0, 0, 68, 100, 0},
	"packed/return":    {0, 0, 68, 192, 0},

	"company/checkout":  {3, 33, 138, 257, 61},
	"company/heartbeat": {1, 2, 67, 154, 19},
	"company/return":    {1, 5, 67, 247, 55},

	"company/signed/checkout":  {2, 30, 146, 261, 67},
	"company/signed/heartbeat": {0, 0, 68, 163, 19},
	"company/signed/return":    {0, 3, 68, 255, 61},
}

// form is how requests are made, and of which tenant.
type form struct {
	size           int
	packed, signed bool
	company        bool // see becomeCompany
}

var forms = map[string]form{
	"":                {size: 1},
	"batch/":          {size: 100},
	"packed/":         {size: 100, packed: true},
	"company/":        {size: 1, company: true},
	"company/signed/": {size: 100, packed: true, signed: true, company: true},
}

const requests = 101

func TestBudgets(t *testing.T) {
	for prefix, form := range forms {
		r := newRig(t, form)
		for _, op := range []string{"checkout", "heartbeat", "return"} {
			if got, want := r.measure(op), budgets[prefix+op]; got != want {
				t.Errorf("%s costs %+v, and its budget is %+v.\n"+
					"If it costs less, lower the budget. If it costs more, keep the new work off plain operations, or raise\n"+
					"the budget and say why in the commit. CONTRIBUTING.md shows how to find an allocation.", prefix+op, got, want)
			}
		}
	}
}

// measure sends requests. It takes the median of their allocations, which leaves
// out what happens now and then: a table grows, or a pool is refilled after a garbage collection.
// Of reviews it takes the fewest: on a slow machine, most of them renew the context that proposals share for 50 ms.
func (r *rig) measure(op string) cost {
	before, size := r.records(), r.size
	r.Now = r.Now.Add(pause)
	r.logBytes.Store(0)
	var edge, machine, review []int
	for n := range requests {
		all, applying := r.post(r.request(op, n*size+1))
		edge, machine, review = append(edge, all-applying), append(machine, applying), append(review, r.review())
	}
	stored := 0
	for key, value := range r.records() {
		if before[key] != value {
			stored += len(key) + len(strings.TrimPrefix(value, before[key])) // a list only grows
		}
	}
	slices.Sort(edge)
	slices.Sort(machine)
	r.t.Logf("%d × %s: %d allocations at the edge, %d in the machine", size, op, edge[requests/2], machine[requests/2])
	operations := requests * size
	return cost{edge[requests/2] / size, machine[requests/2] / size, int(r.logBytes.Load()) / operations, stored / operations, slices.Min(review)}
}

// request returns the route and body of an operation on leases, which a tenant numbers from 1.
func (r *rig) request(op string, first int) (route string, body []byte) {
	type object = map[string]any
	var items []object
	for n := first; n < first+r.size; n++ {
		item := object{"op": op, "lease_id": fmt.Sprint("lease-", n)}
		if op == "checkout" {
			if item = (object{"op": op, "product_id": "cad", "user": fmt.Sprintf("user-%02d@example.com", n%50)}); r.packed {
				item["idempotency_key"] = fmt.Sprint("key-", n) // as the Go client sends one
			}
		}
		items = append(items, item)
	}
	route, whole, marshal := "batch", object{"operations": items}, json.Marshal
	if r.size == 1 {
		route, whole = op, items[0]
		delete(whole, "op")
	}
	if r.packed {
		marshal = msgpack.Marshal
	}
	if r.signed {
		whole["nonce"] = fmt.Sprint("nonce-", first)
	}
	body, err := marshal(whole)
	require.NoError(r.t, err)
	return route, body
}
