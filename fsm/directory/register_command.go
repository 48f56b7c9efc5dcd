package directory

import (
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// The commands about sign-ups. Append only, like those in command.go.
var (
	OpRegister   = Command[Register, RegistrationResult]{Op: 7}
	OpUnregister = Command[Unregister, Ack]{Op: 8}
	OpAdmit      = Command[AdmitTenant, TenantResult]{Op: 9} // or a vendor's account
	OpAdmitted   = Command[TenantAdmitted, Ack]{Op: 10}      // ends the saga
)

// The queries about sign-ups.
var (
	QueryRegistration  = Query[GetTenant, RegistrationResult]{Op: 6}
	QueryRegistrations = Query[fsm.Nothing, Unfinished]{Op: 7}
	QueryPending       = Query[fsm.Nothing, PendingRegistrations]{Op: 8, Since: 2}
	QueryDomain        = Query[GetDomain, RegistrationResult]{Op: 10, Since: 3}
	QueryVacancy       = Query[GetVacancy, RegistrationResult]{Op: 11, Since: 3}
)

// RegistrationStatus is the progress of a sign-up.
type RegistrationStatus string

// The states of a registration, in order.
const (
	RegistrationPending  RegistrationStatus = "pending_verification" // domain not verified yet
	RegistrationVerified RegistrationStatus = "verified"             // creating the tenant
	RegistrationDone     RegistrationStatus = "done"
)

// DomainProved is the Detail of already_exists for a sign-up whose domain another one has proved to
// be its own.
const DomainProved = "domain_proved"

// Register reserves a tenant id until RegistrationLifeMillis has passed, but not the domain: that
// belongs to the first sign-up that proves it. For a vendor, the id is that of its account.
// Vendors' domains are separate from tenants', since a company may be both. The directory holds no
// personal data: that is stored in a group of the region.
//
//msgp:tuple Register
type Register struct {
	Intent    [16]byte // makes the command idempotent
	ID        core.TenantID
	Company   string
	Domain    string // A-labels, lower case
	Region    string
	Plan      string   // for a tenant
	Prefix    string   // for a vendor: prefix of its license ids
	EmailHash [32]byte // keyed hash of the administrator's e-mail address
	// Groups lists the license groups that have all their replicas in Region, in order.
	Groups []uint32
}

// Unregister cancels a pending registration whose second step failed.
//
//msgp:tuple Unregister
type Unregister struct {
	Intent [16]byte
	ID     core.TenantID
}

// AdmitTenant creates the tenant, or the vendor, of a registration whose domain is verified.
// It is pending until its group knows it. Idempotent.
//
//msgp:tuple AdmitTenant
type AdmitTenant struct {
	Intent [16]byte
	ID     core.TenantID
}

// TenantAdmitted ends a registration's saga.
//
//msgp:tuple TenantAdmitted
type TenantAdmitted struct {
	ID core.TenantID
}

// Registration is a sign-up. It is kept after its tenant has been created, since it reserves
// the tenant's domain.
//
//msgp:tuple Registration
type Registration struct {
	Intent        [16]byte
	ID            core.TenantID
	Company       string
	Domain        string
	Region        string
	Plan          string
	Prefix        string
	EmailHash     [32]byte
	Group         uint32 // holds the personal data, and will hold the tenant
	Status        RegistrationStatus
	CreatedMillis int64
	ExpiresMillis int64 // of the token
}

// RegistrationResult is a registration, or the reason for a refusal. For already_exists,
// Detail is the name of the member that is taken: "id", "domain" or "license_prefix".
//
//msgp:tuple RegistrationResult
type RegistrationResult struct {
	Code         core.Code
	Detail       string
	Registration Registration
}

// Refusal implements fsm.Result.
func (r *RegistrationResult) Refusal() (core.Code, string) { return r.Code, r.Detail }

// GetDomain queries the registration of the tenant, or else the vendor, that has proved a domain or the nearest one above it.
//
//msgp:tuple GetDomain
type GetDomain struct {
	Domain string // A-labels, lower case
	Vendor bool
}

// GetVacancy asks whether a vendor can propose a tenant ID to a company. It is refused if nobody could sign up with
// the ID, or if the vendor has proposed it to another company.
//
//msgp:tuple GetVacancy
type GetVacancy struct {
	ID       core.TenantID
	VendorID core.VendorID
	Company  string
}

// Unfinished lists tenants and vendors' accounts whose sagas are in progress, ordered by id.
//
//msgp:tuple Unfinished
type Unfinished struct {
	Code  core.Code
	Items []Tenant
}

// PendingRegistrations lists the sign-ups whose domain is not verified yet, oldest first.
//
//msgp:tuple PendingRegistrations
type PendingRegistrations struct {
	Code  core.Code
	Items []Registration
}
