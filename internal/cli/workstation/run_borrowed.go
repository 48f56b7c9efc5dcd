package workstation

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"time"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
)

// borrowedLook is how often a running program's borrowed seat is verified.
const borrowedLook = time.Second

// borrowedFor returns a borrowed seat that serves a checkout, or nil. It tells of those that are of the right
// product but don't, since the checkout that follows may find no server.
func borrowedFor(client *licenseclient.Client, request *licenseclient.CheckoutRequest, stderr io.Writer) *licenseclient.BorrowedSeat {
	seats, _ := client.BorrowedSeats() // a folder that can't be read proves nothing
	for _, name := range slices.Concat([]string{request.ProductID}, request.Fallbacks) {
		for _, seat := range seats {
			if seat.ProductID != name && seat.LicenseID != name {
				continue
			}
			var why string
			switch err := seat.Check(); {
			case err != nil:
				why = whyUnusable(err) + "; 'cloudlicenses borrow return' clears it away"
			case seat.User != request.User:
				why = "it is for --user " + seat.User
			case seat.Count < request.Count:
				why = fmt.Sprintf("it is for --count %d", seat.Count)
			default:
				return seat
			}
			_, _ = fmt.Fprintf(stderr, "cloudlicenses: the borrowed seat of %s is not used: %s\n", seat.ProductID, why)
		}
	}
	return nil
}

// runBorrowed runs the program on a borrowed seat, which stays borrowed. If that ends first, the program goes
// on as one whose lease has expired.
func (r *licensedRun) runBorrowed(ctx context.Context, seat *licenseclient.BorrowedSeat) error {
	signals := make(chan os.Signal, 16)
	signal.Notify(signals, forwarded()...)
	defer signal.Stop(signals)
	_, _ = fmt.Fprintf(r.program.Stderr, "cloudlicenses: %s is borrowed for %s more\n", seat.ProductID, roughSpan(seat.Remaining()))
	if err := r.start(seat.ID, seat.ProductID); err != nil {
		return notStarted(r.program.Stderr, err)
	}
	keep, stopKeeping := context.WithCancel(context.WithoutCancel(ctx))
	defer stopKeeping()
	over := make(chan error, 1)
	go func() {
		for looks := time.Tick(borrowedLook); keep.Err() == nil; <-looks {
			if err := seat.Check(); err != nil {
				over <- fmt.Errorf("%s is lost: %w", seat.ID, err)
				return
			}
		}
	}()
	return r.see(keep, stopKeeping, nil, over, signals)
}
