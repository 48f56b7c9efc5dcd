package licenseclient

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"
)

// batchReply is the wire form of the results. There must be one for each operation.
type batchReply struct {
	Results []batchResult `json:"results"`
	want    int
	answer  answer

	// Of a reply in MessagePack: its encoded array of results, and their signature if there is one.
	packed, signature string
}

func (r *batchReply) complete() bool { return len(r.Results) == r.want }

func (r *batchReply) set(name string, value jsonValue) bool {
	if name != "results" {
		return true
	}
	r.Results = slices.Grow(r.Results[:0], r.want)
	return readArray(string(value), func(text string) { r.Results = append(r.Results, batchResult{details: text}) })
}

// UnmarshalJSON implements json.Unmarshaler.
func (r *batchResult) UnmarshalJSON(text []byte) error {
	*r = batchResult{details: string(text)}
	return nil
}

// outcome decodes the i-th result, into reply if the operation has succeeded. A refusal is an *Error.
func (r *batchReply) outcome(i int, one *operation, reply members) (status int, got answer, err error) {
	result, got := &r.Results[i], r.answer
	head := outcomeHead{Status: result.status}
	if got.seats = result.seats; r.packed != "" {
		if result.fill(reply, one); result.details == "" && head.succeeded() && reply.complete() {
			return head.Status, got, nil
		}
	}
	text := strings.Clone(result.details) // a lease must not keep the whole batch in memory
	if head, err = decodeResult(text, head, reply); err == nil && !head.succeeded() {
		refusal := parseError(head.Status, http.Header{}, []byte(text))
		refusal.RetryAfter = time.Duration(head.RetryAfter) * time.Second
		err = refusal
	}
	got.replayed = head.Replayed
	return head.Status, got, err
}

// outcomeHead is what the result of an operation has besides the members of a single call's reply.
type outcomeHead struct {
	Status     int  `json:"status"`
	Replayed   bool `json:"replayed"`
	RetryAfter int  `json:"retry_after_seconds"`
}

func (h *outcomeHead) succeeded() bool { return h.Status >= 200 && h.Status <= 299 }

// decodeResult adds the members of a JSON object to head and reply.
func decodeResult(text string, head outcomeHead, reply members) (outcomeHead, error) {
	plain := readObject(text, func(name string, value jsonValue) bool {
		switch name {
		case "status":
			return value.number(&head.Status)
		case "replayed":
			return value.truth(&head.Replayed)
		case "retry_after_seconds":
			return value.number(&head.RetryAfter)
		}
		return reply.set(name, value)
	})
	if plain && reply.complete() {
		return head, nil
	}
	unusual := head // only this copy is on the heap
	if err := json.Unmarshal([]byte(text), &unusual); err != nil {
		return unusual, fmt.Errorf("%w: %w", ErrReply, err)
	}
	if !unusual.succeeded() {
		return unusual, nil
	}
	return unusual, decodeReply(text, reply)
}
