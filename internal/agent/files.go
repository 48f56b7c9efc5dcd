package agent

import (
	"bytes"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"time"
)

// The kinds of files that an agent signs.
const (
	kindRequest    = "request"
	kindSettlement = "settlement"
)

// signedFile is what a site sends out. It is plain JSON, so that whoever guards the way out can read it.
// The signature is over "cloudlicenses agent <kind>\n" and the content without white space.
type signedFile struct {
	Kind      string          `json:"kind"`
	Content   json.RawMessage `json:"content"`
	PublicKey []byte          `json:"public_key"`
	Signature []byte          `json:"signature"`
}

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
}

// allotmentFile answers a request. Its tokens are signed by the server.
type allotmentFile struct {
	Tokens []string `json:"allotments"`
}

// Usage is what a site has made of a product's seats since it last settled them.
type Usage struct {
	Since       time.Time `json:"since"`
	Checkouts   int64     `json:"checkouts"`
	PeakSeats   int64     `json:"peak_seats"`
	SeatSeconds int64     `json:"seat_seconds"`
}

// Settlement is an agent's word that it has given allotments up for good.
type Settlement struct {
	ProductID string    `json:"product_id"`
	SettledAt time.Time `json:"settled_at"`
	// FreeAt is when the last application that was still running has learned of it; zero if there was none.
	FreeAt time.Time `json:"free_at,omitzero"`
	Usage  Usage     `json:"usage"`
	Tokens []string  `json:"allotments"`
}

func indented(v any) []byte {
	var out bytes.Buffer
	_ = json.Indent(&out, encode(v), "", "  ") // it is JSON
	return append(out.Bytes(), '\n')
}

func (f *signedFile) message() []byte {
	out := bytes.NewBufferString("cloudlicenses agent " + f.Kind + "\n")
	_ = json.Compact(out, f.Content) // no signature holds for what is not JSON
	return out.Bytes()
}

func signFile(key ed25519.PrivateKey, kind string, content any) []byte {
	f := signedFile{Kind: kind, Content: encode(content), PublicKey: publicOf(key)}
	f.Signature = ed25519.Sign(key, f.message())
	return indented(f)
}

// openFile verifies that a file is signed by the key that it names.
func openFile(text []byte) (*signedFile, error) {
	var f signedFile
	if json.Unmarshal(text, &f) != nil || (f.Kind != kindRequest && f.Kind != kindSettlement) || len(f.PublicKey) != ed25519.PublicKeySize {
		return nil, errors.New("not a request or a settlement of an agent")
	}
	if !ed25519.Verify(f.PublicKey, f.message(), f.Signature) {
		return nil, errors.New("the signature does not hold: the file was changed")
	}
	return &f, nil
}
