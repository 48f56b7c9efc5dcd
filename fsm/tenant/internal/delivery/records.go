package delivery

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
)

//go:generate go run github.com/cloudlicenses/cloudlicenses/internal/codecgen records_gen.go -file=records.go -unexported

// Counts counts the outbox's deliveries by state.
//
//msgp:tuple Counts
type Counts struct {
	Mails        int64 // pending
	Webhooks     int64 // pending
	DeadMails    int64 // failed permanently
	DeadWebhooks int64 // failed permanently
}

// EndpointRecord is a webhook endpoint with its secrets and the state of its deliveries.
//
//msgp:tuple EndpointRecord
type EndpointRecord struct {
	Endpoint   license.Endpoint
	Secrets    []endpointSecret // newest first
	Deliveries uint64           // last number assigned
	Pending    int64
	Settled    []uint64 // sequence numbers of the deliveries in the log, ascending
}

// endpointSecret signs webhook deliveries.
//
//msgp:tuple endpointSecret
type endpointSecret struct {
	Text        string // "whsec_…"
	UntilMillis int64  // end of its validity; 0: no end, as for the newest
}

// toldRecord is the sequence number of the last event that a vendor's account received from
// the directory.
//
//msgp:tuple toldRecord
type toldRecord struct {
	Sequence uint64
}
