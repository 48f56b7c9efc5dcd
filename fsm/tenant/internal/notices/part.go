package notices

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/seats"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/users"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Part has the handlers of this package's commands and queries.
var Part txn.Part[*Txn, View]

func init() {
	txn.Handle(&Part, license.OpBudget, (*Txn).applyBudget)
	txn.Handle(&Part, license.OpDeleteBudget, (*Txn).applyDeleteBudget)
	txn.Handle(&Part, license.OpBudgetsSpent, (*Txn).applyBudgetsSpent)
	txn.Handle(&Part, license.OpPutNotice, (*Txn).applyPutNotice)
	txn.Handle(&Part, license.OpDropNotice, (*Txn).applyDropNotice)
	txn.Handle(&Part, license.OpRequestSeats, (*Txn).applyRequestSeats)
	txn.Handle(&Part, license.OpWithdrawRequest, (*Txn).applyWithdrawRequest)
	txn.Handle(&Part, license.OpDeclineRequest, (*Txn).applyDeclineRequest)
	txn.Handle(&Part, license.OpAnnounceRequest, (*Txn).applyAnnounceRequest)
	txn.Handle(&Part, license.OpWatchSeats, (*Txn).applyWatchSeats)
	txn.Answer(&Part, license.QueryBudgets, queryBudgets)
	txn.Answer(&Part, license.QueryNotice, queryNotice)
	txn.Answer(&Part, license.QuerySeatRequests, querySeatRequests)
}

// State holds a tenant's budgets, notices and seat requests. Watches are kept with their licenses.
type State struct {
	Budgets      []license.Budget                         // by number
	notices      []*notice                                // mails for the contacts of licenses yet to be provisioned, by number
	SeatRequests map[*supply.License]*license.SeatRequest // the latest of each license
}

// View is a tenant as a query reads it.
type View struct {
	txn.View
	State *State
	Seats *seats.Tenant
}

// Txn is a tenant while a command is applied.
type Txn struct {
	txn.Txn
	State      *State
	Seats      *seats.Tenant
	Decider    seats.Decider
	Users      *users.Table
	NextNumber func() uint64
}

func (t *Txn) view() View { return View{t.View, t.State, t.Seats} }

// active narrows the recipients of a mail to those who have accepted their invitation. Anybody can be invited, so
// a mail that a user writes and can trigger repeatedly must not go to those who have not accepted.
func active(wanted func(*license.User) bool) func(*license.User) bool {
	return func(u *license.User) bool { return u.Status == core.UserActive && wanted(u) }
}
