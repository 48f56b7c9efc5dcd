package api

import (
	"encoding/json"
	"errors"
	"strconv"

	"github.com/valyala/fasthttp"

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
func (c *call) serveCheckLicenses() {
	var in struct {
		Licenses []newLicense `json:"licenses"`
	}
	if !c.decode(&in) {
		return
	}
	var w fieldErrors
	w.check(len(in.Licenses) == 0 || len(in.Licenses) > core.MaxListLimit, "licenses", "must have 1 to "+strconv.Itoa(core.MaxListLimit)+" licenses")
	if !c.valid(w) {
		return
	}
	// The leader answers, or a license that was generated a moment ago might look new.
	r := c.server.shard.NewReader(shard.ReadOptions{Linearizable: true})
	results := make([]checkedLicense, len(in.Licenses))
	for i := range in.Licenses {
		known, p, err := c.checkLicense(r, &in.Licenses[i])
		if err != nil {
			c.fail(err)
			return
		}
		if results[i].LicenseID = known; p != nil {
			results[i].Problem = appendProblem(nil, c.server.problemType, p, c.id.text[:], c.language())
		}
	}
	c.send(fasthttp.StatusOK, struct {
		Results []checkedLicense `json:"results"`
	}{results})
}

// checkLicense returns the license that a request has already generated, or why it would be refused.
func (c *call) checkLicense(r *shard.Reader, n *newLicense) (core.LicenseID, *problem, error) {
	g, contact, w := n.check()
	if len(w) > 0 {
		return "", &problem{code: core.InvalidField, detail: "the license has invalid fields", invalid: w}, nil
	}
	g.VendorID = c.vendor
	g.RequestHash = hashGeneration(&g, contact)
	result, err := shard.FromDirectory(c.context(), r, directory.QueryGeneration, &g)
	var refusal *shard.Refusal
	switch {
	case !errors.As(err, &refusal):
		if err != nil {
			return "", nil, err
		}
		return result.License.ID, nil, nil
	case refusal.Code == core.OpportunityConflict && c.inOtherForm(&g, contact, result.Other):
		return result.Other, nil, nil
	}
	refusal.LicenseID = result.Other
	return "", refusalProblem(refusal, ""), nil
}
