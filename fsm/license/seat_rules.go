package license

import (
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// The commands and queries about who gets a tenant's seats; numbers 171–179 are reserved for them.
var (
	OpSeatRules  = Command[PutSeatRules, Ack]{Op: 171, Since: 2}
	OpGroup      = Command[PutGroup, Ack]{Op: 172, Since: 2}
	OpNamedUsers = Command[PutNamedUsers, NamedUsers]{Op: 173, Since: 2}

	QuerySeatRules  = Query[ListByName, SeatRulesPage]{Op: 171, Since: 2}
	QueryGroups     = Query[ListByName, GroupPage]{Op: 172, Since: 2}
	QueryNamedUsers = Query[ListByName, NamedUsers]{Op: 173, Since: 2}
)

// RuleKind says what a seat rule does. It is also the name of its list in the API.
type RuleKind string

// The kinds of seat rules.
const (
	RuleReserve  RuleKind = "reserve"
	RuleMax      RuleKind = "max"
	RuleInclude  RuleKind = "include"
	RuleExclude  RuleKind = "exclude"
	RulePriority RuleKind = "priority"
)

// Trait is what a rule knows a checkout by. It is also the name of a rule's member in the API.
type Trait string

// The traits of a checkout.
const (
	TraitUser    Trait = "user"
	TraitHost    Trait = "host"
	TraitProject Trait = "project"
	TraitKey     Trait = "key_id"
	TraitGroup   Trait = "group"
)

// SeatRule is one rule of a product.
//
//msgp:vartuple SeatRule
type SeatRule struct {
	Kind   RuleKind
	By     Trait  // empty: everybody
	Name   string // in lower case, unless it is a key's id; * stands for any text
	Per    Trait  // of a max: each value has a count of its own; empty: all together
	Number int64  // seats, or the level of a priority
	// Overrides exempts those that a max names from the other limits that have a Per.
	Overrides bool `since:"3"`
	// LicenseID narrows an include to the seats of one license and its renewals.
	LicenseID core.LicenseID `since:"4"`
}

// SeatRules are a tenant's rules for the licenses of a product.
//
//msgp:vartuple SeatRules
type SeatRules struct {
	ProductID      core.ProductID
	Rules          []SeatRule
	BorrowLowWater int64 // committed seats that can't be borrowed
	IdleMillis     int64 // for how long a lease must be idle to be reclaimed
}

// Empty reports whether the rules change nothing.
func (r *SeatRules) Empty() bool {
	return len(r.Rules) == 0 && r.BorrowLowWater == 0 && r.IdleMillis == 0
}

// PutSeatRules replaces a product's rules; empty ones delete them. The sender has validated each rule on
// its own.
//
//msgp:tuple PutSeatRules
type PutSeatRules struct {
	By    By
	Rules SeatRules
}

// Group is a set of users and hosts that rules can name. All of its texts are in lower case.
//
//msgp:vartuple Group
type Group struct {
	Name         string
	Users        []string // * stands for any text, also in Hosts
	Hosts        []string
	EmailDomains []string
	SSOGroups    []string
}

// PutGroup makes, replaces or deletes a group. Idempotent.
//
//msgp:tuple PutGroup
type PutGroup struct {
	By     By
	Group  Group
	Delete bool
}

// ListByName lists products' rules or groups in order of name, after Cursor, or asks for those of one name. For the entries of a
// group and the named users of a license, Name says whose.
//
//msgp:vartuple ListByName
type ListByName struct {
	Name   string
	Cursor string
	Limit  int64  // of named users, 0 is core.MaxNamedUsers
	Search string `since:"3"` // words in the name
	Brief  bool   `since:"3"` // groups come without their entries
}

// SeatRulesPage is a page of products' rules.
//
//msgp:tuple SeatRulesPage
type SeatRulesPage struct {
	Code  core.Code
	Items []SeatRules
	Next  string
}

// GroupPage is a page of groups. The Code is not_found if the one that was asked for is missing.
//
//msgp:vartuple GroupPage
type GroupPage struct {
	Code  core.Code
	Items []Group
	Next  string
	// Counts has those of each item. One that has no entries in spite of them is read by QueryGroupEntries.
	Counts []GroupCounts `since:"3"`
}

// PutNamedUsers replaces the named users of a license's pool.
//
//msgp:tuple PutNamedUsers
type PutNamedUsers struct {
	By        By
	LicenseID core.LicenseID
	Users     []string // in lower case
}

// NamedUser is somebody who may use a license with named users.
//
//msgp:tuple NamedUser
type NamedUser struct {
	User        string
	SinceMillis int64
}

// NamedUsers are a page of those of a license, by name.
//
//msgp:vartuple NamedUsers
type NamedUsers struct {
	Code       core.Code
	Detail     string
	Max        int64
	ChangeDays int64
	Users      []NamedUser
	Total      int64  `since:"3"`
	Next       string `since:"3"`
}

// Refusal implements fsm.Result.
func (n *NamedUsers) Refusal() (core.Code, string) { return n.Code, n.Detail }

// SetPlaceless says which of Users have no place, because the list is longer than Max. They travel as the arguments of a Reason in
// Detail, which nodes of earlier releases ignore in an answer.
func (n *NamedUsers) SetPlaceless(users []string) {
	if len(users) > 0 {
		n.Detail = core.Reason{Why: core.WhyNotNamed, Args: users}.String()
	}
}

// Placeless returns what SetPlaceless has set.
func (n *NamedUsers) Placeless() []string {
	reason, _ := core.ParseReason(n.Detail)
	return reason.Args
}
