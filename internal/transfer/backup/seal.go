package backup

import (
	"errors"
	"fmt"
	"io"

	"filippo.io/age"

	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
)

// Objects are files of age (age-encryption.org), each with a key of its own that is wrapped with the one in
// --kek-file.

const (
	stanzaType = "cloudlicenses"
	keyUse     = "backup"
)

// The layout of an object: a header, a nonce, and the content in chunks with a tag each.
const (
	headerBytes = 147 // with one stanza of ours
	nonceBytes  = 16
	chunkBytes  = 64 << 10
	tagBytes    = 16
)

// sealedSize returns the size of the object for a file of this size.
func sealedSize(size int64) int64 {
	chunks := max(1, (size+chunkBytes-1)/chunkBytes)
	return headerBytes + nonceBytes + size + chunks*tagBytes
}

// Wrap implements age.Recipient.
func (s *sealer) Wrap(fileKey []byte) ([]*age.Stanza, error) {
	return []*age.Stanza{{Type: stanzaType, Body: s.keys.WrapSecret(keyUse, fileKey)}}, nil
}

// Unwrap implements age.Identity.
func (s *sealer) Unwrap(stanzas []*age.Stanza) ([]byte, error) {
	if len(stanzas) != 1 || stanzas[0].Type != stanzaType {
		return nil, age.ErrIncorrectIdentity
	}
	return s.keys.UnwrapSecret(keyUse, stanzas[0].Body)
}

// encrypt copies r to w, encrypted. Unless r has the content of that object, it leaves the end out and returns
// ErrChanged.
func (s *sealer) encrypt(w io.Writer, r io.Reader, object string) error {
	sealed, err := age.Encrypt(w, s)
	if err != nil {
		return err
	}
	name, err := s.name(func(h io.Writer) error { _, err := io.Copy(io.MultiWriter(sealed, h), r); return err })
	if err != nil {
		return err
	}
	if name != object {
		return ErrChanged
	}
	return sealed.Close()
}

// decrypt copies an object to w, and checks that it is the one of that name.
func (s *sealer) decrypt(w io.Writer, r io.Reader, object string) error {
	plain, err := age.Decrypt(r, s)
	if errors.Is(err, secrets.ErrKEK) {
		return err
	}
	name := ""
	if err == nil {
		name, err = s.name(func(h io.Writer) error { _, err := io.Copy(io.MultiWriter(w, h), plain); return err })
	}
	if err == nil && name != object {
		err = errors.New("it has other content")
	}
	if err != nil {
		return fmt.Errorf("%w: object %s: %w", ErrDamaged, object, err)
	}
	return nil
}
