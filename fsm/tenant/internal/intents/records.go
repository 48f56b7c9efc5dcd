package intents

//go:generate go run github.com/tinylib/msgp@v1.6.5 -file=records.go -o=records_gen.go -io=false -tests=false -unexported
//msgp:limit arrays:65536 maps:0

// staleAttemptRecord is the latest refused try of a request. AtMillis is when it is forgotten.
//
//msgp:tuple staleAttemptRecord
type staleAttemptRecord struct {
	Try      uint8
	AtMillis int64
}
