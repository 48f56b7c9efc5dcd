package vendors

import (
	"encoding/json"
	"errors"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// checkedLicense is what a request to generate a license would come to. It is empty for a new license.
type checkedLicense struct {
	LicenseID core.LicenseID  `json:"license_id,omitempty"` // that the same request has generated
	Problem   json.RawMessage `json:"problem,omitempty"`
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
	// The leader answers, or a license that was generated a moment ago might look new.
	r := c.Shard.NewReader(shard.ReadOptions{Linearizable: true})
	results := make([]checkedLicense, len(in.Licenses))
	for i := range in.Licenses {
		known, p, err := checkLicense(c, r, &in.Licenses[i])
		if err != nil {
			c.Fail(err)
			return
		}
		if results[i].LicenseID = known; p != nil {
			results[i].Problem = problem.Append(nil, c.URLs.Problems, p, c.ID.Text[:], c.Language())
		}
	}
	c.Send(fasthttp.StatusOK, struct {
		Results []checkedLicense `json:"results"`
	}{results})
}

// checkLicense returns the license that a request has already generated, or why it would be refused.
func checkLicense(c *edge.Call, r *shard.Reader, n *newLicense) (core.LicenseID, *problem.Problem, error) {
	g, contact, w := n.check()
	if len(w) > 0 {
		return "", &problem.Problem{Code: core.InvalidField, Detail: "the license has invalid fields", Invalid: w}, nil
	}
	n.complete(c, &g, contact)
	result, err := shard.FromDirectory(c.Context(), r, directory.QueryGeneration, &g)
	var refusal *shard.Refusal
	switch {
	case !errors.As(err, &refusal):
		if err != nil {
			return "", nil, err
		}
		return result.License.ID, nil, nil
	case refusal.Code == core.OpportunityConflict && inOtherForm(c, &g, contact, result.Other):
		return result.Other, nil, nil
	}
	refusal.LicenseID = result.Other
	return "", problem.OfRefusal(refusal, ""), nil
}
