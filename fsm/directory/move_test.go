package directory

import (
	"fmt"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	licenseDirectives["move"] = (*session).move
	licenseDirectives["advance"] = (*session).move
	licenseDirectives["add-group"] = (*session).move
	licenseDirectives["placement"] = (*session).move
}

var stageNames = map[string]MoveStage{"waiting": MoveWaiting, "copying": MoveCopying, "settling": MoveSettling}

// move runs the directives that change where tenants are, and prints the placement.
func (s *session) move(d *datadriven.TestData) (text string) {
	id := core.TenantID(arg(d, "id", ""))
	var r TenantResult
	switch d.Cmd {
	case "move":
		s.apply(OpMoveTenant.Op, &MoveTenant{ID: id, To: uint32(number(d, "to", 0)), Cancel: d.HasArg("cancel")}, &r)
	case "advance":
		c := &AdvanceMove{ID: id, Epoch: uint32(number(d, "epoch", 0)), Stage: stageNames[arg(d, "stage", "")], Copied: d.HasArg("copied")}
		s.apply(OpAdvanceMove.Op, c, &r)
		for range number(d, "and-fail", 0) * 3 {
			s.apply(OpAdvanceMove.Op, &AdvanceMove{ID: id, Epoch: r.Tenant.Epoch, Stage: r.Tenant.Move.Stage}, &r)
		}
	case "add-group":
		g := Group{ID: uint32(number(d, "group", 0)), Region: arg(d, "region", ""), Nodes: list(arg(d, "nodes", ""))}
		if refused := s.ack(OpAddGroup.Op, &AddGroup{Revision: uint64(number(d, "revision", 0)), Group: g}); refused != "ok\n" {
			return refused
		}
	}
	if r.Code != core.OK {
		return refusal(r.Code, r.Detail)
	}
	var p Placement
	ask(s.t, s.m, QueryPlacement.Op, nil, &p)
	if id != "" {
		text = fmt.Sprintf("%s in group %d, epoch %d\n", id, r.Tenant.Group, r.Tenant.Epoch)
	}
	text += fmt.Sprintf("revision %d, tenants %v\n", p.Revision, p.Tenants)
	for _, g := range p.Groups {
		if len(g.Founders) > 0 && id == "" {
			text += fmt.Sprintf("group %d in %s founded by %v\n", g.ID, g.Region, g.Founders)
		}
	}
	for _, t := range p.Moving {
		text += fmt.Sprintf("%s %+v\n", t.ID, *t.Move)
	}
	return text
}

func TestMovesGoOnWhenDiskIsLow(t *testing.T) {
	m := newSession(t).m
	require.True(t, m.AllowedWhenDiskLow(command(OpAdvanceMove.Op, &AdvanceMove{})))
	require.True(t, m.AllowedWhenDiskLow(command(OpMoveTenant.Op, &MoveTenant{Cancel: true})))
	require.False(t, m.AllowedWhenDiskLow(command(OpAddGroup.Op, &AddGroup{})))
	require.False(t, m.AllowedWhenDiskLow(nil))
	require.NoError(t, m.Close())
}

func TestOnlyAMoveAdvances(t *testing.T) {
	s, _ := provisioned()
	for _, id := range []core.TenantID{"mercedes", "absent"} {
		require.Equal(t, "already_exists "+core.WhyPlacementChanged.Text(), outcome(s.advanceMove(&AdvanceMove{ID: id, Epoch: 1})))
	}
}
