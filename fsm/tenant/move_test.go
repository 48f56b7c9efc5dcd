package tenant_test

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// moveSamples has one row per command of a move. Append only.
func moveSamples() []sample {
	attempt := license.Attempt{TenantID: "bmw", Epoch: 2}
	return []sample{
		{"OpExpect", license.OpExpect.Op, false, &license.Expect{Attempt: attempt, DataKey: []byte("wrapped")}},
		{"OpReceive", license.OpReceive.Op, false, &license.Page{
			Attempt: attempt, Number: 1, Ranges: []license.Range{{From: []byte("A\x00\x00\x00\x00"), To: []byte("A\x00\x00\x00\x00z")}},
			Records: []license.Record{{Key: []byte("q\x00\x00\x00\x00fact"), Value: []byte{0x91, 1}}}, Last: true, ClockMillis: epochStart, Leases: 1, Seats: 2,
		}},
		{"OpFence", license.OpFence.Op, false, &attempt},
		{"OpSettle", license.OpSettle.Op, false, &license.Settle{Attempt: attempt, Here: true}},
		{"OpResume", license.OpResume.Op, false, &attempt},
	}
}

// transfer is an attempt to move a tenant between two rigs.
type transfer struct {
	t        *testing.T
	from, to *rig
	attempt  license.Attempt
	pages    uint64
	kept     [][]byte // see license.Resumed
}

func beginTransfer(t *testing.T, from, to *rig, name core.TenantID, epoch uint32) *transfer {
	m := &transfer{t: t, from: from, to: to, attempt: license.Attempt{TenantID: name, Epoch: epoch}}
	require.Equal(t, core.OK, m.do(to, license.OpExpect.Op, &license.Expect{Attempt: m.attempt, DataKey: fmt.Appendf(nil, "key %d", epoch)}))
	return m
}

func (m *transfer) do(r *rig, op fsm.Op, body msgp.Marshaler) core.Code {
	m.t.Helper()
	return decodeAck(m.t, r.apply(encode(op, "", 0, body))[0]).Code
}

func (m *transfer) read(number uint64) (page license.PageResult) {
	ask(m.t, m.from.m, "", license.QueryPage.Op, &license.GetPage{Attempt: m.attempt, Number: number, From: m.kept}, &page)
	return page
}

// page sends the next page, twice.
func (m *transfer) page() license.PageResult {
	m.t.Helper()
	m.pages++
	next := m.read(m.pages)
	require.Equal(m.t, core.OK, next.Code)
	require.Equal(m.t, next, m.read(m.pages), "a page can be read again")
	for range 2 {
		require.Equal(m.t, core.OK, m.do(m.to, license.OpReceive.Op, &next.Page))
	}
	return next
}

// resume goes on as a new leader of the source does, which knows nothing of the pages so far.
func (m *transfer) resume() {
	m.t.Helper()
	m.from.reopen()
	var at license.Resumed
	decode(m.t, m.to.apply(encode(license.OpResume.Op, "", 0, &m.attempt))[0], &at)
	require.Equal(m.t, core.OK, at.Code)
	m.pages, m.kept = at.Number-1, at.From
}

// complete fences the tenant and sends the rest.
func (m *transfer) complete() {
	m.t.Helper()
	require.Equal(m.t, core.OK, m.do(m.from, license.OpFence.Op, &m.attempt))
	for range 1000 {
		if m.page().Page.Last {
			return
		}
	}
	m.t.Fatal("no last page")
}

// settle tells both rigs, twice, in which the tenant goes on.
func (m *transfer) settle(home *rig) {
	m.t.Helper()
	for _, r := range []*rig{m.to, m.from, m.to, m.from} {
		require.Equal(m.t, core.OK, m.do(r, license.OpSettle.Op, &license.Settle{Attempt: m.attempt, Here: r == home}))
	}
}

func belongings(t *testing.T, r *rig, name core.TenantID) *tenant.Belongings {
	t.Helper()
	b, err := tenant.BelongingsOf(r.m, name)
	require.NoError(t, err)
	return b
}

// countRecords returns how many records of a kind a tenant has.
func countRecords(t *testing.T, r *rig, name core.TenantID, prefix byte) (count int) {
	t.Helper()
	for key := range belongings(t, r, name).Records {
		if key[0] == prefix {
			count++
		}
	}
	return count
}

// pendingOf returns a tenant's pending deliveries that have a receiver, without what is the group's.
func pendingOf(t *testing.T, r *rig, name core.TenantID) (pending []license.Outgoing, sequences []uint64) {
	for _, o := range outbox(t, r.m) {
		var d license.Delivery
		ask(t, r.m, "", license.QueryDelivery.Op, &license.GetDelivery{Sequence: o.Sequence}, &d)
		if o.TenantID == name && !d.Gone {
			sequences = append(sequences, o.Sequence)
			o.Sequence, o.Lane = 0, 0
			pending = append(pending, o)
		}
	}
	return pending, sequences
}

// emptyGroup returns a rig in which the first number of a tenant is taken.
func emptyGroup(t *testing.T, opts fsm.Options) *rig {
	r := newRig(t, opts)
	r.apply(encode(license.OpTenant.Op, "neighbor", 1, &license.PutTenant{Epoch: 1, DataKey: []byte("neighbor")}))
	return r
}

// TestEverythingMoves copies the tenant of each session while that runs, and compares what has arrived.
func TestEverythingMoves(t *testing.T) {
	files, err := os.ReadDir("testdata/sessions")
	require.NoError(t, err)
	kinds := map[byte]bool{}
	for _, f := range files {
		s, to := newSession(t), emptyGroup(t, fastStore())
		var m *transfer
		datadriven.RunTest(t, "testdata/sessions/"+f.Name(), func(_ *testing.T, d *datadriven.TestData) string {
			s.steps++
			s.run(d)
			to.now = max(to.now, s.r.now)
			if s.removed || s.tenant.Validate() != nil || s.steps < 2 || s.steps%3 == 0 {
				return d.Expected // TestSessions checks it
			}
			if m == nil || m.attempt != (license.Attempt{TenantID: s.tenant, Epoch: s.epoch + 1}) {
				m = beginTransfer(t, s.r, to, s.tenant, s.epoch+1)
			}
			if m.pages++; m.read(m.pages).Code == core.OK {
				m.pages--
				for _, r := range m.page().Page.Records {
					kinds[r.Key[0]] = true
				}
			} else {
				m.pages = 0 // the tenant is still to be made, or the session has restarted the machine
			}
			return d.Expected
		})
		if m == nil || s.removed || m.pages == 0 || m.attempt.TenantID != s.tenant {
			continue
		}
		s.r.now = to.now
		s.r.apply(encode(license.OpTick.Op, "", 0, &license.Tick{}))
		pending, _ := pendingOf(t, s.r, s.tenant)
		m.complete()
		sent := belongings(t, s.r, s.tenant)
		m.settle(to)
		require.Equal(t, sent, belongings(t, to, s.tenant), f.Name())
		require.Nil(t, belongings(t, s.r, s.tenant), f.Name())
		arrived, _ := pendingOf(t, to, s.tenant)
		require.Equal(t, pending, arrived, f.Name())
		to.reopen()
		s.r.reopen()
		require.NoError(t, to.m.Close())
		require.NoError(t, s.r.m.Close())
	}
	require.Subset(t, slices.Collect(maps.Keys(kinds)), []byte("PVvUudwKSYLECoOa8WGyiZHJNrnsphqltm"), "the sessions have these kinds of records")
}

// TestMovesChangeNothing moves a tenant back and forth under random commands, with attempts that fail and
// restarts, beside a twin that stays where it is.
func TestMovesChangeNothing(t *testing.T) {
	for _, seed := range []uint64{3, 0, 1, 2, 4}[:runs(5)] {
		slow := fsm.Options{WriteEvery: -1, FlushEvery: -1} // many steps of a move then share a cut
		w := &movingWorld{t: t, g: generatorFor(seed), still: newRig(t, fastStore()), home: newRig(t, fastStore()), other: emptyGroup(t, slow), epoch: 1}
		w.g.weighs = seed == 3
		for _, steps := range w.g.founding() {
			w.apply(epochStart, steps)
		}
		for range 400 {
			w.apply(w.g.entry())
			w.move()
		}
		require.Greater(t, w.moved, 10)
		require.Greater(t, w.failed, 3)
		for _, r := range []*rig{w.home, w.other} {
			replica := openMachine(t, vfs.NewMem(), "data", slow)
			for _, e := range r.log {
				applyEntry(t, replica, e)
			}
			require.Equal(t, hashOf(t, r.m), hashOf(t, replica), "a replica that never sent a page, and was never restarted")
			require.NoError(t, replica.Close())
			replica = openMachine(t, replicaFS(t, r.log, slow), "data", slow)
			require.Equal(t, hashOf(t, r.m), hashOf(t, replica), "what a replica wrote in one cut")
			require.NoError(t, replica.Close())
		}
	}
}

// replicaFS returns the disk of a replica that has applied a log.
func replicaFS(t *testing.T, log []entry, opts fsm.Options) vfs.FS {
	fs := vfs.NewMem()
	m := openMachine(t, fs, "data", opts)
	for _, e := range log {
		applyEntry(t, m, e)
	}
	require.NoError(t, m.Close())
	return fs
}

// movingWorld has acme in still and in home. All three rigs have globex.
type movingWorld struct {
	t                  *testing.T
	g                  *generator
	still, home, other *rig
	epoch              uint32
	m                  *transfer // nil: none is under way
	moved, failed      int
}

func (w *movingWorld) apply(stamp int64, steps []step) {
	var results [2][][]byte
	steps = slices.DeleteFunc(steps, func(s step) bool { return s.tenant != "" && s.epoch != 1 })
	for i, r := range []*rig{w.still, w.home, w.other} {
		r.now = max(r.now, stamp)
		var commands [][]byte
		for _, s := range steps {
			switch body := s.body.(type) {
			case *license.Checkout:
				body.Try = 0 // earlier tries are ended by the epoch, so they don't move
			case *license.OutboxTried:
				_, sequences := pendingOf(w.t, r, "acme")
				body.Sequence = append(sequences, 0)[0]
			}
			switch {
			case s.tenant == "acme" && r == w.other:
				continue
			case s.tenant == "acme" && r == w.home:
				s.epoch = w.epoch
			}
			commands = append(commands, s.encode())
		}
		if answers := r.apply(commands...); i < len(results) {
			results[i] = answers
		}
	}
	require.Equal(w.t, results[0], results[1])
	for i, s := range steps {
		if s.aboutLease() {
			w.g.saw(s, decodeLease(w.t, results[0][i]))
		}
	}
}

func (w *movingWorld) move() {
	if w.m == nil {
		w.m = beginTransfer(w.t, w.home, w.other, "acme", w.epoch+1)
	}
	switch n := w.g.pick(100); {
	case n < 50:
		w.m.page()
		return
	case n < 55:
		w.other.reopen()
		return
	case n < 70:
		w.m.resume()
		w.m.page()
		return
	case n < 87:
		return
	case n < 90: // given up before the fence
	default:
		w.m.complete()
		if w.g.chance(30) {
			w.home.reopen()
			w.other.reopen()
		}
	}
	if w.m.pages > 0 && w.m.do(w.other, license.OpReceive.Op, &license.Page{Attempt: w.m.attempt, Number: w.m.pages + 1}) == core.NotFound && w.g.chance(75) { // it has all
		w.home, w.other, w.moved = w.other, w.home, w.moved+1
	} else {
		w.failed++
	}
	w.m.settle(w.home)
	w.m, w.epoch = nil, w.epoch+1
	w.apply(0, []step{{license.OpLead.Op, "", 0, &license.Lead{}}}) // the grace that a fence gives
	if w.g.chance(30) {
		w.compare()
	}
}

func (w *movingWorld) compare() {
	want, got := belongings(w.t, w.still, "acme"), belongings(w.t, w.home, "acme")
	for _, b := range []*tenant.Belongings{want, got} {
		b.Memory = [32]byte{} // endpoints have the numbers of deliveries, and sets of users are stored as cuts fall
		maps.DeleteFunc(b.Records, func(key string, _ []byte) bool { return key[0] == 'H' || key[0] == 'v' })
	}
	require.Equal(w.t, want, got)
	require.Nil(w.t, belongings(w.t, w.other, "acme"))
	wanted, _ := pendingOf(w.t, w.still, "acme")
	pending, _ := pendingOf(w.t, w.home, "acme")
	require.Equal(w.t, wanted, pending)
	var counts [3]license.OutboxState
	for i, r := range []*rig{w.still, w.home, w.other} {
		ask(w.t, r.m, "", license.QueryOutboxState.Op, nil, &counts[i])
	}
	require.Equal(w.t, counts[0].Webhooks, counts[1].Webhooks)
	require.Equal(w.t, counts[0].DeadWebhooks, counts[1].DeadWebhooks)
	require.Zero(w.t, counts[2].Webhooks+counts[2].DeadWebhooks)
}
