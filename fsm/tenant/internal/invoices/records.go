package invoices

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/delivery"
)

//go:generate go run github.com/cloudlicenses/cloudlicenses/internal/codecgen records_gen.go -file=records.go -unexported

// bookRecord is the state of an account's invoicing.
//
//msgp:vartuple bookRecord
type bookRecord struct {
	Month    uint32 // latest month whose invoices have all been issued
	Endpoint delivery.EndpointRecord
	Ledger   license.Ledger `since:"3"`
}
