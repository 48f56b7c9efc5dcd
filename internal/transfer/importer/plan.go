// Package importer reads the license files, options files and status reports of FlexNet and RLM, and
// plans the products, licenses, groups and seat rules that take their place. It opens no file and no
// connection, and it verifies no signature.
package importer

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Dialect is the license manager whose files are read.
type Dialect string

// The dialects.
const (
	FlexNet Dialect = "flexnet"
	RLM     Dialect = "rlm"
)

// Forever is the last day of a license without an end. The API reads it so, too.
const Forever = "9999-12-31"

// File is a file to import, of any kind.
type File struct {
	Name string
	Data []byte
}

// Options say how files are read.
type Options struct {
	Dialect Dialect
	// Now decides what has expired; licenses begin on its day in UTC.
	Now time.Time
	// Uncounted is the number of seats of an uncounted feature; with 0 such features are left out.
	Uncounted int64
	// Daemons are the vendor daemons or ISVs whose features are read; none: all.
	Daemons []string
	// ProductIDs has the ids of features that are not to get theirs from their name.
	ProductIDs map[string]string
	// Merged are the features, in lower case, that have the seats of their packages in their own pool.
	Merged []string
	// Packed stands in for PACKAGE lines if the files have no seats.
	Packed []Packed
	// Unmatched are the features whose lines have no license each, so that no rule can name one.
	Unmatched []string
}

// Packed is a component of a package.
type Packed struct{ Package, Component string }

// Plan is what an import makes. All lists are sorted.
type Plan struct {
	Files    []Source  `json:"files"`
	Daemons  []string  `json:"daemons"`
	Products []Product `json:"products"`
	Groups   []Group   `json:"groups"`
	Notes    []Note    `json:"notes"`
	// HasOptions says that one of the files is an options file, or empty: what it lacks is not wanted.
	HasOptions bool `json:"-"`
	// Strays are the products that options name, and of which the files have no seats.
	Strays []string `json:"-"`
	// Replaced are the keys of the lines whose place other lines have taken.
	Replaced []string `json:"-"`
}

// Source says what a file was found to be.
type Source struct {
	Name string `json:"name"`
	Kind string `json:"kind"`
}

// Product stands for a feature, or for the seats that a package has of one.
type Product struct {
	ID   string `json:"product_id"`
	Name string `json:"name"`
	// Component is the feature, if this is its pool in a package.
	Component string `json:"component,omitempty"`
	// Licenses add up. A product without any may draw on others by their weights.
	Licenses []License `json:"licenses"`
	Rules    Rules     `json:"seat_rules"`
}

// License has the seats of a line, from Start to End, both included.
type License struct {
	Start   string `json:"start_date"`
	End     string `json:"end_date"`
	Seats   int64  `json:"commit_qty"`
	Overage int64  `json:"max_overage"`
	Version string `json:"version,omitempty"` // a range
	Terms   Terms  `json:"seat_terms"`

	Weights    []Weight          `json:"weights,omitempty"`
	Attributes map[string]string `json:"attributes,omitempty"`
	Source     Place             `json:"source"`

	// Key tells the line from the product's others, in whichever file and form it comes.
	Key string `json:"-"`
	// Issued is the line's ISSUED, or else its START; "": it has neither.
	Issued string `json:"-"`
	// Supersedes has the products that the line lists as replaced, in lower case, each with a version range; "": any.
	Supersedes [][2]string `json:"-"`
	// Replaces says that the line may take the place of others, and Reported that it is of a status report.
	Replaces bool `json:"-"`
	Reported bool `json:"-"`

	version string // as the line has it
	line    *grant
}

// Weight is one of the weights of the API.
type Weight struct {
	ProductID string `json:"product_id"`
	Units     int64  `json:"units"`
	Version   string `json:"version,omitempty"`
}

// Terms are the seat_terms of the API.
type Terms struct {
	Share           string `json:"share"`
	LingerSeconds   int64  `json:"linger_seconds"`
	BorrowDays      int64  `json:"max_borrow_days"`
	NamedUsers      int64  `json:"named_users"`
	NamedChangeDays int64  `json:"named_user_change_days"`
}

// Rules are the seat rules of a product as the API takes and returns them.
type Rules struct {
	Reserve        []Rule `json:"reserve,omitempty"`
	Max            []Rule `json:"max,omitempty"`
	Include        []Rule `json:"include,omitempty"`
	Exclude        []Rule `json:"exclude,omitempty"`
	Priority       []Rule `json:"priority,omitempty"`
	BorrowLowWater int64  `json:"borrow_lowwater,omitempty"`
	IdleSeconds    int64  `json:"idle_timeout_seconds,omitempty"`
}

// Who is whom a rule names, in lower case.
type Who struct {
	User    string `json:"user,omitempty"`
	Host    string `json:"host,omitempty"`
	Project string `json:"project,omitempty"`
	KeyID   string `json:"key_id,omitempty"`
	Group   string `json:"group,omitempty"`
	Per     string `json:"per,omitempty"`
}

// Rule is one seat rule.
type Rule struct {
	Who
	Seats *int64 `json:"seats,omitempty"`
	Level *int64 `json:"level,omitempty"`

	Overrides bool `json:"overrides,omitempty"`

	// An include for one license has its LicenseID. Until that is known, it has the license's Source and Key.
	LicenseID string `json:"license_id,omitempty"`
	Source    Place  `json:"source,omitzero"`
	Key       string `json:"-"`
}

// Group is a group as the API takes and returns it. A planned group is empty if the files don't
// tell who is in it.
type Group struct {
	Name         string   `json:"name"`
	Users        []string `json:"users,omitempty"`
	Hosts        []string `json:"hosts,omitempty"`
	EmailDomains []string `json:"email_domains,omitempty"`
	SSOGroups    []string `json:"sso_groups,omitempty"`
	// Emptied says that a file defines the group without members.
	Emptied bool `json:"-"`
	// Undefined says that a rule names the group, and no line defines it.
	Undefined bool `json:"-"`
}

// Place is a line of a file, counted from 1.
type Place struct {
	File string `json:"file"`
	Line int    `json:"line"`
}

func (p Place) String() string { return fmt.Sprintf("%s:%d", p.File, p.Line) }

// Note says what became of a line that is not imported as it stands.
type Note struct {
	Place
	Kind NoteKind `json:"kind"`
	Text string   `json:"text"`
}

// NoteKind classifies a note.
type NoteKind string

// The kinds of notes.
const (
	NotUnderstood NoteKind = "not_understood" // a mistake: the plan lacks what the line was meant to say
	NoCounterpart NoteKind = "no_counterpart"
	Differs       NoteKind = "differs"  // imported, with another effect
	LeftOut       NoteKind = "left_out" // of no effect in the license manager either
)

// reader gathers what the files say.
type reader struct {
	Options
	today string
	plan  Plan
	noted map[Note]bool

	grants   []*grant
	upgrades []*grant
	tokens   []*grant
	packages []*bundle
	options  []*option
	// reserved are the reservations that lmstat shows; they count only without an options file.
	reserved    []*option
	unnamed     []Place // of the pools that rlmstat shows to have reservations
	optionFiles []string
	groups      groupTable
	// features are found by their name in lower case.
	features map[string]*feature
	// packed are the pools that have seats of a package, by its name in lower case.
	packed map[string][]*feature
	// roamDays is what RLM's license rlm_roam allows, by ISV.
	roamDays map[string]int64
}

// Read plans the import of files. It fails if one of them is not of a known kind, or belongs to the
// other dialect; mistakes within a file are notes of the plan.
func Read(files []File, o Options) (*Plan, error) {
	r := &reader{
		Options: o, today: o.Now.UTC().Format(time.DateOnly), noted: map[Note]bool{}, features: map[string]*feature{}, roamDays: map[string]int64{},
		packed: map[string][]*feature{}, plan: Plan{Daemons: []string{}, Products: []Product{}, Groups: []Group{}, Notes: []Note{}},
	}
	order := map[string]int{}
	for i, f := range files {
		kind, err := r.readFile(f)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", f.Name, err)
		}
		r.plan.Files, order[f.Name] = append(r.plan.Files, Source{f.Name, kind}), i
	}
	if err := r.selectDaemons(); err != nil {
		return nil, err
	}
	r.settleGrants()
	r.noteStatusGaps()
	r.applyOptions()
	if err := r.makeProducts(); err != nil {
		return nil, err
	}
	r.noteSplitSeats()
	r.plan.Groups = r.groups.sorted()
	slices.SortStableFunc(r.plan.Notes, func(a, b Note) int { return cmp.Or(order[a.File]-order[b.File], a.Line-b.Line) })
	return &r.plan, nil
}

// readFile reads a file, and returns its kind.
func (r *reader) readFile(f File) (string, error) {
	lines, err := splitLines(f)
	if err != nil {
		return "", err
	}
	switch dialect := statusDialect(lines); dialect {
	case "":
		return r.readStatements(f.Name, joinStatements(lines))
	case r.Dialect:
		return r.readStatus(lines)
	default:
		return "", errOtherDialect(dialect)
	}
}

func errOtherDialect(d Dialect) error {
	return fmt.Errorf("is a file of %s: use 'import %s'", map[Dialect]string{FlexNet: "FlexNet", RLM: "RLM"}[d], d)
}

func (r *reader) note(at Place, kind NoteKind, format string, args ...any) {
	if n := (Note{at, kind, fmt.Sprintf(format, args...)}); !r.noted[n] {
		r.noted[n] = true
		r.plan.Notes = append(r.plan.Notes, n)
	}
}

// makeProducts gives each feature its id and its licenses.
func (r *reader) makeProducts() error {
	ids := map[string]string{}
	for name, id := range r.ProductIDs {
		if f := r.features[lower(name)]; f == nil {
			return fmt.Errorf("the files have no feature %q to become the product %s", name, id)
		}
		ids[lower(name)] = id
	}
	id := func(name string) string { return cmp.Or(ids[lower(name)], identifier(name, "product")) }
	taken := map[string]string{}
	for _, f := range r.sortedFeatures() {
		p := Product{ID: id(f.name), Name: f.name, Licenses: []License{}}
		if len(r.grants) > 0 {
			p.Licenses = r.licensesOf(f, id)
		}
		if f.component != nil {
			p.Component = f.component.name
			p.ID = cmp.Or(ids[lower(f.name)], identifier(f.pack+"."+id(p.Component), "product"))
			p.Name = brief(f.pack) + "/" + brief(p.Component)
		} else if p.ID != f.name && p.ID != lower(f.name) && f.at.Line > 0 {
			r.note(f.at, Differs, "applications must ask for %s in place of %s", p.ID, f.name)
		}
		if other, ok := taken[p.ID]; ok {
			return fmt.Errorf("the features %q and %q would both become the product %s: give one of them another id", other, f.name, p.ID)
		}
		taken[p.ID] = f.name
		p.Rules = r.rulesOf(f, &p)
		r.plan.Products = append(r.plan.Products, p)
	}
	slices.SortFunc(r.plan.Products, func(a, b Product) int { return strings.Compare(a.ID, b.ID) })
	return nil
}

// lower folds case as seat rules do.
func lower(name string) string { return core.LowerName(name) }

// identifier turns a name into an id of a product or a group, with room for a suffix.
func identifier(name, ifEmpty string) string {
	id := strings.Map(func(c rune) rune {
		if c >= 'a' && c <= 'z' || c >= '0' && c <= '9' || c == '.' || c == '_' {
			return c
		}
		return '-'
	}, lower(name))
	id = strings.TrimLeft(id, "._-")
	return cmp.Or(id[:min(len(id), core.MaxIDLength-10)], ifEmpty)
}
