// Package manual renders the site at /docs: the repository's Markdown files, and a reference made of openapi.yaml.
// Its navigation follows the folders, in the order in which their README.md files link to the pages.
package manual

import (
	"bytes"
	"cmp"
	"embed"
	"encoding/json"
	"fmt"
	"html/template"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cloudlicenses/cloudlicenses/portal"
)

//go:embed page.html docs.css docs.js logo.svg
var frame embed.FS

const (
	root        = portal.DocsRoot
	specURL     = root + "/api/openapi.yaml"
	searchURL   = root + "/search.json"
	notFoundURL = "" // the key of a page that has no address
)

// Sources are what the site is made of.
type Sources struct {
	// Files are by their paths in the repository.
	Files   fs.FS
	OpenAPI []byte
	// Readers returns who can call a route of the public address.
	Readers func(method, path string) []Reader
	// Now is the clock whose month the examples of the API take place in.
	Now func() time.Time
}

// Site is a portal.Manual. It renders all pages when the first is asked for, and again in each new month.
type Site struct {
	sources Sources

	mu      sync.Mutex
	edition string
	files   map[string][]byte // of that edition, by address
}

// New returns the site of the sources, without reading them.
func New(sources Sources) *Site { return &Site{sources: sources} }

// Edition returns the current month.
func (s *Site) Edition() string { return s.sources.Now().UTC().Format("2006-01") }

func (s *Site) rendered() map[string][]byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	if edition := s.Edition(); edition != s.edition {
		files, err := s.render()
		if err != nil {
			panic(fmt.Sprintf("the manual that is built in: %v", err)) // caught by its tests
		}
		s.edition, s.files = edition, files
	}
	return s.files
}

// File returns what is at an address; nil: nothing. A picture, as on the landing page, renders no page.
func (s *Site) File(url string) []byte {
	name := strings.TrimPrefix(url, root+"/")
	switch {
	case url == specURL:
		return s.sources.OpenAPI
	case url == searchURL || path.Ext(url) == "":
		return s.rendered()[url]
	}
	if content, err := frame.ReadFile(name); err == nil && name != "page.html" {
		return content
	}
	for _, source := range []string{"docs/" + name, name} {
		if content := s.attachment(source); content != nil && address(source) == url {
			return content
		}
	}
	return nil
}

// attachment returns a file that is served as it is, such as a picture; nil: there is none.
func (s *Site) attachment(source string) []byte {
	if !served(source) || path.Ext(address(source)) == "" {
		return nil
	}
	content, _ := fs.ReadFile(s.sources.Files, source) // embedded files fail only by not being there
	return content
}

// NotFound returns the page for an address that has nothing.
func (s *Site) NotFound() []byte { return s.rendered()[notFoundURL] }

// served leaves out the decision records, which are for contributors.
func served(source string) bool { return !strings.HasPrefix(source+"/", "docs/adr/") }

// address returns where a file or folder of the repository is in the site: docs/vendors/README.md is at
// /docs/vendors, and clients/cpp/README.md at /docs/clients/cpp.
func address(source string) string {
	source = strings.TrimSuffix(strings.TrimSuffix(source, "/README.md"), ".md")
	return path.Join(root, strings.TrimPrefix(source+"/", "docs/"))
}

// read returns all pages by address.
func (s *Site) read() (map[string]*page, error) {
	texts, err := reference(s.sources.OpenAPI, s.sources.Readers, s.sources.Now())
	if err != nil {
		return nil, fmt.Errorf("openapi.yaml: %w", err)
	}
	err = fs.WalkDir(s.sources.Files, ".", func(name string, _ fs.DirEntry, err error) error {
		if err == nil && served(name) && path.Ext(name) == ".md" {
			texts[name], err = fs.ReadFile(s.sources.Files, name)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	pages := map[string]*page{}
	for name, text := range texts {
		if url := address(name); pages[url] == nil || path.Base(name) == "README.md" { // of a.md and a/README.md
			pages[url] = parse(name, text)
		}
	}
	// The root, and a folder in it, that has no README.md gets a page that lists its pages.
	for _, url := range slices.Collect(maps.Keys(pages)) {
		folder, _, _ := strings.Cut(strings.TrimPrefix(url+"/", root+"/"), "/")
		for _, name := range []string{"docs", path.Join("docs", folder)} {
			if title := path.Base(name); pages[address(name)] == nil {
				p := parse(name+"/README.md", []byte("# "+capital(title)))
				p.Lists, pages[p.URL] = true, p
			}
		}
	}
	return pages, nil
}

func capital(word string) string { return strings.ToUpper(word[:1]) + word[1:] }

// arrange makes each page a child of the nearest page above it. Children come in the order of their parent's links, and
// those that it doesn't link to after them.
func arrange(pages map[string]*page) {
	for url, p := range pages {
		for above := url; above != root && p.Parent == nil; {
			above = path.Dir(above)
			p.Parent = pages[above]
		}
		if p.Parent != nil {
			p.Parent.Children = append(p.Parent.Children, p)
		}
	}
	for _, p := range pages {
		places := map[*page]uint{}
		for _, child := range p.Children {
			at := slices.IndexFunc(p.listed, func(l listing) bool { return child.Holds(l.url) })
			if places[child] = uint(at); at >= 0 { // none: the largest
				child.Group = p.listed[at].heading
			}
		}
		slices.SortFunc(p.Children, func(a, b *page) int { return cmp.Or(cmp.Compare(places[a], places[b]), cmp.Compare(a.URL, b.URL)) })
	}
}

// entry is a line of the navigation.
type entry struct {
	*page
	Current bool
	Label   string // of the group that begins here
	Below   []entry
}

// navigation returns the children of p, opened along the way to the page at url.
func navigation(p *page, url string) (entries []entry) {
	for i, child := range p.Children {
		e := entry{page: child, Current: child.URL == url}
		if i == 0 || child.Group != p.Children[i-1].Group {
			e.Label = child.Group
		}
		if child.Holds(url) {
			e.Below = navigation(child, url)
		}
		entries = append(entries, e)
	}
	return entries
}

// render returns the pages and the index of the search, by address.
func (s *Site) render() (map[string][]byte, error) {
	layout, err := template.ParseFS(frame, "page.html")
	if err != nil {
		return nil, err
	}
	pages, err := s.read()
	if err != nil {
		return nil, err
	}
	api := operationsIn(pages)
	for _, p := range pages {
		p.link(api, func(source string) bool {
			if linked := pages[address(source)]; linked != nil {
				return linked.source == source || path.Dir(linked.source) == source
			}
			return s.attachment(source) != nil
		})
	}
	arrange(pages)
	lost := parse("", []byte("# Page not found\n\nThe manual has no such page. Search for it, or begin at [the start]("+root+")."))
	lost.URL, pages[notFoundURL] = notFoundURL, lost
	files, index := map[string][]byte{}, []passage{}
	for _, url := range slices.Sorted(maps.Keys(pages)) {
		p := pages[url]
		body, err := p.html()
		if err != nil {
			return nil, err
		}
		var out bytes.Buffer
		if err := layout.Execute(&out, map[string]any{"Page": p, "Body": body, "Navigation": navigation(pages[root], url)}); err != nil {
			return nil, err
		}
		files[url] = bytes.Clone(out.Bytes()) // without the buffer's spare room
		if p != lost {
			index = append(index, p.passages()...)
		}
	}
	files[searchURL], err = json.Marshal(index)
	return files, err
}
