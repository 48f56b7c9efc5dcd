package secrets

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"golang.org/x/crypto/chacha20poly1305"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/files/atomicfile"
)

// A wrapped data key has the form
//
//	0         1         2..2+n    2+n..2+n+12   ..
//	+---------+---------+---------+-------------+--------------------------+
//	| format  | n       | tenant  | nonce       | AES-256-GCM of the key,  |
//	| 1       | (uint8) | id      | 12 bytes    | its 16-byte tag          |
//	+---------+---------+---------+-------------+--------------------------+
//
// It is encrypted with a key derived from the one in --kek-file, and bound to the tenant's id,
// so that it can't take the place of another tenant's.
const (
	dataKeyFormat  = 1
	dataKeyBytes   = 32
	dataKeyContext = "cloudlicenses data key 1:"

	wrappingInfo = "cloudlicenses wrapping of data keys 1"
	groupKeyInfo = "cloudlicenses key of group 1:"
	kekIDInfo    = "cloudlicenses name of a key-encryption key 1"
	macKeyInfo   = "cloudlicenses MAC key 1:"

	// logKeyFile, in the data directory, holds the wrapped key of the node's log.
	logKeyFile    = "log.key"
	logKeyContext = "cloudlicenses log key 1"

	// kekIDFile, in the data directory, identifies the key-encryption key in use.
	kekIDFile = "kek.id"
)

// Keys creates and unwraps data keys, using the keys from --kek-file. It is safe for concurrent
// use.
//
// One key-encryption key is in use: the one that the cluster's secrets are wrapped with. The others
// only open what is still wrapped with them.
type Keys struct {
	mu  sync.Mutex // one change at a time
	now atomic.Pointer[keyring]
}

type keyring struct {
	used *kek
	all  []*kek // in the order of the file
}

// kek is a key-encryption key.
type kek struct {
	key      []byte
	id       string // reveals nothing about the key
	wrapping cipher.AEAD
}

var _ fsm.Sealer = (*Keys)(nil)

// NewKeys returns the Keys for key-encryption keys, of which the first is in use.
func NewKeys(keks ...[]byte) (*Keys, error) {
	all, err := newKEKs(keks)
	if err != nil {
		return nil, err
	}
	k := &Keys{}
	k.now.Store(&keyring{all[0], all})
	return k, nil
}

func newKEKs(keys [][]byte) ([]*kek, error) {
	all := make([]*kek, len(keys))
	for i, key := range keys {
		if len(key) != KEKBytes {
			return nil, fmt.Errorf("the key in --kek-file has %d bytes, want %d", len(key), KEKBytes)
		}
		name, err := hkdf.Key(sha256.New, key, nil, kekIDInfo, 16)
		if err != nil {
			return nil, fmt.Errorf("derive a key's name: %w", err)
		}
		all[i] = &kek{key: slices.Clone(key), id: hex.EncodeToString(name)}
		if all[i].wrapping, err = all[i].derived(wrappingInfo); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// find returns the key-encryption key with this identifier; nil if there is none.
func (r *keyring) find(id string) *kek {
	for _, known := range r.all {
		if known.id == id {
			return known
		}
	}
	return nil
}

func (k *Keys) used() *kek { return k.now.Load().used }

// ID returns an identifier of the key-encryption key in use that reveals nothing about the key.
func (k *Keys) ID() string { return k.used().id }

// IDs returns the identifiers of all key-encryption keys, in the order of the file.
func (k *Keys) IDs() []string {
	var ids []string
	for _, known := range k.now.Load().all {
		ids = append(ids, known.id)
	}
	return ids
}

// Only returns the Keys for one of the key-encryption keys; nil if it isn't there.
func (k *Keys) Only(id string) *Keys {
	known := k.now.Load().find(id)
	if known == nil {
		return nil
	}
	only := &Keys{}
	only.now.Store(&keyring{known, []*kek{known}})
	return only
}

// use makes one of the key-encryption keys the one in use, and reports whether it is there.
func (k *Keys) use(id string) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	now := k.now.Load()
	next := now.find(id)
	if next != nil {
		k.now.Store(&keyring{next, now.all})
	}
	return next != nil
}

// ErrKEKInUse means that the key-encryption key in use would be lost.
var ErrKEKInUse = errors.New("--kek-file lacks the key that the cluster uses: add it again, or the node will not start")

// Replace replaces the key-encryption keys. The one in use must be among them, and stays in use.
func (k *Keys) Replace(keys [][]byte) error {
	all, err := newKEKs(keys)
	if err != nil {
		return err
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	next := &keyring{nil, all}
	if next.used = next.find(k.used().id); next.used == nil {
		return ErrKEKInUse
	}
	k.now.Store(next)
	return nil
}

// derived returns a cipher whose key is derived for a single purpose.
func (k *kek) derived(info string) (cipher.AEAD, error) {
	key, err := hkdf.Key(sha256.New, k.key, nil, info, dataKeyBytes)
	if err != nil {
		return nil, fmt.Errorf("derive a key: %w", err)
	}
	return newGCM(key)
}

// unwrap opens what one of the key-encryption keys has wrapped, or returns ErrKEK.
func (k *Keys) unwrap(wrapped, context []byte) ([]byte, error) {
	for _, known := range k.now.Load().all {
		if plain, err := known.wrapping.Open(nil, nil, wrapped, context); err == nil {
			return plain, nil
		}
	}
	return nil, ErrKEK
}

// newGCM returns AES-256-GCM that prepends a random nonce to its output.
func newGCM(key []byte) (cipher.AEAD, error) {
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, fmt.Errorf("key of %d bytes: %w", len(key), err)
	}
	return cipher.NewGCMWithRandomNonce(block)
}

// MACKey returns a key for HMAC-SHA-256 that is derived for a single use.
func (k *Keys) MACKey(use string) ([]byte, error) {
	key, err := hkdf.Key(sha256.New, k.used().key, nil, macKeyInfo+use, sha256.Size)
	if err != nil {
		return nil, fmt.Errorf("derive a key: %w", err)
	}
	return key, nil
}

// Fit finds the key that a data directory was written with, before anything in it is decrypted, and uses
// it. It returns ErrKEK if it was a different key. A new directory passes, and so does one whose key
// identifier is blank: LogKey will detect a wrong key.
func (k *Keys) Fit(dataDir string) error {
	known, err := os.ReadFile(filepath.Join(dataDir, kekIDFile))
	switch {
	case errors.Is(err, os.ErrNotExist):
		return nil
	case err != nil:
		return fmt.Errorf("read which key the data folder was written under: %w", err)
	case !atomicfile.Blank(known) && !k.use(strings.TrimSpace(string(known))):
		return ErrKEK
	}
	return nil
}

// Mark wraps the key of the node's log with the key in use, and records that in the data directory, for
// Fit.
func (k *Keys) Mark(dataDir string) error {
	path, context := filepath.Join(dataDir, logKeyFile), []byte(logKeyContext)
	wrapped, err := os.ReadFile(path)
	if err == nil {
		if _, err = k.used().wrapping.Open(nil, nil, wrapped, context); err != nil {
			var key []byte
			if key, err = k.unwrap(wrapped, context); err == nil {
				err = atomicfile.Write(path, k.used().wrapping.Seal(nil, nil, key, context), 0o600)
			}
		}
	}
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("key of the node's log: %w", err)
	}
	if err := atomicfile.Write(filepath.Join(dataDir, kekIDFile), []byte(k.used().id+"\n"), 0o600); err != nil {
		return fmt.Errorf("write the name of the cluster's key: %w", err)
	}
	return nil
}

// Unlock is Fit followed by LogKey, as a node does when it starts.
func (k *Keys) Unlock(dataDir string) (logKey cipher.AEAD, _ error) {
	if err := k.Fit(dataDir); err != nil {
		return nil, err
	}
	return k.LogKey(dataDir)
}

// OpenFolder returns the keys that encrypt a data directory's records, and the one for its log.
func OpenFolder(keks [][]byte, dataDir string) (*Keys, cipher.AEAD, error) {
	keys, err := NewKeys(keks...)
	if err != nil {
		return nil, nil, err
	}
	logKey, err := keys.Unlock(dataDir)
	return keys, logKey, err
}

// CheckFolder returns the error of OpenFolder for keys that don't fit, and writes nothing.
func CheckFolder(keks [][]byte, dataDir string) error {
	if _, err := os.Stat(filepath.Join(dataDir, logKeyFile)); errors.Is(err, os.ErrNotExist) {
		return nil
	}
	_, _, err := OpenFolder(keks, dataDir)
	return err
}

// LogKey returns the key of the node's own log, and creates it if the data directory has none.
// The key is stored there in wrapped form and is never replicated. LogKey returns ErrKEK if it
// was wrapped with a different key.
func (k *Keys) LogKey(dataDir string) (cipher.AEAD, error) {
	path, context := filepath.Join(dataDir, logKeyFile), []byte(logKeyContext)
	wrapped, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		key := make([]byte, dataKeyBytes)
		_, _ = rand.Read(key) // never fails
		wrapped = k.used().wrapping.Seal(nil, nil, key, context)
		if err = os.MkdirAll(dataDir, 0o750); err == nil {
			err = atomicfile.Write(path, wrapped, 0o600)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("key of the node's log: %w", err)
	}
	key, err := k.unwrap(wrapped, context)
	if err != nil {
		return nil, err
	}
	return chacha20poly1305.NewX(key)
}

// GroupKey implements fsm.Sealer. The cipher opens what the group's key has sealed that is derived from any
// of the key-encryption keys.
func (k *Keys) GroupKey(group uint32) (cipher.AEAD, error) {
	now := k.now.Load()
	var ciphers anyOf
	for _, known := range append([]*kek{now.used}, now.all...) {
		key, err := known.derived(fmt.Sprintf("%s%d", groupKeyInfo, group))
		if err != nil {
			return nil, err
		}
		ciphers = append(ciphers, key)
	}
	return ciphers, nil
}

// anyOf seals with the first cipher, and opens with whichever can. All are of one kind.
type anyOf []cipher.AEAD

func (a anyOf) NonceSize() int { return a[0].NonceSize() }
func (a anyOf) Overhead() int  { return a[0].Overhead() }

func (a anyOf) Seal(dst, nonce, plaintext, additionalData []byte) []byte {
	return a[0].Seal(dst, nonce, plaintext, additionalData)
}

func (a anyOf) Open(dst, nonce, ciphertext, additionalData []byte) (plain []byte, err error) {
	for _, one := range a {
		if plain, err = one.Open(dst, nonce, ciphertext, additionalData); err == nil {
			break
		}
	}
	return plain, err
}

// NewDataKey generates a data key for a tenant, or for a group if it is empty, and returns it wrapped. The plain key is
// discarded.
func (k *Keys) NewDataKey(tenant core.TenantID) []byte {
	key := make([]byte, dataKeyBytes)
	_, _ = rand.Read(key) // never fails: crypto/rand would crash the process
	wrapped := append([]byte{dataKeyFormat, byte(len(tenant))}, tenant...)
	return k.used().wrapping.Seal(wrapped, nil, key, []byte(dataKeyContext+string(tenant)))
}

// DataKey implements fsm.Sealer. It returns ErrKEK if the key was wrapped with a different
// key.
func (k *Keys) DataKey(wrapped []byte) (cipher.AEAD, error) {
	if len(wrapped) < 2 || wrapped[0] != dataKeyFormat || len(wrapped) < 2+int(wrapped[1]) {
		return nil, errors.New("a wrapped data key is in a format that this release does not know")
	}
	tenant, sealed := wrapped[2:2+int(wrapped[1])], wrapped[2+int(wrapped[1]):]
	key, err := k.unwrap(sealed, append([]byte(dataKeyContext), tenant...))
	if err != nil {
		return nil, err
	}
	return newGCM(key)
}
