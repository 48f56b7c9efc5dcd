package backup

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/cloudlicenses/cloudlicenses/internal/files/atomicfile"
)

// ErrChanged means that a node's file no longer has the content that it had when it got its object's name.
var ErrChanged = errors.New("a file has changed on disk since it was first read, so the disk may be damaged")

func changed(group uint32, file string) error {
	return fmt.Errorf("%w: %s of group %d", ErrChanged, file, group)
}

// immutable reports whether a file of this name is written once and never changed.
func immutable(name string) bool {
	ext := filepath.Ext(name)
	return ext == ".sst" || ext == ".blob"
}

// knownFile is an immutable file that has been read.
type knownFile struct {
	Size          int64  `json:"size"`
	ModifiedNanos int64  `json:"modified"`
	Object        string `json:"object"`
	// Checked is missing in what releases up to 0.3 remember, so those files are read once more.
	Checked bool `json:"checked"`
}

// knownFiles holds such files by group and name. On disk it is
//
//	MAC of the rest, 64 hex digits | '\n' | JSON
//
// so a file that is damaged, or was written with another key, counts as empty.
type knownFiles map[uint32]map[string]knownFile

// describe lists the files of a captured group, and returns the immutable ones. It reads all but those that
// are known and need not be sent.
func (s *sealer) describe(g *Group, from *Captured, known map[string]knownFile, have func(object string) bool) (map[string]knownFile, error) {
	entries, err := os.ReadDir(from.Dir)
	if err != nil {
		return nil, err
	}
	now := map[string]knownFile{}
	for _, e := range entries {
		info, err := e.Info()
		if err != nil {
			return nil, err
		}
		name, before := e.Name(), known[e.Name()]
		f := knownFile{info.Size(), info.ModTime().UnixNano(), before.Object, true}
		same := f == before && f.Object != ""
		if !same || !have(f.Object) {
			path := filepath.Join(from.Dir, name)
			if f.Object, err = s.nameFile(path); err == nil && from.Check != nil {
				err = from.Check(path)
			}
			if err != nil {
				return nil, err
			}
		}
		if same && f != before {
			delete(known, name)
			return nil, changed(g.ID, name)
		}
		if immutable(name) {
			now[name] = f
		}
		g.Files = append(g.Files, File{Name: name, Size: f.Size, Object: f.Object})
	}
	g.Key = s.id
	g.MAC, err = s.sign(*g)
	return now, err
}

// nameFile returns the name of a file's object.
func (s *sealer) nameFile(path string) (string, error) {
	content, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer func() { _ = content.Close() }()
	return s.name(func(w io.Writer) error { _, err := io.Copy(w, content); return err })
}

// withKnown lets change use and change what is remembered, and stores the result even if change fails.
func (n *Sender) withKnown(s *sealer, change func(knownFiles) error) error {
	if n.Path == "" {
		return change(knownFiles{})
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	known := s.readKnown(n.Path)
	for group := range known {
		if !n.Holds(group) {
			delete(known, group)
		}
	}
	err := change(known)
	if unwritten := s.writeKnown(n.Path, known); unwritten != nil {
		// The file that is there may have an entry that had to go.
		if kept := os.Remove(n.Path); !errors.Is(kept, fs.ErrNotExist) {
			unwritten = errors.Join(unwritten, kept)
		}
		n.Logger.Warn("the next backup has to read all files", "error", unwritten)
	}
	return err
}

func (s *sealer) readKnown(path string) knownFiles {
	content, err := os.ReadFile(path)
	mac, text, _ := bytes.Cut(content, []byte("\n"))
	known := knownFiles{}
	if err != nil || string(mac) != s.nameBytes(text) || json.Unmarshal(text, &known) != nil {
		return knownFiles{}
	}
	return known
}

func (s *sealer) writeKnown(path string, known knownFiles) error {
	text, err := json.Marshal(known)
	if err != nil {
		return err
	}
	return atomicfile.Write(path, append([]byte(s.nameBytes(text)+"\n"), text...), 0o600)
}
