package tenant

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	handle(license.OpDecideFingerprint, (*Machine).applyDecideFingerprint)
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

// guardsFingerprints reports whether the fingerprint of a checkout matters at all.
func (t *tenant) guardsFingerprints() bool {
	return t.fingerprints.blocked > 0 || t.rules.Fingerprints == core.FingerprintsEnforce
}

// refusesFingerprint reports whether the fingerprint of a checkout is refused: a blocked one always,
// and one that isn't allowed if the tenant enforces that. The program of a registered release counts
// as allowed.
func (s *state) refusesFingerprint(t *tenant, k *key, c *license.Checkout) bool {
	f := t.fingerprints.byName[fingerprintName(c.Caller.Fingerprint, k.ID, c.ProductID)]
	switch {
	case f != nil && f.Status == core.StatusBlocked:
		return true
	case t.rules.Fingerprints != core.FingerprintsEnforce, f != nil && f.Status == core.StatusAllowed:
		return false
	}
	lic, _, _ := s.findLicense(t, c.VendorID, c.ProductID)
	return c.Caller.Fingerprint == "" || lic == nil || lic.minClient.releaseOf(c.Caller.Binary) == ""
}

// releaseOf returns the version under which the vendor of a product has registered a program's file,
// or "".
func (t *tenant) releaseOf(product core.ProductID, binary string) string {
	if binary == "" {
		return ""
	}
	for _, l := range t.products[product] {
		if version := l.minClient.releaseOf(binary); version != "" {
			return version
		}
	}
	return ""
}

// isNews reports whether a use of a fingerprint adds anything to what is known.
func (t *tenant) isNews(s *license.SeenFingerprint) bool {
	f := t.fingerprints.byName[fingerprintName(s.Fingerprint, s.KeyID, s.ProductID)]
	if f == nil {
		return true
	}
	at := useOf(f, s)
	return at < 0 || s.AtMillis >= f.Uses[at].SeenMillis+millisPerDay || s.Binary != "" && s.Binary != f.Binary || t.learns(f, s)
}

// learnsFingerprints reports whether the tenant allows whatever fingerprint is used.
func (t *tenant) learnsFingerprints() bool {
	return t.rules.Fingerprints == "" || t.rules.Fingerprints == core.FingerprintsLearn
}

// learns reports whether a use makes a waiting fingerprint an allowed one.
func (t *tenant) learns(f *license.Fingerprint, s *license.SeenFingerprint) bool {
	return f.Status == core.StatusWaiting && t.learnedStatus(s) == core.StatusAllowed
}

func (t *tenant) learnedStatus(s *license.SeenFingerprint) core.FingerprintStatus {
	if s.Fingerprint != "" && !s.Refused && (t.learnsFingerprints() || t.releaseOf(s.ProductID, s.Binary) != "") {
		return core.StatusAllowed
	}
	return core.StatusWaiting
}

// reviewFingerprints adds to a review what the records say about fingerprints that isn't known yet.
func (t *tenant) reviewFingerprints(log *license.ReviewedLog, records []license.Audit) {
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
	for i := range records {
		a := &records[i]
		refused := a.Result == string(core.FingerprintBlocked)
		if a.Action != actionCheckout || a.Result != resultSuccess && !refused || a.Fingerprint == "" && t.learnsFingerprints() {
			continue
		}
		s := license.SeenFingerprint{
			Fingerprint: a.Fingerprint, Binary: a.Binary, KeyID: a.KeyID, ProductID: a.ProductID, Hostname: a.Hostname, AtMillis: a.AtMillis, Refused: refused,
		}
		if u := (use{a.Fingerprint, a.KeyID, a.ProductID, refused}); !seen[u] && t.isNews(&s) {
			seen[u] = true
			log.Fingerprints = append(log.Fingerprints, s)
		}
	}
}

func useOf(f *license.Fingerprint, s *license.SeenFingerprint) int {
	return slices.IndexFunc(f.Uses, func(u license.FingerprintUse) bool { return u.KeyID == s.KeyID && u.ProductID == s.ProductID })
}

// learnFingerprint records the use of a fingerprint.
func (m *Machine) learnFingerprint(t *tenant, s *license.SeenFingerprint) {
	p := &t.fingerprints
	f := p.byName[fingerprintName(s.Fingerprint, s.KeyID, s.ProductID)]
	use := license.FingerprintUse{KeyID: s.KeyID, ProductID: s.ProductID, FirstMillis: s.AtMillis, SeenMillis: s.AtMillis}
	if f == nil {
		if !m.makeFingerprintRoom(t) {
			return
		}
		f = &license.Fingerprint{ID: p.next(), Text: s.Fingerprint, Status: t.learnedStatus(s), FirstMillis: s.AtMillis, Uses: []license.FingerprintUse{use}}
		p.admit(f)
	} else if at := useOf(f, s); at >= 0 {
		f.Uses[at].SeenMillis = max(f.Uses[at].SeenMillis, s.AtMillis)
	} else {
		f.Uses = append(f.Uses[max(0, len(f.Uses)-core.MaxFingerprintUses+1):], use)
	}
	if t.learns(f, s) {
		m.setFingerprintStatus(t, f, core.StatusAllowed)
	}
	if s.Binary != "" {
		f.Binary = s.Binary
	}
	f.SeenMillis, f.Hostname = max(f.SeenMillis, s.AtMillis), s.Hostname
	m.storeFingerprint(t, f)
}

func (m *Machine) setFingerprintStatus(t *tenant, f *license.Fingerprint, status core.FingerprintStatus) {
	t.fingerprints.count(f, -1)
	f.Status = status
	t.fingerprints.count(f, 1)
}

func (m *Machine) storeFingerprint(t *tenant, f *license.Fingerprint) {
	m.put(key48(nil, prefixFingerprint, t.number, uint64(f.ID)), f)
}

// makeFingerprintRoom reports whether there is room for one more fingerprint, and forgets others if
// need be: a tenth of those that wait, or once a day all that haven't been used for long.
func (m *Machine) makeFingerprintRoom(t *tenant) bool {
	p, now := &t.fingerprints, m.state.clock
	if p.waiting >= core.MaxFingerprintsWaiting {
		excess := core.MaxFingerprintsWaiting / 10
		m.forgetFingerprints(t, func(f *license.Fingerprint) bool {
			if f.Status != core.StatusWaiting || excess == 0 {
				return false
			}
			excess--
			return true
		})
	}
	if len(p.order) >= core.MaxFingerprints && now >= t.reviewed.ForgotMillis+millisPerDay {
		t.reviewed.ForgotMillis = now
		m.forgetFingerprints(t, func(f *license.Fingerprint) bool { return f.DecidedBy == "" && now >= f.SeenMillis+fingerprintMemory })
	}
	return len(p.order) < core.MaxFingerprints
}

// forgetFingerprints forgets the fingerprints for which drop returns true, except for the latest:
// its number is the last one that was assigned.
func (m *Machine) forgetFingerprints(t *tenant, drop func(*license.Fingerprint) bool) {
	p := &t.fingerprints
	latest := p.next() - 1
	p.order = slices.DeleteFunc(p.order, func(f *license.Fingerprint) bool {
		if f.ID == latest || !drop(f) {
			return false
		}
		p.count(f, -1)
		delete(p.byName, nameOf(f))
		m.store.Delete(key48(nil, prefixFingerprint, t.number, uint64(f.ID)))
		return true
	})
}

// applyDecideFingerprint allows or blocks a fingerprint.
func (m *Machine) applyDecideFingerprint(t *tenant, p *license.DecideFingerprint) (*license.FingerprintResult, error) {
	_, actor, code := m.asker(t, &p.By, core.ActManageFingerprints)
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
	m.setFingerprintStatus(t, f, p.Status)
	f.DecidedBy, f.DecidedMillis = actor, m.state.clock
	m.entry = license.Audit{Action: action, Result: resultSuccess, Fingerprint: f.Text, Hostname: f.Hostname, Actor: actor, Address: p.By.Address}
	m.recordAudit(t)
	m.storeFingerprint(t, f)
	return &license.FingerprintResult{Fingerprint: t.shownFingerprint(f)}, nil
}

// shownFingerprint returns a copy of the fingerprint with its release.
func (t *tenant) shownFingerprint(f *license.Fingerprint) license.FingerprintState {
	shown := license.FingerprintState{Fingerprint: *f}
	shown.Fingerprint.Uses = slices.Clone(f.Uses)
	for _, u := range f.Uses {
		if shown.Release == "" && f.Text != "" {
			shown.Release = t.releaseOf(u.ProductID, f.Binary)
		}
	}
	return shown
}

func (l *loader) fingerprint(key, value []byte) error {
	t, _, err := l.keyNumbers(key, 13)
	if err != nil {
		return err
	}
	f := &license.Fingerprint{}
	if err := decode(f, value); err != nil {
		return err
	}
	if uint64(f.ID) != binary.BigEndian.Uint64(key[5:]) || f.ID < t.fingerprints.next() || len(f.Uses) == 0 {
		return fmt.Errorf("fingerprint %d makes no sense", f.ID)
	}
	t.fingerprints.admit(f)
	return nil
}

// fingerprintsPerLook is how many fingerprints a query looks at each time it holds the lock.
const fingerprintsPerLook = 4096

func init() { answer(license.QueryFingerprints, (*question).fingerprints) }

// fingerprints answers QueryFingerprints. The cursor is the last id seen.
func (q *question) fingerprints(ask *license.ListFingerprints) (*license.FingerprintPage, error) {
	page := &license.FingerprintPage{}
	before, ok := parseCursor(ask.Cursor)
	if !ok {
		page.Code = core.InvalidField
		return page, nil
	}
	for more := true; more; {
		code, err := q.read(func(v view) error {
			p := &v.tenant.fingerprints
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
				if len(page.Items) == pageSize(ask.Limit) {
					page.Next, more = fmt.Sprint(uint64(page.Items[len(page.Items)-1].Fingerprint.ID)), false
					return nil
				}
				page.Items = append(page.Items, v.tenant.shownFingerprint(f))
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

// fingerprints adds a tenant's fingerprints to the hash, and how far its log has been reviewed.
func (h *stateHasher) fingerprints(t *tenant) {
	if t.reviewed != (reviewRecord{}) {
		h.add(&t.reviewed)
	}
	for _, f := range t.fingerprints.order {
		h.add(f)
	}
}
