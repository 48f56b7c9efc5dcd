package signups

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

//go:generate go run github.com/cloudlicenses/cloudlicenses/internal/codecgen records_gen.go -file=records.go -unexported

//msgp:shim core.TenantID as:string using:string/core.TenantID mode:cast

// record is a sign-up. Its key is its number, in order of creation.
//
//msgp:tuple record
type record struct {
	Tenant core.TenantID
	Put    license.PutSignUp
	// Tries since HourMillis: Wrong with a wrong token, Right with the right one.
	HourMillis int64
	Wrong      int64
	Right      int64
}
