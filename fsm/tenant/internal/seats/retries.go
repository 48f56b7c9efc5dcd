package seats

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/plant"
)

// A checkout can arrive several times, from a client that retries or from a node that has lost its leader. All tries have the same
// intent, and together they get at most one lease.

// answerRetry answers a checkout if another of its tries has been decided, and reports whether it did.
func (e *Engine) answerRetry(r request) (answered bool, err error) {
	answered, err = e.replay(r)
	if answered || err != nil {
		return answered, err
	}
	if e.StaleAttempts.IsStale(r.key, r.Checkout) {
		e.result = license.LeaseResult{Code: core.OutcomeUnknown, Detail: core.WhyLaterTryRefused.Text()}
		return true, nil
	}
	return false, nil
}

// replay answers a repeated intent with its original reply, or refuses an intent reused with a
// different body. It reports whether e.result holds the reply.
func (e *Engine) replay(r request) (bool, error) {
	t, k, c := r.tenant, r.key, r.Checkout
	id, ok := e.Ledger.Intents.Find(k, c.Intent, e.Now)
	if !ok || plant.On(plant.NoDedup) {
		return false, nil
	}
	l, found, err := e.Ledger.findLease(t, id)
	if err != nil || !found {
		return false, err
	}
	record := &e.Ledger.record // findLease has filled it in; l is nil if the lease has ended
	if record.Key != k.Number || record.Intent != c.Intent || record.Extra.InJob().Part > 0 {
		return false, nil
	}
	if record.IntentByClient && record.BodyHash != c.BodyHash {
		lic := t.LicenseByNumber[record.License-1]
		e.refuseCheckout(r, lic, core.IdempotencyKeyReused, core.LayerNone, "")
		return true, nil
	}
	job := record.Extra.InJob()
	if job.Parts > 0 {
		if err = e.Leases.endIfBroken(t, id, job); err == nil {
			l, _, err = e.Ledger.findLease(t, id)
		}
	}
	refused := err == nil && l != nil && e.refusePastGrace(audit.ActionCheckout, l, &c.Caller)
	if err != nil || refused {
		return true, err
	}
	e.result = license.LeaseResult{Replayed: true, Lease: e.asGranted(t, l)}
	if job.Parts > 0 {
		err = e.replayJob(t, &c.Caller, job.Parts)
	}
	return true, err
}

// replayJob completes the repeated reply in e.result with the other leases of its job.
func (e *Engine) replayJob(t *Tenant, c *license.Caller, parts uint8) error {
	leases := []license.Lease{e.result.Lease}
	for i := uint64(1); i < uint64(parts); i++ {
		l, found, err := e.Ledger.findLease(t, uint64(leases[0].ID)+i)
		refused := l != nil && e.refusePastGrace(audit.ActionCheckout, l, c)
		if err != nil || refused {
			return err
		} else if found {
			leases = append(leases, e.asGranted(t, l))
		}
	}
	e.result = jobResult(leases)
	e.result.Replayed = true
	return nil
}

// asGranted returns the lease in e.Ledger.record as its checkout's reply showed it. l is nil if the lease has ended.
func (e *Engine) asGranted(t *Tenant, l *Lease) license.Lease {
	r := &e.Ledger.record
	if !e.Has(replayShowsEnd) {
		r.EndedMillis, r.End = 0, core.EndNone
	}
	if r.Extra == nil || !r.Extra.Borrowed {
		r.ExpiresMillis = firstExpiry(r.IssuedMillis, r.TTLMillis)
	}
	r.CommitSeats, r.OverageSeats = r.CommitSeats-r.TakenOver, r.OverageSeats+r.TakenOver
	shown := t.publicRecord(r)
	if l != nil {
		e.Decider.warnOfEnd(l, &shown)
	}
	return shown
}

// refuseEarlierTries prevents delayed earlier tries of a refused request from getting a seat.
func (e *Engine) refuseEarlierTries(r request) {
	e.StaleAttempts.RefuseEarlier(e.Store, r.key, r.Checkout, e.Now)
}
