package outbox

import (
	"context"
	"errors"
	"net"
	"net/url"
	"regexp"
	"strings"
	"time"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/panics"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

const (
	// attemptTimeout bounds a whole attempt, on top of notify's time-outs for each step.
	attemptTimeout = 2 * time.Minute
	// recordTries is how often an attempt's outcome is proposed, each time with a
	// request's deadline. Until it is recorded, nothing else is sent to the receiver.
	recordTries = 12
	// maxErrorText is the maximum length of a stored or logged error text, in bytes.
	maxErrorText = 300
)

// errGone fails records whose account or endpoint has been removed, errDisabled those
// whose endpoint is disabled.
var (
	errGone     = errors.New("its receiver was removed")
	errDisabled = errors.New("the endpoint is disabled")
)

// deliver makes one attempt and records its outcome. It reports whether the receiver's
// next delivery may follow immediately.
func (g *drain) deliver(sequence uint64) bool {
	it, err := g.door.Delivery(g.d.ctx, g.group, sequence)
	if shard.RefusedWith(err, core.TenantMoving) {
		g.pause()
		return false
	}
	if shard.IsRefusal(err) {
		return true // already delivered, by another leader
	}
	if err != nil {
		g.d.cfg.Logger.Warn("a record of the outbox can't be read", "group", uint32(g.group), "sequence", sequence, "error", err)
		g.pause()
		return false
	}
	if it.Disabled == "" && (it.Behind || it.WaitMillis > max(g.now.Load(), g.d.now().UnixMilli())) {
		return g.keep(&license.OutboxTried{Sequence: sequence, Result: license.TriedNot, NextMillis: it.WaitMillis})
	}
	o := &it.Outgoing
	tried := &license.OutboxTried{Sequence: sequence, Attempt: o.Attempts + 1}
	var more bool
	err = panics.Catch(g.d.cfg.Logger, panics.Job, func() error {
		more = g.attempt(it, tried)
		return nil
	}, "job", "outbox", "group", uint32(g.group), "sequence", sequence)
	if err != nil { // counts as a failed attempt, so that the record makes way for others
		describe(tried, g.postponed(tried, errInternal))
		g.keep(tried)
	}
	return more
}

// errInternal is what an account is told of a panic.
var errInternal = errors.New("internal error")

// postponed returns the outcome of an attempt that this node could not make.
func (g *drain) postponed(tried *license.OutboxTried, err error) notify.Outcome {
	if next, more := notify.NextAttempt(int(tried.Attempt), g.d.now(), 0); more {
		return notify.Outcome{Result: notify.Retry, RetryAt: next, Err: err}
	}
	return notify.Outcome{Result: notify.Failed, Err: err}
}

// attempt sends a record and stores the outcome. It reports whether the run may go on.
func (g *drain) attempt(it *license.Delivery, tried *license.OutboxTried) bool {
	record, err := g.record(it)
	var outcome notify.Outcome
	switch {
	case errors.Is(err, errUnknown), errors.Is(err, errInvoice):
		outcome = g.postponed(tried, err)
	case errors.Is(err, cluster.ErrNoLeader):
		g.pause() // this node has not opened the cluster's secrets yet
		return false
	case err != nil:
		tried.Attempt = 0
		outcome = notify.Outcome{Result: notify.Failed, Err: err}
	default:
		record.Attempt = int(tried.Attempt)
		ctx, cancel := context.WithTimeout(g.d.ctx, attemptTimeout)
		outcome = g.d.cfg.Sender.Deliver(ctx, record)
		cancel()
		if g.d.ctx.Err() != nil && outcome.Result == notify.Retry {
			return false // aborted: the outcome is unknown, so the next leader retries
		}
	}
	g.tell(it, tried.Attempt, outcome)
	describe(tried, outcome)
	return g.keep(tried) && (outcome.Result == notify.Delivered || tried.Attempt == 0)
}

// describe copies an outcome into the command that records it.
func describe(tried *license.OutboxTried, outcome notify.Outcome) {
	tried.Status = int64(outcome.Status)
	switch outcome.Result {
	case notify.Delivered:
		tried.Result = license.TriedDelivered
	case notify.Retry:
		tried.Result, tried.NextMillis = license.TriedRetry, outcome.RetryAt.UnixMilli()
	case notify.Disabled:
		tried.Result = license.TriedDisabled
	default:
		tried.Result = license.TriedFailed
	}
	if outcome.Err != nil {
		tried.Error = shorten(textOf(outcome.Err))
	}
}

func shorten(text string) string {
	text = strings.Join(strings.Fields(strings.ToValidUTF8(text, "")), " ")
	return strings.ToValidUTF8(text[:min(len(text), maxErrorText)], "")
}

// textOf returns an error text that an account may see: it reveals nothing about this
// node's network.
func textOf(err error) string {
	var name *net.DNSError
	var op *net.OpError
	switch {
	case errors.Is(err, notify.ErrAddress):
		return "the URL's host has no public address"
	case errors.As(err, &name):
		return "the URL's host: " + name.Err
	case errors.As(err, &op): // its Error includes both addresses
		return op.Op + ": " + op.Err.Error()
	}
	return err.Error()
}

// keep records the outcome in the group. Until that succeeds, this node sends nothing
// more to the receiver, which would only get the same record again.
func (g *drain) keep(tried *license.OutboxTried) bool {
	var err error
	for range recordTries {
		if err = g.door.Tried(g.d.ctx, g.group, tried); err == nil || shard.IsRefusal(err) {
			return true
		}
		if g.pause(); g.d.ctx.Err() != nil {
			return false
		}
	}
	g.d.cfg.Logger.Warn("an attempt could not be recorded: it will be made again", "group", uint32(g.group), "sequence", tried.Sequence, "error", err)
	return false
}

// pause waits for a moment, or until the drainer is closed.
func (g *drain) pause() {
	timer := time.NewTimer(cluster.TickInterval)
	defer timer.Stop()
	select {
	case <-g.d.ctx.Done():
	case <-timer.C:
	}
}

// logged returns an error text that is safe to log: for a mail it contains no address.
func logged(err error) string {
	if failed, ok := errors.AsType[*notify.MailError](err); ok {
		return failed.Class()
	}
	return shorten(err.Error())
}

// tell counts an attempt and logs failures that may need fixing. A receiver that rejects its
// webhooks is logged at most once per complaintInterval, and so is each reason why mails are
// delayed.
func (g *drain) tell(it *license.Delivery, attempt int64, outcome notify.Outcome) {
	o := &it.Outgoing
	g.d.metrics.count(o, outcome.Result)
	receiver := string(o.TenantID) + " " + string(o.EndpointID)
	if outcome.Result == notify.Delivered {
		g.d.complained.end(receiver)
		return
	}
	reason := logged(outcome.Err)
	if o.EndpointID == "" {
		receiver = "mail " + numbered.ReplaceAllString(reason, "")
	}
	level := g.d.cfg.Logger.Debug
	if g.d.complained.begin(receiver) || outcome.Result != notify.Retry {
		level = g.d.cfg.Logger.Warn
	}
	level("a delivery has not arrived", "group", uint32(g.group), "sequence", o.Sequence, "tenant", string(o.TenantID), "kind", o.Kind,
		"endpoint", string(o.EndpointID), "host", hostOf(it.URL), "attempt", attempt, "result", outcome.Result.String(), "status", outcome.Status, "error", reason)
}

// numbered matches the words of an error that differ each time: ports, times and the server's ids.
var numbered = regexp.MustCompile(`\S*\d\S*`)

// hostOf returns the host of a webhook's URL, the only part that is not secret; it is
// empty for mails.
func hostOf(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return ""
	}
	return u.Host
}
