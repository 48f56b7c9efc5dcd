// Package wire has what more than one audience sees: the names of headers, the JSON of leases, licenses, keys
// and other records, and an encoder for the replies on the hot path.
package wire
