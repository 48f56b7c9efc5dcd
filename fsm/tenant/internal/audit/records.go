package audit

import (
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

//go:generate go run github.com/cloudlicenses/cloudlicenses/internal/codecgen records_gen.go -file=records.go -unexported
//msgp:shim core.LicenseID as:string using:string/core.LicenseID mode:cast
//msgp:shim core.ProductID as:string using:string/core.ProductID mode:cast

// Mark is a place in an audit log: before the first record since a time.
//
//msgp:tuple Mark
type Mark struct {
	AtMillis int64
	Sequence uint64   // of the last record before it
	Head     [32]byte // hash of the last block before it
}

// Runs is what a log has from format 3 on.
//
//msgp:tuple Runs
type Runs struct {
	// The last run began at Millis with the record First, and has Bytes; 0: the next block begins one.
	Millis int64
	First  uint64
	Bytes  int64
	Salts  [16]byte // see auditlog.Salts
	// OwnDays is for how long the tenant keeps its records; 0: as long as its plan does. The next ones are deleted at DueMillis.
	OwnDays   int64
	DueMillis int64
}

// Intent is an action that is about to be taken elsewhere, see intent.go.
//
//msgp:tuple Intent
type Intent struct {
	ID        [16]byte
	AtMillis  int64
	Action    string
	LicenseID core.LicenseID
	ProductID core.ProductID
	Subject   string
	Actor     string
	Address   string
}
