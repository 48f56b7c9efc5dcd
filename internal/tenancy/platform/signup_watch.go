package platform

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/panics"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

const (
	// watchEvery is how often the DNS record of a new sign-up is looked up. Later it is looked up
	// whenever the sign-up's age has grown by a watchPart-th, as somebody else may set the record
	// hours after, but at least every watchAtLeast.
	watchEvery   = 10 * time.Second
	watchPart    = 20
	watchAtLeast = 10 * time.Minute
	// watchedAtOnce bounds the concurrent look-ups, and watchFor is how long a pass begins new
	// ones: silent name servers must not hold up the next pass, which has the latest sign-ups.
	watchedAtOnce = 32
	watchFor      = 2 * time.Second
	// maxTokens bounds how many tokens of one domain are tried: anybody can publish any number,
	// and no more wrong ones are decided in an hour.
	maxTokens = core.MaxWrongTries
)

// watch looks for the records of pending sign-ups.
type watch struct {
	shard    *shard.Shard
	resolver string // host:port
	watched  map[[16]byte]*watched
}

// watched is a pending sign-up. It is known by the intent of its registration, as its id may be
// registered again after it has expired.
type watched struct {
	next    time.Time // when to look up its record again
	refused []string  // published tokens that are not its own
}

// WatchSignUps looks for the DNS records of pending sign-ups and verifies those that it finds, so
// that nobody has to keep the page open. It works while this node leads the directory, and returns
// when ctx is done.
func WatchSignUps(ctx context.Context, s *shard.Shard, resolver string) {
	w := &watch{shard: s, resolver: resolver}
	s.WhileLeading(ctx, watchEvery, "a sign-up can't be verified yet", func(ctx context.Context) error { return w.pass(ctx, s.Now()) })
}

// pass looks up the records that are due.
func (w *watch) pass(ctx context.Context, now time.Time) error {
	pending, _, err := shard.ReadDirectory(ctx, w.shard, directory.QueryPending, nil, shard.ReadOptions{})
	if err != nil {
		return fmt.Errorf("read pending sign-ups: %w", err)
	}
	before := w.watched
	w.watched = make(map[[16]byte]*watched, len(pending.Items))
	errs := make([]error, len(pending.Items))
	timely, cancel := context.WithTimeout(ctx, watchFor)
	defer cancel()
	var looks errgroup.Group
	looks.SetLimit(watchedAtOnce)
	for i := range slices.Backward(pending.Items) { // the latest first: somebody may be waiting
		r := &pending.Items[i]
		one := before[r.Intent]
		if one == nil {
			one = &watched{}
		}
		w.watched[r.Intent] = one
		if now.Before(one.next) {
			continue
		}
		looks.Go(func() error {
			if timely.Err() == nil { // otherwise it is still due in the next pass
				errs[i] = panics.Catch(w.shard.Logger(), panics.Job, func() error { return w.look(ctx, now, r, one) }, "job", "domain checks", "tenant", string(r.ID))
			}
			return nil
		})
	}
	_ = looks.Wait() // the errors are in errs
	return errors.Join(errs...)
}

// look admits a registration whose token its domain publishes.
func (w *watch) look(ctx context.Context, now time.Time, r *directory.Registration, one *watched) error {
	tokens, err := publishedTokens(ctx, w.resolver, r.Domain)
	if err != nil {
		one.next = now.Add(watchAtLeast)
		return nil //nolint:nilerr // name servers that don't answer are asked again, but rarely
	}
	one.next = now.Add(min(now.Sub(time.UnixMilli(r.CreatedMillis))/watchPart, watchAtLeast))
	tokens = tokens[:min(len(tokens), maxTokens)]
	one.refused = slices.DeleteFunc(one.refused, func(token string) bool { return !slices.Contains(tokens, token) })
	for _, token := range tokens {
		if len(token) != verificationRandom || slices.Contains(one.refused, token) {
			continue
		}
		err := w.try(ctx, r, token)
		switch {
		case shard.RefusedWith(err, core.VerificationFailed), // a token of another sign-up
			shard.RefusedWith(err, core.AlreadyExists): // that has proved the domain
			one.refused = append(one.refused, token)
		case shard.RefusedWith(err, core.RateLimited): // the right one may still follow
		default:
			return err
		}
	}
	return nil
}

// try admits a registration if the token is its own.
func (w *watch) try(ctx context.Context, r *directory.Registration, token string) error {
	ctx, cancel := context.WithTimeout(ctx, core.RequestTimeout)
	defer cancel()
	err := tryToken(ctx, w.shard, r, token)
	if err == nil {
		_, _, err = admit(ctx, w.shard, r)
	}
	return err
}
