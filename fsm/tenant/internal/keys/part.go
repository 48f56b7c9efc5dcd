package keys

import (
	"sync"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
)

// Part has the handlers of this package's commands.
var Part txn.Part[*Txn, txn.View]

func init() {
	txn.Handle(&Part, license.OpKey, (*Txn).applyKey)
	txn.Handle(&Part, license.OpRestrictKey, (*Txn).applyRestrictKey)
	txn.Handle(&Part, license.OpRotateKey, (*Txn).applyRotateKey)
	txn.Handle(&Part, license.OpPutClientCAs, (*Txn).applyPutClientCAs)
	txn.Handle(&Part, license.OpRemoveClientCA, (*Txn).applyRemoveClientCA)
	txn.Handle(&Part, license.OpPutClientCRL, (*Txn).applyPutClientCRL)
}

// Txn is a tenant's keys while a command is applied.
type Txn struct {
	txn.Txn
	Keys      *Table
	Most      int         // the maximum number of keys in force
	Admission sync.Locker // is held while the hashes of keys change
	// KeyOf returns the key that sent a command, or nil if a user or the platform did.
	KeyOf func(*license.By) *Key
	// Behind returns the person who is responsible for an actor.
	Behind func(actor string) string
}
