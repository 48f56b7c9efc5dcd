package license

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// The messages about application fingerprints. They are learned by Review.
var (
	OpDecideFingerprint = Command[DecideFingerprint, FingerprintResult]{Op: 131, Since: 2}
	QueryFingerprints   = Query[ListFingerprints, FingerprintPage]{Op: 131, Since: 2}
)

// SeenFingerprint is a fingerprint that a key has used for a product.
//
//msgp:tuple SeenFingerprint
type SeenFingerprint struct {
	Fingerprint string // as sent; empty: the checkout had none
	Binary      string
	KeyID       core.KeyID
	ProductID   core.ProductID
	Hostname    string
	AtMillis    int64
	Refused     bool // by the tenant's fingerprint mode
}

// Fingerprint is an application fingerprint that a tenant's programs have used. Checkouts without
// one are a fingerprint as well, by key and product. Times are Unix milliseconds.
//
//msgp:tuple Fingerprint
type Fingerprint struct {
	ID            core.FingerprintID
	Text          string // as sent; empty: none was
	Binary        string // hash of the program's file, as last sent
	Hostname      string // of its latest use that was recorded
	Name          string // given by a user
	Status        core.FingerprintStatus
	DecidedBy     string // who set the status; empty: it was learned
	DecidedMillis int64
	FirstMillis   int64
	SeenMillis    int64            // last use, to the day
	Uses          []FingerprintUse // the latest ones
}

// FingerprintUse is a key and a product that a fingerprint was used with.
//
//msgp:tuple FingerprintUse
type FingerprintUse struct {
	KeyID       core.KeyID
	ProductID   core.ProductID
	FirstMillis int64
	SeenMillis  int64 // to the day
}

// DecideFingerprint allows or blocks a fingerprint, and names it if SetName is set.
//
//msgp:tuple DecideFingerprint
type DecideFingerprint struct {
	By      By
	ID      core.FingerprintID
	Status  core.FingerprintStatus // allowed or blocked
	SetName bool
	Name    string
}

// FingerprintResult holds the fingerprint after the change, or the reason for a refusal.
//
//msgp:tuple FingerprintResult
type FingerprintResult struct {
	Code        core.Code
	Detail      string
	Fingerprint FingerprintState
}

// Refusal implements fsm.Result.
func (r *FingerprintResult) Refusal() (core.Code, string) { return r.Code, r.Detail }

// FingerprintState is a fingerprint with the release that its program belongs to.
//
//msgp:tuple FingerprintState
type FingerprintState struct {
	Fingerprint Fingerprint
	// Release is the version under which the product's vendor has registered the program's file;
	// empty: it hasn't.
	Release string
}

// ListFingerprints lists fingerprints, the latest first.
//
//msgp:tuple ListFingerprints
type ListFingerprints struct {
	Status    core.FingerprintStatus // empty: all
	KeyID     core.KeyID             // empty: all
	ProductID core.ProductID         // empty: all
	Cursor    string
	Limit     int64
}

// Wants reports whether the list includes a fingerprint.
func (l *ListFingerprints) Wants(f *Fingerprint) bool {
	return (l.Status == "" || l.Status == f.Status) && (l.KeyID == "" && l.ProductID == "" || slices.ContainsFunc(f.Uses, func(u FingerprintUse) bool {
		return (l.KeyID == "" || l.KeyID == u.KeyID) && (l.ProductID == "" || l.ProductID == u.ProductID)
	}))
}

// FingerprintPage is a page of fingerprints.
//
//msgp:tuple FingerprintPage
type FingerprintPage struct {
	Code  core.Code
	Items []FingerprintState
	Next  string
}
