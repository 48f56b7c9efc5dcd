package directory

import (
	"bytes"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// The commands about the files of public certificates; numbers 110–119 are reserved for them.
// Append only, like those in command.go.
var (
	OpCertFilePut    = Command[PutCertFile, Ack]{Op: 110, Since: 2}
	OpCertFileDelete = Command[DeleteCertFiles, Ack]{Op: 111, Since: 2}

	QueryCertFiles = Query[ListCertFiles, CertFilePage]{Op: 110, Since: 2}
)

// CertFile is what the nodes share to get and renew public certificates: a certificate, its key, the
// account with the ACME server. One that expires is a lock. Times are Unix milliseconds.
//
//msgp:tuple CertFile
type CertFile struct {
	Name           string // a path, such as "certificates/<CA>/example.com/example.com.crt"
	Content        []byte // wrapped with the key of --kek-file; of a lock: who holds it
	ModifiedMillis int64
	ExpiresMillis  int64 // 0: never
}

// PutCertFile writes a file. Until a lock expires, only its holder can write it, to hold it for
// longer; others are refused with already_exists.
//
//msgp:tuple PutCertFile
type PutCertFile struct {
	Name      string
	Content   []byte
	ForMillis int64 // until it expires; 0: never
}

// DeleteCertFiles deletes a file and what is below it as a folder. There need not be any.
//
//msgp:tuple DeleteCertFiles
type DeleteCertFiles struct {
	Name   string
	Holder []byte // delete only the lock that it holds; empty: everything
}

// ListCertFiles queries a page of a file and what is below it as a folder, after Cursor, ordered by
// name. If there is nothing, the answer is not_found.
//
//msgp:tuple ListCertFiles
type ListCertFiles struct {
	Name   string // empty: all files
	Cursor string
	Limit  int64
}

// CertFilePage is a page of files; Next is empty on the last page.
//
//msgp:tuple CertFilePage
type CertFilePage struct {
	Code  core.Code
	Items []CertFile
	Next  string
}

func init() {
	part := func(s *state) *certFiles { return &s.certFiles }
	handle(OpCertFilePut, inPart(part, (*certFiles).put))
	handle(OpCertFileDelete, inPart(part, (*certFiles).delete))
	answer(QueryCertFiles, inPart(part, (*certFiles).page))
}

// certFiles holds the files of public certificates, and their locks.
type certFiles struct {
	out       sink
	nowMillis func() int64 // the machine's clock
	files     []*CertFile  // ordered by name
}

func (t *certFiles) find(name string) (at int, found bool) {
	return slices.BinarySearchFunc(t.files, name, func(file *CertFile, name string) int { return strings.Compare(file.Name, name) })
}

func (t *certFiles) add(file *CertFile) {
	at, found := t.find(file.Name)
	if found {
		t.files[at] = file
		return
	}
	t.files = slices.Insert(t.files, at, file)
}

// within reports whether a file has this name, or is below it as a folder.
func (f *CertFile) within(name string) bool {
	rest, ok := strings.CutPrefix(f.Name, name)
	return ok && (rest == "" || rest[0] == '/')
}

func (t *certFiles) put(c *PutCertFile) *Ack {
	if c.Name == "" || len(c.Name) > core.MaxCertFileName || len(c.Content) > core.MaxCertFileBytes || c.ForMillis < 0 {
		return &Ack{Code: core.InvalidField}
	}
	t.remove(func(f *CertFile) bool { return f.ExpiresMillis != 0 && f.ExpiresMillis <= t.nowMillis() })
	at, known := t.find(c.Name)
	switch {
	case known && t.files[at].ExpiresMillis != 0 && !bytes.Equal(t.files[at].Content, c.Content):
		return &Ack{Code: core.AlreadyExists}
	case !known && len(t.files) >= core.MaxCertFiles:
		return &Ack{Code: core.PlanLimitExceeded}
	}
	file := &CertFile{Name: c.Name, Content: c.Content, ModifiedMillis: t.nowMillis()}
	if c.ForMillis != 0 {
		file.ExpiresMillis = t.nowMillis() + c.ForMillis
	}
	t.add(file)
	putRecord(t.out, keyCertFile(file.Name), file)
	return &Ack{}
}

func (t *certFiles) delete(c *DeleteCertFiles) *Ack {
	t.remove(func(f *CertFile) bool {
		if len(c.Holder) > 0 {
			return f.Name == c.Name && f.ExpiresMillis != 0 && bytes.Equal(f.Content, c.Holder)
		}
		return f.within(c.Name)
	})
	return &Ack{}
}

func (t *certFiles) remove(which func(*CertFile) bool) {
	t.files = slices.DeleteFunc(t.files, func(f *CertFile) bool {
		if !which(f) {
			return false
		}
		t.out.Delete(keyCertFile(f.Name))
		return true
	})
}

// rewrap replaces the content of the files that have the old one. Locks aren't wrapped.
func (t *certFiles) rewrap(c *Rewrap) {
	for at, f := range t.files {
		if f.ExpiresMillis == 0 && bytes.Equal(f.Content, c.Old) {
			next := *f
			next.Content = c.New
			t.files[at] = &next
			putRecord(t.out, keyCertFile(f.Name), &next)
		}
	}
}

func (t *certFiles) page(q *ListCertFiles) *CertFilePage {
	page := &CertFilePage{}
	limit := pageLimit(&List{Limit: q.Limit})
	from, found := t.find(max(q.Name, q.Cursor))
	if found && q.Cursor != "" {
		from++
	}
	for _, f := range t.files[from:] {
		switch {
		case !strings.HasPrefix(f.Name, q.Name):
			return page.orNothing(q)
		case q.Name != "" && !f.within(q.Name): // such as "a-b" between "a" and "a/b"
			continue
		case len(page.Items) == limit:
			page.Next = page.Items[limit-1].Name
			return page
		}
		page.Items = append(page.Items, *f)
	}
	return page.orNothing(q)
}

func (p *CertFilePage) orNothing(q *ListCertFiles) *CertFilePage {
	if len(p.Items) == 0 && q.Cursor == "" {
		p.Code = core.NotFound
	}
	return p
}
