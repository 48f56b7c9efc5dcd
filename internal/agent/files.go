package agent

import (
	"bytes"
	"crypto/ed25519"
	"encoding/json"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/files/sitefile"
)

// Wish is what a site asks for.
type Wish struct {
	Site      string `json:"site"` // the lease's user at the server
	ProductID string `json:"product_id"`
	VendorID  string `json:"vendor_id,omitempty"`
	Seats     int64  `json:"seats"` // in all; 0: as many as it has
	Seconds   int64  `json:"seconds"`
}

// request is the content of a request file.
type request struct {
	Wish
	ID     string   `json:"id"`     // makes submitting it twice harmless
	Add    int64    `json:"add"`    // seats
	Extend []string `json:"extend"` // tokens of the allotments that the site has
	// Settled are the ids of allotments that the site has given up, and that the server may still have. It is nil
	// in the request of an agent that doesn't say.
	Settled []string `json:"settled"`
}

// allotmentFile answers a request. Its tokens are signed by the server.
type allotmentFile struct {
	Tokens  []string          `json:"allotments"`
	Notices map[string]Notice `json:"notices,omitempty"` // by lease id
}

// Notice is what the server has said of an allotment besides its token. It is not signed, so it decides nothing.
type Notice struct {
	Shortened     bool      `json:"shortened,omitempty"`      // it ends earlier than was asked for
	LicenseEndsAt time.Time `json:"license_ends_at,omitzero"` // zero unless that is near
	HasWeights    bool      `json:"has_weights,omitempty"`    // other products draw on its own at the server, but not at a site
	Weight
}

// Weight is what seats take of another product's pool; zero if they are their own product's.
type Weight struct {
	Pool  string `json:"pool_product_id,omitempty"`
	Units int64  `json:"units,omitempty"` // of all the seats together
}

// weightIn returns the weight of a grant or a listed lease.
func weightIn(lease object) Weight {
	return Weight{lease.text("pool_product_id"), max(0, lease.number("units", 0))}
}

// The contents of a settlement file.
type (
	// Settlement is an agent's word that it has given allotments up for good.
	Settlement = sitefile.Settlement
	// Usage is what a site has made of a product's seats since it last settled them.
	Usage = sitefile.Usage
)

func indented(v any) []byte {
	var out bytes.Buffer
	_ = json.Indent(&out, encode(v), "", "  ") // it is JSON
	return append(out.Bytes(), '\n')
}

func signFile(key ed25519.PrivateKey, kind string, content any) []byte {
	return indented(sitefile.Sign(key, kind, encode(content)))
}
