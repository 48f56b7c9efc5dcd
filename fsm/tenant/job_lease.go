package tenant

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A request about any lease of a job is about all of them. If one has ended by itself, the next request ends the others.

// job returns the place of a lease in its job; zero: it is in none.
func (x *leaseExtra) job() membership {
	if x == nil {
		return membership{}
	}
	return x.Job
}

// others returns the live leases of a job, other than the one with an id and a place, and the id of one that has ended; 0: none has.
func (t *tenant) others(id uint64, in membership) (live []*lease, ended uint64) {
	for i := range uint64(in.Parts) {
		if other := id - uint64(in.Part) + i; other == id {
			continue
		} else if l := t.leases.get(other); l != nil {
			live = append(live, l)
		} else {
			ended = other
		}
	}
	return live, ended
}

// endIfBroken ends the live leases of a job of which one has ended, in the same way. The lease with the id may be either.
func (m *Machine) endIfBroken(t *tenant, id uint64, in membership) error {
	live, ended := t.others(id, in)
	if l := t.leases.get(id); l == nil {
		ended = id
	} else {
		live = append(live, l)
	}
	if ended == 0 || len(live) == 0 {
		return nil
	}
	found, err := m.findEnded(t, ended)
	expired, reclaimed := found && m.record.End == core.EndExpired, found && m.record.Extra != nil && m.record.Extra.Reclaimed
	for _, l := range live {
		switch {
		case err != nil:
		case expired:
			err = m.expire(l, nil)
		case reclaimed:
			m.reclaimLease(l)
		default:
			m.release(l, audit.ActorPlatform)
		}
	}
	return err
}

// extendJob answers the heartbeat of a lease that is in a job.
func (m *Machine) extendJob(l *lease, h *license.Heartbeat) (*license.LeaseResult, error) {
	t := l.pool.tenant
	others, _ := t.others(l.id, l.extra.Job)
	for _, other := range others {
		m.catchUp(other.supply)
	}
	if err := m.endIfBroken(t, l.id, l.extra.Job); err != nil {
		return nil, err
	} else if l.ended {
		return m.applyHeartbeat(t, h)
	}
	job := append([]*lease{l}, others...)
	for _, one := range job {
		if !m.mayExtend(audit.ActionHeartbeat, one, &h.Caller) {
			return &m.result, nil
		}
	}
	shown := make([]license.Lease, len(job))
	for i, one := range job {
		m.extend(one, h.Idle)
		shown[i] = m.state.public(one)
	}
	m.result = jobResult(shown)
	return &m.result, nil
}

// replayJob completes the repeated reply in m.result with the other leases of its job.
func (m *Machine) replayJob(t *tenant, c *license.Caller, parts uint8) error {
	leases := []license.Lease{m.result.Lease}
	for i := uint64(1); i < uint64(parts); i++ {
		l, found, err := m.findLease(t, uint64(leases[0].ID)+i)
		if err != nil || found && l != nil && m.refusePastGrace(audit.ActionCheckout, l, c) {
			return err
		} else if found {
			leases = append(leases, m.asGranted(t, l))
		}
	}
	m.result = jobResult(leases)
	m.result.Replayed = true
	return nil
}
