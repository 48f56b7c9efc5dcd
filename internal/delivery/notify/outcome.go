package notify

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Result is the result of a delivery attempt.
type Result int

const (
	// Delivered means that the receiver has accepted it. Nothing is left to do.
	Delivered Result = iota + 1
	// Retry means that the attempt failed for now; Outcome.RetryAt is the time of the
	// next one.
	Retry
	// Disabled means that the receiver does not want any more deliveries (HTTP 410):
	// neither this record nor later ones may be sent there.
	Disabled
	// Failed means failed for good: retrying would not help, or has been done often
	// enough.
	Failed
)

// String returns the result's name as shown in logs and lists of deliveries.
func (r Result) String() string {
	switch r {
	case Delivered:
		return "delivered"
	case Retry:
		return "retry"
	case Disabled:
		return "disabled"
	case Failed:
		return "failed"
	}
	return fmt.Sprintf("Result(%d)", int(r))
}

// Outcome is the outcome of one attempt.
type Outcome struct {
	Result  Result
	RetryAt time.Time // set only if Result is Retry
	Status  int       // the receiver's HTTP status or SMTP reply code; 0: none
	Err     error     // why it was not delivered; contains no secrets or tokens
}

func (o Outcome) givenUp(attempts int) Outcome {
	return Outcome{Result: Failed, Status: o.Status, Err: fmt.Errorf("given up after %d attempts: %w", attempts, o.Err)}
}

// Record is a delivery to make: either a mail or a webhook.
type Record struct {
	Attempt int // the number of this attempt, from 1
	Mail    *Message
	Webhook *Webhook
}

// Sender delivers records. Its fields must not be changed after the first use; it is safe
// for concurrent use.
type Sender struct {
	Mail     Mailer
	Webhooks *WebhookClient
	Now      func() time.Time // nil: time.Now
	Random   func() float64   // in [0,1); nil: math/rand's
}

// ErrNotConfigured means that nothing is configured for sending this kind of record.
// Temporary.
var ErrNotConfigured = errors.New("not set up to be sent")

// Deliver makes one attempt. It returns when the attempt or ctx ends; the latter is a
// Retry, since it is unknown whether the receiver got the record.
func (s *Sender) Deliver(ctx context.Context, r Record) Outcome {
	if r.Mail == nil && r.Webhook != nil && r.Webhook.Format != core.FormatStandard && s.Webhooks != nil {
		return s.deliverToService(ctx, r.Webhook, r.Attempt)
	}
	var o Outcome
	var wait time.Duration
	switch {
	case r.Mail != nil && r.Webhook == nil:
		o = s.deliverMail(ctx, r.Mail)
	case r.Webhook != nil && r.Mail == nil:
		o, wait = s.deliverWebhook(ctx, r.Webhook)
	default:
		o = Outcome{Result: Failed, Err: errors.New("a record is a mail or a webhook, one of the two")}
	}
	if o.Result != Retry {
		return o
	}
	now := s.now()
	next, more := NextAttempt(r.Attempt, now, s.random())
	if !more {
		return o.givenUp(r.Attempt)
	}
	o.RetryAt = next
	if asked := now.Add(min(wait, maxRetryAfter)); asked.After(next) {
		o.RetryAt = asked
	}
	return o
}

func (s *Sender) deliverMail(ctx context.Context, m *Message) Outcome {
	if s.Mail == nil {
		return Outcome{Result: Retry, Err: fmt.Errorf("mail: %w", ErrNotConfigured)}
	}
	err := s.Mail.Send(ctx, m)
	if err == nil {
		return Outcome{Result: Delivered}
	}
	o := Outcome{Result: Retry, Err: err}
	if failure, ok := errors.AsType[*MailError](err); ok {
		o.Status = failure.Code
		if failure.Permanent {
			o.Result = Failed
		}
	}
	return o
}

func (s *Sender) deliverWebhook(ctx context.Context, w *Webhook) (Outcome, time.Duration) {
	if s.Webhooks == nil {
		return Outcome{Result: Retry, Err: fmt.Errorf("webhook: %w", ErrNotConfigured)}, 0
	}
	reply := s.Webhooks.Post(ctx, w, s.now())
	return reply.outcome(), reply.RetryAfter
}

func (s *Sender) now() time.Time {
	if s.Now == nil {
		return time.Now()
	}
	return s.Now()
}

func (s *Sender) random() float64 {
	if s.Random == nil {
		return rand.Float64()
	}
	return s.Random()
}
