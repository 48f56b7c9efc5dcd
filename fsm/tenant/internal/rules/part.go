package rules

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Part has the handlers of this package's commands.
var Part txn.Part[*Txn, txn.View]

func init() {
	txn.Handle(&Part, license.OpGroup, (*Txn).applyGroup)
	txn.Handle(&Part, license.OpChangeGroup, (*Txn).ApplyChangeGroup)
}

// Txn is a tenant's groups while a command is applied.
type Txn struct {
	txn.Txn
	Pools
	Book        *Book
	MostEntries int // the maximum number of entries in a group
}

// Pools is what a change of groups needs of the tenant's pools.
type Pools interface {
	// NextNumber returns a number for a new record.
	NextNumber() uint64
	// FollowRules applies a product's current rules to its pools.
	FollowRules(product core.ProductID)
	// FollowGroup does the same for the pools whose rules name a group.
	FollowGroup(name string)
	// Spend deducts work from the command's work budget.
	Spend(work int)
}

// entryCost is the cost of storing an entry, in units of the work budget.
const entryCost = 10
