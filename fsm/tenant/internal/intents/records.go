package intents

//go:generate go run github.com/cloudlicenses/cloudlicenses/internal/codecgen records_gen.go -file=records.go -unexported

// staleAttemptRecord is the latest refused try of a request. AtMillis is when it is forgotten.
//
//msgp:tuple staleAttemptRecord
type staleAttemptRecord struct {
	Try      uint8
	AtMillis int64
}
