package secrets

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
)

//go:generate go run github.com/tinylib/msgp@v1.6.5 -file=cluster.go -o=cluster_gen.go -io=false -tests=false
//msgp:limit arrays:1024 maps:0

// KEKBytes is the length of the key-encryption key in --kek-file.
const KEKBytes = 32

// secretBytes is the length of each secret.
const secretBytes = 32

// ErrKEK means that the cluster's secrets were wrapped with a different key from the one in
// --kek-file.
var ErrKEK = errors.New("the key in --kek-file does not open the cluster's secrets: give every node the same key file; what is from before 'cluster rewrap' needs the key before, too")

// Cluster holds the secrets of a cluster, unwrapped.
//
//msgp:tuple Cluster
type Cluster struct {
	KeyHMAC    []byte // 32 bytes: HMAC-SHA-256 key for hashing API keys
	TokenSeed  []byte // 32 bytes: Ed25519 seed for signing lease tokens
	AdminToken string // for the admin address
}

// String keeps the secrets out of logs.
func (s *Cluster) String() string { return "secrets of the cluster" }

// New generates the secrets of a new cluster.
func New() *Cluster {
	s := &Cluster{KeyHMAC: make([]byte, secretBytes), TokenSeed: make([]byte, secretBytes)}
	_, _ = rand.Read(s.KeyHMAC) // never fails: crypto/rand would crash the process
	_, _ = rand.Read(s.TokenSeed)
	s.AdminToken = string(appendRandom62([]byte(adminPrefix), 32))
	return s
}

// Sealer returns the cipher for one use, under a key that is derived from KeyHMAC.
func (s *Cluster) Sealer(use string) (cipher.AEAD, error) {
	key, err := hkdf.Key(sha256.New, s.KeyHMAC, nil, "cloudlicenses "+use, 32)
	if err != nil {
		return nil, fmt.Errorf("derive the key of a %s: %w", use, err)
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, fmt.Errorf("key of a %s: %w", use, err)
	}
	return cipher.NewGCM(block)
}

// Wrapped secrets have the form
//
//	0         1..12      13..
//	+---------+----------+-----------------------------------------+
//	| format  | nonce    | AES-256-GCM of the msgpack tuple and    |
//	| 1       | 12 bytes | its 16-byte tag                         |
//	+---------+----------+-----------------------------------------+
//
// The cluster's id is part of the additional data, so that the record can't be used in another
// cluster.
const (
	wrapFormat     = 1
	wrapNonceBytes = 12
	wrapContext    = "cloudlicenses cluster secrets 1:"
)

func wrapAEAD(kek []byte) (cipher.AEAD, error) {
	if len(kek) != KEKBytes {
		return nil, fmt.Errorf("the key in --kek-file has %d bytes, want %d", len(kek), KEKBytes)
	}
	block, err := aes.NewCipher(kek)
	if err != nil {
		return nil, fmt.Errorf("cluster key: %w", err)
	}
	return cipher.NewGCM(block)
}

// wrap encrypts s with kek for the given cluster.
func wrap(s *Cluster, kek []byte, clusterID string) ([]byte, error) {
	aead, err := wrapAEAD(kek)
	if err != nil {
		return nil, err
	}
	plain, err := s.MarshalMsg(nil)
	if err != nil {
		return nil, fmt.Errorf("encode the cluster's secrets: %w", err)
	}
	wrapped := make([]byte, 1+wrapNonceBytes, 256)
	wrapped[0] = wrapFormat
	_, _ = rand.Read(wrapped[1:]) // never fails
	return aead.Seal(wrapped, wrapped[1:], plain, []byte(wrapContext+clusterID)), nil
}

// Wrap encrypts the secrets of a cluster.
func (k *Keys) Wrap(s *Cluster, clusterID string) ([]byte, error) {
	return wrap(s, k.used().key, clusterID)
}

// Unwrap is the inverse of Wrap. The key that opens them is in use from now on. If there is none, the error is
// ErrKEK.
func (k *Keys) Unwrap(wrapped []byte, clusterID string) (s *Cluster, err error) {
	for _, known := range k.now.Load().all {
		if s, err = unwrap(wrapped, known.key, clusterID); err == nil {
			k.use(known.id)
		}
		if !errors.Is(err, ErrKEK) {
			break
		}
	}
	return s, err
}

// unwrap is the inverse of wrap. It returns ErrKEK if decryption fails.
func unwrap(wrapped, kek []byte, clusterID string) (*Cluster, error) {
	aead, err := wrapAEAD(kek)
	if err != nil {
		return nil, err
	}
	if len(wrapped) < 1+wrapNonceBytes || wrapped[0] != wrapFormat {
		return nil, errors.New("the cluster's wrapped secrets are in a format that this release does not know")
	}
	plain, err := aead.Open(nil, wrapped[1:1+wrapNonceBytes], wrapped[1+wrapNonceBytes:], []byte(wrapContext+clusterID))
	if err != nil {
		return nil, ErrKEK
	}
	s := &Cluster{}
	if _, err := s.UnmarshalMsg(plain); err != nil {
		return nil, fmt.Errorf("decode the cluster's secrets: %w", err)
	}
	if len(s.KeyHMAC) != secretBytes || len(s.TokenSeed) != secretBytes || s.AdminToken == "" {
		return nil, errors.New("the cluster's secrets are incomplete")
	}
	return s, nil
}
