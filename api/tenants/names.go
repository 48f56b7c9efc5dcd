package tenants

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// What groups and named users have in common: lists of names that may be too long for one command or query.

// maxWrongNames is after how many errors the rest of a list is not looked at.
const maxWrongNames = 100

// latest reads what a change is worked out from.
var latest = edge.ListOptions{Read: shard.ReadOptions{Linearizable: true}}

// readNames checks a list of names, and returns them as rules compare them: sorted, and each once.
func readNames(w *problem.Fields, sent []string, member string, by license.Trait) (names []string) {
	for i := 0; i < len(sent) && len(*w) < maxWrongNames; i++ {
		w.Text(member+"/"+strconv.Itoa(i), sent[i], core.MaxUserLength)
		names = append(names, ruleName(by, sent[i]))
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// fitsACommand reports whether a list of so many names is replaced by one command.
func fitsACommand(c *edge.Call, names int) bool {
	return names <= core.MaxGroupEntries && len(c.HTTP.Request.Body()) <= core.MaxBodyBytes
}

// without returns the names of a list that a sorted one lacks.
func without[T cmp.Ordered](list, sorted []T) []T {
	return slices.DeleteFunc(slices.Clone(list), func(name T) bool {
		_, found := slices.BinarySearch(sorted, name)
		return found
	})
}

// takeStep takes as many names off the beginning of a list as one change can have.
func takeStep[T any](list *[]T) (step []T) {
	n := min(len(*list), core.MaxListChange)
	step, *list = (*list)[:n], (*list)[n:]
	return step
}

// checkApart refuses a change that adds and removes the same name. Both lists are sorted.
func checkApart[T cmp.Ordered](w *problem.Fields, add, remove []T) {
	w.Check(len(without(remove, add)) < len(remove), "remove", "has a name that is also added")
}

// askForNames reads the parameters of a page of a list. If it returns false, the refusal has been sent.
func askForNames(c *edge.Call, of string) (ask *license.ListByName, o edge.ListOptions, ok bool) {
	if o, ok = c.OptionsOfNames(); !ok {
		return nil, o, false
	}
	ask = &license.ListByName{Name: of, Cursor: o.Cursor, Limit: o.Limit}
	ask.Search, ok = c.Search()
	return ask, o, ok
}
