// Package alerts is the part of the tenant machine that reviews a tenant's audit log. It learns what is usual
// (application fingerprints, the habits of keys, where users log in from) and raises alerts about the rest.
package alerts

import (
	"maps"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
)

// Part has the handlers of this package's commands and queries.
var Part txn.Part[*Txn, View]

// State holds a tenant's alerts, and what reviews have learned.
type State struct {
	reviewed     reviewRecord
	fingerprints fingerprintTable
	habits       map[uint32]license.Habit // by the key's number; nil: none yet
	alerts       []*license.Alert         // by id
	sources      *sourceSet               // not part of the state; nil before the first review
}

// Inventory is what this package may read of a tenant's licenses and keys. It changes none of it.
type Inventory interface {
	Rules() *license.Rules
	// Keys returns how many keys there are. Their numbers begin with 1.
	Keys() int
	// Key returns a key and its number, or nil.
	Key(core.KeyID) (*license.Key, uint32)
	// License returns a license, or nil.
	License(core.LicenseID) *license.License
	// LicenseAt returns a license by its place in the order of creation, or nil after the last.
	LicenseAt(index int) *license.License
	// Followed reports whether the vendor has licenses for its products, in any pool, that begin when this one ends.
	Followed(core.LicenseID) bool
	// OverageMarks returns the highest mark that the overage seats have reached this month, for each license in
	// this one's pool that has reached any. From format 4 on, licenses that are in force together have one mark.
	OverageMarks(core.LicenseID) []*mails.Warning
	// Short reports whether a license's pool has no seat for somebody, or overage seats at a mark.
	Short(core.LicenseID) bool
	// Release returns the version under which a product's vendor has registered a program's file, or "".
	Release(product core.ProductID, binary string) string
}

// Tenant is a tenant as this package knows it.
type Tenant struct {
	Inventory
	*State
	Log *audit.Log
}

// View is a tenant's alerts as a query reads them.
type View struct {
	txn.View
	Tenant
}

// Txn is a tenant's alerts while a command is applied.
type Txn struct {
	txn.Txn
	Tenant
	leads, joinedLeads, payers []*license.User // see recipients
}

// recipients is Recipients, kept in known for the rest of the command: it looks at every user.
func (t *Txn) recipients(known *[]*license.User, wanted func(*license.User) bool) []*license.User {
	if *known == nil {
		*known = append([]*license.User{}, t.Recipients(wanted)...)
	}
	return *known
}

// Hash adds the state to a hash.
func (s *State) Hash(h *txn.Hasher) {
	if s.reviewed != (reviewRecord{}) {
		h.Add(&s.reviewed)
	}
	for _, f := range s.fingerprints.order {
		h.Add(f)
	}
	for _, a := range s.alerts {
		h.Add(a)
	}
	for _, number := range slices.Sorted(maps.Keys(s.habits)) {
		if habit := s.habits[number]; habit.FirstMillis != 0 {
			h.Add(&habit)
		}
	}
}
