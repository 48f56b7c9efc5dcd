// Package people says who a name is. A person has an ID and dated names, and a name that nobody has stands for itself.
package people

import (
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

//go:generate go run github.com/cloudlicenses/cloudlicenses/internal/codecgen person_gen.go -file=person.go
//msgp:shim core.UserID as:string using:string/core.UserID mode:cast

// Kind says how a person has come by a name. If several people have a name, the lowest kind counts.
type Kind uint8

// The kinds of names.
const (
	Address Kind = iota
	Login        // the identity provider's userName
	Local        // what precedes the @ of a login name, or without one of the address; workstations send it
)

// Undated is the end of a name that was lost at an unknown time.
const Undated = 1

// Name is a name in lower case, and when a person had it.
//
//msgp:tuple Name
type Name struct {
	Text        string
	Kind        Kind
	SinceMillis int64 // 0: unknown
	UntilMillis int64 // 0: they have it still, or had it when their user was removed
}

// Person is somebody who has or had a user. It doesn't change while it is in an Index.
//
//msgp:vartuple Person
type Person struct {
	ID    core.UserID
	Names []Name // the address first, and then the latest first
	// Key is what their seats, meters and charges are counted under. It is the name of their first checkout unless others have had
	// that, so that nothing starts anew when they get a user or another name. It is empty until then.
	Key string

	// What is kept of a removed user.
	RemovedMillis int64
	ExternalID    string // only in format 4
	Called        string

	// DisabledMillis is since when their user is disabled, or Undated; 0: the user is active.
	DisabledMillis int64 `since:"5"`
}

// Address returns the person's latest email address.
func (p *Person) Address() string { return p.Names[0].Text }

// Disabled returns the person as they are with a user who is disabled, or who is not. It is p if nothing changes.
func (p *Person) Disabled(disabled bool, nowMillis int64) *Person {
	if disabled == (p.DisabledMillis != 0) {
		return p
	}
	next := *p
	next.DisabledMillis = 0
	if disabled {
		next.DisabledMillis = nowMillis
	}
	return &next
}

// Named returns the person as they are with an address and a login name, which may be empty. Their other names end. It is p if
// nothing changes.
func (p *Person) Named(address, login string, nowMillis int64) *Person {
	local, _, _ := strings.Cut(login, "@")
	var names []Name
	among := func(all []Name, text string) int {
		return slices.IndexFunc(all, func(n Name) bool { return n.Text == text })
	}
	for kind, text := range [...]string{Address: address, Login: login, Local: local} {
		if text == "" || among(names, text) >= 0 {
			continue
		}
		name := Name{Text: text, Kind: Kind(kind), SinceMillis: nowMillis}
		if at := among(p.Names, text); at >= 0 && p.Names[at].UntilMillis == 0 {
			name.SinceMillis = p.Names[at].SinceMillis
		}
		names = append(names, name)
	}
	current := names
	for _, name := range p.Names {
		if name.UntilMillis == 0 {
			name.UntilMillis = nowMillis
		}
		if among(current, name.Text) < 0 && len(names) < core.MaxNames {
			names = append(names, name)
		}
	}
	if slices.Equal(names, p.Names) {
		return p
	}
	next := *p
	next.Names = names
	return &next
}
