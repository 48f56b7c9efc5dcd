package edge

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// maxUndecided bounds the counts of a node: strangers can make up hosts.
const maxUndecided = 4096

// undecided counts the refused checkouts that no tenant's machine has seen, such as those with an unknown key, for
// Today. Each node knows its own, for core.RefusalsFresh. The zero value is empty.
type undecided struct {
	mu    sync.Mutex
	runs  map[undecidedKey]license.RefusalRun // mu
	swept int64                               // Unix minute; mu
}

type undecidedKey struct {
	tenant core.TenantID
	code   core.Code
}

func stale(r *license.RefusalRun, now int64) bool {
	return now-r.LastMillis >= core.RefusalsFresh.Milliseconds()
}

func (u *undecided) count(key undecidedKey, now int64) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.runs == nil {
		u.runs = make(map[undecidedKey]license.RefusalRun)
	}
	if minute := now / time.Minute.Milliseconds(); minute != u.swept {
		u.swept = minute
		maps.DeleteFunc(u.runs, func(_ undecidedKey, r license.RefusalRun) bool { return stale(&r, now) })
	}
	if r, known := u.runs[key]; known || len(u.runs) < maxUndecided {
		u.runs[key] = license.RefusalRun{Code: key.code, Count: r.Count + 1, FirstMillis: cmp.Or(r.FirstMillis, now), LastMillis: now}
	}
}

// countUndecided counts a refusal if it is of a checkout, and no machine has counted it.
func (c *Call) countUndecided(code core.Code) {
	if c.Route == nil || c.Route.Name != "checkout" || c.Tenant == "" {
		return
	}
	switch code {
	case core.Unauthenticated, core.Overloaded, core.OutcomeUnknown, core.TicketExpired: // a machine gives these without counting them
	default:
		if len(c.HTTP.Response.Header.Peek(wire.HeaderApplied)) > 0 {
			return
		}
	}
	c.server.undecided.count(undecidedKey{c.Tenant, code}, time.Now().UnixMilli())
}

// Undecided returns the runs of the tenant's checkouts that this node has refused by itself.
func (c *Call) Undecided() (runs []license.RefusalRun) {
	u, now := &c.server.undecided, time.Now().UnixMilli()
	u.mu.Lock()
	defer u.mu.Unlock()
	for key, r := range u.runs {
		if key.tenant == c.Tenant && !stale(&r, now) {
			runs = append(runs, r)
		}
	}
	slices.SortFunc(runs, func(a, b license.RefusalRun) int { return cmp.Compare(a.Code, b.Code) })
	return runs
}
