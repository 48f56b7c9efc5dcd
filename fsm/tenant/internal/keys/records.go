package keys

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

//go:generate go run github.com/cloudlicenses/cloudlicenses/internal/codecgen records_gen.go -file=records.go -unexported
//msgp:shim core.Currency as:string using:string/core.Currency mode:cast

// UseRecord is the recent use of a key.
//
//msgp:vartuple UseRecord
type UseRecord struct {
	LastUsedMillis int64
	Minute         WindowRecord // checkouts by second
	Hour           WindowRecord // checkouts by minute
	// Releasing is the id of the next lease to examine while a revoked key's leases are being released; 0: no release is in progress.
	Releasing uint64 `since:"3"`
	// Removed lists the key's tickets that an administrator has removed, oldest first.
	Removed []RemovedTicket `since:"4"`
}

// RemovedTicket is a ticket whose requests are refused until a time.
//
//msgp:tuple RemovedTicket
type RemovedTicket struct {
	Intent      [16]byte
	UntilMillis int64
}

// WindowRecord counts events per slot, beginning with slot First, see window.go. The first and
// the last count are never 0.
//
//msgp:tuple WindowRecord
type WindowRecord struct {
	First  int64
	Counts []uint32
}

// SpendRecord holds what a key was charged in a month, by currency.
//
//msgp:tuple SpendRecord
type SpendRecord struct {
	Month uint32
	Sums  []Sum // in order of first use
}

// Sum is the sum for one currency.
//
//msgp:tuple Sum
type Sum struct {
	Currency core.Currency
	Uses     int64
	Minor    int64
}

// ClientCARecord is a CA of client certificates with its revocation list.
//
//msgp:tuple ClientCARecord
type ClientCARecord struct {
	CA      license.ClientCA
	Serials []byte // as in license.PutClientCRL
}
