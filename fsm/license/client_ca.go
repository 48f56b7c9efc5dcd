package license

import (
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// The commands and the query about the CAs of a tenant's client certificates. Their numbers are
// from the keys' range.
var (
	OpPutClientCAs   = Command[PutClientCAs, ClientCAs]{Op: 43, Since: 2}
	OpRemoveClientCA = Command[RemoveClientCA, ClientCAs]{Op: 44, Since: 2}
	OpPutClientCRL   = Command[PutClientCRL, ClientCAs]{Op: 45, Since: 2}

	QueryClientCAs = Query[ListClientCAs, ClientCAs]{Op: 54, Since: 2}
)

// ClientCA is a CA whose client certificates count for a tenant's keys. The machine doesn't parse
// certificates: the sender has checked them. Times are Unix milliseconds.
//
//msgp:tuple ClientCA
type ClientCA struct {
	ID          core.ClientCAID
	Subject     string // for people
	Certificate []byte // DER
	AddedMillis int64  // set by the machine
	CRL         CRL
}

// CRL says which revocation list of a CA is in force.
//
//msgp:tuple CRL
type CRL struct {
	Number     string // decimal, up to 49 digits (RFC 5280, 5.2.3); empty: the list has none
	ThisMillis int64  // when the CA issued it; 0: there is no list
	NextMillis int64  // when the CA wanted to issue the next one; 0: it didn't say
	Revoked    int64  // how many certificates it revokes
}

// Certificate is what the node that received a request knows about its client certificate.
//
//msgp:tuple Certificate
type Certificate struct {
	// Problem is the Reason why the certificate does not count, whatever the key; empty: its chain
	// is valid.
	Problem string
	Name    string   // common name
	SANs    []string // DNS names, e-mail addresses and URIs, normalized as in Restrictions
	// Chain has an element for each certificate but the last one, the client's own first.
	Chain     []Issued
	ByCluster bool // the cluster's CA has issued it
}

// Issued says who issued a certificate, and under which number.
//
//msgp:tuple Issued
type Issued struct {
	By     core.ClientCAID
	Serial [SerialLength]byte // big endian
}

// SerialLength is the longest serial number of a certificate, in bytes (RFC 5280, 4.1.2.2).
const SerialLength = 20

// PutClientCAs adds CAs. The certificate of a known one is replaced, and its revocation list stays.
//
//msgp:tuple PutClientCAs
type PutClientCAs struct {
	By  By
	CAs []ClientCA
}

// RemoveClientCA removes a CA and its revocation list. Without any, the certificates of the
// cluster's CA count again.
//
//msgp:tuple RemoveClientCA
type RemoveClientCA struct {
	By By
	ID core.ClientCAID
}

// PutClientCRL replaces a CA's revocation list, unless it is an older one. The sender has checked
// its signature.
//
//msgp:tuple PutClientCRL
type PutClientCRL struct {
	By      By
	ID      core.ClientCAID
	CRL     CRL
	Serials []byte // of the revoked certificates: SerialLength bytes each, big endian, ascending
}

// ListClientCAs asks for a tenant's CAs.
//
//msgp:tuple ListClientCAs
type ListClientCAs struct{}

// ClientCAs has all CAs of a tenant, in the order in which they were added.
//
//msgp:tuple ClientCAs
type ClientCAs struct {
	Code   core.Code
	Detail string
	Items  []ClientCA
}

// Refusal implements fsm.Result.
func (r *ClientCAs) Refusal() (core.Code, string) { return r.Code, r.Detail }
