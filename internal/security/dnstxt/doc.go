// Package dnstxt looks up TXT records at a DNS resolver, and provides a small DNS server whose
// TXT records are set at run time, for the dev command and for tests.
//
// It handles the protocol: ids, ports, retries, truncation, aliases. It must not depend on
// what a record is for.
//
// It does not validate DNSSEC, cache answers or resolve recursively. It trusts its resolver,
// which should therefore be nearby and validate DNSSEC.
package dnstxt
