package signups

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

//go:generate go run github.com/tinylib/msgp@v1.6.5 -file=records.go -o=records_gen.go -io=false -tests=false -unexported

//msgp:limit arrays:65536 maps:0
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
