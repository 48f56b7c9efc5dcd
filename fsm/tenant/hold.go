package tenant

import (
	"cmp"
	"maps"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/intents"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
)

// hold is a claim on seats that is no lease yet:
//
//   - a ticket that waits, in the queues of all its pools;
//   - a ticket to which seats of one pool are offered;
//   - seats that linger for the user who had them.
//
// The seats of the last two are set aside: they are not in use, and nobody else can have them.
type hold struct {
	holdRecord
	number  uint64
	tenant  *tenant
	asker   *rules.Requester
	tracked bool
}

// ticketKey identifies a ticket.
type ticketKey struct {
	key    *keys.Key
	intent intents.Key
}

func (h *hold) isTicket() bool { return h.Count > 0 }
func (h *hold) waits() bool    { return h.License == 0 }

// seats returns those that a ticket wants, or that linger.
func (h *hold) seats() int64 { return max(h.Count, h.Commit+h.Overage) }

// seatsIn returns how many seats of a pool a ticket wants.
func (h *hold) seatsIn(p *pool) int64 { return p.seatsOf(h.asker, h.Count) }

// pool returns that of one of the tenant's licenses.
func (h *hold) pool(number uint32) *pool { return h.tenant.supply(number).pool }

func (h *hold) want() *want {
	return &want{Requester: h.asker, count: h.Count, overage: h.AllowOverage && !h.tenant.settings.DenyWaiting, ticket: h}
}

func (s *seatTables) sortedHolds() []*hold {
	return slices.SortedFunc(maps.Values(s.holds), byNumber)
}

func byNumber(a, b *hold) int { return cmp.Compare(a.number, b.number) }

// tally says what the seats of an untracked hold count for.
func (h *hold) tally(p *pool, f *rules.Match) {
	h.Tallies, h.Generation = p.seating.talliesFor(f, h.Commit, h.Overage), p.Generation
}

// auditHold records what has happened to a hold.
func (m *Machine) auditHold(action string, h *hold) {
	m.describeHold(action, h)
	m.recordAudit(h.tenant)
}

// describeHold initializes m.entry from a hold.
func (m *Machine) describeHold(action string, h *hold) {
	var lic *supply
	if h.waits() {
		p := h.pool(h.Licenses[0])
		lic = p.leadFor(p.versionFor(h.asker))
	} else {
		lic = h.tenant.supply(h.License)
	}
	m.entry = license.Audit{
		Action: action, Result: audit.Success, KeyID: h.asker.Key.ID, LicenseID: lic.ID, ProductID: lic.ProductID,
		User: h.User, Hostname: h.Hostname, Count: h.seats(), OverageCount: h.Overage, Version: h.Version,
	}
	if w, _, _ := lic.pool.weigh(h.asker); w != nil && h.isTicket() {
		m.entry.ProductID, m.entry.Count, m.entry.Units = w.ProductID, h.Count, h.Count*w.Units
	}
}
