package notify

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// Folder is a [Mailer] that writes each message to a directory as <id>.eml, for
// development. Files are written atomically, by rename, and a repeated delivery replaces
// its own file. Only the user can read them: mails contain one-time links, which are in
// the file in usable form.
type Folder struct{ dir string }

// NewFolder returns a Folder, and creates its directory if it is missing.
func NewFolder(dir string) (*Folder, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("mail folder: %w", err)
	}
	return &Folder{dir: dir}, nil
}

// Send writes the message. Disk errors are temporary.
func (f *Folder) Send(ctx context.Context, m *Message) error {
	msg, err := m.compose(true)
	if err != nil {
		return &MailError{Permanent: true, Err: err}
	}
	if err := ctx.Err(); err != nil {
		return &MailError{Err: err}
	}
	file, err := os.CreateTemp(f.dir, ".mail-*") // created with mode 0600
	if err != nil {
		return &MailError{Err: err}
	}
	_, err = msg.WriteTo(file)
	if err = errors.Join(err, file.Close()); err == nil {
		err = os.Rename(file.Name(), filepath.Join(f.dir, string(m.ID)+".eml"))
	}
	if err != nil {
		_ = os.Remove(file.Name())
		return &MailError{Err: err}
	}
	return nil
}
