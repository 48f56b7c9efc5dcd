// Package sitefile is the format of the files that the agent of an offline site signs. `agent submit` reads them,
// and the server verifies settlements.
package sitefile

import (
	"bytes"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// The kinds of files.
const (
	KindRequest    = "request"
	KindSettlement = "settlement"
)

// File is what a site sends out. It is plain JSON, so that whoever guards the way out can read it.
// The signature is over "cloudlicenses agent <kind>\n" and the content without white space.
type File struct {
	Kind      string          `json:"kind"`
	Content   json.RawMessage `json:"content"`
	PublicKey []byte          `json:"public_key"`
	Signature []byte          `json:"signature"`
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

func (f *File) message() []byte {
	out := bytes.NewBufferString("cloudlicenses agent " + f.Kind + "\n")
	_ = json.Compact(out, f.Content) // no signature holds for what is not JSON
	return out.Bytes()
}

// Sign returns the file with this content.
func Sign(key ed25519.PrivateKey, kind string, content json.RawMessage) *File {
	f := &File{Kind: kind, Content: content, PublicKey: key[ed25519.SeedSize:]}
	f.Signature = ed25519.Sign(key, f.message())
	return f
}

// Open verifies that a file is signed by the key that it names.
func Open(text []byte) (*File, error) {
	var f File
	if json.Unmarshal(text, &f) != nil || (f.Kind != KindRequest && f.Kind != KindSettlement) || len(f.PublicKey) != ed25519.PublicKeySize {
		return nil, errors.New("not a request or a settlement of an agent")
	}
	if !ed25519.Verify(f.PublicKey, f.message(), f.Signature) {
		return nil, errors.New("the signature does not hold: the file was changed")
	}
	return &f, nil
}

// Fingerprint returns the X-App-Fingerprint of the agent that has a key.
func Fingerprint(key ed25519.PublicKey) string {
	sum := sha256.Sum256(key)
	return core.SiteFingerprintPrefix + hex.EncodeToString(sum[:])
}
