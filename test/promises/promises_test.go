package promises

import (
	"flag"
	"fmt"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

var (
	firstSeed = flag.Uint64("seed", 1, "the first seed")
	seeds     = flag.Uint64("seeds", 270, "how many seeds to run")
	weighs    = flag.Bool("weights", false, "give every history weights and jobs")
	examples  = flag.Int("examples", 1, "how many histories to shrink and print for each kind of breach")
)

// TestPromises lives through histories in the latest format. Every fourth begins in format 2, and every eighth in format 4 or 5.
// Every third has weights and jobs, and in every second the customer's line goes down.
func TestPromises(t *testing.T) {
	found := map[string][]uint64{}
	count := *seeds
	if testing.Short() {
		count /= 5
	}
	for seed := *firstSeed; seed < *firstSeed+count; seed++ {
		v := variant{format: fsm.LatestFormat, finalFormat: fsm.LatestFormat}
		if seed%4 == 0 {
			v.format = 2
		} else if seed%8 == 2 {
			v.format = 4 + fsm.Format(seed/8%2)
		}
		steps := history(seed, v.format != v.finalFormat, seed%3 == 0 || *weighs)
		if seed%2 == 1 {
			steps = withLineDown(steps, seed)
		}
		if b, _ := judge(steps, v); b != nil {
			kind := b.promise + ": " + b.what
			if found[kind] = append(found[kind], seed); len(found[kind]) <= *examples {
				t.Errorf("seed %d breaks %s", seed, explain(steps, v, b))
			}
		}
	}
	for kind, seeds := range found {
		t.Errorf("%s: %d seeds, such as %v", kind, len(seeds), seeds[:min(8, len(seeds))])
	}
}

// TestRareHistories repeats histories with weights that few seeds have.
func TestRareHistories(t *testing.T) {
	for name, c := range map[string]struct {
		seed   uint64
		format fsm.Format
	}{
		"lingering seats pass to an heir while another license shrinks":      {880, 2},
		"a seat is borrowed past a renewal beside a license with names":      {3279, fsm.LatestFormat},
		"a product leaves a pool that shrinks":                               {1329, fsm.LatestFormat},
		"an add-on ends an overhang":                                         {6123, fsm.LatestFormat},
		"seats linger beside an overhang":                                    {6357, fsm.LatestFormat},
		"a lease passes to a suite that is being renewed":                    {7977, fsm.LatestFormat},
		"a shared seat is offered beside its user's lingering one":           {11018, fsm.LatestFormat},
		"an amendment takes a product's last weight":                         {11782, fsm.LatestFormat},
		"a lease without a weight becomes overage":                           {12474, fsm.LatestFormat},
		"leases stay in a pool that an amendment takes their product from":   {5133, fsm.LatestFormat},
		"a renewal adds a product before the fallback that is offered":       {6006, fsm.LatestFormat},
		"a lease without a weight passes to a license that begins later":     {266, fsm.LatestFormat},
		"a waiting job stands beside idle leases while a license is revoked": {10326, fsm.LatestFormat},
		"an outage keeps a borrowed seat under a meter of hours":             {10479, fsm.LatestFormat},
		"an outage keeps a borrowed seat under a meter of peaks":             {11753, fsm.LatestFormat},
		"a lease without seats of its own shares across a renewal":           {10937, fsm.LatestFormat},
		"overage is denied after it is offered":                              {12220, 2},
		"an idle lease's heartbeat is refused":                               {12298, fsm.LatestFormat},
		"a job's parts can never fit together":                               {1357, fsm.LatestFormat},
		"a smaller commitment sends a lease to another pool":                 {1409, fsm.LatestFormat},
		"a cap follows a product that a later license added":                 {9534, fsm.LatestFormat},
		"a lease goes home before a renewal's peak is charged":               {689, fsm.LatestFormat},
		"a lease loses its weight as its license is renewed":                 {1042, fsm.LatestFormat},
		"a lease goes home when its user's dead lease expires":               {5818, fsm.LatestFormat},
		"a lease goes home before a ticket takes an idle seat":               {4769, fsm.LatestFormat},
		"a lease's home is not charged before its overage has moved on":      {3913, fsm.LatestFormat},
		"a holder's job waits behind another":                                {6417, fsm.LatestFormat},
		"a job is offered a shared seat that then ends":                      {6023, fsm.LatestFormat},
		"a lease takes its lingering seat in a pool that is being renewed":   {9418, 4},
		"names pass to a pool that is being renewed":                         {8318, fsm.LatestFormat},
	} {
		v := variant{format: c.format, finalFormat: fsm.LatestFormat}
		b, _ := judge(history(c.seed, v.format != v.finalFormat, true), v)
		require.Nil(t, b, name)
	}
}

// TestFormat2BreaksThem shows that the judges find what was wrong with the rules of format 2.
func TestFormat2BreaksThem(t *testing.T) {
	for _, c := range []struct {
		seed          uint64
		promise, what string
	}{
		{2, "S1", "a grant exceeds what was bought"},
		{2, "S2", "a contract that is cut in two differs from the whole"},
		{4, "S3", "a lease is extended after its grace"},
		{23, "S4", "a seat lingers for somebody who is shut out"},
		{26, "M1", "more is charged than was used above the commitment"},
		{362, "M2", "a crash or an outage is charged"},
	} {
		v := variant{format: 2, finalFormat: 2, only: c.promise}
		steps := history(c.seed, false, false)
		b, _ := judge(steps, v)
		require.NotNil(t, b, "%+v", c)
		require.Equal(t, c.promise+c.what, b.promise+b.what)
	}
}

// TestFormat3CountsPoolsApart shows that the judges of one supply find what was wrong with format 3.
func TestFormat3CountsPoolsApart(t *testing.T) {
	for seed, what := range map[uint64]string{
		2:   "a lease counts at another weight than the lowest in force",
		14:  "a reservation is kept in each pool",
		246: "overage is metered beside committed seats of another pool",
		275: "a holder takes seats beside its borrowed ones",
	} {
		b, _ := judge(history(seed, false, true), variant{format: 3, finalFormat: 3})
		require.NotNil(t, b, what)
		require.Equal(t, what, b.what)
	}
}

// TestFormat4IsUnfair shows that the judges of the queue and of returning leases find what was wrong with format 4.
func TestFormat4IsUnfair(t *testing.T) {
	for seed, what := range map[uint64]string{
		21: "a lease stays away from free seats of its own license",
		41: "a checkout passes a ticket",
	} {
		b, _ := judge(history(seed, false, true), variant{format: 4, finalFormat: 4})
		require.NotNil(t, b, what)
		require.Equal(t, what, b.what)
	}
}

// run lives through a history until a promise is broken.
func run(steps []step, v variant) (w *world, b *breach) {
	w = newWorld(v)
	defer func() {
		switch r := recover().(type) {
		case nil:
		case *breach:
			b = r
		default: // the machine may be locked
			b = &breach{"C3", "a panic", fmt.Sprintf("%v\n%s", r, debug.Stack())}
			return
		}
		check(w.home.Close())
	}()
	w.live(steps)
	return w, nil
}

// judge lives through a history, and again with whole contracts and a machine that is left alone. It returns the first
// breach, and the worlds that show it.
func judge(steps []step, v variant) (*breach, []*world) {
	w, b := run(steps, v)
	if b != nil {
		return b, []*world{w}
	}
	v.calm, v.whole = true, true
	whole, b := run(steps, v)
	if b != nil {
		return b, []*world{whole}
	}
	if difference(w, whole) == "" {
		return nil, nil
	}
	v.whole = false
	calm, _ := run(steps, v)
	if d := difference(w, calm); d != "" && (v.only == "" || v.only == "C1") {
		return &breach{"C1", "a restart or a move changes later replies", d}, []*world{w, calm}
	}
	for _, twin := range []*world{w, whole} {
		for i := range twin.outcomes { // of several reasons for a refusal, any may be given
			if o := &twin.outcomes[i]; o.code != core.OK {
				o.code = "refused"
			}
		}
	}
	if d := difference(w, whole); d != "" && (v.only == "" || v.only == "S2") {
		return &breach{"S2", "a contract that is cut in two differs from the whole", d}, []*world{w, whole}
	}
	return nil, nil
}

// difference words the first outcome on which twins disagree.
func difference(a, b *world) string {
	words := func(o outcome) string {
		return fmt.Sprintf("step %d, %s: %s %s: %s %v", o.step, clock(o.at), o.who, o.what, o.code, o.numbers)
	}
	ours, theirs := append(a.outcomes, outcome{}), append(b.outcomes, outcome{})
	for i := range min(len(ours), len(theirs)) {
		if ours[i] != theirs[i] {
			return words(ours[i]) + "\nand in the twin\n" + words(theirs[i])
		}
	}
	return ""
}

// explain leaves out all steps that a breach doesn't need, and tells the rest.
func explain(steps []step, v variant, b *breach) string {
	for size, before := 16, 0; size > 1 || len(steps) != before; size = max(1, size/2) {
		if before = len(steps); size > 1 {
			before = 0
		}
		for at := len(steps) - size; at >= 0; at = min(at, len(steps)) - size {
			fewer := slices.Delete(slices.Clone(steps), at, at+size)
			if still, _ := judge(fewer, v); still != nil && still.what == b.what {
				steps = fewer
			}
		}
	}
	v.verbose = true
	b, worlds := judge(steps, v)
	text := fmt.Sprintf("%s, %s: %s\n%s\n", b.promise, b.what, b.detail, strings.Join(worlds[0].story, "\n"))
	if len(worlds) > 1 {
		text += "only in the twin:\n"
		for _, line := range worlds[1].story {
			if !slices.Contains(worlds[0].story, line) {
				text += line + "\n"
			}
		}
	}
	return text
}
