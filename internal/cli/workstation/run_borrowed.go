package workstation

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
)

// borrowedFor returns a lease of the borrowed seat that serves a checkout, or nil. Unlike the client it also takes that of a
// fallback, a license ID or another spelling. It tells of seats that are of the right product but don't serve, since the checkout that follows may
// find no server.
func borrowedFor(client *licenseclient.Client, request *licenseclient.CheckoutRequest, stderr io.Writer) *licenseclient.Lease {
	seats, unreadable := client.BorrowedSeats() // a folder that can't be read proves nothing
	tell := func(product, why string) {
		_, _ = fmt.Fprintf(stderr, "cloudlicenses: the borrowed seat of %s is not used: %s\n", product, why)
	}
	for _, name := range slices.Concat([]string{request.ProductID}, request.Fallbacks) {
		listed := false
		for _, seat := range seats {
			if seat.ProductID != asBorrowed(seats, name) && seat.LicenseID != name {
				continue
			}
			if lease := borrowedLease(client, *request, seat.ProductID); lease != nil {
				return lease
			}
			listed = true
			tell(seat.ProductID, whyNotUsed(seat, request))
		}
		if listed || unreadable != nil {
			continue
		}
		// The list lacks damaged files, and those of other server names and machines.
		if _, err := client.Borrowed(name); err != nil && err != licenseclient.ErrNotBorrowed { //nolint:errorlint // without a reason, there is no file
			tell(name, whyUnusable(err))
		}
	}
	return nil
}

// asBorrowed returns a product as its borrowed seat spells it, if there is one.
func asBorrowed(seats []*licenseclient.BorrowedSeat, product string) string {
	spelled := product
	for _, seat := range seats {
		if seat.ProductID == product {
			return product
		} else if strings.EqualFold(seat.ProductID, product) {
			spelled = seat.ProductID
		}
	}
	return spelled
}

// borrowedLease returns a lease of a product's borrowed seat, or nil.
func borrowedLease(client *licenseclient.Client, request licenseclient.CheckoutRequest, product string) *licenseclient.Lease {
	ended, cancel := context.WithCancel(context.Background()) // so that no request is sent
	cancel()
	request.ProductID, request.NoBorrowed = product, false
	lease, _ := client.Checkout(ended, request)
	return lease
}

func whyNotUsed(seat *licenseclient.BorrowedSeat, request *licenseclient.CheckoutRequest) string {
	switch err := seat.Check(); {
	case errors.Is(err, licenseclient.ErrToken), errors.Is(err, licenseclient.ErrTokenIssuer), errors.Is(err, licenseclient.ErrTokenNotYet):
		return whyUnusable(err) // it may serve another program, or this one once the clock is right
	case err != nil:
		return whyUnusable(err) + "; 'cloudlicenses borrow return' clears it away"
	}
	return fmt.Sprint(seat.Serves(*request))
}
