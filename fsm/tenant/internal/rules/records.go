package rules

//go:generate go run github.com/cloudlicenses/cloudlicenses/internal/codecgen records_gen.go -file=records.go -unexported

// EntryRecord is an entry of a group.
//
//msgp:tuple EntryRecord
type EntryRecord struct {
	Group string
	Entry string // a license.GroupEntry
}
