package directory

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// The directory decides in which group a tenant goes on, see docs/adr/0035-moving-a-tenant.md.
var (
	// OpMoveTenant asks for a move, or cancels one. It can be repeated.
	OpMoveTenant = Command[MoveTenant, TenantResult]{Op: 125, Since: 2}
	// OpAdvanceMove takes a move to its next stage. Repeated, it is refused with already_exists.
	OpAdvanceMove = Command[AdvanceMove, TenantResult]{Op: 126, Since: 2}

	QueryPlacement = Query[fsm.Nothing, Placement]{Op: 125, Since: 2}
)

// MaxMoveAttempts is how many attempts may fail before a move is given up.
const MaxMoveAttempts = 10

// MoveStage is how far an attempt to move a tenant has come.
type MoveStage uint8

// The stages of an attempt. Its epoch is the tenant's next one, and from MoveSettling on the tenant's own.
const (
	MoveWaiting  MoveStage = iota // for the source's leader to begin
	MoveCopying                   // the tenant is in the source, and at last fenced there
	MoveSettling                  // the tenant's Group is decided; the two groups are being told
)

// Move is a tenant's move that has been asked for and is not over. It is replaced, never changed.
//
//msgp:tuple Move
type Move struct {
	From, To    uint32
	Stage       MoveStage
	Attempts    int64 // begun so far
	Canceled    bool
	SinceMillis int64
}

// MoveTenant asks for a tenant to be moved to a group of its region.
//
//msgp:tuple MoveTenant
type MoveTenant struct {
	ID     core.TenantID
	To     uint32
	Cancel bool // To is ignored; a move that is decided goes on
}

// AdvanceMove ends a stage, if the tenant is still in it and has that epoch.
//
//msgp:tuple AdvanceMove
type AdvanceMove struct {
	ID    core.TenantID
	Epoch uint32
	Stage MoveStage
	// Copied means, of MoveCopying, that the source is fenced and the target has everything.
	Copied bool
}

// Placement answers QueryPlacement.
//
//msgp:tuple Placement
type Placement struct {
	Code     core.Code
	Revision uint64 // as in Init
	Groups   []Group
	Tenants  []int64  // how many each of Groups has
	Moving   []Tenant // by id
}

func init() {
	handle(OpMoveTenant, (*state).moveTenant)
	handle(OpAdvanceMove, (*state).advanceMove)
	answer(QueryPlacement, (*state).placement)
}

func (s *state) moveTenant(c *MoveTenant) *TenantResult {
	t := s.tenants[c.ID]
	if t == nil {
		return refuseTenant(core.TenantNotFound, "")
	}
	if c.Cancel {
		return s.cancelMove(t)
	}
	switch from, to := s.cluster.Group(t.Group), s.cluster.Group(c.To); {
	case t.Move != nil && (t.Move.To != c.To || t.Move.Canceled):
		return refuseTenant(core.AlreadyExists, core.WhyTenantMoves.Text(t.Move.To))
	case t.Move != nil, t.Group == c.To:
	case from == nil || to == nil:
		return refuseTenant(core.InvalidField, core.WhyNoGroup.In("group", c.To))
	case to.Region != from.Region: // the tenant's, unless the cluster was restored in another
		return refuseTenant(core.RegionUnavailable, core.WhyGroupElsewhere.Text(c.To, from.Region))
	case t.Status == core.TenantPending:
		return refuseTenant(core.VerificationPending, core.WhyTenantUnverified.Text())
	case t.Status == core.TenantDeleting:
		return refuseTenant(core.InvalidField, core.WhyTenantDeleting.In("status"))
	default:
		s.moving = insertSorted(s.moving, t.ID)
		s.putMove(t, &Move{From: t.Group, To: c.To, SinceMillis: s.meta.ClockMillis})
	}
	return &TenantResult{Tenant: *t}
}

func (s *state) cancelMove(t *Tenant) *TenantResult {
	switch {
	case t.Move == nil || t.Group == t.Move.To:
	case t.Move.Stage == MoveWaiting:
		s.putMove(t, nil)
	default:
		next := *t.Move
		next.Canceled = true
		s.putMove(t, &next)
	}
	return &TenantResult{Tenant: *t}
}

func (s *state) advanceMove(c *AdvanceMove) *TenantResult {
	t := s.tenants[c.ID]
	if t == nil || t.Move == nil || t.Epoch != c.Epoch || t.Move.Stage != c.Stage {
		return refuseTenant(core.AlreadyExists, core.WhyPlacementChanged.Text())
	}
	if c.Stage != MoveWaiting { // a backup needs the groups' states from the same stage as the directory's
		revised := *s.cluster
		s.replaceCluster(&revised)
	}
	next := *t.Move
	switch c.Stage {
	case MoveWaiting:
		next.Stage, next.Attempts = MoveCopying, next.Attempts+1
	case MoveCopying:
		// A failed attempt takes an epoch, too: a fence that is still on its way then finds nothing.
		next.Stage, t.Epoch = MoveSettling, t.Epoch+1
		if c.Copied && !next.Canceled {
			s.perGroup[t.Group]--
			t.Group = next.To
			s.perGroup[t.Group]++
		}
	case MoveSettling:
		if t.Group == next.To || next.Canceled || next.Attempts >= MaxMoveAttempts {
			s.putMove(t, nil)
			return &TenantResult{Tenant: *t}
		}
		next.Stage = MoveWaiting
	}
	s.putMove(t, &next)
	return &TenantResult{Tenant: *t}
}

// putMove stores a tenant with its move; nil: that is over.
func (s *state) putMove(t *Tenant, m *Move) {
	if t.Move = m; m == nil {
		s.moving = slices.DeleteFunc(s.moving, func(id core.TenantID) bool { return id == t.ID })
	}
	s.put(keyTenant(t.ID), t)
}

func (s *state) placement(*fsm.Nothing) *Placement {
	if s.cluster == nil {
		return &Placement{Code: core.NotFound}
	}
	p := &Placement{Revision: s.cluster.Revision, Groups: s.cluster.Groups}
	for _, g := range p.Groups {
		p.Tenants = append(p.Tenants, s.perGroup[g.ID])
	}
	for _, id := range s.moving {
		p.Moving = append(p.Moving, *s.tenants[id])
	}
	return p
}
