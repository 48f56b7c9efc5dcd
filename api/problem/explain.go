package problem

import (
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Explanation is the reply to a problem type's URL.
type Explanation struct {
	Code      core.Code `json:"code"`
	Subcode   core.Code `json:"subcode,omitempty"`
	Title     string    `json:"title"`
	Status    int       `json:"status"`
	Retryable bool      `json:"retryable"`
	Meaning   string    `json:"meaning"`
	ToDo      string    `json:"to_do"`
}

// Explain says what a code means, and what to do about it.
func Explain(code core.Code) (Explanation, *Problem) {
	m := &Types[TypeOf(code)]
	if m.Code != code {
		return Explanation{}, &Problem{Code: core.NotFound, Detail: "no problem has this code"}
	}
	code, subcode := code.Public()
	return Explanation{code, subcode, m.Title, m.Status, m.Retryable(), m.meaning, m.toDo}, nil
}

// WithoutSignUps replaces advice to sign up or to choose a plan, for a server where only operators do that.
func (e *Explanation) WithoutSignUps() {
	switch e.Code {
	case core.PlanLimitExceeded:
		e.ToDo = "Ask the operator for higher limits, or end licenses that are no longer needed; limits says what is in use."
	case core.TenantNotFound:
		e.Meaning, e.ToDo = "No tenant has this hostname.", "Check the host's name, or ask the operator for an account."
	case core.VerificationFailed:
		e.ToDo = "Ask the operator for an account."
	default:
	}
}
