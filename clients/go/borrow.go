package licenseclient

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"
)

// How long a seat can be borrowed for. A license may allow less.
const (
	MinBorrow = time.Minute
	MaxBorrow = 30 * 24 * time.Hour
)

// ErrNotBorrowed means that this machine has no usable borrowed seat of a product. It is wrapped with the
// reason, such as ErrTokenExpired.
var ErrNotBorrowed = errors.New("no seat is borrowed")

// Borrow takes committed seats for use without a network, for d or until the licenses end (see Shortened), and
// saves their proof in Options.LeaseDir. They need no heartbeats, outlast this process, and are found by Borrowed.
// It needs Options.Fingerprint, and the vendor's leave (ErrBorrowNotAllowed).
//
// If the product is borrowed already, that seat is extended, whatever else the request says. One that was
// borrowed with another fingerprint is returned first. So is one whose grant was never heard of, which is why
// the request's IdempotencyKey is not used. It can have neither Wait nor Fallbacks.
func (c *Client) Borrow(ctx context.Context, request CheckoutRequest, d time.Duration) (*BorrowedSeat, error) {
	if request.Wait != 0 || len(request.Fallbacks) > 0 {
		return nil, fmt.Errorf("%w: borrowing takes neither Wait nor Fallbacks", ErrConfig)
	}
	if err := c.mayBorrow(d); err != nil {
		return nil, err
	}
	request.IdempotencyKey = ""
	checkout, err := request.encode()
	if err != nil {
		return nil, err
	}
	checkout.body = append(strconv.AppendInt(append(checkout.body[:len(checkout.body)-1], `,"borrow_seconds":`...), wholeSeconds(d), 10), '}')
	c.endLeft(ctx)
	seat := &BorrowedSeat{ProductID: request.ProductID, client: c}
	err = c.changeLoan(ctx, request.ProductID, func(ctx context.Context, file loanFile, old *loan) error {
		if old != nil && old.Token != "" && old.Fingerprint == c.options.Fingerprint {
			if err := c.extendLoan(ctx, file, old, d); !c.ended(old, err) {
				return err
			}
		} else if old != nil {
			if err := c.returnLoan(ctx, file, old); err != nil && !gone(err) {
				return err
			}
		}
		return c.takeLoan(ctx, file, request.ProductID, checkout.call())
	})
	if err == nil {
		err = seat.load()
	}
	if err != nil {
		return nil, err
	}
	return seat, nil
}

// ReturnBorrowed returns the borrowed seat of a product early, also one that Borrowed doesn't accept. Its proof
// ends before the server is asked. If that fails, the seat is still taken: call it again.
func (c *Client) ReturnBorrowed(ctx context.Context, productID string) error {
	return c.changeLoan(ctx, productID, func(ctx context.Context, file loanFile, old *loan) error {
		if old == nil {
			return ErrNotBorrowed
		}
		return c.returnLoan(ctx, file, old)
	})
}

func (c *Client) mayBorrow(d time.Duration) error {
	switch {
	case d < MinBorrow || d > MaxBorrow:
		return fmt.Errorf("%w: borrowing for %s: want a minute to 30 days", ErrConfig, d)
	case c.options.Fingerprint == "":
		return fmt.Errorf("%w: borrowing needs a Fingerprint", ErrConfig)
	}
	return nil
}

// takeLoan checks a seat out. Nobody can release it, so the file knows of it before the server does.
func (c *Client) takeLoan(ctx context.Context, file loanFile, productID string, checkout call) error {
	keys, err := c.loanKeys(ctx)
	if err != nil {
		return err
	}
	if err := file.write(&loan{ProductID: productID, Request: string(checkout.body), Key: checkout.key}); err != nil {
		return err
	}
	var g grant
	if _, err := c.do(ctx, checkout, &g); err != nil {
		if !errors.Is(err, ErrOutcomeUnknown) {
			return errors.Join(err, file.remove())
		}
		return err
	}
	taken := &loan{ProductID: productID, LeaseID: g.LeaseID, ExpiresAt: g.ExpiresAt, Token: g.Token, Keys: keys, Shortened: g.Shortened, End: g.licenseEnd()}
	if err := c.saveLoan(file, taken); err != nil {
		// A seat that can't be proved is of no use here, and its token is nowhere.
		if _, failed := c.Return(ctx, g.LeaseID); failed == nil {
			return errors.Join(err, file.remove())
		}
		return err
	}
	return nil
}

func (c *Client) extendLoan(ctx context.Context, file loanFile, old *loan, d time.Duration) error {
	keys, err := c.loanKeys(ctx)
	if err != nil {
		return err
	}
	beat, _, err := c.heartbeat(ctx, leaseBody{id: old.LeaseID, borrow: d})
	if c.ended(old, err) {
		return errors.Join(err, file.remove())
	} else if err != nil {
		return err
	}
	return c.saveLoan(file, &loan{
		ProductID: old.ProductID, LeaseID: old.LeaseID, ExpiresAt: beat.ExpiresAt, Token: beat.Token, Keys: keys,
		Shortened: beat.Shortened, End: beat.licenseEnd(),
	})
}

// ended reports whether a refusal means that a borrowed seat is over. That the server doesn't know it before
// its time means something else, such as another API key.
func (c *Client) ended(l *loan, err error) bool {
	return gone(err) && (!errors.Is(err, ErrLeaseNotFound) || c.now().After(l.ExpiresAt))
}

// loanKeys returns the keys to save with a token.
func (c *Client) loanKeys(ctx context.Context) (map[string]ed25519.PublicKey, error) {
	if pinned := c.options.BorrowTrust.Keys; pinned != nil {
		return pinned, nil
	}
	return c.fetchKeys(ctx)
}

// saveLoan saves what the server has just sent, if that proves the seat. The time that was noted is
// forgotten, so a clock that was once ahead does no lasting harm.
func (c *Client) saveLoan(file loanFile, l *loan) error {
	l.Fingerprint, l.Seen = c.options.Fingerprint, c.now()
	if _, err := c.prove(l); err != nil {
		return err
	}
	return file.write(l)
}

func (c *Client) returnLoan(ctx context.Context, file loanFile, old *loan) error {
	if old.LeaseID == "" { // never answered: the same checkout again tells what it has got
		var g grant
		_, err := c.do(ctx, call{method: http.MethodPost, path: pathCheckout, body: []byte(old.Request), key: old.Key, write: true}, &g)
		if refusal, ok := errors.AsType[*Error](err); ok && deniesSeat(refusal) {
			return file.remove()
		} else if err != nil {
			return err
		}
		old.LeaseID, old.ExpiresAt = g.LeaseID, g.ExpiresAt
	}
	// First, since the server may take the seat back without this process hearing of it.
	if err := file.write(&loan{ProductID: old.ProductID, LeaseID: old.LeaseID, ExpiresAt: old.ExpiresAt}); err != nil {
		return err
	}
	if _, err := c.Return(ctx, old.LeaseID); err != nil && !c.ended(old, err) {
		return err
	}
	return file.remove()
}

// deniesSeat reports whether the server has judged a checkout itself. A refusal of the key or the machine says
// nothing of the seat.
func deniesSeat(refusal *Error) bool {
	barred := refusal.Status == http.StatusUnauthorized || (refusal.Status == http.StatusForbidden && refusal.Code != ErrSeatNotAllowed)
	return refusal.Code != "" && !refusal.Retryable && !barred
}
