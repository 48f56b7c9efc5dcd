package alerts

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	txn.Handle(&Part, license.OpDecideFingerprint, (*Txn).applyDecideFingerprint)
}

// Actions in audit records about fingerprints.
const (
	actionFingerprintAllow = "fingerprint.allow"
	actionFingerprintBlock = "fingerprint.block"
)

var fingerprintMemory = core.FingerprintMemory.Milliseconds()

// fingerprintTable holds the application fingerprints that a tenant's programs have used. They are
// learned from the audit log (review.go), so a checkout only looks them up.
type fingerprintTable struct {
	byName  map[string]*license.Fingerprint // see fingerprintName; nil: none yet
	order   []*license.Fingerprint          // by id
	blocked int
	waiting int
}

// fingerprintName is under which name a checkout's fingerprint is known: the fingerprint itself, or,
// without one, the key and the product. No client can send the latter, as headers have no control
// characters.
func fingerprintName(text string, key core.KeyID, product core.ProductID) string {
	if text != "" {
		return text
	}
	return "\x00" + string(key) + "\x00" + string(product)
}

func nameOf(f *license.Fingerprint) string {
	if f.Text != "" {
		return f.Text
	}
	return fingerprintName("", f.Uses[0].KeyID, f.Uses[0].ProductID)
}

// admit adds a fingerprint, whose id must be the highest.
func (p *fingerprintTable) admit(f *license.Fingerprint) {
	if p.byName == nil {
		p.byName = make(map[string]*license.Fingerprint)
	}
	p.byName[nameOf(f)] = f
	p.order = append(p.order, f)
	p.count(f, 1)
}

func (p *fingerprintTable) count(f *license.Fingerprint, by int) {
	switch f.Status {
	case core.StatusBlocked:
		p.blocked += by
	case core.StatusWaiting:
		p.waiting += by
	case core.StatusAllowed:
	}
}

func (p *fingerprintTable) next() core.FingerprintID {
	if n := len(p.order); n > 0 {
		return p.order[n-1].ID + 1
	}
	return 1
}

func (p *fingerprintTable) find(id core.FingerprintID) *license.Fingerprint {
	at, found := slices.BinarySearchFunc(p.order, id, func(f *license.Fingerprint, id core.FingerprintID) int { return cmp.Compare(f.ID, id) })
	if !found {
		return nil
	}
	return p.order[at]
}

// BlocksAny reports whether any fingerprint is blocked.
func (s *State) BlocksAny() bool { return s.fingerprints.blocked > 0 }

// FingerprintStatus returns the status of a checkout's fingerprint; empty: it is unknown.
func (s *State) FingerprintStatus(text string, key core.KeyID, product core.ProductID) core.FingerprintStatus {
	if f := s.fingerprints.byName[fingerprintName(text, key, product)]; f != nil {
		return f.Status
	}
	return ""
}

// isNews reports whether a use of a fingerprint adds anything to what is known.
func (t Tenant) isNews(s *license.SeenFingerprint) bool {
	f := t.fingerprints.byName[fingerprintName(s.Fingerprint, s.KeyID, s.ProductID)]
	if f == nil {
		return true
	}
	at := useOf(f, s)
	return at < 0 || s.AtMillis >= f.Uses[at].SeenMillis+calendar.Day || s.Binary != "" && s.Binary != f.Binary || t.learns(f, s)
}

// learnsFingerprints reports whether the tenant allows whatever fingerprint is used.
func (t Tenant) learnsFingerprints() bool {
	return t.Rules().Fingerprints == "" || t.Rules().Fingerprints == core.FingerprintsLearn
}

// learns reports whether a use makes a waiting fingerprint an allowed one.
func (t Tenant) learns(f *license.Fingerprint, s *license.SeenFingerprint) bool {
	return f.Status == core.StatusWaiting && t.learnedStatus(s) == core.StatusAllowed
}

func (t Tenant) learnedStatus(s *license.SeenFingerprint) core.FingerprintStatus {
	if s.Fingerprint != "" && !s.Refused && (t.learnsFingerprints() || t.Release(s.ProductID, s.Binary) != "") {
		return core.StatusAllowed
	}
	return core.StatusWaiting
}

// reviewFingerprints adds to a review what the records say about fingerprints that isn't known yet.
func (t Tenant) reviewFingerprints(log *license.ReviewedLog, records []license.Audit) {
	type use struct {
		name    string
		key     core.KeyID
		product core.ProductID
		refused bool
	}
	seen := make(map[use]bool)
	for _, s := range log.Fingerprints {
		seen[use{s.Fingerprint, s.KeyID, s.ProductID, s.Refused}] = true
	}
	var last license.SeenFingerprint
	for i := range records {
		a := &records[i]
		refused := a.Result == string(core.FingerprintBlocked)
		if a.Action != audit.ActionCheckout || a.Result != audit.Success && !refused || a.Fingerprint == "" && t.learnsFingerprints() {
			continue
		}
		s := license.SeenFingerprint{
			Fingerprint: a.Fingerprint, Binary: a.Binary, KeyID: a.KeyID, ProductID: a.ProductID, Hostname: a.Hostname, AtMillis: a.AtMillis, Refused: refused,
		}
		if u := (use{a.Fingerprint, a.KeyID, a.ProductID, refused}); s != last && !seen[u] && t.isNews(&s) {
			seen[u] = true
			log.Fingerprints = append(log.Fingerprints, s)
		}
		last = s
	}
}

func useOf(f *license.Fingerprint, s *license.SeenFingerprint) int {
	return slices.IndexFunc(f.Uses, func(u license.FingerprintUse) bool { return u.KeyID == s.KeyID && u.ProductID == s.ProductID })
}

// learnFingerprint records the use of a fingerprint.
func (t *Txn) learnFingerprint(s *license.SeenFingerprint) {
	p := &t.fingerprints
	f := p.byName[fingerprintName(s.Fingerprint, s.KeyID, s.ProductID)]
	use := license.FingerprintUse{KeyID: s.KeyID, ProductID: s.ProductID, FirstMillis: s.AtMillis, SeenMillis: s.AtMillis}
	if f == nil {
		if !t.makeFingerprintRoom() {
			return
		}
		f = &license.Fingerprint{ID: max(p.next(), core.FingerprintID(t.Era+1)), Text: s.Fingerprint, Status: t.learnedStatus(s), FirstMillis: s.AtMillis, Uses: []license.FingerprintUse{use}}
		p.admit(f)
	} else if at := useOf(f, s); at >= 0 {
		f.Uses[at].SeenMillis = max(f.Uses[at].SeenMillis, s.AtMillis)
	} else {
		f.Uses = append(f.Uses[max(0, len(f.Uses)-core.MaxFingerprintUses+1):], use)
	}
	if t.learns(f, s) {
		t.setFingerprintStatus(f, core.StatusAllowed)
	}
	if s.Binary != "" {
		f.Binary = s.Binary
	}
	f.SeenMillis, f.Hostname = max(f.SeenMillis, s.AtMillis), s.Hostname
	t.storeFingerprint(f)
}

func (t *Txn) setFingerprintStatus(f *license.Fingerprint, status core.FingerprintStatus) {
	t.fingerprints.count(f, -1)
	f.Status = status
	t.fingerprints.count(f, 1)
}

func (t *Txn) storeFingerprint(f *license.Fingerprint) {
	t.Put(layout.Key48(nil, layout.PrefixFingerprint, t.Number, uint64(f.ID)), f)
}

// makeFingerprintRoom reports whether there is room for one more fingerprint, and forgets others if
// need be: a tenth of those that wait, or once a day all that haven't been used for long.
func (t *Txn) makeFingerprintRoom() bool {
	p, now := &t.fingerprints, t.Now
	if p.waiting >= core.MaxFingerprintsWaiting {
		excess := core.MaxFingerprintsWaiting / 10
		t.forgetFingerprints(func(f *license.Fingerprint) bool {
			if f.Status != core.StatusWaiting || excess == 0 {
				return false
			}
			excess--
			return true
		})
	}
	if len(p.order) >= core.MaxFingerprints && now >= t.reviewed.ForgotMillis+calendar.Day {
		t.reviewed.ForgotMillis = now
		t.forgetFingerprints(func(f *license.Fingerprint) bool { return f.DecidedBy == "" && now >= f.SeenMillis+fingerprintMemory })
	}
	return len(p.order) < core.MaxFingerprints
}

// forgetFingerprints forgets the fingerprints for which drop returns true, except for the latest:
// its number is the last one that was assigned.
func (t *Txn) forgetFingerprints(drop func(*license.Fingerprint) bool) {
	p := &t.fingerprints
	latest := p.next() - 1
	p.order = slices.DeleteFunc(p.order, func(f *license.Fingerprint) bool {
		if f.ID == latest || !drop(f) {
			return false
		}
		p.count(f, -1)
		delete(p.byName, nameOf(f))
		t.Store.Delete(layout.Key48(nil, layout.PrefixFingerprint, t.Number, uint64(f.ID)))
		return true
	})
}

// applyDecideFingerprint allows or blocks a fingerprint.
func (t *Txn) applyDecideFingerprint(p *license.DecideFingerprint) (*license.FingerprintResult, error) {
	actor, code := t.Authorize(&p.By, core.ActManageFingerprints)
	f := t.fingerprints.find(p.ID)
	action := actionFingerprintAllow
	switch {
	case code != core.OK:
		return &license.FingerprintResult{Code: code}, nil
	case f == nil:
		return &license.FingerprintResult{Code: core.NotFound, Detail: core.WhyFingerprintMissing.Text()}, nil
	case p.Status == core.StatusBlocked:
		action = actionFingerprintBlock
	case p.Status != core.StatusAllowed:
		return &license.FingerprintResult{Code: core.InvalidField, Detail: core.WhyUnknown.In("status")}, nil
	}
	if p.SetName {
		f.Name = p.Name
	}
	t.setFingerprintStatus(f, p.Status)
	f.DecidedBy, f.DecidedMillis = actor, t.Now
	t.Audit(&license.Audit{Action: action, Result: audit.Success, Fingerprint: f.Text, Hostname: f.Hostname, Actor: actor, Address: p.By.Address})
	t.storeFingerprint(f)
	return &license.FingerprintResult{Fingerprint: t.shownFingerprint(f)}, nil
}

// shownFingerprint returns a copy of the fingerprint with its release.
func (t Tenant) shownFingerprint(f *license.Fingerprint) license.FingerprintState {
	shown := license.FingerprintState{Fingerprint: *f}
	shown.Fingerprint.Uses = slices.Clone(f.Uses)
	for _, u := range f.Uses {
		if shown.Release == "" && f.Text != "" {
			shown.Release = t.Release(u.ProductID, f.Binary)
		}
	}
	return shown
}

// LoadFingerprint loads a record of layout.PrefixFingerprint.
func (v View) LoadFingerprint(key, value []byte) error {
	f := &license.Fingerprint{}
	if err := txn.Decode(f, value); err != nil {
		return err
	}
	if uint64(f.ID) != binary.BigEndian.Uint64(key[5:]) || f.ID < v.fingerprints.next() || len(f.Uses) == 0 {
		return fmt.Errorf("fingerprint %d makes no sense", f.ID)
	}
	v.fingerprints.admit(f)
	return nil
}

// fingerprintsPerLook is how many fingerprints a query looks at each time it holds the lock.
const fingerprintsPerLook = 4096

func init() { txn.Answer(&Part, license.QueryFingerprints, queryFingerprints) }

// queryFingerprints answers QueryFingerprints. The cursor is the last id seen.
func queryFingerprints(read txn.Reader[View], ask *license.ListFingerprints) (*license.FingerprintPage, error) {
	page := &license.FingerprintPage{}
	before, ok := txn.ParseCursor(ask.Cursor)
	if !ok {
		page.Code = core.InvalidField
		return page, nil
	}
	for more := true; more; {
		code, err := read(func(v View) error {
			p := &v.fingerprints
			at := len(p.order)
			if before > 0 {
				at, _ = slices.BinarySearchFunc(p.order, before, func(f *license.Fingerprint, id uint64) int { return cmp.Compare(uint64(f.ID), id) })
			}
			least := max(0, at-fingerprintsPerLook)
			for at--; at >= least; at-- {
				f := p.order[at]
				if !ask.Wants(f) {
					continue
				}
				if len(page.Items) == txn.PageSize(ask.Limit) {
					page.Next, more = fmt.Sprint(uint64(page.Items[len(page.Items)-1].Fingerprint.ID)), false
					return nil
				}
				page.Items = append(page.Items, v.shownFingerprint(f))
			}
			if more = least > 0; more {
				before = uint64(p.order[least].ID)
			}
			return nil
		})
		if err != nil || code != core.OK {
			return &license.FingerprintPage{Code: code}, err
		}
	}
	return page, nil
}
