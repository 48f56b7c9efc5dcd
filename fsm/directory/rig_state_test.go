package directory

import (
	"fmt"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// firstFormat is the sink of a cluster that still has nodes of the first release.
type firstFormat struct{ discard }

func (firstFormat) Format() fsm.Format { return fsm.FirstFormat }

// firstLicense is the one that peopled generates.
const firstLicense = "lic-vector-mercedes-2025-001"

// midYear is within its contract.
var midYear = dayMillisOf("2025-06-15")

// provisioned returns a peopled state in the middle of 2025, and its license, which the tenant's group has.
func provisioned() (*state, *License) {
	s := newState(discard{})
	s.advance(dayMillisOf("2025-01-01"))
	peopled(s)
	s.licenseSynced(&LicenseSynced{ID: firstLicense, Revision: 1})
	s.advance(midYear)
	return s, s.licenses.byID[firstLicense]
}

// outcome returns the code of a result and the Reason of its refusal, in one line.
func outcome(r interface {
	Refusal() (core.Code, string)
}) string {
	code, detail := r.Refusal()
	return strings.TrimSpace(string(code) + " " + detail)
}

// generated generates a variant of the sample, of an opportunity of its own.
func (s *state) generated(change func(*GenerateLicense)) *LicenseResult {
	c := sampleGenerate()
	c.OpportunityID = fmt.Sprint("SF-", len(s.licenses.order))
	change(c)
	return s.generateLicense(c)
}

// deleting makes a tenant's deletion due.
func (s *state) deleting(id core.TenantID) {
	life := s.changeTenant(&ChangeTenant{ID: id, Status: core.TenantDeleting}).Life
	s.tenantSettled(&TenantSettled{ID: id, Revision: life.Revision})
}

func (s *state) activeTenant(id core.TenantID) {
	s.createTenant(&CreateTenant{ID: id, Company: "The " + strings.ToUpper(string(id)) + " Group", Region: "eu", Plan: "free"})
	s.setTenantStatus(&SetTenantStatus{ID: id, Status: core.TenantActive})
}

// enterMany enters so many licenses that were made with a tenant.
func (s *state) enterMany(id core.TenantID, count int) {
	many := &EnterLicenses{TenantID: id}
	for i := range count {
		name := fmt.Sprintf("lic-%s-%05d", id, i)
		many.Licenses = append(many.Licenses, license.License{ID: core.LicenseID(name), VendorID: "vector-de", ProductID: core.ProductID(name)})
	}
	s.enterLicenses(many)
}

// stateAfter returns the state after a log, without storage.
func stateAfter(log []entry) *state {
	s := newState(discard{})
	for _, e := range log {
		s.advance(e.stamp)
		for _, b := range e.commands {
			change, _, err := decodeCommand(b)
			if err != nil {
				panic(err)
			}
			change(s)
		}
	}
	return s
}

// writeTo replaces the sink of a state and of its parts.
func (s *state) writeTo(out sink) {
	s.out, s.events.out, s.tokens.out, s.certFiles.out = out, out, out, out
}
