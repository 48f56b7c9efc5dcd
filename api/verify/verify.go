// Package verify verifies audit logs page by page, for accounts and for operators.
package verify

import (
	"strconv"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

const (
	// A page is one read, which can't be canceled and must end well within a request's time.
	defaultLimit = 20_000
	maxLimit     = 100_000
)

// Request is what a caller wants verified.
type Request struct {
	Ask   license.VerifyAudit
	paged bool // one page, not the whole log
}

// Parse reads the parameters limit and cursor; either may be empty.
func Parse(limit, cursor string) (r Request, invalid []body.FieldError) {
	r = Request{Ask: license.VerifyAudit{Limit: defaultLimit, Cursor: cursor}, paged: limit != "" || cursor != ""}
	if limit != "" {
		n, err := strconv.ParseInt(limit, 10, 64)
		if r.Ask.Limit = n; err != nil || n < 1 || n > maxLimit {
			invalid = append(invalid, body.FieldError{Parameter: "limit", Detail: "must be 1 to %d", Args: []any{maxLimit}})
		}
	}
	if len(cursor) > core.MaxIDLength {
		invalid = append(invalid, body.FieldError{Parameter: "cursor", Detail: problem.Words[core.WhyNotACursor]})
	}
	return r, invalid
}

// Run reads the page that was asked for, or all pages, and returns the reply. It ends at the first error of read.
func (r Request) Run(read func(*license.VerifyAudit) (*license.AuditProof, error)) (any, error) {
	for {
		proof, err := read(&r.Ask)
		switch {
		case err != nil:
			return nil, err
		case r.paged:
			page := page{AuditProof: wire.ShowProof(proof)}
			if proof.Next != "" {
				page.Next = &proof.Next
			}
			return page, nil
		case proof.Next == "":
			return wire.ShowProof(proof), nil
		}
		r.Ask.Cursor = proof.Next
	}
}

// page is the reply to a request for one page.
type page struct {
	wire.AuditProof

	Next *string `json:"next_cursor"`
}
