package shard

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/panics"
)

// How much of the audit logs one review reads.
const (
	reviewTenants = 256
	reviewRecords = 2000
	// reviewTimeout bounds the reviews that a group gets at a time, so that it doesn't hold up others.
	reviewTimeout = 30 * time.Second
	// After a review that took long, reviewShare times as long passes until the next, but no more than
	// longestReviewPause: each review of a tenant costs something, however few records are new.
	reviewShare        = 10
	longestReviewPause = 15 * time.Second
)

// ReviewLogs reviews what is new in the audit logs of the groups that this node leads, every
// core.ReviewEvery, or less often where that takes long. Every hour it looks which licenses
// are about to end, and whose log's head, signed by sign, is due. Where nothing is new, it costs one
// local query per group. It returns when ctx ends.
func (s *Shard) ReviewLogs(ctx context.Context, sign SignHead) {
	pause := core.ReviewEvery
	hourly := make(map[cluster.GroupID]time.Time) // when the hourly part of a group was done
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(pause):
		}
		began := time.Now()
		if s.Secrets() == nil || s.Format() < license.OpReview.Since {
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
					err := s.reviewGroup(ctx, group, &license.ListUnreviewed{Tenants: reviewTenants, Records: reviewRecords}, ReadOptions{})
					if due {
						err = errors.Join(err, s.reviewGroup(ctx, group, &license.ListUnreviewed{Ends: true}, ReadOptions{}), s.SendHeads(ctx, group, s.Now(), sign))
					}
					return err
				}, "job", "audit review", "group", uint32(group))
				if err != nil && ctx.Err() == nil {
					s.logger.Warn("the audit logs of a group can't be reviewed", "group", uint32(group), "error", err)
				}
			})
		}
		reviews.Wait()
		pause = max(core.ReviewEvery, min(reviewShare*time.Since(began), longestReviewPause))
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
	return s.reviewGroup(ctx, at.group, query, ReadOptions{Linearizable: true})
}

// reviewGroup reviews logs of a group until nothing is new.
func (s *Shard) reviewGroup(ctx context.Context, group cluster.GroupID, query *license.ListUnreviewed, opt ReadOptions) error {
	ctx, cancel := context.WithTimeout(ctx, reviewTimeout)
	defer cancel()
	query.NowMillis = s.Now().UnixMilli()
	for more := true; more && ctx.Err() == nil; {
		review, _, err := ReadGroup(ctx, s, group, license.QueryUnreviewed, query, opt)
		if err != nil || len(review.Logs) == 0 {
			return err
		}
		if _, err := rand.Read(review.Salt[:]); err != nil {
			return fmt.Errorf("salt for the facts of a review: %w", err)
		}
		if _, _, err = DoGroup(ctx, s, group, license.OpReview, review); err != nil {
			return err
		}
		more = review.More
	}
	return nil
}
