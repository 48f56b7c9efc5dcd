package platform

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/panics"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

const (
	// maxCopyRounds is after how many rounds a tenant is fenced although each still has much to copy.
	maxCopyRounds = 20
	// smallRound is how many pages a round may have for the next one to be the last.
	smallRound = 2
	// copyPause is the wait for a source that is taking a snapshot, or a target whose clock is behind.
	copyPause = 5 * time.Millisecond
	// maxFence is how long an attempt goes on copying while the tenant is fenced.
	maxFence = 10 * time.Second
	// cancelLook is how often a copy looks whether it has been canceled.
	cancelLook = time.Second
)

var errCanceled = errors.New("the move was canceled, or another node has taken it over")

// MoveTenant asks for a tenant to be moved to another group of its region, and returns it without waiting.
// Refusals (*shard.Refusal): tenant_not_found, invalid_field, region_unavailable, verification_pending, and
// already_exists while it moves elsewhere.
func MoveTenant(ctx context.Context, s *shard.Shard, id core.TenantID, to uint32) (directory.Tenant, error) {
	now, _, err := Life(ctx, s, id)
	if err != nil {
		return directory.Tenant{}, err
	}
	if err := checkRegion(ctx, s, now.Tenant.Group, to); err != nil {
		return directory.Tenant{}, err
	}
	result, _, err := shard.DoDirectory(ctx, s, directory.OpMoveTenant, &directory.MoveTenant{ID: id, To: to})
	return result.Tenant, err
}

// checkRegion refuses to copy a tenant from a group that is all in its region to one that has replicas elsewhere.
func checkRegion(ctx context.Context, s *shard.Shard, from, to uint32) error {
	now, _, err := shard.ReadDirectory(ctx, s, directory.QueryCluster, nil, shard.ReadOptions{Linearizable: true})
	if err != nil {
		return err
	}
	source := now.Init.Group(from)
	if source == nil || now.Init.Group(to) == nil { // the directory refuses that
		return nil
	}
	if from == to || s.Within(ctx, to, source.Region) || s.Spans(from, source.Region) {
		return nil
	}
	return &shard.Refusal{Code: core.RegionUnavailable, Detail: core.WhyGroupElsewhere.Text(to, source.Region)}
}

// MoveTenants carries out the moves out of the groups that this node leads, so that a tenant's data passes
// through no node outside the two groups. It returns when ctx ends.
func MoveTenants(ctx context.Context, s *shard.Shard) {
	var moving sync.WaitGroup
	defer moving.Wait()
	var busy sync.Map // source groups; each sends one tenant at a time
	s.Every(ctx, shard.ResumeEvery, "the tenants that move can't be read", func(ctx context.Context) error {
		placement, _, err := shard.ReadDirectory(ctx, s, directory.QueryPlacement, nil, shard.ReadOptions{})
		if err != nil {
			return err
		}
		bySource := make(map[uint32][]directory.Tenant)
		for _, t := range placement.Moving {
			if t.Status != core.TenantDeleting || t.Move.Stage != directory.MoveWaiting {
				bySource[t.Move.From] = append(bySource[t.Move.From], t)
			} else if s.Leads(cluster.GroupID(t.Move.From)) { // a move may wait for long, and the deletion would wait for it
				_, _, failed := shard.DoDirectory(ctx, s, directory.OpMoveTenant, &directory.MoveTenant{ID: t.ID, Cancel: true})
				err = errors.Join(err, failed)
			}
		}
		for source, tenants := range bySource {
			if _, taken := busy.LoadOrStore(source, true); !taken {
				moving.Go(func() {
					defer busy.Delete(source)
					moveAll(ctx, s, source, tenants)
				})
			}
		}
		return err
	})
}

// moveAll goes on with the attempts that were interrupted, and then makes one for each other tenant. It begins none while
// a tenant may be fenced, which would have to wait for it.
func moveAll(ctx context.Context, s *shard.Shard, source uint32, tenants []directory.Tenant) {
	slices.SortStableFunc(tenants, func(a, b directory.Tenant) int { return cmp.Compare(b.Move.Stage, a.Move.Stage) })
	fenced := false
	for _, t := range tenants {
		if !s.Leads(cluster.GroupID(source)) || fenced && t.Move.Stage == directory.MoveWaiting {
			return
		}
		m := &move{shard: s}
		err := panics.Catch(s.Logger(), panics.Job, func() error { return m.attempt(ctx, t.ID, source) }, "job", "moves", "tenant", string(t.ID))
		if err != nil && ctx.Err() == nil {
			fenced = fenced || !m.serves
			s.Logger().Warn("a tenant's move can't be finished yet", "tenant", string(t.ID), "error", err)
		}
	}
}

// move is an attempt to move a tenant.
type move struct {
	shard  *shard.Shard
	tenant directory.Tenant // as the directory last had it
	fenced time.Time        // zero: not by this node
	size   uint64           // of the tenant on disk; mostUnseen until it is measured
	loads  bool             // the target has all records, and loads them in a bounded number of empty pages
	copied bool             // the target has everything
	serves bool             // the group in which the tenant goes on has been told
}

// attempt makes an attempt, or goes on with one that was interrupted.
func (m *move) attempt(ctx context.Context, id core.TenantID, source uint32) error {
	now, _, err := Life(ctx, m.shard, id)
	if err != nil || now.Tenant.Move == nil || now.Tenant.Move.From != source {
		return err
	}
	m.tenant, m.size = now.Tenant, mostUnseen
	var failure error
	switch now := m.tenant.Move; {
	case now.Stage == directory.MoveWaiting:
		if fits, err := m.awaitSpace(ctx); !fits {
			return err
		}
		if err := m.advance(ctx, false); err != nil {
			return err
		}
		failure = m.copy(ctx, false)
	case now.Stage == directory.MoveCopying && !now.Canceled:
		failure = m.copy(ctx, true)
	}
	if m.interrupted(ctx, failure) {
		return failure
	}
	if m.tenant.Move.Stage == directory.MoveCopying {
		if err := m.advance(ctx, m.copied); err != nil {
			return errors.Join(failure, err)
		}
	}
	if err := m.settle(ctx); err != nil || failure != nil && !errors.Is(failure, errCanceled) {
		return errors.Join(failure, err)
	}
	return nil
}

// interrupted reports whether a copy that has failed is left for the source's leader to go on with: its cause will pass, and
// the tenant is not waiting behind its fence.
func (m *move) interrupted(ctx context.Context, failure error) bool {
	passes := errors.Is(failure, cluster.ErrNoLeader) || errors.Is(failure, cluster.ErrOutcomeUnknown) || errors.Is(failure, cluster.ErrClosed) ||
		errors.Is(failure, cluster.ErrOverloaded) || shard.RefusedWith(failure, core.NotFound) // a group goes on with another sender
	if !passes || !m.fenced.IsZero() {
		return false
	}
	_, err := shard.ReadPlaced(ctx, m.shard, &m.tenant, license.QueryVerify, &license.VerifyAudit{HeadOnly: true})
	return !shard.IsRefusal(err) // without an answer, the next leader looks again
}

// advance ends the present stage.
func (m *move) advance(ctx context.Context, copied bool) error {
	t := &m.tenant
	result, _, err := shard.DoDirectory(ctx, m.shard, directory.OpAdvanceMove, &directory.AdvanceMove{ID: t.ID, Epoch: t.Epoch, Stage: t.Move.Stage, Copied: copied})
	if err != nil {
		return fmt.Errorf("record the move's progress: %w", err)
	}
	m.tenant = result.Tenant
	return nil
}

// copy sends the tenant's records to the target while the tenant goes on working, then what has changed, until
// that is little. Then it fences the tenant and sends the rest.
func (m *move) copy(ctx context.Context, resume bool) error {
	s, t := m.shard, &m.tenant
	attempt, from := license.Attempt{TenantID: t.ID, Epoch: t.Epoch + 1}, cluster.GroupID(t.Move.From)
	if err := m.expect(ctx, attempt); err != nil {
		return err
	}
	ask := license.GetPage{Attempt: attempt, Number: 1}
	if resume {
		at, _, err := shard.DoGroup(ctx, s, cluster.GroupID(t.Move.To), license.OpResume, &attempt)
		if err != nil {
			return fmt.Errorf("go on in group %d: %w", t.Move.To, err)
		}
		ask.Number, ask.From, m.copied = at.Number, at.From, at.Arrived
	}
	rounds, pages, looked := 0, 0, time.Now()
	for ; !m.copied; ask.Number, ask.From = ask.Number+1, nil {
		number := ask.Number % license.PagesOfASender
		if m.fenced.IsZero() && !m.hasSpace(0) {
			return errNoSpace
		}
		next, _, err := shard.ReadGroup(ctx, s, from, license.QueryPage, &ask, shard.ReadOptions{Linearizable: true})
		if err != nil {
			return fmt.Errorf("read page %d in group %d: %w", number, from, err)
		}
		if err := m.send(ctx, &next.Page); err != nil {
			return fmt.Errorf("send page %d to group %d: %w", number, t.Move.To, err)
		}
		m.copied, m.loads = next.Page.Last, !m.fenced.IsZero() && next.CaughtUp
		switch pages++; {
		case !next.CaughtUp && len(next.Page.Records) == 0:
			time.Sleep(copyPause)
		case !next.CaughtUp || !m.fenced.IsZero():
		case rounds > 0 && pages <= smallRound || rounds == maxCopyRounds:
			m.fenced = time.Now()
			if _, _, err := shard.DoGroup(ctx, s, from, license.OpFence, &attempt); err != nil {
				return fmt.Errorf("fence the tenant in group %d: %w", from, err)
			}
		default:
			rounds, pages = rounds+1, 0
		}
		if time.Since(looked) > cancelLook && !m.copied {
			if err := m.inVain(ctx); err != nil {
				return err
			}
			looked = time.Now()
		}
	}
	return nil
}

// expect has the target make room for the tenant, with a data key of its own there.
func (m *move) expect(ctx context.Context, attempt license.Attempt) error {
	to := m.tenant.Move.To
	if err := checkRegion(ctx, m.shard, m.tenant.Group, to); err != nil {
		return err
	}
	key, err := m.shard.NewDataKey(attempt.TenantID)
	if err == nil {
		_, _, err = shard.DoGroup(ctx, m.shard, cluster.GroupID(to), license.OpExpect, &license.Expect{Attempt: attempt, DataKey: key})
	}
	if err != nil {
		return fmt.Errorf("make room in group %d: %w", to, err)
	}
	return nil
}

// send commits a page in the target, and waits if that one's clock is behind.
func (m *move) send(ctx context.Context, page *license.Page) error {
	ctx, cancel := shard.WithDeadline(ctx)
	defer cancel()
	for {
		_, _, err := shard.DoGroup(ctx, m.shard, cluster.GroupID(m.tenant.Move.To), license.OpReceive, page)
		if !shard.RefusedWith(err, core.NotCaughtUp) {
			return err
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("the group's clock is behind that of group %d: %w", m.tenant.Move.From, err)
		case <-time.After(copyPause):
		}
	}
}

// inVain returns an error if the attempt is not to go on, as far as this node's replica of the directory knows.
func (m *move) inVain(ctx context.Context) error {
	now, _, err := shard.ReadDirectory(ctx, m.shard, directory.QueryTenant, &directory.GetTenant{ID: m.tenant.ID}, shard.ReadOptions{})
	switch {
	case err != nil:
		return err
	case now.Tenant.Epoch > m.tenant.Epoch, now.Tenant.Move != nil && now.Tenant.Move.Canceled:
		return errCanceled
	case !m.fenced.IsZero() && !m.loads && time.Since(m.fenced) > maxFence:
		return fmt.Errorf("the last changes were not copied within %s", maxFence)
	}
	return nil
}

// settle tells both groups what the directory has decided, first the one in which the tenant goes on.
func (m *move) settle(ctx context.Context) error {
	s, t := m.shard, m.tenant
	other := t.Move.From
	if t.Group == other {
		other = t.Move.To
	}
	var pause time.Duration
	for _, group := range []uint32{t.Group, other} {
		decided := &license.Settle{Attempt: license.Attempt{TenantID: t.ID, Epoch: t.Epoch}, Here: group == t.Group}
		if _, _, err := shard.DoGroup(ctx, s, cluster.GroupID(group), license.OpSettle, decided); err != nil {
			return fmt.Errorf("tell group %d where the tenant is: %w", group, err)
		}
		m.serves = true
		if decided.Here && !m.fenced.IsZero() {
			pause = time.Since(m.fenced)
		}
	}
	if err := m.advance(ctx, false); err != nil {
		return err
	}
	switch {
	case t.Group == t.Move.To:
		s.Logger().Info("a tenant has moved", "tenant", string(t.ID), "from", t.Move.From, "to", t.Group, "pause_ms", pause.Milliseconds())
	case m.tenant.Move == nil:
		s.Logger().Warn("a tenant stays where it is", "tenant", string(t.ID), "group", t.Group, "attempts", t.Move.Attempts, "canceled", t.Move.Canceled)
	}
	return nil
}
