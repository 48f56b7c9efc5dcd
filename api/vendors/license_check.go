package vendors

import (
	"encoding/json"
	"errors"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// checkedLicense is what a request to generate a license would come to.
type checkedLicense struct {
	LicenseID core.LicenseID  `json:"license_id,omitempty"` // that the same request has generated
	Problem   json.RawMessage `json:"problem,omitempty"`
	Quote     *core.Quote     `json:"quote,omitempty"` // of a new license
}

// serveCheckLicenses handles POST /api/v1/licenses/check. It changes nothing.
func serveCheckLicenses(c *edge.Call) {
	var in struct {
		Licenses []newLicense `json:"licenses"`
	}
	if !c.Decode(&in) {
		return
	}
	var w problem.Fields
	w.Check(len(in.Licenses) == 0 || len(in.Licenses) > core.MaxListLimit, "licenses", "must have 1 to %d licenses", core.MaxListLimit)
	if !c.Valid(w) {
		return
	}
	results := make([]checkedLicense, len(in.Licenses))
	for i := range in.Licenses {
		p, err := checkLicense(c, &in.Licenses[i], &results[i])
		if err != nil {
			c.Fail(err)
			return
		}
		if p != nil {
			results[i].Problem = problem.Append(nil, c.URLs.Problems, p, c.ID.Text[:], c.Language())
		}
	}
	c.Send(fasthttp.StatusOK, struct {
		Results []checkedLicense `json:"results"`
	}{results})
}

// checkLicense fills in the license that a request has already generated or the quote, or returns why it would be refused.
func checkLicense(c *edge.Call, n *newLicense, into *checkedLicense) (*problem.Problem, error) {
	g, contact, w := n.check()
	if len(w) > 0 {
		return &problem.Problem{Code: core.InvalidField, Detail: "the license has invalid fields", Invalid: w}, nil
	}
	n.complete(c, &g, contact)
	result, err := platform.CheckGeneration(c.Context(), c.Shard, g)
	var refusal *shard.Refusal
	switch {
	case !errors.As(err, &refusal):
		into.LicenseID, into.Quote = result.License.ID, result.Quote
		return nil, err
	case refusal.Code == core.OpportunityConflict && inOtherForm(c, &g, contact, result.Other):
		into.LicenseID = result.Other
		return nil, nil
	}
	refusal.LicenseID = result.Other
	return problem.OfRefusal(refusal, ""), nil
}
