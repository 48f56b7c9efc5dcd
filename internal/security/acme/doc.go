// Package acme gets the certificates of the public API from an ACME server, such as Let's Encrypt,
// and renews them. Certmagic speaks the protocol. The directory is its storage, so one node orders a
// certificate and all of them serve it.
//
// Certmagic's mode "on demand" is not used: after a renewal that failed, it would order again at every
// handshake. A host's first handshake makes this package manage its certificate like any other.
//
// It must not know who is served under a host name: its caller tells.
package acme
