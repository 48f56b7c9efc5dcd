package main

import (
	"context"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
)

// borrowed performs borrow, borrowed and extend.
func (a *application) borrowed(ctx context.Context, c *command) (object, error) {
	var seat *licenseclient.BorrowedSeat
	var err error
	if c.Op == "borrow" {
		seat, err = a.client.Borrow(ctx, licenseclient.CheckoutRequest{ProductID: c.ProductID, User: c.User, Count: c.Count}, millis(1000*c.Seconds))
	} else {
		seat, err = a.client.Borrowed(c.ProductID)
	}
	if err == nil && c.Op == "extend" {
		err = seat.Extend(ctx, millis(1000*c.Seconds))
	}
	if err != nil {
		return nil, err
	}
	return object{
		"id": seat.ID, "product_id": seat.ProductID, "user": seat.User, "count": seat.Count, "remaining_seconds": int(seat.Remaining().Seconds()),
		"attributes": seat.Attributes(),
	}, nil
}
