package licenseclient

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"
)

// behind makes a call while another one is on its way, so that it goes in a batch.
func (s *stage) behind(call func(), answers ...cue) {
	s.script(append([]cue{receipt.after(time.Millisecond)}, answers...)...)
	go func() { _ = s.returnFirst() }()
	s.requests()
	call()
}

func TestWhatAGatheredCallIsTold(t *testing.T) {
	mine := CheckoutRequest{ProductID: "cad", User: "ann", IdempotencyKey: "mine"}
	const inBatch = `batch {"operations":[{"op":"checkout","product_id":"cad","user":"ann","idempotency_key":"mine"}]}`
	result := func(members string) cue { return results(`{`+members+`}`).with("X-Request-Id", "r1") }
	onStage(t, "a replay", func(t *testing.T, s *stage) {
		s.behind(func() { wantEqual(t, mustCheckout(t, s.Client, mine).Replayed, true) },
			result(`"status":201,"replayed":true,"lease_id":"lease-1","issued_at":"2026-12-01T08:00:00Z","expires_at":"2026-12-01T08:05:00Z","heartbeat_seconds":100`))
		s.heard(inBatch)
	})
	onStage(t, "a refusal for as long as it has time", func(t *testing.T, s *stage) {
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second+time.Millisecond)
		defer cancel()
		s.behind(func() {
			wantEqual[error](t, errorOf(s.Checkout(ctx, mine)), &Error{Status: 429, Code: ErrRateLimited, RequestID: "r1", Retryable: true, RetryAfter: 3 * time.Second})
		}, result(`"status":429,"code":"rate_limited","retryable":true,"retry_after_seconds":3`))
	})
	onStage(t, "a refusal for a while", func(t *testing.T, s *stage) {
		s.behind(func() { mustCheckout(t, s.Client, mine) }, result(`"status":429,"code":"rate_limited","retryable":true,"retry_after_seconds":3`), granted("lease-1", ""))
		asked := s.heard(inBatch, annAsks)
		wantBetween(t, asked[1].at-asked[0].at, 3025*time.Millisecond, 3050*time.Millisecond)
	})
	onStage(t, "its own faults", func(t *testing.T, s *stage) {
		s.behind(func() {
			wantEqual[error](t, errorOf(s.Checkout(t.Context(), mine)), &Error{Status: 422, Code: ErrInvalidField, RequestID: "r1", Fields: []FieldError{{Pointer: "/user"}, {Pointer: "/metadata/operations/1"}}})
		}, result(`"status":422,"code":"invalid_field","errors":[{"pointer":"/operations/12/user"},{"pointer":"/operations/12/metadata/operations/1"}]`))
	})
	onStage(t, "half a grant", func(t *testing.T, s *stage) {
		s.behind(func() { wantError(t, errorOf(s.Checkout(t.Context(), mine)), ErrReply) }, result(`"status":201`))
	})
	for name, answers := range map[string][]cue{"a doubt": {broken, unnamed}, "silence": {silent}} {
		onStage(t, name, func(t *testing.T, s *stage) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			s.behind(func() {
				unfinished, _ := errors.AsType[*UnfinishedError](errorOf(s.Checkout(ctx, mine)))
				wantEqual(t, *unfinished, UnfinishedError{Attempts: len(answers), Unknown: true, IdempotencyKey: "mine", Err: unfinished.Err})
			}, answers...)
		})
	}
	onStage(t, "a key without batches", func(t *testing.T, s *stage) {
		for _, answers := range [][]cue{{refused(403, ErrMissingScope), granted("lease-1", "")}, {granted("lease-1", "")}} {
			s.behind(func() { mustCheckout(t, s.Client, mine) }, answers...)
			s.heard([]string{inBatch, annAsks}[2-len(answers):]...)
		}
		wantEqual(t, s.elapsed(), time.Millisecond)
	})
}

func ofSize(size int) operation {
	return operation{path: pathReturn, lease: strings.Repeat("x", size-new(operation).size())}
}

func TestSizeOfAGatheredBatch(t *testing.T) {
	for size, want := range map[int]int{100: 1000, 256<<10 - 1: 3, 256 << 10: 2} {
		stillClock(t, func(t *testing.T, c *Client, _ chan<- struct{}) {
			for range want + 1 {
				c.gather.join(t.Context(), new(ofSize(size)), time.Minute)
			}
			first := c.gather.waiting[0]
			c.departNow()
			wantEqual(t, first.callers, want)
		})
	}
}

// An outage must not keep all other calls waiting while one pauses.
func TestOthersGoAfterTheFirstAttempt(t *testing.T) {
	onStage(t, "", func(t *testing.T, s *stage) {
		s.script(refused(503, ErrOverloaded).with("Retry-After", "5"), extended(time.Now(), "signed"))
		go func() { _ = s.returnFirst() }()
		s.requests()
		beat, err := s.Heartbeat(t.Context(), "lease-1", true)
		wantError(t, err, nil)
		wantEqual(t, []any{beat.Token, s.heard(`heartbeat {"lease_id":"lease-1","token":true}`)[0].at}, []any{"signed", time.Duration(0)})
	})
}

func TestCallsWaitASecondForABatchThatHangs(t *testing.T) {
	onStage(t, "", func(t *testing.T, s *stage) {
		s.behind(func() {
			go func() { _ = s.returnFirst() }()
			time.Sleep(500 * time.Millisecond)
			wantError(t, s.returnFirst(), nil)
		}, silent, results(`{"status":200,"lease_id":"lease-1","returned_at":"2000-01-01T00:00:00Z"}`))
		wantEqual(t, s.elapsed(), 1001*time.Millisecond)
	})
}

// Result and end come at once, and a select picks either.
func TestResultOutweighsTheEndOfItsContext(t *testing.T) {
	back := make(chan struct{})
	close(back)
	for range 20 {
		ended := false
		both := &trip{callers: 1, end: func() { ended = true }, alarm: back, back: back}
		wantError(t, new(Client).await(canceled(), both, 0), nil)
		wantEqual(t, []bool{new(gatherer).leave(both, 0), ended}, []bool{true, true})
		// After an alarm, the batch is back at the last moment.
		late := &trip{alarm: back, back: make(chan struct{})}
		wantError(t, new(Client).await(&endsWith{Context: canceled(), late: late}, late, 0), nil)
	}
}

// endsWith is an ended context that brings a batch back when it is waited for a second time.
type endsWith struct {
	context.Context
	late  *trip
	waits int
}

func (c *endsWith) Done() <-chan struct{} {
	if c.waits++; c.waits == 2 {
		close(c.late.back)
	}
	return c.Context.Done()
}

// During an outage many callers give up and try again. They must not push the patient ones apart.
func TestCallsThatLeftFillNoBatch(t *testing.T) {
	stillClock(t, func(t *testing.T, c *Client, _ chan<- struct{}) {
		first, _ := join(c)
		for range 2 * MaxBatch {
			c.gather.leave(c.gather.join(t.Context(), new(ofSize(1<<10)), time.Minute))
		}
		last, _ := join(c)
		wantEqual(t, []any{last == first, last.callers}, []any{true, 2})
	})
}
