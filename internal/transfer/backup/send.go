package backup

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"mime/multipart"
	"net/textproto"
	"os"
	"path/filepath"
	"sync"

	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
)

// Captured is a group's state in a folder of plain files, which don't change while they are sent.
type Captured struct {
	Group
	Dir string
	// Check, if set, examines a file before it is first sent.
	Check func(path string) error
}

// partName is the header with the name of an object.
const partName = "Object"

// Sender sends a node's groups. It remembers the objects of immutable files, so that it need not read them again.
// The zero Sender remembers nothing. It is safe for concurrent use.
type Sender struct {
	// Path is the file in which it remembers. If it is set, so must the other fields be.
	Path string
	// Holds reports whether the node still has a replica of a group.
	Holds  func(group uint32) bool
	Logger *slog.Logger

	mu sync.Mutex // guards the file
}

// Send writes groups to parts: first their descriptions, then each object that the receiver does not have.
// If a file is not what its object's name says, it forgets that name and returns ErrChanged.
func (n *Sender) Send(parts *multipart.Writer, keys *secrets.Keys, groups []Captured, have func(object string) bool) error {
	s, err := newSealer(keys)
	if err != nil {
		return err
	}
	described := make([]Group, len(groups))
	err = n.withKnown(s, func(known knownFiles) error {
		for i, g := range groups {
			described[i] = g.Group
			now, err := s.describe(&described[i], &g, known[g.ID], have)
			if err != nil {
				return fmt.Errorf("read the state of group %d: %w", g.ID, err)
			}
			known[g.ID] = now
		}
		return nil
	})
	if err != nil {
		return err
	}
	w, err := parts.CreatePart(textproto.MIMEHeader{"Content-Type": {"application/json"}})
	if err == nil {
		err = json.NewEncoder(w).Encode(described)
	}
	if err != nil {
		return err
	}
	sent := map[string]bool{}
	for i, g := range described {
		for _, f := range g.Files {
			if sent[f.Object] || have(f.Object) {
				continue
			}
			sent[f.Object] = true
			err := s.sendFile(parts, filepath.Join(groups[i].Dir, f.Name), f.Object)
			if errors.Is(err, ErrChanged) {
				return n.withKnown(s, func(known knownFiles) error {
					delete(known[g.ID], f.Name)
					return changed(g.ID, f.Name)
				})
			}
			if err != nil {
				return err
			}
		}
	}
	return parts.Close()
}

func (s *sealer) sendFile(parts *multipart.Writer, path, object string) error {
	content, err := os.Open(path)
	if err != nil {
		return err
	}
	defer func() { _ = content.Close() }()
	w, err := parts.CreatePart(textproto.MIMEHeader{"Content-Type": {"application/octet-stream"}, partName: {object}})
	if err != nil {
		return err
	}
	return s.encrypt(w, content, object)
}

// Receive stores what Send has written, and returns the groups' descriptions. It drops the objects that it has.
func Receive(parts *multipart.Reader, have func(object string) bool, put func(object string, content io.Reader) error) ([]Group, error) {
	var groups []Group
	first, err := parts.NextRawPart()
	if err == nil {
		err = json.NewDecoder(first).Decode(&groups)
	}
	if err != nil {
		return nil, fmt.Errorf("read what the backup has: %w", err)
	}
	got := map[string]bool{}
	for {
		part, err := parts.NextRawPart()
		if errors.Is(err, io.EOF) { // or cut off, which shows below
			break
		}
		object := ""
		if err == nil {
			if object = part.Header.Get(partName); !have(object) {
				err = put(object, part)
			}
		}
		if err != nil {
			return nil, fmt.Errorf("read a part of the backup: %w", err)
		}
		got[object] = true
	}
	for _, object := range (&Backup{Groups: groups}).Objects() {
		if !got[object] && !have(object) {
			return nil, errors.New("the backup was cut off")
		}
	}
	return groups, nil
}
