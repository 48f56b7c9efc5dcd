package audit

import (
	"cmp"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Changes that an account's users and API keys make to licenses, customers and vendors are
// carried out by the directory, or in another tenant's group, but the account's audit log is
// kept here. So the account is told first who is about to do what, and afterwards what came of
// it. If a node is lost in between, the log neither misses an action nor claims one that
// didn't happen, and the directory never sees personal data or client addresses.

func init() {
	txn.Handle(&Part, license.OpLogAction, (*Txn).applyLogAction)
	txn.Handle(&Part, license.OpLogIntent, (*Txn).applyLogIntent)
	txn.Handle(&Part, license.OpDropIntent, (*Txn).applyDropIntent)
}

// noteMemory is how long an intent waits for its outcome.
const noteMemory = int64(time.Minute / time.Millisecond)

// applyLogIntent stores who is about to do what elsewhere. If the outcome is never reported,
// because a node was lost, the intent still ends up in the audit log (see ExpireIntents).
func (t *Txn) applyLogIntent(p *license.ExternalAction) (*license.Ack, error) {
	actor, code := t.Authorize(&p.By, core.ActViewLicenses)
	switch {
	case code != core.OK:
		return txn.Ack(code, ""), nil
	case p.ID == [16]byte{}:
		return txn.Ack(core.InvalidField, core.WhyMissing.In("id")), nil
	case t.intended(p.ID) >= 0:
		return txn.Ack(core.OK, ""), nil
	case len(t.Log.state.Intents) >= core.MaxIntended:
		return txn.Ack(core.Overloaded, core.WhyActionsWait.Text()), nil
	}
	if p.By.Platform && p.Operator != "" {
		actor = p.Operator
	}
	t.Log.state.Intents = append(t.Log.state.Intents, Intent{
		ID: p.ID, AtMillis: t.Now, Action: p.Action, LicenseID: p.LicenseID, ProductID: p.ProductID, Subject: p.Subject, Actor: actor, Address: p.By.Address,
	})
	t.IntentsChanged()
	return txn.Ack(core.OK, ""), nil
}

// intended returns the index of an intent, or -1 if it is unknown or has been dropped.
func (t *Txn) intended(id [16]byte) int {
	return slices.IndexFunc(t.Log.state.Intents, func(n Intent) bool { return n.ID == id })
}

// takeIntended removes an intent and returns it.
func (t *Txn) takeIntended(at int) Intent {
	n := t.Log.state.Intents[at]
	t.Log.state.Intents = slices.Delete(t.Log.state.Intents, at, at+1)
	t.IntentsChanged()
	return n
}

// applyLogAction records in the audit log what was done elsewhere. If the intent was logged
// before, the actor is known from it; otherwise the sender must identify one.
func (t *Txn) applyLogAction(p *license.ExternalAction) (*license.Ack, error) {
	if p.ID != [16]byte{} {
		if at := t.intended(p.ID); at >= 0 {
			n := t.takeIntended(at)
			n.LicenseID, n.ProductID, n.Subject = p.LicenseID, p.ProductID, p.Subject
			n.AtMillis = 0
			t.recordAction(&n, cmp.Or(string(p.Outcome), Success))
		}
		return txn.Ack(core.OK, ""), nil // if it is repeated, the record already exists
	}
	actor, code := t.Authorize(&p.By, core.ActViewLicenses)
	if code == core.OK {
		t.recordAction(&Intent{
			Action: p.Action, LicenseID: p.LicenseID, ProductID: p.ProductID, Subject: p.Subject, Actor: actor, Address: p.By.Address,
		}, Success)
	}
	return txn.Ack(code, ""), nil
}

// applyDropIntent drops the intent of an action that was refused, so had no effect.
func (t *Txn) applyDropIntent(p *license.DropIntent) (*license.Ack, error) {
	if at := t.intended(p.ID); at >= 0 {
		t.takeIntended(at)
	}
	return txn.Ack(core.OK, ""), nil
}

// recordAction writes an intent to the audit log, with its own time if it has one.
func (t *Txn) recordAction(n *Intent, result string) {
	t.Audit(&license.Audit{
		AtMillis: n.AtMillis, Action: n.Action, Result: result, LicenseID: n.LicenseID, ProductID: n.ProductID, User: n.Subject, Actor: n.Actor, Address: n.Address,
	})
}

// IntentDue returns when the oldest intent has to be written to the log, if there is one.
func (l *Log) IntentDue() (at int64, some bool) {
	if len(l.state.Intents) == 0 {
		return 0, false
	}
	return l.state.Intents[0].AtMillis + noteMemory, true
}

// ExpireIntents writes intents whose outcome was never reported to the log, with the time at which they
// were logged.
func (t *Txn) ExpireIntents() {
	for at, some := t.Log.IntentDue(); some && at <= t.Now; at, some = t.Log.IntentDue() {
		n := t.takeIntended(0)
		t.recordAction(&n, string(core.OutcomeUnknown))
	}
}
