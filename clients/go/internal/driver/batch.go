package main

import (
	"context"
	"errors"
	"slices"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
)

// batch sends an operation several times in one batch, and returns the first result. All must succeed, or all fail.
func (a *application) batch(ctx context.Context, op licenseclient.Operation, times int) (*licenseclient.Lease, error) {
	results, err := a.client.Batch(ctx, slices.Repeat([]licenseclient.Operation{op}, times))
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(results, func(r licenseclient.Result) bool { return (r.Err == nil) != (results[0].Err == nil) }) {
		return nil, errors.New("only some operations of the batch have failed")
	}
	return results[0].Lease, results[0].Err
}

// take checks out by itself, or in a batch of this size.
func (a *application) take(ctx context.Context, batch int, request licenseclient.CheckoutRequest) (*licenseclient.Lease, error) {
	if batch > 0 {
		return a.batch(ctx, licenseclient.CheckoutOp(request), batch)
	}
	return a.client.Checkout(ctx, request)
}
