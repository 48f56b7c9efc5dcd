package rules

//go:generate go run github.com/tinylib/msgp@v1.6.5 -file=records.go -o=records_gen.go -io=false -tests=false -unexported
//msgp:limit arrays:65536 maps:0

// EntryRecord is an entry of a group.
//
//msgp:tuple EntryRecord
type EntryRecord struct {
	Group string
	Entry string // a license.GroupEntry
}
