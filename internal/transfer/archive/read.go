package archive

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/cloudlicenses/cloudlicenses/fsm/auditlog"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// ErrCutOff means that a file ends before its signed head.
var ErrCutOff = errors.New("the archive is cut off: download it again")

// File is what an archive says of itself.
type File struct {
	Span

	Account core.TenantID
	Period  string
	signed  string
}

// Read reads an archive to its end and checks its chain, but not its signature. It calls added, unless that is nil, after each block.
func Read(from io.Reader, added func(*File, *auditlog.Block)) (*File, error) {
	in := json.NewDecoder(from)
	var first line
	if err := in.Decode(&first); err != nil || first.Archive != version {
		return nil, errors.New("not an archive of an audit log that this release can read")
	}
	f := &File{Account: first.Account, Period: first.Period}
	var each func(*auditlog.Block)
	if added != nil {
		each = func(b *auditlog.Block) { added(f, b) }
	}
	for n := 2; ; n++ {
		var l line
		switch err := in.Decode(&l); {
		case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
			return nil, ErrCutOff
		case err != nil:
			return nil, fmt.Errorf("line %d: %w", n, err)
		case l.Error != "":
			return nil, fmt.Errorf("the server could not finish the archive: %q", l.Error)
		case l.Signed == "":
			if err := f.add(l.Run, each); err != nil {
				return nil, fmt.Errorf("line %d: %w", n, err)
			}
		case l.Records == nil || *l.Records != f.Records || l.Head != f.Hex():
			return nil, errors.New("the records do not lead to the head in the last line")
		case !errors.Is(in.Decode(&line{}), io.EOF):
			return nil, errors.New("the file goes on after its signed head")
		default:
			f.signed = l.Signed
			return f, nil
		}
	}
}
