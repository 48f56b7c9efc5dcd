package tenant

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() { handleGroup(license.OpSkipIDs, (*Machine).applySkipIDs) }

// Restores of format 2 left this gap; restore.go has those of today.

// idGap is more than a tenant gives between a backup and a disaster. After the first gap its leases are
// lease-2000000001 and so on.
const idGap = 1_000_000_000

// afterGap returns the last id before the first one to be given, which is at least idGap later.
func afterGap(last uint64) uint64 { return (last/idGap + 2) * idGap }

func (m *Machine) applySkipIDs(*license.SkipIDs) (*license.Ack, error) {
	s := m.state
	s.outbox.Sequence = afterGap(s.outbox.Sequence)
	for _, t := range s.byNumber {
		switch {
		case t.place == placeArrived:
			r, err := m.arrivedRecord(t)
			if err != nil {
				return nil, err
			}
			r.LeaseSequence, r.OverageSequence = afterGap(r.LeaseSequence), afterGap(r.OverageSequence)
			m.put(arrivingKey(t.Number, 0), r)
		case t.place == placeFenced, t.place == placeHere && !t.removed:
			t.LeaseSequence, t.OverageSequence = afterGap(t.LeaseSequence), afterGap(t.OverageSequence)
			s.touchTenant(t)
		}
	}
	return m.acked(core.OK, ""), nil
}
