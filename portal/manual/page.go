package manual

import (
	"bytes"
	"cmp"
	"html/template"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	tables "github.com/yuin/goldmark/extension/ast"
	"github.com/yuin/goldmark/renderer"
	"github.com/yuin/goldmark/text"
	"github.com/yuin/goldmark/util"
)

// repository is where links lead whose files the site doesn't have.
const repository = "https://github.com/cloudlicenses/cloudlicenses/blob/HEAD/"

// page is a Markdown file.
type page struct {
	URL, Title string
	Headings   []heading // of the second level
	Parent     *page
	Children   []*page
	Group      string // the heading under which its parent lists it
	Lists      bool   // its text is a list of its children

	source string // the path in the repository
	text   []byte
	tree   ast.Node
	listed []listing // its links to other pages
}

// listing is an address that a page links to, and the heading of the second level above the link.
type listing struct{ url, heading string }

type heading struct{ ID, Text string }

// markdown passes on no HTML and no javascript: link, since the pages share their origin with the portals. Bare URLs
// are examples here, and stay text.
func markdown() goldmark.Markdown {
	return goldmark.New(
		goldmark.WithExtensions(extension.Table, extension.Strikethrough),
		goldmark.WithRendererOptions(renderer.WithNodeRenderers(util.Prioritized(codeBlocks{}, 0))),
	)
}

// all returns the nodes of a type at and below n, in the order of the text.
func all[T ast.Node](n ast.Node) (found []T) {
	_ = ast.Walk(n, func(n ast.Node, entering bool) (ast.WalkStatus, error) { // it fails only if this does
		if t, ok := n.(T); ok && entering {
			found = append(found, t)
		}
		return ast.WalkContinue, nil
	})
	return found
}

// longCell is the number of bytes above which a cell keeps a readable width on a phone.
const longCell = 40

func parse(source string, content []byte) *page {
	p := &page{URL: address(source), source: source, text: content, tree: markdown().Parser().Parse(text.NewReader(content))}
	for _, raw := range all[*ast.RawHTML](p.tree) { // a placeholder, as in <tenant>.example.com
		if tag := raw.Segments.Value(content); !bytes.HasPrefix(tag, []byte("<!--")) {
			raw.Parent().ReplaceChild(raw.Parent(), raw, ast.NewString(tag))
		}
	}
	for _, image := range all[*ast.Image](p.tree) {
		if path.Ext(string(image.Destination)) == ".svg" { // a phone scrolls a diagram, whose text would be too small
			image.Parent().SetAttributeString("class", "diagram")
			image.Parent().SetAttributeString("tabindex", "0")
		}
	}
	for _, cell := range all[*tables.TableCell](p.tree) {
		if len(p.plain(cell)) > longCell {
			cell.SetAttributeString("class", "long")
		}
	}
	taken := map[string]int{}
	for _, h := range all[*ast.Heading](p.tree) {
		title := p.plain(h)
		id := anchor(title)
		if taken[id]++; taken[id] > 1 {
			id += "-" + strconv.Itoa(taken[id]-1)
		}
		h.SetAttributeString("id", id)
		switch {
		case p.Title == "":
			p.Title = title
		case h.Level == 2:
			p.Headings = append(p.Headings, heading{id, title})
		}
	}
	return p
}

// anchor returns the id that GitHub gives a heading, so that a link works in both places.
func anchor(title string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r == ' ':
			return '-'
		case r == '-' || r == '_' || unicode.IsLetter(r) || unicode.IsDigit(r):
			return unicode.ToLower(r)
		}
		return -1
	}, title)
}

// plain returns the words of a node.
func (p *page) plain(n ast.Node) string {
	var b bytes.Buffer
	for _, n := range all[ast.Node](n) {
		if n.Type() == ast.TypeBlock {
			b.WriteByte(' ')
		}
		switch n := n.(type) {
		case *ast.Text:
			b.Write(util.UnescapePunctuations(n.Value(p.text)))
			if n.SoftLineBreak() || n.HardLineBreak() {
				b.WriteByte(' ')
			}
		case *ast.String:
			b.Write(n.Value)
		case *ast.FencedCodeBlock:
			b.Write(n.Lines().Value(p.text))
		}
	}
	return strings.Join(strings.Fields(b.String()), " ")
}

// Holds reports whether an address is that of the page, or lies below it.
func (p *page) Holds(url string) bool { return strings.HasPrefix(url+"/", p.URL+"/") }

// Reference reports whether the page describes routes.
func (p *page) Reference() bool { return path.Dir(path.Dir(p.source))+"/" == referenceFolder }

// operations has the addresses of the API's operations, by ID and by the reader in whose part they are.
type operations map[string]map[Reader]string

func operationsIn(pages map[string]*page) operations {
	found := operations{}
	for _, p := range pages {
		if !p.Reference() {
			continue
		}
		for _, h := range all[*ast.Heading](p.tree) {
			if code, ok := h.NextSibling().(*ast.FencedCodeBlock); ok {
				id := strings.TrimPrefix(string(code.Info.Value(p.text)), routeInfo)
				if found[id] == nil {
					found[id] = map[Reader]string{}
				}
				fragment, _ := h.AttributeString("id")
				found[id][p.reader()] = p.URL + "#" + fragment.(string)
			}
		}
	}
	return found
}

// reader returns the name of the page's folder, which for guides and routes says whom they are for.
func (p *page) reader() Reader { return Reader(path.Base(path.Dir(p.source))) }

// link turns the links to files of the repository into addresses. A file that the site doesn't have is linked in the
// repository, and its path is shown for readers who can't get there. openapi.yaml#ID leads to that operation.
func (p *page) link(api operations, has func(source string) bool) {
	resolve := func(n ast.Node, destination []byte) []byte {
		to, err := url.Parse(string(destination))
		if err != nil || to.Scheme != "" || to.Path == "" || path.IsAbs(to.Path) {
			return destination
		}
		source := path.Join(path.Dir(p.source), to.Path)
		switch {
		case source == "api/openapi.yaml":
			if in := api[to.Fragment]; to.Fragment != "" && in != nil {
				return []byte(cmp.Or(in[p.reader()], in[Developers], in[Administrators], in[Vendors], in[Operators]))
			}
			to.Path = root + "/api"
		case has(source):
			to.Path = address(source)
		default:
			n.SetAttributeString("data-source", source)
			to.Path = source
			return []byte(repository + to.String())
		}
		p.listed = append(p.listed, listing{to.Path, p.headingAbove(n)})
		return []byte(to.String())
	}
	for _, link := range all[*ast.Link](p.tree) {
		link.Destination = resolve(link, link.Destination)
	}
	for _, image := range all[*ast.Image](p.tree) {
		image.Destination = resolve(image, image.Destination)
	}
}

// headingAbove returns the last heading of the second level before n; "": there is none.
func (p *page) headingAbove(n ast.Node) string {
	for n.Parent() != p.tree {
		n = n.Parent()
	}
	for ; n != nil; n = n.PreviousSibling() {
		if h, ok := n.(*ast.Heading); ok && h.Level == 2 {
			return p.plain(h)
		}
	}
	return ""
}

// focusable lets the keyboard scroll what is wider than the page.
var focusable = strings.NewReplacer("<pre>", `<pre tabindex="0">`, "<table>", `<table tabindex="0">`)

// foldTitle is the start of what writer.fold has written.
var foldTitle = regexp.MustCompile(`<blockquote>\n<p>(.*)</p>`)

func (p *page) html() (template.HTML, error) {
	var b bytes.Buffer
	err := markdown().Renderer().Render(&b, p.text, p.tree)
	body := focusable.Replace(b.String())
	if p.Reference() {
		body = strings.ReplaceAll(foldTitle.ReplaceAllString(body, "<details><summary>$1</summary>"), "</blockquote>", "</details>")
	}
	return template.HTML(body), err
}

// passage is what the search finds: a heading and the text up to the next.
type passage struct {
	URL     string `json:"url"`
	Heading string `json:"heading"`
	Place   string `json:"place"`
	Text    string `json:"text"`
}

func (p *page) passages() (found []passage) {
	place := p.Title
	if p.Parent != nil && p.Parent.Parent != nil {
		place = p.Parent.Title + " › " + place
	}
	for n := p.tree.FirstChild(); n != nil; n = n.NextSibling() {
		h, isHeading := n.(*ast.Heading)
		switch {
		case isHeading && h.Level <= 3:
			id, _ := h.AttributeString("id")
			found = append(found, passage{URL: p.URL + "#" + id.(string), Heading: p.plain(h), Place: place})
		case found == nil:
		case p.Reference() && n.Kind() == ast.KindFencedCodeBlock && n.PreviousSibling().Kind() != ast.KindHeading:
			// An example is found by its summary alone.
		case p.Reference() && n.Kind() == ast.KindBlockquote:
			// Routes share most of their fields, whose descriptions would be most of the index.
			var names []string
			for _, code := range all[*ast.CodeSpan](n) {
				names = append(names, p.plain(code))
			}
			slices.Sort(names)
			found[len(found)-1].Text += p.plain(n.FirstChild()) + " " + strings.Join(slices.Compact(names), " ") + " "
		default:
			found[len(found)-1].Text += p.plain(n) + " "
		}
	}
	return found
}
