package edge

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Refusals that happen before a key is known, or because of rate limits or overload, are not
// in any tenant's audit log: strangers could fill it. Instead, each node counts its own by
// minute, layer and address, and keeps the counts for RefusalMinutes. Those for rate limits
// and overload are also counted by tenant, which shows who causes the load.

// refusals holds these counts. Its zero value is empty.
type refusals struct {
	mu      sync.Mutex
	minutes [core.RefusalMinutes]refusalMinute // by Unix minute mod its length; mu
}

type refusalMinute struct {
	at      int64 // Unix minute
	count   map[refusalKey]int64
	tenants map[string]int // rows with a tenant, by address
}

type refusalKey struct {
	layer   core.Layer
	address string // otherAddresses once RefusalRows is reached
	// code and tenant are only set for rate limits and overload. The tenant is taken from the
	// Host, since an overloaded node does not check the key.
	code   core.Code
	tenant core.TenantID
}

// otherAddresses stands for the addresses that did not fit in a full minute.
const otherAddresses = "other"

// count counts a refusal at the given time.
func (r *refusals) count(key refusalKey, now time.Time) {
	minute := now.Unix() / 60
	r.mu.Lock()
	defer r.mu.Unlock()
	m := &r.minutes[minute%int64(len(r.minutes))]
	if m.at != minute {
		*m = refusalMinute{minute, make(map[refusalKey]int64), make(map[string]int)}
	}
	if _, known := m.count[key]; !known && m.tenants[key.address] >= core.RefusalTenants {
		key.tenant = "" // strangers can make up hosts, too
	}
	if _, known := m.count[key]; !known && len(m.count) >= core.RefusalRows {
		key.address = otherAddresses
		if _, known := m.count[key]; !known && len(m.count) >= 2*core.RefusalRows {
			key.tenant = ""
		}
	}
	if _, known := m.count[key]; !known && key.tenant != "" && key.address != otherAddresses {
		m.tenants[key.address]++
	}
	m.count[key]++
}

// RefusalRow is a row of the table.
type RefusalRow struct {
	Minute  *string       `json:"minute"`
	Layer   core.Layer    `json:"layer"`
	Address string        `json:"ip_address"`
	Code    core.Code     `json:"code,omitempty"`
	Tenant  core.TenantID `json:"tenant_id,omitempty"`
	Count   int64         `json:"count"`

	at int64
}

// rows returns the counts, latest minute first, and by descending count within it.
func (r *refusals) rows(now time.Time) []RefusalRow {
	rows := []RefusalRow{}
	oldest := now.Unix()/60 - core.RefusalMinutes
	r.mu.Lock()
	for i := range r.minutes {
		m := &r.minutes[i]
		if m.at <= oldest {
			continue
		}
		for key, count := range m.count {
			rows = append(rows, RefusalRow{Layer: key.layer, Address: key.address, Code: key.code, Tenant: key.tenant, Count: count, at: m.at})
		}
	}
	r.mu.Unlock()
	slices.SortFunc(rows, func(a, b RefusalRow) int {
		return cmp.Or(cmp.Compare(b.at, a.at), cmp.Compare(b.Count, a.Count), cmp.Compare(a.Layer, b.Layer), cmp.Compare(a.Address, b.Address),
			cmp.Compare(a.Code, b.Code), cmp.Compare(a.Tenant, b.Tenant))
	})
	for i := range rows {
		rows[i].Minute = wire.TimeText(rows[i].at * 60_000)
	}
	return rows
}

// CountRefusal counts a refusal by access control, rate limit or overload. For overload it
// compares the problem, not the code, which is also used when other queues are full.
func (c *Call) CountRefusal(p *problem.Problem) {
	c.server.metrics.refused(p.Layer)
	switch {
	case p.Code == core.RateLimited || p == problemOverloaded:
		c.server.refused.count(refusalKey{core.LayerRate, c.Address(), p.Code, c.Tenant}, time.Now())
	case p.Layer == core.LayerHost || p.Layer == core.LayerKey && p.Code == core.Unauthenticated:
		c.server.refused.count(refusalKey{layer: p.Layer, address: c.Address()}, time.Now())
	}
}

// Refusals returns what this node has refused in the last minutes, the latest first.
func (s *Server) Refusals() []RefusalRow { return s.refused.rows(time.Now()) }
