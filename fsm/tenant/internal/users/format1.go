package users

import "time"

// The sessions of the first release, and of accounts that were made with it.
const (
	firstSessionLife = int64(24 * time.Hour / time.Millisecond)
	firstSessionIdle = int64(2 * time.Hour / time.Millisecond)
)
