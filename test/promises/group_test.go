package promises

import (
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/frozen"
)

const customer core.TenantID = "acme"

var platform = license.By{Platform: true}

// group is a tenant machine on a file system in memory.
type group struct {
	*tenant.Machine
	fs     vfs.FS
	dir    string
	number uint32
	budget int
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func (g *group) open() *group {
	store := fsm.Options{WriteEvery: -1, FlushEvery: -1, MemTableBytes: 256 << 10, CacheBytes: 1 << 20}
	g.Machine = must(tenant.Open(tenant.Config{Dir: g.dir, FS: g.fs, Store: store, Group: g.number, WorkBudget: g.budget}))
	return g
}

func newGroup(number uint32, budget int) *group {
	return (&group{fs: vfs.NewMem(), dir: "data", number: number, budget: budget}).open()
}

// apply applies one entry at the world's time.
func (w *world) apply(g *group, commands ...[]byte) [][]byte {
	w.log = append(w.log, frozen.Entry{StampMillis: w.now, Commands: commands})
	results := must(g.Apply(g.AppliedIndex()+1, w.now, commands, true))
	if w.trace != nil {
		state := w.hash().Hash
		for _, result := range results {
			must(w.trace.Write(result))
		}
		must(w.trace.Write(state[:]))
	}
	return results
}

// encode builds a command or query of the customer, or without a name one of the whole group.
func (w *world) encode(op fsm.Op, name core.TenantID, body msgp.Marshaler) []byte {
	h := fsm.Header{Op: op, Format: w.format, Tenant: name}
	if name != "" {
		h.Epoch = w.epoch
	}
	if body == nil {
		return h.Append(nil)
	}
	return must(fsm.Append(h.Append(nil), body, w.format))
}

// try sends a command of the customer.
func try[P, R any, PM fsm.Message[P], RM fsm.Result[R]](w *world, c license.Command[P, R], payload PM) (result R) {
	must(RM(&result).UnmarshalMsg(w.apply(w.home, w.encode(c.Op, customer, payload))[0]))
	return result
}

// do sends a command that nothing speaks against.
func do[P, R any, PM fsm.Message[P], RM fsm.Result[R]](w *world, c license.Command[P, R], payload PM) {
	result := try[P, R, PM, RM](w, c, payload)
	if code, detail := RM(&result).Refusal(); code != core.OK {
		w.broken("C3", "a valid command is refused", "%T: %s %s", payload, code, detail)
	}
}

func ask[P, R any, PM fsm.Message[P], RM fsm.Message[R]](w *world, q license.Query[P, R], payload PM) (reply R) {
	encoded := must(w.home.Query(w.encode(q.Op, customer, payload)))
	must(RM(&reply).UnmarshalMsg(encoded))
	if w.trace != nil {
		must(w.trace.Write(encoded))
	}
	return reply
}

// tell sends a command of a whole group.
func (w *world) tell(g *group, op fsm.Op, body msgp.Marshaler) {
	var ack license.Ack
	must(ack.UnmarshalMsg(w.apply(g, w.encode(op, "", body))[0]))
	if ack.Code != core.OK {
		w.broken("C3", "a valid command is refused", "%T: %s %s", body, ack.Code, ack.Detail)
	}
}

// catchUp proposes what is due, as a leader does.
func (w *world) catchUp() {
	for range 10_000 {
		due := w.home.Due(w.now)
		if due == nil {
			return
		}
		w.apply(w.home, slices.Clone(due))
		if w.budget != 0 && len(w.log)%3 == 0 { // the next request meets what is left
			return
		}
	}
	w.broken("C3", "something is due forever", "")
}

func (w *world) hash() (h license.StateHash) {
	must(h.UnmarshalMsg(must(w.home.Query(w.encode(license.QueryHash.Op, "", nil)))))
	return h
}

// restart opens the machine's folder anew, or a snapshot of it in another folder.
func (w *world) restart(fromSnapshot bool) {
	if w.calm {
		return
	}
	g, before := w.home, w.hash()
	if fromSnapshot {
		snapshot, dir := must(g.Snapshot()), fmt.Sprint("snapshot-", w.step)
		check(g.fs.MkdirAll(dir, 0o755))
		check(snapshot.Persist(dir))
		snapshot.Release()
		check(g.Close())
		g.dir = fmt.Sprint("data-", w.step)
		check(g.open().Restore(dir))
	} else {
		check(g.Close())
		g.open()
	}
	if w.hash() != before {
		w.broken("C1", "a restart changes the state's hash", "")
	}
}

// move takes the customer to a new group. Its leader is a new one also for a calm twin, which stays.
func (w *world) move() {
	if !w.calm {
		from, to := w.home, newGroup(w.home.number+1, w.budget)
		defer from.Close()
		w.home = to
		attempt := license.Attempt{TenantID: customer, Epoch: w.epoch + 1}
		w.tell(to, license.OpExpect.Op, &license.Expect{Attempt: attempt})
		for number, last := uint64(1), false; !last; number++ {
			var next license.PageResult
			must(next.UnmarshalMsg(must(from.Query(w.encode(license.QueryPage.Op, "", &license.GetPage{Attempt: attempt, Number: number})))))
			if next.Code != core.OK || number > 1000 {
				w.broken("C3", "a move does not end", "page %d: %s", number, next.Code)
			}
			w.tell(to, license.OpReceive.Op, &next.Page)
			if last = next.Page.Last; number == 1 {
				w.tell(from, license.OpFence.Op, &attempt)
			}
		}
		w.tell(to, license.OpSettle.Op, &license.Settle{Attempt: attempt, Here: true})
		w.tell(from, license.OpSettle.Op, &license.Settle{Attempt: attempt})
		w.epoch++
	}
	w.elect()
}

// elect begins a new leader's term.
func (w *world) elect() {
	w.tell(w.home, license.OpLead.Op, &license.Lead{Node: "n1"})
	w.elected = w.now
}

// upgrade raises the cluster's format to the latest.
func (w *world) upgrade() {
	if w.format == fsm.LatestFormat {
		return
	}
	before := w.seen
	w.earlier = w.charges()
	if w.format < 3 {
		w.graceSince = w.now
	}
	w.format, w.upgraded, w.samples = fsm.LatestFormat, w.now, map[core.ProductID][]sample{}
	w.tell(w.home, license.OpTick.Op, &license.Tick{})
	w.look() // misses lost leases
	for _, t := range before.tickets {
		p := w.byIntent[t.Intent]
		if w.seen.ticket(p) == nil && w.couldEver(p) {
			w.broken("C1", "the upgrade loses a ticket", "of %s", p.name)
		}
	}
}
