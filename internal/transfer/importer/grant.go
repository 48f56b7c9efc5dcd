package importer

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// grantFields has the least number of words of the lines that grant seats.
var grantFields = map[string]int{"FEATURE": 6, "INCREMENT": 6, "LICENSE": 6, "UPGRADE": 7, "PACKAGE": 4}

// serverKeywords begin the lines of a license file that are about the server.
var serverKeywords = []string{"SERVER", "HOST", "VENDOR", "DAEMON", "ISV", "USE_SERVER", "CUSTOMER", "FEATURESET"}

// origin says where a grant was read. Of a feature only the grants of the highest origin count.
type origin int

const (
	fromUsage   origin = iota + 1 // lmstat -a
	fromListing                   // lmstat -i, rlmstat
	fromLicense
)

// grant is a number of seats of a feature, as one line gives them.
type grant struct {
	Place
	origin        origin
	name, daemon  string
	pack          *grant // the line of the package that it is a component of
	version, from string // from: the lowest version that an upgrade takes
	start, end    string
	seats         int64             // 0: uncounted
	exclusive     bool              // a FEATURE line of FlexNet, which adds to no other
	attributes    map[string]string // by their name in upper case
	padded        bool              // the vendor's text has spaces at an end
	// identity is the same for two copies of a line; "": it has none.
	identity string
	// server, inUse and counts are of a line of a status report.
	server, inUse string
	counts        bool // it is no copy, nor of another daemon

	pool     *feature
	times    int64 // its seats for each of its package's
	weights  []weight
	replaces bool
	// linger and borrow are the options that change its terms.
	linger, borrow *option

	terms
}

// bundle is a PACKAGE line.
type bundle struct {
	Place
	name, daemon, version string
	issued                string
	components            []component
	suite, reserved, used bool
	supersedes            bool
}

type component struct {
	name, version string
	times         int64
}

// readLicenseLine reads the words after the keyword of a line of a license file.
func (r *reader) readLicenseLine(s *statement, words []string) error {
	if grantFields[s.keyword] == 0 {
		if s.isProse() {
			return errUnknownKind
		}
		r.note(s.Place, NoCounterpart, "servers, their ports and host ids: the cluster serves all licenses")
		return nil
	}
	if len(words)+1 < grantFields[s.keyword] {
		return fmt.Errorf("%s is cut off: it has %d of at least %d words", s.keyword, len(words)+1, grantFields[s.keyword])
	}
	if s.quotes%2 == 1 && !s.isProse() {
		r.note(s.Place, Differs, "a quote is not closed: what follows it is taken for its text")
	}
	if s.keyword == "PACKAGE" {
		return r.readPackage(s, words)
	}
	g, err := r.parseGrant(s, words)
	switch {
	case err != nil:
		return err
	case s.keyword == "UPGRADE":
		r.upgrades = append(r.upgrades, g)
	default:
		r.grants = append(r.grants, g)
	}
	return nil
}

func (r *reader) parseGrant(s *statement, words []string) (g *grant, err error) {
	g = &grant{Place: s.Place, origin: fromLicense, name: words[0], daemon: words[1], exclusive: s.keyword == "FEATURE" && r.Dialect == FlexNet}
	if r.Dialect == RLM {
		g.name, g.daemon = g.daemon, g.name
	}
	if words = words[2:]; s.keyword == "UPGRADE" {
		g.from, words = words[0], words[1:]
	}
	if g.version = words[0]; !versionShape.MatchString(g.version) || g.from != "" && !versionShape.MatchString(g.from) {
		return nil, fmt.Errorf("%q is no version such as 2.5", brief(strings.TrimSpace(g.from+" "+g.version)))
	}
	if g.end, err = parseDay(words[1]); err != nil {
		return nil, err
	}
	if g.seats, err = parseSeats(words[2]); err != nil {
		return nil, err
	}
	if g.attributes, err = parseAttributes(words[3:]); err != nil {
		return nil, err
	}
	if m := oldText.FindStringSubmatch(s.text()); m != nil && g.attributes["KEY"] == m[1] && strings.TrimSpace(m[2]) != "" {
		g.attributes["VENDOR_STRING"] = strings.TrimSpace(m[2])
	}
	g.padded = paddedText.MatchString(s.text())
	_, supersedes := g.attributes["SUPERSEDE"]
	_, replaces := g.attributes["REPLACE"]
	g.replaces = g.exclusive || supersedes || replaces || g.attributes["SUPERSEDE_SIGN"] != ""
	var signed []string
	for _, word := range words[3:] {
		if name, _, _ := strings.Cut(squeezed(word), "="); !slices.Contains(unsigned, name) {
			signed = append(signed, squeezed(word))
		}
	}
	slices.Sort(signed)
	g.identity = strings.ToUpper(strings.Join(append(signed, s.keyword, g.name, g.daemon, g.from, g.version, g.end, words[2]), "\n"))
	return g, errors.Join(checkName(g.name), g.readTerms())
}

// unsigned are the attributes that a customer may edit: they make no new line of a copy.
var unsigned = strings.Fields("ASSET_INFO DIST_INFO USER_INFO VENDOR_INFO SORT CK _CK _ID _LINE_ITEM _PASSWORD")

// squeezed returns a text as attributes are compared: wrapping a line puts spaces into a signature.
func squeezed(text string) string { return strings.ToUpper(strings.ReplaceAll(text, " ", "")) }

// licenseKey matches the signature of old lines, which has no name.
var licenseKey = regexp.MustCompile(`^(?:\d|[0-9A-Za-z+*=]*\d|[A-Fa-f]{12,}$)`)

var paddedText = regexp.MustCompile(`(?i) (VENDOR_STRING|options)="( |[^"]* ")`)

// oldText matches the signature of an old line and the vendor's text after it.
var oldText = regexp.MustCompile(`^[^"=]* ([^\s"=]+) +"([^"]*)"`)

func parseAttributes(words []string) (map[string]string, error) {
	attributes := map[string]string{}
	for i, word := range words {
		name, value, named := strings.Cut(word, "=")
		name = strings.ToUpper(name)
		switch {
		case !named && grantFields[word] > 0 && grantShape.MatchString(strings.Join(words[i:min(len(words), i+7)], " ")):
			return nil, fmt.Errorf("another %s begins within the line: put it on a line of its own", word)
		case name == "SUPERSEDE_SIGN": // {"feature:signature" …}
			list, _, _ := strings.Cut(strings.Join(append([]string{value}, words[i+1:]...), ","), "}")
			attributes[name] = strings.ReplaceAll(list, "{", "")
		case !named && i == 0 && licenseKey.MatchString(word):
			attributes["KEY"] = word
		case named || attributeUses[name] != "":
			attributes[name] = value
		default:
			// What has no name is the vendor's text or the host id of an old line, or a piece of a signature.
			if _, ok := attributes["HOSTID"]; !ok && i > 0 && i == len(words)-1 && len(attributes) == 1 && attributes["KEY"] != "" && licenseKey.MatchString(word) {
				attributes["HOSTID"] = word
			}
		}
	}
	return attributes, nil
}

func (r *reader) readPackage(s *statement, words []string) error {
	attributes, err := parseAttributes(words[2:])
	if err != nil {
		return err
	}
	b := &bundle{Place: s.Place, name: words[0], daemon: words[1], suite: strings.HasPrefix(strings.ToUpper(attributes["OPTIONS"]), "SUITE")}
	b.reserved = strings.EqualFold(attributes["OPTIONS"], "SUITE_RESERVED")
	_, b.supersedes = attributes["SUPERSEDE"]
	if day, err := parseDay(attributes["ISSUED"]); err == nil && day != Forever {
		b.issued = day
	}
	if versionShape.MatchString(words[2]) {
		b.version = words[2]
	}
	for text := range strings.FieldsSeq(attributes["COMPONENTS"]) {
		if text == `\` {
			continue
		}
		parts := append(strings.Split(text, ":"), "", "")
		c := component{name: parts[0], version: parts[1], times: 1}
		if parts[2] != "" {
			c.times, err = parseNumber(parts[2])
		}
		if err != nil || c.times == 0 || checkName(c.name) != nil || c.version != "" && !versionShape.MatchString(c.version) {
			return fmt.Errorf("the component %q is not feature[:version[:count]]", brief(text))
		}
		b.components = append(b.components, c)
	}
	if len(b.components) == 0 {
		return errors.New("PACKAGE has no COMPONENTS")
	}
	r.packages = append(r.packages, b)
	return nil
}

// checkName refuses what is too long for the API, and what a template has left to be filled in.
func checkName(name string) error {
	if name == "" || len(name) > core.MaxUserLength || strings.ContainsAny(name, "<>") {
		return fmt.Errorf("%q is no name", brief(name))
	}
	return nil
}

func parseNumber(text string) (int64, error) {
	n, err := strconv.ParseUint(text, 10, 32)
	if err != nil {
		return 0, fmt.Errorf("%q is no number", brief(text))
	}
	return int64(n), nil
}

// parseSeats returns 0 for an uncounted license. One of RLM's that is "single" has one seat.
func parseSeats(text string) (int64, error) {
	switch strings.ToLower(text) {
	case "uncounted", "unlimited", "meter", "token", "token_locked", "token_unlocked", "token_bound":
		return 0, nil
	case "single":
		return 1, nil
	}
	return parseNumber(text)
}

var (
	versionShape = regexp.MustCompile(`^\d{1,9}(?:\.\d{0,9}){0,3}$`)
	dayShape     = regexp.MustCompile(`^(\d{1,2})-([A-Za-z]{3,9})-(\d{1,4})$`)
)

// parseDay returns a date as 2027-12-31.
func parseDay(text string) (string, error) {
	if strings.HasPrefix(strings.ToLower(text), "permanent") || strings.HasPrefix(text, "0000-") || text == "0" {
		return Forever, nil
	}
	layouts := []string{"2006-1-2"}
	if m := dayShape.FindStringSubmatch(text); m != nil {
		layouts = []string{"2-Jan-2006", "2-January-2006"}
		switch year, _ := strconv.Atoi(m[3]); {
		case year == 0, year == 1900:
			return Forever, nil
		case year >= 80 && year < 100:
			layouts = []string{"2-Jan-06"}
		}
	}
	for _, layout := range layouts {
		if day, err := time.Parse(layout, text); err == nil {
			return day.Format(time.DateOnly), nil
		}
	}
	return "", fmt.Errorf("%q is no date such as 31-dec-2027, or permanent", brief(text))
}

// addDays moves a day that parseDay has returned.
func addDays(day string, days int) string {
	t, _ := time.Parse(time.DateOnly, day)
	return t.AddDate(0, 0, days).Format(time.DateOnly)
}

// decimal returns a version as both license managers compare it: 1.10 is less than 1.2.
func decimal(version string) float64 {
	parts := strings.Split(version, ".")
	n, _ := strconv.ParseFloat(strings.Join(parts[:min(2, len(parts))], "."), 64) // none is 0
	return n
}

// versionRange returns the range of the versions up to a line's.
func versionRange(version string) string {
	if version == "" {
		return ""
	}
	parts := strings.Split(version, ".")
	return "decimal <=" + strings.TrimRight(strings.Join(parts[:min(2, len(parts))], "."), ".")
}

// selectDaemons drops the lines of other vendors than those that were asked for.
func (r *reader) selectDaemons() error {
	var all []string
	for _, g := range r.grants {
		if g.daemon != "" {
			all = append(all, lower(g.daemon))
		}
	}
	all = slices.Compact(slices.Sorted(slices.Values(all)))
	if len(r.Daemons) == 0 {
		r.plan.Daemons = append(r.plan.Daemons, all...)
		return nil
	}
	for _, daemon := range r.Daemons {
		if !slices.Contains(all, lower(daemon)) {
			return fmt.Errorf("no feature is of the daemon %q; the files have: %s", daemon, strings.Join(all, ", "))
		}
		r.plan.Daemons = append(r.plan.Daemons, lower(daemon))
	}
	foreign := func(daemon string) bool { return !slices.Contains(r.plan.Daemons, lower(daemon)) }
	drop := func(g *grant) bool {
		if foreign(g.daemon) {
			r.note(g.Place, LeftOut, "is of another daemon")
		}
		return foreign(g.daemon)
	}
	r.grants, r.upgrades = slices.DeleteFunc(r.grants, drop), slices.DeleteFunc(r.upgrades, drop)
	r.packages = slices.DeleteFunc(r.packages, func(b *bundle) bool { return foreign(b.daemon) })
	return nil
}
