package mgmt

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"
)

// maxForeignBytes is how much is kept of a refusal that is no Problem.
const maxForeignBytes = 1000

// Refusal is a reply whose status is 300 or more. If something else than the server has answered, such as a proxy, the
// Problem has only its Status.
type Refusal struct {
	Problem
	RetryAfter time.Duration // 0: the reply does not say
	// Foreign is the start of a body that is no Problem. It may repeat the request, secrets included.
	Foreign string
}

func newRefusal(response *http.Response, body []byte) *Refusal {
	r := &Refusal{}
	if json.Unmarshal(body, &r.Problem) != nil || r.Code == "" {
		r = &Refusal{Foreign: string(body[:min(len(body), maxForeignBytes)])}
	}
	r.Status = int64(response.StatusCode)
	if seconds, err := strconv.ParseUint(response.Header.Get("Retry-After"), 10, 31); err == nil {
		r.RetryAfter = time.Duration(seconds) * time.Second
	}
	return r
}

func (r *Refusal) Error() string {
	if r.Code == "" {
		return fmt.Sprintf("HTTP %d", r.Status)
	}
	return fmt.Sprintf("%s (HTTP %d %s)", r.Detail, r.Status, r.Code)
}

// Verbose is a Client's Intercept for tests and benchmarks. Its errors name the request, and show all of a refusal.
func Verbose(ctx context.Context, c Client, r Request) error {
	err := c.Send(ctx, r)
	if refusal, ok := errors.AsType[*Refusal](err); ok {
		return fmt.Errorf("%s %s%s: %w %v %s", r.Method, c.URL, r.Path, err, refusal.Errors, refusal.Foreign)
	}
	return err
}
