package shard

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/panics"
)

// How much of the audit logs one review reads.
const (
	reviewTenants = 256
	reviewRecords = 10_000 // each review costs a log entry
	// reviewTimeout bounds the reviews that a group gets at a time, so that it doesn't hold up others.
	reviewTimeout = 30 * time.Second
	// Each review of a tenant costs something, however few records are new. So the next reviews wait for tenantPause
	// for each tenant of a group's last ones, up to longestReviewPause.
	tenantPause        = 5 * time.Millisecond
	longestReviewPause = 15 * time.Second
)

// ReviewLogs reviews what is new in the audit logs of the groups that this node leads, every
// core.ReviewEvery, or less often where many tenants are busy. Every hour it looks which licenses
// are about to end, which alerts are over, and whose log's head, signed by sign, is due. Where nothing is new, it
// costs one local query per group. It returns when ctx ends.
func (s *Shard) ReviewLogs(ctx context.Context, sign SignHead) {
	pause := core.ReviewEvery
	hourly := make(map[cluster.GroupID]time.Time) // when the hourly part of a group was done
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(pause):
		}
		var most atomic.Int64 // tenants of a group
		if s.Secrets() == nil {
			continue
		}
		var reviews sync.WaitGroup
		for group := range s.node.Placement() {
			if !s.node.Leads(group) {
				continue
			}
			now := time.Now()
			due := now.Sub(hourly[group]) >= time.Hour
			if due {
				hourly[group] = now
			}
			reviews.Go(func() {
				err := panics.Catch(s.logger, panics.Job, func() error {
					tenants, err := s.reviewGroup(ctx, group, &license.ListUnreviewed{Tenants: reviewTenants, Records: reviewRecords}, ReadOptions{})
					if tenants > most.Load() {
						most.Store(tenants)
					}
					if due {
						_, endsErr := s.reviewGroup(ctx, group, &license.ListUnreviewed{Ends: true}, ReadOptions{})
						err = errors.Join(err, endsErr, s.SendHeads(ctx, group, s.Now(), sign))
					}
					return err
				}, "job", "audit review", "group", uint32(group))
				if err != nil && ctx.Err() == nil {
					s.logger.Warn("the audit logs of a group can't be reviewed", "group", uint32(group), "error", err)
				}
			})
		}
		reviews.Wait()
		pause = max(core.ReviewEvery, min(time.Duration(most.Load())*tenantPause, longestReviewPause))
	}
}

// ReviewNow reviews what is new in the log of a tenant, before a change that would cast another light
// on it.
func (s *Shard) ReviewNow(ctx context.Context, tenant core.TenantID) error {
	at, err := s.places.find(ctx, tenant)
	if err != nil {
		return err
	}
	query := &license.ListUnreviewed{Tenants: 1, Records: reviewRecords, Only: tenant}
	_, err = s.reviewGroup(ctx, at.group, query, ReadOptions{Linearizable: true})
	return err
}

// reviewGroup reviews logs of a group until nothing is new, and returns how many tenants that was.
func (s *Shard) reviewGroup(ctx context.Context, group cluster.GroupID, query *license.ListUnreviewed, opt ReadOptions) (tenants int64, err error) {
	ctx, cancel := context.WithTimeout(ctx, reviewTimeout)
	defer cancel()
	query.NowMillis = s.Now().UnixMilli()
	seen := map[core.TenantID]bool{}
	for more := true; more && ctx.Err() == nil; {
		review, _, err := ReadGroup(ctx, s, group, license.QueryUnreviewed, query, opt)
		if err != nil || len(review.Logs) == 0 {
			return tenants, err
		}
		if _, err := rand.Read(review.Salt[:]); err != nil {
			return tenants, fmt.Errorf("salt for the facts of a review: %w", err)
		}
		if _, _, err = DoGroup(ctx, s, group, license.OpReview, review); err != nil {
			return tenants, err
		}
		for i := range review.Logs {
			seen[review.Logs[i].TenantID] = true
		}
		// Busy tenants are back in line at once. Those that have had their turn wait, unless they have more than a review takes.
		again := len(seen) == int(tenants) && !slices.ContainsFunc(review.Logs, func(l license.ReviewedLog) bool {
			return l.Through-l.After >= reviewRecords || l.Size() >= license.MaxFindings
		})
		tenants, more = int64(len(seen)), review.More && (!again || query.Ends)
	}
	return tenants, nil
}
