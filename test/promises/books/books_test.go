package books

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

var (
	firstSeed = flag.Uint64("seed", 1, "the first seed")
	seeds     = flag.Uint64("seeds", 6, "how many seeds to run")
	shrinkFor = flag.Duration("shrink", time.Minute, "how long to shrink a history that breaks a promise")
	only      = flag.String("only", "", "report only breaches with this text")
)

func TestBooks(t *testing.T) {
	count := *seeds
	if testing.Short() {
		count /= 3
	}
	for seed := *firstSeed; seed < *firstSeed+count; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			judge(t, history(seed))
		})
	}
}

// TestRestoreCountsOnlyWhatWasIssued: neither a held draft nor the days of a later renewal count as billed.
func TestRestoreCountsOnlyWhatWasIssued(t *testing.T) {
	t.Parallel()
	judge(t, []step{
		does("the vendor bills in advance, and has the address of one of two customers", func(w *world) {
			w.inAdvance = true
			w.putSettings()
			w.sell(offer{buyer: 0, months: 1, cycle: "monthly", fee: 1000, renews: true})
			w.sell(offer{buyer: 1, months: 3, cycle: "monthly", fee: 1000})
			w.enter(0, address("acme", "First Street", "DE", ""), false)
		}),
		idles("the node is backed up", (*world).backUp),
		idles("a month is run, and a contract renews", func(w *world) { w.pass(w.today + 35) }),
		idles("the backup is restored", func(w *world) { w.restore(0) }),
	})
}

// TestRefusedLicenses: seeds seldom have a license that is still new. The last of these lies within billed_until.
func TestRefusedLicenses(t *testing.T) {
	t.Parallel()
	steps := []step{does("the customer has a license that is billed in advance", func(w *world) {
		w.inAdvance = true
		w.putSettings()
		w.sell(offer{months: 3, cycle: "monthly", fee: 1000})
		w.enter(0, address("acme", "First Street", "DE", ""), false)
	})}
	for i, begins := range []day{0, 0, -200} {
		steps = append(steps, does("it refuses another", func(w *world) {
			w.sell(offer{months: 12, cycle: "yearly", fee: 1000, begins: begins, prepaid: true})
			w.refuse(&w.deals[i+1], &w.customers[0], "license", i == 1, refusalDays-1)
		}))
	}
	judge(t, steps)
}

func closed(steps []step) []step {
	return append(slices.Clip(steps), does("all contracts run out, and the vendor closes its books", (*world).closeBooks))
}

func judge(t *testing.T, steps []step) {
	if w := run(t, closed(steps)); len(w.breaches) > 0 {
		for _, b := range w.breaches {
			t.Errorf("%s: %s", b.what, b.detail)
		}
		t.Log(explain(t, steps, w))
	}
}

// breach is a broken promise.
type breach struct {
	what, detail string
	step         int
}

// broken notes the first breach of each kind.
func (w *world) broken(what, format string, args ...any) {
	if strings.Contains(what, *only) && w.breach(what) == nil {
		w.breaches = append(w.breaches, breach{what, fmt.Sprintf(format, args...), w.step})
		w.say("BROKEN: %s: "+format, append([]any{what}, args...)...)
	}
}

func (w *world) breach(what string) *breach {
	if at := slices.IndexFunc(w.breaches, func(b breach) bool { return b.what == what }); at >= 0 {
		return &w.breaches[at]
	}
	return nil
}

// stuck ends a history that can't go on.
type stuck struct{}

func (w *world) giveUp(what, format string, args ...any) {
	w.broken(what, format, args...)
	panic(stuck{})
}

// goOn is deferred where a history may get stuck.
func goOn() {
	if r := recover(); r != nil && r != (stuck{}) {
		panic(r)
	}
}

func (w *world) say(format string, args ...any) {
	w.story = append(w.story, "       "+fmt.Sprintf(format, args...))
}

// run lives through a history on a new node.
func run(t *testing.T, steps []step) (w *world) {
	w = newWorld(t)
	defer w.close()
	defer goOn()
	w.old = slices.ContainsFunc(steps, func(s step) bool { return s.switches })
	w.begin()
	for _, s := range steps {
		w.step++
		w.story = append(w.story, fmt.Sprintf("%3d. %s: %s", w.step, w.today, s.text))
		w.changed = w.changed || !s.idle
		s.act(w)
		w.look()
	}
	return w
}

// explain leaves out steps that the first breach doesn't need, and tells the rest.
func explain(t *testing.T, steps []step, w *world) string {
	what, deadline := w.breaches[0].what, time.Now().Add(*shrinkFor)
	for size := 8; size > 0; size /= 2 {
		steps = steps[:min(len(steps), w.breach(what).step)]
		for at := len(steps) - size; at >= 0 && time.Now().Before(deadline); at -= size {
			fewer := slices.Delete(slices.Clone(steps), at, at+size)
			if still := run(t, closed(fewer)); still.breach(what) != nil {
				steps, w = fewer, still
			}
		}
	}
	return "\n" + strings.Join(w.story, "\n")
}
