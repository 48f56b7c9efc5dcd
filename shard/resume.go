package shard

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/panics"
)

// The directory's leader finishes what was interrupted.

// ResumeEvery is how often it looks for that.
const ResumeEvery = time.Second

// WhileLeading calls work every so often while this node leads the directory, and logs what
// fails. It returns when ctx ends.
func (s *Shard) WhileLeading(ctx context.Context, every time.Duration, failed string, work func(context.Context) error) {
	s.Every(ctx, every, failed, func(ctx context.Context) error {
		if !s.node.Leads(DirectoryGroup) {
			return nil
		}
		return work(ctx)
	})
}

// Every is WhileLeading for work that every node does, once it has joined its cluster.
func (s *Shard) Every(ctx context.Context, every time.Duration, failed string, work func(context.Context) error) {
	ticker := time.NewTicker(every)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		if s.Secrets() == nil {
			continue
		}
		if err := work(ctx); err != nil && ctx.Err() == nil {
			s.logger.Warn(failed, "error", err)
		}
	}
}

// resumedAtOnce is how many sagas are resumed concurrently per group.
const resumedAtOnce = 8

// errLeft means that an item was skipped because a group it needs has not answered in
// this pass.
var errLeft = errors.New("left for the next pass")

// Pass is one pass over unfinished work. A group without a leader does not hold up the
// others: each group has its own concurrency limit, and once a group fails to answer it
// is skipped for the rest of the pass.
type Pass struct {
	logger *slog.Logger
	mu     sync.Mutex
	silent map[cluster.GroupID]bool
}

// NewPass begins a pass.
func NewPass(logger *slog.Logger) *Pass {
	return &Pass{logger: logger, silent: make(map[cluster.GroupID]bool)}
}

// try calls do, which needs the given groups, unless one of them is silent.
func (p *Pass) try(groups []cluster.GroupID, do func() error) error {
	p.mu.Lock()
	left := slices.ContainsFunc(groups, func(g cluster.GroupID) bool { return p.silent[g] })
	p.mu.Unlock()
	if left {
		return errLeft
	}
	err := panics.Catch(p.logger, panics.Job, do)
	if of, ok := errors.AsType[*unreached](err); ok {
		p.mu.Lock()
		p.silent[of.group] = true
		p.mu.Unlock()
	}
	return err
}

// AtOnce calls do for every item, several per group at a time, and returns an error or
// nil for each. needs returns the groups that an item depends on, starting with its own.
func AtOnce[T any](p *Pass, items []T, needs func(*T) []cluster.GroupID, do func(*T) error) []error {
	errs := make([]error, len(items))
	byGroup := make(map[cluster.GroupID][]func() error)
	for i := range items {
		all := needs(&items[i])
		byGroup[all[0]] = append(byGroup[all[0]], func() error {
			errs[i] = p.try(all, func() error { return do(&items[i]) })
			return nil
		})
	}
	var running sync.WaitGroup
	for _, steps := range byGroup {
		running.Go(func() {
			var group errgroup.Group
			group.SetLimit(resumedAtOnce)
			for _, step := range steps {
				group.Go(step)
			}
			_ = group.Wait() // the errors are in errs
		})
	}
	running.Wait()
	return errs
}

// Failures joins the errors but omits the skipped items, so that a silent group is logged
// only for the items that found it silent.
func Failures(errs []error) error {
	return errors.Join(slices.DeleteFunc(slices.Clone(errs), func(err error) bool { return errors.Is(err, errLeft) })...)
}
