package licenseclient

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	// clockSetback is how far the clock may be behind the latest time that is known. Clocks are corrected, and
	// some are on the wrong side of summer time.
	clockSetback = time.Hour
	// noteEvery keeps frequent checks from writing to the disk each time.
	noteEvery = time.Minute
)

// BorrowedSeat is a lease that is proved by a file on this machine. Its methods are safe for concurrent use;
// its fields do not change.
type BorrowedSeat struct {
	ID        string // of the lease
	LicenseID string
	ProductID string
	User      string
	Count     int
	Versions  string // the range that it starts, such as ">=8.1 <9"; empty: any

	client *Client
	claims *Claims // when it was found; nil: it was not valid

	mu         sync.Mutex
	token      string // empty unless the last check has proved the seat
	expiresAt  time.Time
	latest     time.Time // that was known at that check
	checked    time.Time // by the monotonic clock
	shortened  bool
	end        LicenseEnd
	attributes *map[string]string // a pointer keeps the type comparable
}

// Borrowed returns the borrowed seat of a product, without a network. It verifies the token's signature,
// issuer, product, versions, machine and expiry, and that the clock has not been set back by more than an hour.
// Errors wrap ErrNotBorrowed.
func (c *Client) Borrowed(productID string) (*BorrowedSeat, error) {
	return c.borrowed(productID, c.options.Version)
}

func (c *Client) borrowed(productID, version string) (*BorrowedSeat, error) {
	seat := &BorrowedSeat{ProductID: productID, client: c}
	if err := seat.load(); err != nil {
		return nil, err
	}
	if err := seat.claims.unsold(version); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNotBorrowed, err)
	}
	return seat, nil
}

// BorrowedSeats lists what this machine has borrowed from the tenant, by product and without a network. It
// includes seats that are of no use, or not yet returned: these have only ID and ProductID, and Check says why.
func (c *Client) BorrowedSeats() ([]*BorrowedSeat, error) {
	loans, err := c.loans.all()
	seats := make([]*BorrowedSeat, 0, len(loans))
	for _, l := range loans {
		seat := &BorrowedSeat{ID: l.LeaseID, ProductID: l.ProductID, client: c}
		_ = seat.load() // Check tells
		seats = append(seats, seat)
	}
	slices.SortFunc(seats, func(a, b *BorrowedSeat) int { return strings.Compare(a.ProductID, b.ProductID) })
	return seats, err
}

// load fills in a seat that nobody else has yet.
func (s *BorrowedSeat) load() error {
	claims, err := s.check()
	if err == ErrNotBorrowed && s.client.loans.hasForeign(s.ProductID) { //nolint:errorlint // without a reason, there is no file
		return fmt.Errorf("%w: it was borrowed under another server name or on another machine", err)
	}
	if err == nil {
		s.ID, s.LicenseID, s.User, s.Count = claims.LeaseID, claims.LicenseID, claims.User, claims.Count
		if s.claims = claims; claims.versions != nil {
			s.Versions = claims.versions.Text
		}
	}
	return err
}

// Check verifies the seat again, as Borrowed does, and so learns if another process has extended or returned
// it. A program that runs for long calls it now and then, which also notes the time.
func (s *BorrowedSeat) Check() error {
	_, err := s.check()
	return err
}

func (s *BorrowedSeat) check() (*Claims, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.token = ""
	c := s.client
	file := c.loans.file(s.ProductID)
	l, err := file.read()
	switch {
	case err != nil:
		return nil, fmt.Errorf("%w: %w", ErrNotBorrowed, err)
	case l == nil || (s.ID != "" && l.LeaseID != s.ID):
		return nil, ErrNotBorrowed
	case l.LeaseID == "":
		return nil, fmt.Errorf("%w: the request was not answered", ErrNotBorrowed)
	case l.Token == "":
		return nil, fmt.Errorf("%w: the return of %s is not finished", ErrNotBorrowed, l.LeaseID)
	}
	if now := c.now(); now.Sub(l.Seen) >= noteEvery {
		file.noteTime(now)
	}
	claims, err := c.prove(l)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNotBorrowed, err)
	}
	s.token, s.expiresAt, s.latest, s.checked = l.Token, claims.ExpiresAt, latestOf(c.now(), l.Seen, claims.IssuedAt), time.Now()
	s.shortened, s.end, s.attributes = l.Shortened, l.End, claims.attributes
	return claims, nil
}

// prove returns the claims of a loan's token if that is valid here and now.
func (c *Client) prove(l *loan) (*Claims, error) {
	trust := c.options.BorrowTrust
	if trust.Keys == nil {
		trust.Keys = l.keys()
	}
	trust.Leeway = clockSetback
	verifier := c.Verifier(trust)
	signed, err := verifier.open(context.Background(), l.Token)
	if err != nil {
		return nil, err
	}
	claims, err := verifier.check(signed)
	if err != nil {
		return nil, err
	}
	now := c.now()
	latest := latestOf(now, l.Seen, claims.IssuedAt)
	switch {
	case !claims.Borrowed || claims.LeaseID != l.LeaseID || claims.ProductID != l.ProductID:
		return nil, fmt.Errorf("%w: it is not that of this borrowed seat", ErrToken)
	case signed.Machine != "" && !c.isBoundHere(signed):
		return nil, fmt.Errorf("%w: it was borrowed for another machine", ErrToken)
	case !c.isBoundHere(signed):
		return nil, fmt.Errorf("%w: it has the fingerprint of another installation", ErrToken)
	case latest.Sub(now) > clockSetback:
		return nil, clockBehind(latest.Sub(now))
	case !latest.Before(claims.ExpiresAt): // without leeway: the server gives the seat to others then
		return nil, fmt.Errorf("%w: at %s", ErrTokenExpired, claims.ExpiresAt.Format(time.RFC3339))
	}
	return claims, nil
}

// isBoundHere reports whether a borrowed seat is this machine's or, if an earlier release has borrowed it, this
// installation's.
func (c *Client) isBoundHere(t *tokenClaims) bool {
	if t.Machine != "" {
		return t.Machine == c.machine
	}
	return t.Fingerprint != "" && t.Fingerprint == c.options.Fingerprint
}

// claims returns what a loan's token says, without verifying it; nothing if there is none. l may be nil.
func (l *loan) claims() *tokenClaims {
	var claims tokenClaims
	if l != nil {
		if t, err := parseToken(l.Token); err == nil {
			_ = decodePart(t.payload, &claims)
		}
	}
	return &claims
}

// now returns the time by the wall clock alone, which goes on while the machine is asleep.
func (c *Client) now() time.Time {
	if now := c.options.BorrowTrust.Now; now != nil {
		return now().Round(0)
	}
	return time.Now().Round(0)
}

func latestOf(times ...time.Time) time.Time { return slices.MaxFunc(times, time.Time.Compare) }

// Token returns the signed token; empty if the seat is returned or its last Check has failed.
func (s *BorrowedSeat) Token() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.token
}

// ExpiresAt returns when the seat ends unless it is extended.
func (s *BorrowedSeat) ExpiresAt() time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.expiresAt
}

// Attributes returns a copy of the vendor's own data in the seat's license, as of when it was last borrowed or extended.
func (s *BorrowedSeat) Attributes() map[string]string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return copyOf(valueOf(s.attributes))
}

// Shortened reports whether the seat ends earlier than Borrow or Extend last asked for, since no license lends
// it for so long.
func (s *BorrowedSeat) Shortened() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.shortened
}

// LicenseEnd returns what the server said of the end of the seat's licenses when it was last borrowed or extended.
func (s *BorrowedSeat) LicenseEnd() LicenseEnd {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.end
}

// Remaining counts down to ExpiresAt; setting the clock back does not add to it. It is 0 if any call or
// process has returned the seat, or its last Check has failed.
func (s *BorrowedSeat) Remaining() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.token == "" {
		return 0
	}
	if l, _ := s.client.loans.file(s.ProductID).read(); l == nil || l.LeaseID != s.ID || l.Token == "" {
		return 0
	}
	return max(0, s.expiresAt.Sub(latestOf(s.client.now(), s.latest.Add(time.Since(s.checked)))))
}

// Extend borrows the seat until d from now, unless it lasts longer already. It needs the server.
func (s *BorrowedSeat) Extend(ctx context.Context, d time.Duration) error {
	if err := s.client.mayBorrow(d); err != nil {
		return err
	}
	err := s.client.changeLoan(ctx, s.ProductID, func(ctx context.Context, file loanFile, old *loan) error {
		if old == nil || old.LeaseID != s.ID || old.Token == "" {
			return ErrNotBorrowed
		}
		return s.client.extendLoan(ctx, file, old, d)
	})
	if checked := s.Check(); err == nil {
		return checked
	}
	return err
}

// Return is Client.ReturnBorrowed for this seat. Once it has succeeded, further calls do nothing.
func (s *BorrowedSeat) Return(ctx context.Context) error {
	err := s.client.changeLoan(ctx, s.ProductID, func(ctx context.Context, file loanFile, old *loan) error {
		if old == nil || old.LeaseID != s.ID {
			return nil
		}
		return s.client.returnLoan(ctx, file, old)
	})
	_ = s.Check() // which fails now, and ends the countdown
	return err
}
