package tenant

import (
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Once refused, a revision stays refused, whatever has changed since: the directory rolls back
// the license when it learns of the refusal, and two nodes may be sending the same revision.
// If only one of them were refused, the other would have created a license that the directory
// doesn't know.

// rejectionMemory is how long a refusal is remembered, in ms.
const rejectionMemory = int64(core.RefusedRevisionMemory / time.Millisecond)

// rejectedRevision is the latest refused revision of a license.
type rejectedRevision struct {
	rejectedRecord
	number uint64
}

// rejection returns the earlier refusal of a revision, or nil. If the license doesn't exist
// here, earlier revisions are refused as well: the directory may already have dropped the
// license.
func (m *Machine) rejection(t *tenant, l *license.License, known *supply.License) *rejectedRevision {
	at := t.findRejected(l.ID)
	if at < 0 {
		return nil
	}
	r := t.rejected[at]
	if m.state.Now-r.AtMillis >= rejectionMemory {
		return nil
	}
	if l.Revision == r.Revision || known == nil && l.Revision < r.Revision {
		return r
	}
	return nil
}

func (t *tenant) findRejected(id core.LicenseID) int {
	return slices.IndexFunc(t.rejected, func(r *rejectedRevision) bool { return r.LicenseID == id })
}

// keepRejection stores m.ack as the reply to a revision, and removes refusals that are too old
// or too many.
func (m *Machine) keepRejection(t *tenant, l *license.License, told bool) {
	if m.store.Format() == fsm.FirstFormat {
		m.ack.Detail = firstWords(l, m.ack.Detail)
	}
	if at := t.findRejected(l.ID); at >= 0 {
		m.removeRejected(t, at)
	}
	for len(t.rejected) >= core.MaxRefusedRevisions || len(t.rejected) > 0 && m.state.Now-t.rejected[0].AtMillis >= rejectionMemory {
		m.removeRejected(t, 0)
	}
	r := &rejectedRevision{rejectedRecord{LicenseID: l.ID, Revision: l.Revision, AtMillis: m.state.Now, Ack: m.ack, Told: told}, t.nextRejected()}
	t.rejected = append(t.rejected, r)
	m.put(layout.Key48(nil, layout.PrefixRejected, t.Number, r.number), &r.rejectedRecord)
}

func (t *tenant) nextRejected() uint64 {
	if n := len(t.rejected); n > 0 {
		return t.rejected[n-1].number + 1
	}
	return 1
}

func (m *Machine) removeRejected(t *tenant, at int) {
	m.store.Delete(layout.Key48(nil, layout.PrefixRejected, t.Number, t.rejected[at].number))
	t.rejected = slices.Delete(t.rejected, at, at+1)
}

func (l *loader) rejected(key, value []byte) error {
	t, _, err := l.keyNumbers(key, 13)
	if err != nil {
		return err
	}
	r := &rejectedRevision{number: binary.BigEndian.Uint64(key[5:])}
	if err := txn.Decode(&r.rejectedRecord, value); err != nil {
		return err
	}
	if r.number < t.nextRejected() {
		return fmt.Errorf("refusal %d makes no sense", r.number)
	}
	t.rejected = append(t.rejected, r)
	return nil
}
