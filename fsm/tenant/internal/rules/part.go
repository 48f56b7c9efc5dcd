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
	MostEntries int // of a group
}

// Pools is what a change of groups needs of the tenant's pools.
type Pools interface {
	// NextNumber returns a number for a new record.
	NextNumber() uint64
	// FollowRules has the pools of a product follow its rules, and FollowGroup those whose rules name a group.
	FollowRules(product core.ProductID)
	FollowGroup(name string)
	// Spend takes work off the command's budget.
	Spend(work int)
}

// entryCost is the work of storing an entry.
const entryCost = 10
