package alerts

//go:generate go run github.com/cloudlicenses/cloudlicenses/internal/codecgen records_gen.go -file=records.go -unexported

// reviewRecord is how far a tenant's audit log has been reviewed, see review.go.
//
//msgp:vartuple reviewRecord
type reviewRecord struct {
	Sequence       uint64 // of the last record reviewed
	Millis         int64  // of its block, at least
	ForgotMillis   int64  // when unused fingerprints were last forgotten for want of room
	Salt           [16]byte
	Facts          int64 // how many are known
	HeadDay        int64 // see State.HeadDay
	MailedMonday   int64 // see State.MailedMonday
	MailedExpiring int64 `since:"3"` // see State.MailedExpiring
}

// factRecord is a fact that is known, see lookout.go.
//
//msgp:tuple factRecord
type factRecord struct {
	AtMillis int64 // since when
}
