package tenant_test

import (
	"cmp"
	"slices"
	"time"

	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// step is a command not yet encoded.
type step struct {
	op     fsm.Op
	tenant core.TenantID
	epoch  uint32
	body   msgp.Marshaler
}

func (s step) encode() []byte { return encode(s.op, s.tenant, s.epoch, s.body) }

// modelFormat is the last format in which each license has its own pool. Later ones are judged by test/promises.
const modelFormat = 2

// model specifies what a group's machine must do in modelFormat, as plainly as possible: it searches whole
// lists, caches nothing, and forgets only what expires.
type model struct {
	clock     int64
	leadSince int64
	tenants   map[core.TenantID]*modelTenant
	sequence  uint64
	pending   map[uint64]int64 // attempts made, by sequence
	reached   map[string]int   // how often each case has come about
	broken    []string         // invariants
}

type modelTenant struct {
	epoch    uint32
	licenses []*modelLicense
	keys     []*modelKey
	leases   []*modelLease // every lease ever, the first has id 1
	intents  []modelIntent
	rules    license.Rules
	overage  []license.Overage
	causes   map[license.Cause]uint64
	voids    []modelVoid
	adjusted []modelAdjustment
	refused  map[core.LicenseID]modelRefusal

	perMinute int64
	checkouts []int64 // when one was counted
	hook      bool    // has an endpoint that gets everything

	seatRules map[core.ProductID]license.SeatRules
	groups    map[string]license.Group
	ssoGroups map[string][]string // by e-mail address
	holds     []*modelHold        // as they came
	stirred   []*modelLicense
	periods   []*modelPeriod
	spans     []*modelSpan
}

type modelLicense struct {
	license.License
	hours map[uint32]*modelHour // what it was used for, by Unix hour
	peaks map[string]int64      // overage seats in use after a grant, by month
	named map[string]int64      // since when, by user
}

type modelLease struct {
	license.Lease
	license *modelLicense
	credit  int64 // overage seats that may still be continued without a charge
	// continuedBy is the lease that took the last of them.
	continuedBy *modelLease

	extra     license.LeaseExtra
	shareKey  modelShareKey
	reserved  map[int]int64 // committed seats, by the index of the rule
	ruled     bool          // rules counted its seats when it ended
	freeUntil int64         // 0: its free minutes are over
	uncounted int64         // uses that wait for that
	span      *modelSpan    // nil: it doesn't count by time
}

type modelIntent struct {
	key      core.KeyID
	intent   [16]byte
	byClient bool
	bodyHash uint64
	first    license.Lease
}

func newModel() *model {
	return &model{tenants: map[core.TenantID]*modelTenant{}, pending: map[uint64]int64{}, reached: map[string]int{}}
}

// apply applies an entry and returns a result per command: an Ack or a
// LeaseResult, without Detail.
func (m *model) apply(stamp int64, steps []step) (results []any) {
	m.advance(max(m.clock, stamp))
	m.checked(nil, func() {
		for _, t := range m.tenants {
			m.pass(t)
		}
	})
	for _, s := range steps {
		m.checked(s.body, func() {
			results = append(results, m.one(s))
			for _, t := range m.tenants {
				m.serveQueues(t)
			}
		})
	}
	return results
}

// advance lets time pass: every live seat is held until the new clock.
func (m *model) advance(to int64) {
	for _, t := range m.tenants {
		for _, l := range t.licenses {
			for at := m.clock; at < to; {
				until := min((at/hour+1)*hour, to)
				if pool := t.pool(l); pool.InUse() > 0 {
					u := l.hour(at)
					u.SeatMillis += pool.InUse() * (until - at)
					u.peaks(pool)
				}
				at = until
			}
			if pool := t.pool(l); pool.InUse() > 0 { // held into an hour that begins now
				l.hour(to).peaks(pool)
			}
		}
	}
	m.clock = to
}

func (m *model) one(s step) any {
	switch b := s.body.(type) {
	case *license.Lead:
		m.leadSince = m.clock
		return license.Ack{}
	case *license.Expire:
		for _, t := range m.tenants { // tests with the model never reach the limit
			m.collect(t, t.licenses...)
			m.expireTickets(t)
		}
		return license.Ack{}
	case *license.OutboxTried:
		made, pending := m.pending[b.Sequence]
		switch {
		case !pending || made+1 != b.Attempt && b.Result != license.TriedDelivered:
		case b.Result == license.TriedRetry:
			m.pending[b.Sequence] = b.Attempt
		default:
			delete(m.pending, b.Sequence)
		}
		return license.Ack{}
	case *license.PutTenant:
		t := m.tenants[s.tenant]
		if t == nil {
			t = &modelTenant{
				perMinute: b.CheckoutsPerMinute, refused: map[core.LicenseID]modelRefusal{},
				seatRules: map[core.ProductID]license.SeatRules{}, groups: map[string]license.Group{}, ssoGroups: map[string][]string{},
			}
			m.tenants[s.tenant] = t
		}
		t.epoch = max(t.epoch, b.Epoch)
		return license.Ack{}
	}
	t := m.tenants[s.tenant]
	stale := t == nil || t.epoch != s.epoch
	switch b := s.body.(type) {
	case *license.Checkout, *license.Heartbeat, *license.Return, *license.Release, *license.LeaveQueue:
		if stale {
			return license.LeaseResult{Code: core.StalePlacement}
		}
		return m.lease(t, b)
	case *license.PutNamedUsers:
		return m.putNamedUsers(t, b)
	case *license.PutSSO:
		return nil
	case *license.SSOLogin:
		t.ssoGroups[b.Email] = b.Groups
		return nil
	case *license.Adjust:
		if stale {
			return license.Ack{Code: core.StalePlacement}
		}
		return m.adjust(t, b)
	case *license.PutKey, *license.RestrictKey, *license.RotateKey, *license.RevokeKey:
		if stale {
			return license.Ack{Code: core.StalePlacement}
		}
		return m.manageKeys(t, b)
	default:
		if stale {
			return license.Ack{Code: core.StalePlacement}
		}
		return m.administer(t, s.body)
	}
}

func (m *model) lease(t *modelTenant, body any) license.LeaseResult {
	switch b := body.(type) {
	case *license.Checkout:
		return m.checkout(t, b)
	case *license.Heartbeat:
		key, refusal := m.access(t, b.Caller, core.ScopeCheckout)
		if refusal != nil {
			return *refusal
		}
		l, refusal := m.find(t, b.LeaseID, key)
		if refusal != nil {
			m.countLease(l, refusal)
			return *refusal
		}
		return m.beat(t, l, b)
	case *license.LeaveQueue:
		key, refusal := m.access(t, b.Caller, core.ScopeCheckout)
		if refusal != nil {
			return *refusal
		}
		if h := t.ticket(key, [16]byte(b.Intent)); m.reach(h != nil, "ticket left") {
			m.giveUp(t, h)
		}
		return license.LeaseResult{}
	case *license.Return:
		key, refusal := m.access(t, b.Caller, core.ScopeReturn)
		if refusal != nil {
			return *refusal
		}
		l, refusal := m.find(t, b.LeaseID, key)
		if l != nil && (l.End == core.EndReturned && !b.Crashed || l.End == core.EndExpired && b.Crashed) {
			return license.LeaseResult{Lease: l.shown()}
		}
		if refusal == nil && m.reach(b.Crashed && l.extra.Borrowed, "borrowed lease stays") {
			refusal = &license.LeaseResult{Code: core.LeaseBorrowed}
		}
		if refusal != nil {
			m.countLease(l, refusal)
			return *refusal
		}
		if b.Crashed {
			m.expireLease(t, l)
		} else {
			m.end(t, l, core.EndReturned)
			m.linger(t, l, l.OverageCount-l.uncounted)
			m.reach(l.extra.Borrowed, "returned early")
		}
		return license.LeaseResult{Lease: l.shown()}
	case *license.Release:
		l, refusal := m.find(t, b.LeaseID, "")
		if refusal != nil {
			return *refusal
		}
		if l.extra.Borrowed {
			return license.LeaseResult{Code: core.LeaseBorrowed}
		}
		m.end(t, l, core.EndReleased)
		m.settle(t, l)
		return license.LeaseResult{Lease: l.shown()}
	}
	panic("no such command")
}

// find finds a live lease; key empty: the administrator's. An ended one is
// returned beside its refusal.
func (m *model) find(t *modelTenant, id core.LeaseID, key core.KeyID) (*modelLease, *license.LeaseResult) {
	missing := &license.LeaseResult{Code: core.LeaseNotFound}
	if id < 1 || int(id) > len(t.leases) {
		return nil, missing
	}
	l := t.leases[id-1]
	switch {
	case key != "" && l.KeyID != key:
		return nil, missing
	case l.End == core.EndNone:
		return l, nil
	case m.clock >= l.EndedMillis+core.EndedLeaseMemory.Milliseconds():
		return nil, missing
	case l.End == core.EndExpired:
		return l, &license.LeaseResult{Code: core.LeaseExpired}
	}
	return l, &license.LeaseResult{Code: core.LeaseReleased}
}

// modelVoid is a request of which a later try was refused.
type modelVoid struct {
	key     core.KeyID
	request [16]byte
	try     uint8
	until   int64
}

func (m *model) checkout(t *modelTenant, c *license.Checkout) license.LeaseResult {
	r := m.decide(t, c)
	if key, _ := m.access(t, c.Caller, core.ScopeCheckout); key != "" && (r.Code != core.OK || r.Ticket != nil) && r.Code != core.OutcomeUnknown && c.Try > 0 {
		t.voids = append(t.voids, modelVoid{key, c.Request, c.Try, m.clock + core.RequestIDMemory.Milliseconds()})
	}
	return r
}

// void reports whether the latest refusal of the request makes this try void.
func (m *model) void(t *modelTenant, key core.KeyID, c *license.Checkout) bool {
	for i := len(t.voids) - 1; i >= 0; i-- {
		if v := t.voids[i]; v.key == key && v.request == c.Request {
			return m.clock < v.until && c.Try < v.try
		}
	}
	return false
}

func (m *model) decide(t *modelTenant, c *license.Checkout) license.LeaseResult {
	key, refusal := m.access(t, c.Caller, core.ScopeCheckout)
	if refusal != nil {
		if l, _ := m.licenseFor(t, c); l != nil && key != "" {
			l.hour(m.clock).refuse(refusal.Code)
		}
		return *refusal
	}
	for i := len(t.intents) - 1; i >= 0; i-- {
		in := t.intents[i]
		if in.key != key || in.intent != c.Intent || !m.remembered(t, in) {
			continue
		}
		if in.byClient && in.bodyHash != c.BodyHash {
			t.leases[in.first.ID-1].license.hour(m.clock).refuse(core.IdempotencyKeyReused)
			return license.LeaseResult{Code: core.IdempotencyKeyReused}
		}
		return license.LeaseResult{Replayed: true, Lease: t.leases[in.first.ID-1].replayed(in.first)}
	}
	if m.void(t, key, c) {
		return license.LeaseResult{Code: core.OutcomeUnknown}
	}
	if h := t.ticket(key, c.Intent); h != nil {
		return m.goOn(t, h, c)
	}
	if m.reach(c.Options != nil && c.Options.Continues, "ticket is gone") {
		return license.LeaseResult{Code: core.TicketExpired}
	}
	rate, limited := m.limit(t, key)
	if limited {
		return license.LeaseResult{Code: core.RateLimited, Layer: core.LayerRate, Rate: rate}
	}
	r := m.place(t, m.attempt(t, key, c))
	r.Rate = rate
	return r
}

// unsaid stands for a number that the model leaves open.
const unsaid = -1

// replayed repeats a lease's first reply. What only some leases have is as of now.
func (l *modelLease) replayed(first license.Lease) license.Lease {
	first.EndedMillis, first.End, first.Extra = l.EndedMillis, l.End, l.shown().Extra
	if l.extra.Borrowed {
		first.ExpiresMillis = l.ExpiresMillis
	}
	if l.shareKey != (modelShareKey{}) {
		first.OverageCount = unsaid
	}
	return first
}

func (m *model) remembered(t *modelTenant, in modelIntent) bool {
	if !in.byClient {
		return m.clock < in.first.IssuedMillis+core.RequestIDMemory.Milliseconds()
	}
	lease := t.leases[in.first.ID-1]
	return lease.End == core.EndNone || m.clock < lease.EndedMillis+core.IdempotencyAfterEnd.Milliseconds()
}

// countLease counts the refusal of an ended lease to its license.
func (m *model) countLease(l *modelLease, refusal *license.LeaseResult) {
	if l != nil && refusal.Code != core.LeaseNotFound {
		l.license.hour(m.clock).refuse(refusal.Code)
	}
}

// licenseFor finds the license for a checkout. If none is in force, it returns the latest one
// along with the refusal.
func (m *model) licenseFor(t *modelTenant, c *license.Checkout) (*modelLicense, core.Code) {
	var latest, current *modelLicense
	for _, l := range t.licenses {
		if l.ProductID == c.ProductID && (c.VendorID == "" || c.VendorID == l.VendorID) {
			if latest == nil || l.StartMillis >= latest.StartMillis {
				latest = l
			}
			if m.inForce(l) {
				if current != nil && current.VendorID != l.VendorID {
					return nil, core.InvalidField
				}
				current = l // the one created last, while revisions of several are on their way
			}
		}
	}
	switch {
	case latest == nil:
		return nil, core.ProductNotFound
	case current == nil:
		return latest, core.LicenseNotActive
	}
	return current, core.OK
}

func (m *model) inForce(l *modelLicense) bool {
	return l.inForceAt(m.clock)
}

func (l *modelLicense) inForceAt(at int64) bool {
	return l.Status == core.LicenseProvisioned && at >= l.StartMillis && (l.EndMillis == 0 || l.AutoRenew || at < l.EndMillis)
}

// price is what an overage use costs now.
func (m *model) price(l *modelLicense) int64 {
	if m.clock < l.Former.UntilMillis {
		return l.Former.OverageFeeMinor
	}
	return l.OverageFeeMinor
}

// grantByTable is the rule of who gets which seat.
func grantByTable(e core.Entitlement, p core.Pool, n int64, allow bool) (commit, overage int64, code core.Code) {
	capacity := min(e.MaxOverage, e.Total-e.CommitQty)
	full := core.OverageMaxExceeded
	if capacity == 0 {
		full = core.LicenseUnavailable
	}
	if e.Total-p.InUse() < n {
		return 0, 0, full
	}
	for commit = n; commit > 0 && p.Commit+commit > e.CommitQty; commit-- {
	}
	switch overage = n - commit; {
	case overage == 0:
		return commit, 0, core.OK
	case capacity == 0:
		return 0, 0, core.LicenseUnavailable
	case !allow && p.Overage < capacity:
		return 0, 0, core.OverageDeclined
	case p.Overage+overage > capacity:
		return 0, 0, core.OverageMaxExceeded
	}
	return commit, overage, core.OK
}

// continuable returns the ended leases whose use the caller can continue, in the order in
// which they ended.
func (m *model) continuable(t *modelTenant, id core.LicenseID, key core.KeyID, user string) (found []*modelLease) {
	for _, l := range t.leases {
		if l.End == core.EndExpired && l.credit > 0 && m.clock < l.EndedMillis+core.ContinueUseWithin.Milliseconds() &&
			l.LicenseID == id && l.KeyID == key && l.User == user {
			found = append(found, l)
		}
	}
	slices.SortStableFunc(found, func(a, b *modelLease) int { return cmp.Compare(a.EndedMillis, b.EndedMillis) })
	return found
}

func (m *model) credit(t *modelTenant, l *modelLicense, a modelAsker) (sum int64) {
	for _, ended := range m.continuable(t, l.ID, a.key, a.user) {
		sum += ended.credit
	}
	return sum
}

func (m *model) spend(t *modelTenant, by *modelLease, credit int64) {
	for _, ended := range m.continuable(t, by.LicenseID, by.KeyID, by.User) {
		n := min(credit, ended.credit)
		ended.credit, credit = ended.credit-n, credit-n
		if n > 0 && ended.credit == 0 {
			ended.continuedBy = by
		}
	}
}

// effective is when a lease may expire.
func (m *model) effective(l *modelLease) int64 {
	return max(l.ExpiresMillis, m.leadSince+l.TTLMillis/3)
}

// collect ends what is due in some pools, in the order in which it became due.
func (m *model) collect(t *modelTenant, of ...*modelLicense) (some bool) {
	var due []*modelLease
	for _, l := range of {
		due = append(due, slices.DeleteFunc(t.live(l), func(l *modelLease) bool { return m.effective(l) > m.clock })...)
	}
	slices.SortStableFunc(due, func(a, b *modelLease) int { return cmp.Compare(m.effective(a), m.effective(b)) })
	for _, l := range due {
		m.expireLease(t, l)
	}
	return len(due) > 0
}

// expireLease ends a lease whose program has died. Its overage seats can be continued.
func (m *model) expireLease(t *modelTenant, l *modelLease) {
	m.end(t, l, core.EndExpired)
	l.credit = m.settle(t, l)
	m.linger(t, l, 0)
}

// settle takes back what a lease's holder was charged since its last sign of life: as long as one of its
// committed seats would have been free, and otherwise once for each of its overage seats. Whoever has the
// use holds the committed seats from now on or, if that lease has ended, can't continue it any more. It
// returns the overage seats that nobody has continued.
func (m *model) settle(t *modelTenant, l *modelLease) int64 {
	commit, overage := m.continueMetered(t, l)
	var heir *modelLease
	seats := make([][]*modelLease, commit) // who could have had each committed seat
	for _, o := range slices.Clone(t.overage) {
		charged := t.leases[o.LeaseID-1]
		if o.Adjusts != 0 || !charged.succeeds(l) || !t.whoHas(&o).mayInherit(l) || l.license.Seats.Metering.Unit != core.UnitUse {
			continue
		}
		has, taken := t.whoHas(&o), int64(0)
		for i, had := range seats {
			busy := slices.ContainsFunc(had, func(l *modelLease) bool { // of a lease that is forgotten, nobody knows how early it ended
				return l.End == core.EndNone || max(l.EndedMillis, m.clock-core.EndedLeaseMemory.Milliseconds()) > charged.IssuedMillis
			})
			if !busy && taken < t.left(&o) {
				seats[i], taken = append(had, has), taken+1
			}
		}
		uses := taken + min(t.left(&o)-taken, overage)
		if uses == 0 {
			continue
		}
		if overage -= uses - taken; uses > taken {
			heir = has
		}
		if has.End == core.EndNone {
			m.takeOver(t, has, min(taken, has.OverageCount-has.uncounted))
		} else {
			has.credit -= min(uses, has.credit)
		}
		record := o
		record.Sequence, record.Uses, record.AtMillis = uint64(len(t.overage)+1), -uses, m.clock
		record.Adjusts, record.AdjustsMonth = o.Sequence, license.PeriodOf(license.ByMonth, time.UnixMilli(o.AtMillis))
		t.overage = append(t.overage, record)
	}
	if heir != nil && overage == 0 {
		l.continuedBy = heir
	}
	return overage
}

// whoHas returns the lease that has the use of a charge, or had it last.
func (t *modelTenant) whoHas(o *license.Overage) *modelLease {
	l := t.leases[o.LeaseID-1]
	for l.continuedBy != nil {
		l = l.continuedBy
	}
	return l
}

func (m *model) end(t *modelTenant, l *modelLease, reason core.EndReason) {
	m.stopCounting(t, l, m.clock)
	m.reach(l.uncounted > 0, "ended within its free minutes")
	l.ruled = seatsIn(l.reserved) > 0 || l.extra.SharedCount < l.Count && m.fitting(t, l.license, license.RuleMax, l.asker()) != nil
	l.End, l.EndedMillis = reason, m.clock
	m.passSeats(t, l)
	t.stir(l.license)
}

func (t *modelTenant) pool(of *modelLicense) (p core.Pool) {
	for _, l := range t.leases {
		if l.license == of && l.End == core.EndNone {
			p.Commit, p.Overage = p.Commit+l.commit(), p.Overage+l.OverageCount
		}
	}
	return p
}

func (t *modelTenant) license(id core.LicenseID) *modelLicense {
	for _, l := range t.licenses {
		if l.ID == id {
			return l
		}
	}
	return nil
}

func monthOf(millis int64) string { return time.UnixMilli(millis).UTC().Format("2006-01") }
