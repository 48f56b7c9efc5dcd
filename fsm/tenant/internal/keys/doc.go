// Package keys is the part of the tenant machine that holds API keys: their secrets and restrictions, the access chain, the rate limits,
// and the CAs of client certificates. It knows nothing of licenses or leases.
package keys
