// Package licenseclient checks licenses out of a cloudlicenses cluster, keeps them alive and
// returns them, over the public HTTP API of a tenant.
//
// Create one Client per process; it is safe for concurrent use:
//
//	client, err := licenseclient.FromEnv() // LICENSE_SERVER_URL, LICENSE_API_KEY
//	lease, err := client.Checkout(ctx, licenseclient.CheckoutRequest{
//		ProductID: "davinci-configurator-se",
//		User:      "alice@mercedes.com",
//	})
//	lease.KeepAlive(ctx)
//	defer lease.Return(context.WithoutCancel(ctx))
//
// The client takes care of the following:
//
//   - A checkout has one Idempotency-Key. It is retried after a dropped
//     connection, a timeout or a retryable refusal, and still takes one seat and
//     is charged once.
//   - When a node names the tenant's leader, further writes go straight there,
//     and back to the server's URL as soon as that fails.
//   - Heartbeats stop when the lease is returned. If the lease is lost,
//     Lease.Lost is closed.
//   - A token requested with the checkout is verified offline by a Verifier.
//   - A checkout with Wait keeps its place in the server's queue through outages.
//   - A seat that Borrow has taken is proved by Borrowed without a network.
//
// Refusals are *Error values. They match the server's code with errors.Is, such as
// ErrLicenseUnavailable. The package depends only on the standard library, not on the server's
// code.
package licenseclient
