package core

import (
	"errors"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// TenantID identifies a tenant and is its subdomain: 1–50 characters of a–z, 0–9 and inner
// hyphens, beginning with a letter.
type TenantID string

// VendorID identifies a software vendor, such as "vector-de".
type VendorID string

// OperatorVendor is the operator's own vendor, which issues the licenses of `tenant create`.
const OperatorVendor VendorID = "operator"

// accountMark is the prefix of a vendor's account name; no tenant id contains it.
const accountMark = "@"

// OperatorsAccount is the tenant id under which the operators' audit log is stored. It is neither a
// vendor's account nor a tenant.
const OperatorsAccount TenantID = accountMark

// Account returns the tenant id under which a vendor's users, keys, audit log and outbox are
// stored. No real tenant can have it (docs/adr/0011).
func (id VendorID) Account() TenantID { return TenantID(accountMark + id) }

// Vendor returns the vendor whose account id is, or false if id is a tenant's.
func (id TenantID) Vendor() (VendorID, bool) {
	vendor, ok := strings.CutPrefix(string(id), accountMark)
	if !ok || ValidateID(vendor) != nil {
		return "", false
	}
	return VendorID(vendor), true
}

// ProductID identifies a vendor's product, such as "davinci-configurator-se". Two vendors may
// use the same ProductID.
type ProductID string

// LicenseID identifies a license, such as "lic-vector-mercedes-2025-001".
type LicenseID string

// KeyID identifies an API key, such as "key-0192f…". It is public, unlike the key itself.
type KeyID string

// ClientCAID identifies a CA of client certificates by its name and public key, so that a renewed
// certificate of the CA has the same one: "ca-" and 32 hexadecimal digits.
type ClientCAID string

// LeaseID is a lease's number in its tenant's own sequence, starting at 1. Its public form is
// "lease-<number>". Since every tenant has its own sequence, the number reveals nothing about
// other tenants.
type LeaseID uint64

const leasePrefix = "lease-"

// ErrLeaseID is returned for a text that is not a lease id.
var ErrLeaseID = errors.New("not a lease id: want lease-<number>")

// String returns the public form.
func (id LeaseID) String() string {
	return leasePrefix + strconv.FormatUint(uint64(id), 10)
}

// ParseLeaseID parses the public form. It accepts only the canonical text, so that each lease
// has exactly one name.
func ParseLeaseID(s string) (LeaseID, error) {
	digits, ok := strings.CutPrefix(s, leasePrefix)
	if !ok || len(digits) == 0 || digits[0] == '0' {
		return 0, ErrLeaseID
	}
	n, err := strconv.ParseUint(digits, 10, 64)
	if err != nil {
		return 0, ErrLeaseID
	}
	return LeaseID(n), nil
}

// reservedTenantIDs are hosts of the platform itself, or could be mistaken for them.
var reservedTenantIDs = map[TenantID]bool{
	"vendors": true, "vendor": true, "www": true, "api": true, "admin": true,
	"app": true, "mail": true, "smtp": true, "ns": true, "ns1": true, "ns2": true,
	"status": true, "docs": true, "help": true, "support": true, "billing": true,
	"login": true, "static": true, "cdn": true, "assets": true, "localhost": true,
	"root": true, "internal": true, "cloudlicenses": true,
}

// ErrTenantID is returned for a text that is not a tenant id. For a reserved id the error says
// so, and matches ErrTenantID as well.
var ErrTenantID = errors.New("a tenant id is 1–50 characters of a–z, 0–9 and inner hyphens, begins with a letter and is no reserved name")

// reservedIDError is the error for a reserved tenant id.
type reservedIDError TenantID

func (e reservedIDError) Error() string { return string(e) + " is reserved" }

// Words implements WordedError.
func (e reservedIDError) Words() (string, []any) { return "%s is reserved", []any{string(e)} }

// Is makes a reservedIDError match ErrTenantID.
func (e reservedIDError) Is(target error) bool { return target == ErrTenantID }

// Validate returns an error unless id may be the id of a tenant.
func (id TenantID) Validate() error {
	if reservedTenantIDs[id] {
		return reservedIDError(id)
	}
	if len(id) < 1 || len(id) > 50 || strings.Contains(string(id), "--") {
		return ErrTenantID
	}
	if id[0] < 'a' || id[len(id)-1] == '-' {
		return ErrTenantID
	}
	for i := range len(id) {
		c := id[i]
		if (c < 'a' || c > 'z') && (c < '0' || c > '9') && c != '-' {
			return ErrTenantID
		}
	}
	return nil
}

// ErrID is returned for a text that is not a vendor, product or license id.
var ErrID = errors.New("an id is 1–100 characters of A–Z, a–z, 0–9, '.', '_', ':' and '-', and begins with a letter or digit")

// ValidateID returns an error unless s may be a vendor, product, license or key id.
func ValidateID(s string) error {
	if len(s) < 1 || len(s) > MaxIDLength {
		return ErrID
	}
	for i := range len(s) {
		c := s[i]
		alnum := (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9')
		if !alnum && (i == 0 || (c != '.' && c != '_' && c != ':' && c != '-')) {
			return ErrID
		}
	}
	return nil
}

// ErrForeignID is returned for a text that can't be an id of an external system.
var ErrForeignID = errors.New("an id of a CRM is 1–100 characters, without control characters and without spaces at either end")

// ValidateForeignID returns an error unless s may be a CRM's own id, such as "AN/2026/0042" of an
// opportunity.
func ValidateForeignID(s string) error {
	if n := utf8.RuneCountInString(s); n < 1 || n > MaxIDLength || s != strings.TrimSpace(s) || !utf8.ValidString(s) {
		return ErrForeignID
	}
	// Replicas of two releases must agree: what is printable changes with Unicode, control
	// characters don't.
	if strings.ContainsFunc(s, unicode.IsControl) {
		return ErrForeignID
	}
	return nil
}

// ErrCRMAccount is returned for a text that can't be a CRM's id of an account.
var ErrCRMAccount = errors.New("an account's id has no '/', and else is like any id of a CRM: 1–100 characters, without control characters and without spaces at either end")

// ValidateCRMAccount is ValidateForeignID for the id of an account, which appears in URL paths.
func ValidateCRMAccount(s string) error {
	if ValidateForeignID(s) != nil || strings.Contains(s, "/") {
		return ErrCRMAccount
	}
	return nil
}

// ErrLicensePrefix is returned for a text that is not a license prefix.
var ErrLicensePrefix = errors.New("a license prefix is 1–30 characters of a–z and 0–9")

// ValidateLicensePrefix returns an error unless p may begin the ids of a vendor's licenses,
// like "vector" in "lic-vector-mercedes-2025-001". It has no hyphens, but tenant ids may:
// otherwise the ids of one vendor and tenant could be mistaken for those of another pair.
func ValidateLicensePrefix(p string) error {
	if len(p) < 1 || len(p) > MaxLicensePrefix {
		return ErrLicensePrefix
	}
	for i := range len(p) {
		if c := p[i]; (c < 'a' || c > 'z') && (c < '0' || c > '9') {
			return ErrLicensePrefix
		}
	}
	return nil
}
