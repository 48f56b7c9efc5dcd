//go:build unix

package tenant_test

import (
	"fmt"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
	"github.com/tinylib/msgp/msgp"
	"pgregory.net/rapid"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// BenchmarkSizes prints the memory that users, keys, group entries and named users take, and the processor time of reading and
// changing their lists, at a tenth of the enterprise plan's limits and at the limits. As in BenchmarkLimits, a query is timed whole.
//
//	go test ./fsm/tenant -run '^$' -bench Sizes -benchtime 1x -v
func BenchmarkSizes(b *testing.B) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	var runs [2]*large
	for b.Loop() {
		for i, tenths := range []int{1, 10} {
			w := &large{dir: b.TempDir(), figures: map[string]string{}}
			w.crowded = crowded{desk: quietDesk(b, w.dir).open("acme"), tenths: tenths, costs: map[string]time.Duration{}}
			w.fill()
			w.read()
			w.change()
			require.NoError(b, w.m.Close())
			began := threadTime()
			w.start()
			w.note("load at start", threadTime()-began)
			w.move(quietDesk(b, b.TempDir()))
			runs[i] = w
		}
	}
	for _, name := range runs[1].names {
		fmt.Fprintf(b.Output(), "%10s %10s  %s\n", runs[0].figures[name], runs[1].figures[name], name)
	}
}

// quietDesk has its files on disk: in memory, they would give the collector more to do than it has in a node.
func quietDesk(b rapid.TB, dir string) *desk {
	r := &rig{t: b, m: openMachine(b, vfs.Default, dir, fsm.Options{WriteEvery: -1, FlushEvery: -1}), now: epochStart}
	return (&desk{rig: r, format: fsm.LatestFormat}).of("acme")
}

// large is a tenant with some tenths of the users, keys, group entries and named users that it can have.
type large struct {
	crowded
	dir     string
	names   []string
	figures map[string]string
}

func (w *large) note(name string, figure any) {
	if d, ok := figure.(time.Duration); ok {
		figure = fmt.Sprintf("%.2f ms", d.Seconds()*1000)
	}
	w.names, w.figures[name] = append(w.names, name), fmt.Sprint(figure)
}

func (w *large) do(name string, op fsm.Op, body msgp.Marshaler) {
	w.crowded.do(name, op, body)
	w.note(name, w.costs[name])
}

func (w *large) start() { w.m = quietDesk(w.t, w.dir).m }

// heap measures a machine that has only been loaded and closed, and so has no caches or buffers.
func (w *large) heap() int64 {
	require.NoError(w.t, w.m.Close())
	w.start()
	require.NoError(w.t, w.m.Close())
	w.log = nil
	var stats runtime.MemStats
	runtime.GC()
	runtime.GC() // what pools held
	runtime.ReadMemStats(&stats)
	w.start()
	return int64(stats.HeapAlloc)
}

func addresses(from, count int) (all []string) {
	for i := range count {
		all = append(all, fmt.Sprintf("%x@acme.example", keyHash(fmt.Sprint(from+i)))[52:])
	}
	return all
}

func (w *large) fill() {
	const step = core.MaxListChange
	w.setPlan(1, core.PlanEnterprise)
	w.setLimit(core.SizeKeys, core.EnterpriseSize+10)
	w.setLimit(core.SizeUsers, core.EnterpriseSize+10)
	w.provide("lic", 5, 0, func(l *license.License) { l.Seats.NamedUsers = core.EnterpriseSize })
	carryOut(w.desk, license.OpGroup, &license.PutGroup{By: platform, Group: license.Group{Name: "eng"}})
	measure := func(name string, add func(from int)) {
		before := w.heap()
		for from := 0; from < w.of(core.EnterpriseSize); from += step {
			add(from)
			require.NoError(w.t, w.m.WriteBehind())
		}
		w.note("memory of "+name, fmt.Sprintf("%.1f MiB", float64(w.heap()-before)/(1<<20)))
	}
	measure("users", func(from int) {
		carryOutMany(w.desk, license.OpPutUser, step, func(i int) *license.PutUser { return numberedUser(from + i) })
	})
	measure("keys", func(from int) {
		carryOutMany(w.desk, license.OpKey, step, func(i int) *license.PutKey {
			k := numberedKey(from + i)
			k.Key.ID, k.Key.AppName = "key-"+core.KeyID(numberedUser(from+i).ID), fmt.Sprint("Workstation ", from+i)
			return k
		})
	})
	measure("group entries", func(from int) {
		carryOut(w.desk, license.OpChangeGroup, &license.ChangeGroup{By: platform, Name: "eng", Add: entriesOf(addresses(from, step)...)})
	})
	measure("named users", func(from int) {
		carryOut(w.desk, license.OpChangeNamedUsers, &license.ChangeNamedUsers{By: platform, LicenseID: "lic", Add: addresses(from, step)})
	})
}

func (w *large) read() {
	median := func(name string, op fsm.Op, body msgp.Marshaler) {
		var times []time.Duration
		for range 5 {
			began := threadTime()
			_, err := w.m.Query(encode(op, w.name, 1, body))
			times = append(times, threadTime()-began)
			require.NoError(w.t, err, name)
		}
		w.note(name, slices.Sorted(slices.Values(times))[2])
	}
	for _, c := range [][2]string{{"a page of ", ""}, {"a search that finds no ", "nobody"}} {
		median(c[0]+"users", license.QueryUsers.Op, &license.ListUsers{Limit: 100, Search: c[1]})
		median(c[0]+"keys", license.QueryKeys.Op, &license.ListKeys{Limit: 100, Search: c[1]})
		median(c[0]+"group entries", license.QueryGroupEntries.Op, &license.ListByName{Name: "eng", Limit: 100, Search: c[1]})
		median(c[0]+"named users", license.QueryNamedUsers.Op, &license.ListByName{Name: "lic", Limit: 100, Search: c[1]})
	}
	median("Today's concerns", license.QueryConcerns.Op, &license.ListConcerns{})
	median("Today's expiring keys", license.QueryExpiring.Op, &license.ListExpiring{})
	median("Today's limited keys", license.QueryLimited.Op, &license.ListLimited{})
	began := threadTime()
	inquire(w.desk.of(""), license.QueryHash, &fsm.Nothing{})
	w.note("the group's hash", threadTime()-began)
}

func (w *large) change() {
	const fresh = core.EnterpriseSize
	w.do("add a user", license.OpPutUser.Op, numberedUser(fresh))
	w.do("remove a user", license.OpRemoveUser.Op, &license.RemoveUser{By: platform, ID: numberedUser(0).ID})
	w.do("mail the administrators", license.OpLinkVendor.Op, &license.LinkVendor{VendorID: "vector"})
	w.do("add a key", license.OpKey.Op, numberedKey(fresh))
	for _, n := range []int{1, core.MaxListChange} {
		add, remove := addresses(fresh+n, n), addresses(n, n)
		w.do(fmt.Sprint("exchange group entries: ", n), license.OpChangeGroup.Op, &license.ChangeGroup{By: platform, Name: "eng", Add: entriesOf(add...), Remove: entriesOf(remove...)})
		w.do(fmt.Sprint("exchange named users: ", n), license.OpChangeNamedUsers.Op, &license.ChangeNamedUsers{By: platform, LicenseID: "lic", Add: add, Remove: remove})
	}
	whole := slices.Sorted(slices.Values(addresses(0, core.MaxGroupEntries)))
	w.do("write 10,000 group entries whole", license.OpGroup.Op, &license.PutGroup{By: platform, Group: license.Group{Name: "lab", Users: whole}})
	w.do("change that group by an entry", license.OpChangeGroup.Op, &license.ChangeGroup{By: platform, Name: "lab", Add: entriesOf("ann")})
	w.provide("other", 5, 0, licensedProduct("other"), func(l *license.License) { l.Seats.NamedUsers = core.MaxNamedUsers })
	carryOut(w.desk, license.OpNamedUsers, &license.PutNamedUsers{By: platform, LicenseID: "other", Users: addresses(fresh, core.MaxNamedUsers)})
	w.do("replace 10,000 named users whole", license.OpNamedUsers.Op, &license.PutNamedUsers{By: platform, LicenseID: "other", Users: whole})
}

func (w *large) move(to *desk) {
	const longest = "longest entry of a move"
	attempt, target := license.Attempt{TenantID: w.name, Epoch: 2}, &crowded{desk: to.of(""), costs: w.costs}
	send := func(op fsm.Op, body msgp.Marshaler) { target.timed(longest, encode(op, "", 0, body)) }
	send(license.OpExpect.Op, &license.Expect{Attempt: attempt})
	carryOut(w.desk.of(""), license.OpFence, &attempt)
	steps := 0
	for page := (license.Page{}); !page.Last; {
		next := inquire(w.desk.of(""), license.QueryPage, &license.GetPage{Attempt: attempt, Number: page.Number + 1})
		require.Equal(w.t, core.OK, next.Code)
		if page = next.Page; len(page.Records) == 0 {
			steps++
		}
		send(license.OpReceive.Op, &page)
	}
	send(license.OpSettle.Op, &license.Settle{Attempt: attempt, Here: true})
	require.Equal(w.t, 1, to.m.Tenants())
	w.note(longest, w.costs[longest])
	w.note("steps in which a move loads the tenant", steps)
	require.NoError(w.t, w.m.Close())
	require.NoError(w.t, to.m.Close())
}
