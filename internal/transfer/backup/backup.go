package backup

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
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
	return s.name(func(w io.Writer) error { _, err := w.Write(b); return err })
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

// describe lists the files of a captured group.
func (s *sealer) describe(g *Group, dir string) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, e := range entries {
		f := File{Name: e.Name()}
		f.Object, err = s.name(func(w io.Writer) error {
			content, err := os.Open(filepath.Join(dir, f.Name))
			if err != nil {
				return err
			}
			defer func() { _ = content.Close() }()
			f.Size, err = io.Copy(w, content)
			return err
		})
		if err != nil {
			return err
		}
		g.Files = append(g.Files, f)
	}
	g.Key = s.id
	g.MAC, err = s.sign(*g)
	return err
}
