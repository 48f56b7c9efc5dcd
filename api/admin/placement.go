package admin

import (
	"net/http"
	"strconv"
	"unicode/utf8"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// placedGroupView is a license group with where it belongs.
type placedGroupView struct {
	ID      uint32   `json:"id"`
	Region  string   `json:"region"`
	Nodes   []string `json:"nodes"`
	Tenants int64    `json:"tenants"`
}

// tenantPlaceView is where a tenant is, and where it is going.
type tenantPlaceView struct {
	TenantID core.TenantID   `json:"tenant_id"`
	Group    uint32          `json:"group"`
	Move     *tenantMoveView `json:"move"`
}

type tenantMoveView struct {
	From     uint32  `json:"from"`
	To       uint32  `json:"to"`
	Stage    string  `json:"stage"`
	Attempts int64   `json:"attempts"`
	Canceled bool    `json:"canceled"`
	Since    *string `json:"since"`
}

var moveStages = [...]string{directory.MoveWaiting: "waiting", directory.MoveCopying: "copying", directory.MoveSettling: "settling"}

func showPlace(t *directory.Tenant) tenantPlaceView {
	view := tenantPlaceView{TenantID: t.ID, Group: t.Group}
	if m := t.Move; m != nil {
		view.Move = &tenantMoveView{m.From, m.To, moveStages[m.Stage], m.Attempts, m.Canceled, wire.TimeText(m.SinceMillis)}
	}
	return view
}

// placement handles GET /v1/cluster/placement.
func (c *Call) placement() error {
	now, fresh, err := shard.ReadDirectory(c.R.Context(), c.server.shard, directory.QueryPlacement, nil, c.ReadOptions())
	if err != nil {
		return err
	}
	view := struct {
		Revision uint64            `json:"revision"`
		Groups   []placedGroupView `json:"groups"`
		Moving   []tenantPlaceView `json:"moving"`
	}{Revision: now.Revision, Moving: []tenantPlaceView{}}
	for i, g := range now.Groups {
		view.Groups = append(view.Groups, placedGroupView{g.ID, g.Region, g.Nodes, now.Tenants[i]})
	}
	for i := range now.Moving {
		view.Moving = append(view.Moving, showPlace(&now.Moving[i]))
	}
	c.Fresh(fresh)
	return c.Reply(http.StatusOK, view)
}

// addGroup handles POST /v1/groups.
func (c *Call) addGroup() error {
	var body struct {
		ID     uint32 `json:"id"`
		Region string `json:"region"`
	}
	if err := c.decode(&body); err != nil {
		return err
	}
	if utf8.RuneCountInString(body.Region) > core.MaxUserLength {
		return problem.InvalidMember("/region", "must be at most %d characters", core.MaxUserLength)
	}
	var added directory.Group
	err := c.Logged("cluster.add_group", changed("", "region", body.Region), func() (err error) {
		added, err = c.server.shard.AddGroup(c.R.Context(), body.ID, body.Region)
		return err
	})
	if err != nil {
		return err
	}
	return c.Reply(http.StatusAccepted, struct {
		ID     uint32   `json:"id"`
		Region string   `json:"region"`
		Nodes  []string `json:"nodes"`
	}{added.ID, added.Region, added.Nodes})
}

// renameRegion handles POST /v1/cluster/rename-region.
func (c *Call) renameRegion() error {
	var body struct {
		From string `json:"from"`
		To   string `json:"to"`
	}
	if err := c.decode(&body); err != nil {
		return err
	}
	if body.From == "" || utf8.RuneCountInString(body.From) > core.MaxUserLength { // --region takes more than ids
		return problem.InvalidMember("/from", "must be a region, such as eu-central")
	}
	if core.ValidateID(body.To) != nil {
		return problem.InvalidMember("/to", "must be a region, such as eu-central")
	}
	err := c.Logged("cluster.rename_region", changed("", "from", body.From, "to", body.To), func() error {
		return c.server.shard.RenameRegion(c.R.Context(), body.From, body.To)
	})
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, body)
}

// moveTenant handles POST /v1/tenants/{tenant}/move.
func (c *Call) moveTenant() error {
	var body struct {
		Group uint32 `json:"group"`
	}
	if err := c.decode(&body); err != nil {
		return err
	}
	if body.Group == 0 {
		return problem.InvalidMember("/group", "must be the id of a license group, from 1")
	}
	return c.changeMove(http.StatusAccepted, "tenant.move", func(id core.TenantID) (directory.Tenant, error) {
		return platform.MoveTenant(c.R.Context(), c.server.shard, id, body.Group)
	}, "group", strconv.FormatUint(uint64(body.Group), 10))
}

// cancelMove handles DELETE /v1/tenants/{tenant}/move.
func (c *Call) cancelMove() error {
	return c.changeMove(http.StatusOK, "tenant.cancel_move", func(id core.TenantID) (directory.Tenant, error) {
		result, _, err := shard.DoDirectory(c.R.Context(), c.server.shard, directory.OpMoveTenant, &directory.MoveTenant{ID: id, Cancel: true})
		return result.Tenant, err
	})
}

func (c *Call) changeMove(status int, action string, change func(core.TenantID) (directory.Tenant, error), members ...string) error {
	id := core.TenantID(c.R.PathValue("tenant"))
	var t directory.Tenant
	err := c.Logged(action, changed(string(id), members...), func() (err error) {
		t, err = change(id)
		return err
	})
	if shard.RefusedWith(err, core.TenantNotFound) {
		return &problem.Problem{Code: core.TenantNotFound, Detail: "there is no such tenant"}
	}
	if err != nil {
		return err
	}
	return c.Reply(status, showPlace(&t))
}
