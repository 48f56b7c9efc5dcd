package portal

import (
	"path"
	"strings"
	"sync"
)

// DocsRoot is the path of the manual's first page. All its other paths lie below.
const DocsRoot = "/docs"

// Manual has the pages and files below DocsRoot. A path without an extension is a page.
type Manual interface {
	// File returns what is at a path; nil: nothing.
	File(path string) []byte
	// NotFound returns the page for a path that has nothing.
	NotFound() []byte
	// Edition changes whenever the files do.
	Edition() string
}

// Docs answers with a manual. It is the same for every host, and reads nothing until it is asked.
// It is safe for concurrent use.
type Docs struct {
	Manual Manual
	files  sync.Map // docsFile by path, of those that exist
}

type docsFile struct {
	*file
	edition string
}

// Answer answers a request for DocsRoot or a path below; nil: it is another, or d is nil.
func (d *Docs) Answer(at *Place, r *Request) *Answer {
	if d == nil || !r.reads() || r.Path != DocsRoot && !strings.HasPrefix(r.Path, DocsRoot+"/") {
		return nil
	}
	headers := append(secured(at), Header{"Vary", "Accept-Encoding"})
	if at.Site != Apex { // a search engine is to list no customer's host
		headers = append(headers, Header{"X-Robots-Tag", "noindex"})
	}
	name := strings.TrimSuffix(r.Path, "/")
	if f := d.file(name); f != nil {
		return r.answer(f, headers...)
	}
	return r.notFound(d.Manual.NotFound(), headers...)
}

func (d *Docs) file(name string) *file {
	edition := d.Manual.Edition()
	if known, ok := d.files.Load(name); ok && known.(docsFile).edition == edition {
		return known.(docsFile).file
	}
	content := d.Manual.File(name)
	if content == nil {
		return nil
	}
	f := newFile(name, content)
	switch ext := path.Ext(name); {
	case ext == "":
		f.contentType = typeHTML
	case ext == ".png":
		f.packed = nil
	case contentTypes[ext] == "": // examples, such as a YAML file
		f.contentType = contentTypes[".txt"]
	}
	d.files.Store(name, docsFile{f, edition})
	return f
}
