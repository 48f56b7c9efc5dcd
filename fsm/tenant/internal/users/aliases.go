package users

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/people"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Aliases are the other names of whoever a name may mean. A rule that restricts one of them restricts all.
type Aliases struct {
	Same    []string // surely one user's, as is the name itself, so they share their rights too
	Current []string
	Earlier []string
	Kept    []string // those of Earlier that nobody else has got, which keep their rights; the latest first
	Entries []uint64 // all that is left of an erased person's names, see Txn.Entries
}

// Aliases returns those of a name in lower case.
func (t *Table) Aliases(name string) (a Aliases) {
	if !t.Names.InForce() {
		return t.aliasesByLists(name)
	}
	if _, current := t.Names.Who(name); !current {
		a.Entries = t.entriesOf(name)
	}
	for p := range t.Names.MayBe(name) {
		a = t.addAliases(a, p, name, p == t.entitled(name))
	}
	a.Earlier = a.Earlier[:min(len(a.Earlier), core.MaxNames)]
	return a
}

func (t *Table) addAliases(a Aliases, p *people.Person, except string, sure bool) Aliases {
	a.Entries = slices.Concat(a.Entries, t.entriesOf(p.Address())) // they may have been erased, and added again
	for _, name := range p.Names {
		switch {
		case name.Text == except:
		case name.UntilMillis != 0, p.RemovedMillis != 0 && !t.Names.Is(name.Text, p):
			a.Earlier = append(a.Earlier, name.Text)
			if sure && t.entitled(name.Text) == p {
				a.Kept = append(a.Kept, name.Text)
			}
		case sure && t.entitled(name.Text) == p:
			a.Same = append(a.Same, name.Text)
		case t.Names.Is(name.Text, p) || t.Address(name.Text) == name.Text:
			a.Current = append(a.Current, name.Text)
		case name.Kind == people.Local: // another user's login name, whose groups are not theirs
			a.Earlier = append(a.Earlier, name.Text)
		}
	}
	return a
}

// entitled returns the user's person whose rights hold under a name, or nil.
func (t *Table) entitled(name string) *people.Person {
	p, current := t.Names.Who(name)
	switch {
	case p == nil || p.RemovedMillis != 0:
		return nil
	case p.DisabledMillis != 0 && t.Names.Dormant(name):
		return nil
	case current:
		return p
	case t.endsRightsWithNames():
		return nil
	case len(t.entriesOf(name)) > 0: // somebody else has had it since, and was erased
		return nil
	}
	return p
}

func (t *Table) entriesOf(name string) []uint64 {
	if f := t.former(name); f != nil {
		return f.Entries
	}
	return nil
}
