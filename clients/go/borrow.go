package licenseclient

import (
	"context"
	"errors"
	"fmt"
	"net/http"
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
// saves their proof. They need no heartbeats, outlast this process, and serve the checkouts of all programs that the
// user runs on this machine.
// It needs Options.Fingerprint, and the vendor's leave (ErrBorrowNotAllowed).
//
// If the product is borrowed already, that seat is extended, whatever else the request says; if its file is lost, it
// comes back. One that this program can't use is returned first. So is one whose grant was never heard of, which is why
// the request's IdempotencyKey is not used. It can't have Wait, Fallbacks or With.
func (c *Client) Borrow(ctx context.Context, request CheckoutRequest, d time.Duration) (*BorrowedSeat, error) {
	if request.Wait != 0 || len(request.Fallbacks) > 0 || len(request.With) > 0 {
		return nil, fmt.Errorf("%w: borrowing takes no Wait, Fallbacks or With", ErrConfig)
	}
	if err := c.mayBorrow(d); err != nil {
		return nil, err
	}
	request.IdempotencyKey = ""
	checkout, err := c.prepare(&request)
	if err != nil {
		return nil, err
	}
	checkout.borrow = d
	c.endLeft(ctx)
	err = c.changeLoan(ctx, request.ProductID, func(ctx context.Context, file loanFile, old *loan) error {
		held := old.claims()
		foreign := held.VendorID != "" && request.VendorID != "" && held.VendorID != request.VendorID
		if foreign && c.now().Before(old.ExpiresAt) {
			return fmt.Errorf("%w: %s is borrowed already, from the vendor %q: return it first", ErrConfig, request.ProductID, held.VendorID)
		}
		if !foreign && c.isBoundHere(held) {
			if err := c.extendLoan(ctx, file, old, d); !c.ended(old, err) {
				return err
			}
		} else if old != nil {
			if err := c.returnLoan(ctx, file, old); err != nil && !gone(err) {
				return err
			}
		}
		return c.takeLoan(ctx, file, request.ProductID, checkout.call(c.nonce()))
	})
	if err != nil {
		return nil, err
	}
	return c.borrowed(request.ProductID, request.Version)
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

// changeLoan calls change with a product's loan, nil if there is none, while this client's other changes of it wait.
// Those of other processes need not: the server gives a machine the same lease again.
func (c *Client) changeLoan(ctx context.Context, productID string, change func(context.Context, loanFile, *loan) error) error {
	f := c.loans
	if f.prefix == "" {
		return fmt.Errorf("%w: a borrowed seat needs a LeaseDir", ErrConfig)
	}
	ctx, cancel := c.limit(ctx)
	defer cancel()
	f.mu.Lock()
	if f.turns[productID] == nil {
		f.turns[productID] = make(chan struct{}, 1)
	}
	turn := f.turns[productID]
	f.mu.Unlock()
	select {
	case turn <- struct{}{}:
		defer func() { <-turn }()
	case <-ctx.Done():
		return (&UnfinishedError{Err: fmt.Errorf("another call is busy with the seat of %s", productID)}).endedBy(context.Cause(ctx))
	}
	defer f.forgetListing()
	file := f.file(productID)
	old, err := file.read()
	if err != nil && !errors.Is(err, errDamaged) {
		return unfitDir(err)
	}
	return change(ctx, file, old)
}

// takeLoan checks a seat out. Nobody can release it, so the file knows of it before the server does.
func (c *Client) takeLoan(ctx context.Context, file loanFile, productID string, checkout call) error {
	keys, err := c.loanKeys(ctx)
	if err != nil {
		return err
	}
	asked := &loan{ProductID: productID, Request: string(checkout.body), Key: checkout.key}
	if err := file.write(asked); err != nil {
		return err
	}
	var g grant
	if _, err := c.do(ctx, checkout, &g); err != nil {
		if !errors.Is(err, ErrOutcomeUnknown) {
			return errors.Join(err, file.remove(asked))
		}
		return err
	}
	taken := &loan{ProductID: productID, LeaseID: g.LeaseID, ExpiresAt: g.ExpiresAt, Token: g.Token, Keys: keys, Shortened: g.Shortened, End: g.licenseEnd()}
	if err := c.saveLoan(file, taken); err != nil {
		// A seat that can't be proved is of no use here, and its token is nowhere.
		if failed := c.giveBack(ctx, g.LeaseID, false); failed == nil {
			asked.LeaseID = g.LeaseID // which another process may have saved
			return errors.Join(err, file.remove(asked))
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
	beat, _, err := c.heartbeat(ctx, &leaseBody{id: old.LeaseID, borrow: d})
	if c.ended(old, err) {
		return errors.Join(err, file.remove(old))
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
func (c *Client) loanKeys(ctx context.Context) (_ map[string]string, err error) {
	keys := c.options.BorrowTrust.Keys
	if keys == nil {
		keys, err = c.fetchKeys(ctx)
	}
	return encodeKeys(keys), err
}

// saveLoan saves what the server has just sent, if that proves the seat. The time that was noted is
// forgotten, so a clock that was once ahead does no lasting harm.
func (c *Client) saveLoan(file loanFile, l *loan) error {
	if _, err := c.prove(l); err != nil {
		return err
	}
	file.noteTime(c.now())
	return file.write(l)
}

func (c *Client) returnLoan(ctx context.Context, file loanFile, old *loan) error {
	if old.LeaseID == "" { // never answered: the same checkout again tells what it has got
		var g grant
		_, err := c.do(ctx, call{method: http.MethodPost, path: pathCheckout, body: []byte(old.Request), key: old.Key, write: true}, &g)
		if refusal, ok := errors.AsType[*Error](err); ok && deniesSeat(refusal) {
			return file.remove(old)
		} else if err != nil {
			return err
		}
		old.LeaseID, old.ExpiresAt = g.LeaseID, g.ExpiresAt
	}
	// First, since the server may take the seat back without this process hearing of it.
	if err := file.write(&loan{ProductID: old.ProductID, LeaseID: old.LeaseID, ExpiresAt: old.ExpiresAt}); err != nil {
		return err
	}
	if err := c.giveBack(ctx, old.LeaseID, false); err != nil && !c.ended(old, err) {
		return err
	}
	return file.remove(old)
}

// deniesSeat reports whether the server has judged a checkout itself. A refusal of the key or the machine says
// nothing of the seat.
func deniesSeat(refusal *Error) bool {
	barred := refusal.Status == http.StatusUnauthorized || (refusal.Status == http.StatusForbidden && refusal.Code != ErrSeatNotAllowed)
	return refusal.Code != "" && !refusal.Retryable && !barred
}
