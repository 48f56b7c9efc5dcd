package tenants

import (
	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// A vendor's invitation is for owners. Its token is in the body, since proxies log URLs.

var atLeader = edge.ListOptions{Read: shard.ReadOptions{Linearizable: true}}

// readInvitation returns the invitation that the body names. If it returns false, the refusal has been sent.
func readInvitation(c *edge.Call) (*platform.Invitation, bool) {
	var in struct {
		Token string `json:"token"`
	}
	if !c.Decode(&in) {
		return nil, false
	}
	var w problem.Fields
	w.Text("token", in.Token, core.MaxNameLength)
	if !c.Valid(w) {
		return nil, false
	}
	found, err := platform.FindInvitation(c.Context(), c.Shard, in.Token)
	return found, c.Changed(shard.Written{}, err)
}

// servePreviewInvitation handles POST /api/v1/invitations/preview.
func servePreviewInvitation(c *edge.Call) {
	if in, ok := readInvitation(c); ok {
		sendLink(c, &in.Vendor, atLeader)
	}
}

// serveAcceptInvitation handles POST /api/v1/invitations/accept.
func serveAcceptInvitation(c *edge.Call) {
	in, ok := readInvitation(c)
	if !ok {
		return
	}
	action := license.ExternalAction{Action: "vendor.accept", Subject: string(in.Vendor.Link.VendorID)}
	r, ok := edge.Audited(c, action, func() (*directory.LinkResult, shard.Written, error) { return in.Accept(c.Context(), c.Shard, c.Tenant) })
	if ok {
		sendLink(c, &r.Link, atLeader)
	}
}
