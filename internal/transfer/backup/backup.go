package backup

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
)

// formatVersion is the version of descriptions and objects.
const formatVersion = 1

// Backup describes a backup.
type Backup struct {
	Name   string  `json:"-"` // in its store
	Format int     `json:"format"`
	Groups []Group `json:"groups"` // ordered by id; the directory is 0
	// Nodes are those that sent the groups, in the order in which they were asked. It is only a hint for the next
	// backup, so no MAC covers it.
	Nodes []string `json:"nodes,omitempty"`
	// Checksums are by object, and for the next backup too.
	Checksums map[string]Checksum `json:"checksums,omitempty"`
}

// Group is the state of a group in a backup.
type Group struct {
	ClusterID string    `json:"cluster_id"`
	ID        uint32    `json:"group"`
	At        time.Time `json:"at"`
	Entry     uint64    `json:"entry"` // the last one in it
	Term      uint64    `json:"term"`
	Applied   uint64    `json:"applied"` // its last command; 0: unknown
	Key       string    `json:"key"`     // identifies the key of --kek-file, which opens the files
	Files     []File    `json:"files"`
	MAC       string    `json:"mac"` // of the members above
}

// File is a file of a group's state.
type File struct {
	Name   string `json:"name"`
	Size   int64  `json:"size"`
	Object string `json:"object"` // a MAC of the content
}

// ErrDamaged means that a backup is not as it was written.
var ErrDamaged = errors.New("the backup is damaged")

// At returns when the last group was captured.
func (b *Backup) At() (at time.Time) {
	for _, g := range b.Groups {
		if g.At.After(at) {
			at = g.At
		}
	}
	return at
}

// Size returns the size of all files, before encryption.
func (b *Backup) Size() (size int64) {
	for _, g := range b.Groups {
		for _, f := range g.Files {
			size += f.Size
		}
	}
	return size
}

// Objects returns the names of all objects, each once.
func (b *Backup) Objects() []string {
	var names []string
	for _, g := range b.Groups {
		for _, f := range g.Files {
			names = append(names, f.Object)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// sizes returns the size of each object's content.
func (b *Backup) sizes() map[string]int64 {
	sizes := map[string]int64{}
	for _, g := range b.Groups {
		for _, f := range g.Files {
			sizes[f.Object] = f.Size
		}
	}
	return sizes
}

// sealer makes and checks what only the holder of a cluster's key can.
type sealer struct {
	keys *secrets.Keys
	id   string
	mac  []byte // key for names and descriptions
}

func newSealer(keys *secrets.Keys) (*sealer, error) {
	mac, err := keys.MACKey("backup")
	return &sealer{keys, keys.ID(), mac}, err
}

// sign returns the MAC of a group's description.
func (s *sealer) sign(g Group) (string, error) {
	g.MAC = ""
	b, err := json.Marshal(&g)
	if err != nil {
		return "", err
	}
	return s.nameBytes(b), nil
}

// nameBytes returns the MAC of b.
func (s *sealer) nameBytes(b []byte) string {
	name, _ := s.name(func(w io.Writer) error { _, err := w.Write(b); return err }) // a hash takes everything
	return name
}

// name returns the MAC of what write writes.
func (s *sealer) name(write func(io.Writer) error) (string, error) {
	h := hmac.New(sha256.New, s.mac)
	err := write(h)
	return hex.EncodeToString(h.Sum(nil)), err
}

// check returns an error unless a description is as its cluster wrote it.
func (s *sealer) check(g *Group) error {
	if g.Key != s.id {
		return fmt.Errorf("%w; it was made with key %s, and this one is %s", secrets.ErrKEK, g.Key, s.id)
	}
	if mac, err := s.sign(*g); err != nil || !hmac.Equal([]byte(mac), []byte(g.MAC)) {
		return errors.Join(fmt.Errorf("%w: the description of group %d was changed", ErrDamaged, g.ID), err)
	}
	return nil
}

// Check returns an error unless the key opens the backup, and its description is as it was written.
func (b *Backup) Check(keys *secrets.Keys) error {
	s, err := newSealer(keys)
	for i := range b.Groups {
		if err == nil {
			err = s.check(&b.Groups[i])
		}
	}
	return err
}
