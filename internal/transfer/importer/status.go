package importer

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// The lines of lmstat -a, lmstat -i and rlmstat -a.
var (
	lmstatMark  = regexp.MustCompile(`(?i)^(?:Flexible License Manager status|License server status:|Users of \S+: +\(|Feature +Version +# ?licenses)`)
	rlmstatMark = regexp.MustCompile(`(?i)^(?:rlm status on \S+ \(|\S+ license pool status on|rlmutil v\d)`)

	serverLine   = regexp.MustCompile(`(?i)^License server status: *(\S+)`)
	daemonLine   = regexp.MustCompile(`^(\S+): UP v`)
	usersLine    = regexp.MustCompile(`(?i)^Users of (\S+):(?: +(.*))?$`)
	issuedPart   = regexp.MustCompile(`(?i)^\(Total of +(\d+) +licenses? +issued(?:; +Total of +(\d+))?`)
	poolLine     = regexp.MustCompile(`(?i)^"(\S+)" v([\d.]+), vendor: ([^\s,]+)(?:, expiry: (\S+))?`)
	reservedLine = regexp.MustCompile(`(?i)^(\d+) RESERVATIONs? for (\w+) (\S+)`)
	listingHead  = regexp.MustCompile(`(?i)^Feature +Version +# ?licenses +(Vendor|Expires)`)
	listingLine  = regexp.MustCompile(`^(\S+) +(\d[\d.]*) +(\S+) +(\S+) +(\S+)$`)

	isvLine   = regexp.MustCompile(`(?i)^(\S+) license (pool|usage) status on (\S+)`)
	rlmPool   = regexp.MustCompile(`(?i)^(\S+) v(\d[\d.]*)(?:, pool: \d+)?$`)
	rlmCount  = regexp.MustCompile(`(?i)^(?:count: *(\w+)|(uncounted|single))\b`)
	rlmExpiry = regexp.MustCompile(`(?i)\bexp: *([^\s,]+)`)
	rlmDetail = regexp.MustCompile(`(?i)\b(soft_limit|hold|share|max_roam|named_user|hostid): *([^\s,]+)`)
	rlmKept   = regexp.MustCompile(`(?i)# res(?:ervations)?: *[1-9]`)

	errNoFeatures = errors.New("is a status report without features: run 'lmstat -a', 'lmstat -i' or 'rlmstat -a' while the server is up")
)

// statusDialect returns whose status report the lines are, or "".
func statusDialect(lines []line) Dialect {
	for _, l := range lines {
		switch {
		case lmstatMark.MatchString(l.text):
			return FlexNet
		case rlmstatMark.MatchString(l.text):
			return RLM
		}
	}
	return ""
}

// readStatus reads a status report. Who has seats at the moment is not imported.
func (r *reader) readStatus(lines []line) (kind string, err error) {
	grants, notes := len(r.grants), len(r.plan.Notes)
	if kind = "output of rlmstat"; r.Dialect == RLM {
		r.readRlmstat(lines)
	} else {
		kind = "output of lmstat"
		r.readUsage(lines)
		r.readListing(lines)
	}
	if len(r.grants) == grants && len(r.plan.Notes) == notes {
		return "", errNoFeatures
	}
	for _, l := range lines {
		if grantStart.MatchString(l.text) {
			r.note(l.Place, NotUnderstood, "a line of a license file within a status report: put it into a file of its own")
		}
	}
	return kind, nil
}

// noteHeadless notes a part of a report that can't be imported without the heading that belongs above it.
func (r *reader) noteHeadless(at Place, what, heading string) {
	r.note(at, NotUnderstood, "%s is not below a heading %q: import the whole report", what, heading)
}

func isDay(text string) bool {
	_, err := parseDay(text)
	return err == nil
}

// readUsage reads what lmstat -a prints.
func (r *reader) readUsage(lines []line) {
	var server, daemon, feature string
	var g *grant
	for i, l := range lines {
		if m := serverLine.FindStringSubmatch(l.text); m != nil {
			server, daemon = m[1], ""
		} else if m := daemonLine.FindStringSubmatch(l.text); m != nil {
			daemon = m[1]
		} else if m := usersLine.FindStringSubmatch(l.text); m != nil {
			rest := m[2]
			feature = m[1]
			if !strings.Contains(rest, ")") && i+1 < len(lines) { // wrapped
				rest = strings.TrimSpace(rest + " " + lines[i+1].text)
			}
			if g = r.usageGrant(l.Place, m[1], rest); g != nil {
				g.daemon, g.server, g.identity = daemon, server, "usage "+lower(g.name)
			}
		} else if m := poolLine.FindStringSubmatch(l.text); m != nil && feature == "" {
			r.noteHeadless(l.Place, "the pool of "+brief(m[1]), "Users of …")
		} else if m != nil && g != nil {
			r.addPool(l.Place, g, m[2], m[3], m[4])
		} else if m := reservedLine.FindStringSubmatch(l.text); m != nil && feature == "" {
			r.noteHeadless(l.Place, "the reservation", "Users of …")
		} else if m != nil && g != nil {
			o := &option{Place: l.Place, form: ruleForms["RESERVE"], keyword: "RESERVE", shownBy: g}
			if err := o.parse([]string{m[1], g.name, m[2], m[3]}, FlexNet); err != nil {
				r.note(l.Place, NotUnderstood, "%v", err)
				continue
			}
			r.reserved = append(r.reserved, o)
		}
	}
}

// usageGrant reads what follows "Users of name:". It returns nil if that gives no seats.
func (r *reader) usageGrant(at Place, name, rest string) *grant {
	g := &grant{Place: at, origin: fromUsage, name: name, end: Forever}
	err := checkName(name)
	switch m := issuedPart.FindStringSubmatch(rest); {
	case err != nil:
	case m != nil:
		g.inUse = m[2]
		if g.seats, err = parseNumber(m[1]); err == nil && g.seats == 0 {
			r.note(at, LeftOut, "has no seats")
			return nil
		}
	case strings.HasPrefix(lower(rest), "(uncounted"):
	case strings.HasPrefix(lower(rest), "(error"), strings.HasPrefix(lower(rest), "cannot get"):
		r.note(at, LeftOut, "the server reports an error for this feature")
		return nil
	default:
		err = errors.New("want \"Total of … licenses issued\"")
	}
	if err != nil {
		r.note(at, NotUnderstood, "%v", err)
		return nil
	}
	r.grants = append(r.grants, g)
	return g
}

// addPool takes what lmstat says of a pool that is in use for all seats of its feature: the highest
// version, and the latest end.
func (r *reader) addPool(at Place, g *grant, version, daemon, expiry string) {
	end, err := parseDay(cmp.Or(expiry, "permanent"))
	if err != nil || !versionShape.MatchString(version) {
		r.note(at, NotUnderstood, "want a pool's version and expiry")
		return
	}
	if end != Forever || g.version != "" && (end != g.end || decimal(version) != decimal(g.version)) {
		r.note(g.Place, Differs, "lmstat -a shows only the pools in use, and not their sizes, so all seats of %s get the latest end and the highest version of those: add the license file or lmstat -i", g.name)
	}
	if g.version == "" || end > g.end {
		g.end = end
	}
	if g.daemon = daemon; g.version == "" || decimal(version) > decimal(g.version) {
		g.version = version
	}
}

// readListing reads the table of lmstat -i, whose last two columns come in either order.
func (r *reader) readListing(lines []line) {
	order, copies := "", copyCounter{}
	for _, l := range lines {
		if m := listingHead.FindStringSubmatch(l.text); m != nil {
			order = lower(m[1])
			continue
		}
		if lmstatMark.MatchString(l.text) {
			order = ""
		}
		m := listingLine.FindStringSubmatch(strings.Replace(l.text, "(no expiration date)", "", 1))
		if order == "" && m != nil && (isDay(m[4]) || isDay(m[5])) {
			r.noteHeadless(l.Place, "the row of "+brief(m[1]), "Feature Version #licenses …")
		}
		if order == "" || strings.Trim(l.text, "_- ") == "" {
			continue
		}
		if m == nil {
			r.note(l.Place, NotUnderstood, "want a feature, its version, count, expiry and vendor")
			continue
		}
		if order == "vendor" {
			m[4], m[5] = m[5], m[4]
		}
		r.addListed(&grant{Place: l.Place, name: m[1], version: m[2], daemon: m[5]}, m[3], m[4], copies.identity("", m[1:]...))
	}
}

// copyCounter tells equal rows of one report apart, which add up, but not those of two reports.
type copyCounter map[string]int

func (c copyCounter) identity(server string, fields ...string) string {
	key := strings.Join(fields, " ")
	c[server+" "+key]++
	return "listed " + key + " " + strconv.Itoa(c[server+" "+key])
}

// repeats reports whether g has the seats of a line with the same identity once more. In doubt it has, so that no seat
// is counted twice.
func (g *grant) repeats(other *grant) bool {
	if g.server == "" || other.server == "" {
		return true
	}
	for a := range strings.SplitSeq(g.server, ",") {
		for b := range strings.SplitSeq(other.server, ",") {
			portA, hostA := splitServer(a)
			portB, hostB := splitServer(b)
			if (portA == portB || portA == "" || portB == "") && (hostA == hostB || (isAddress(hostA) != isAddress(hostB) || hostA == "localhost" || hostB == "localhost") && g.seats == other.seats) {
				return true
			}
		}
	}
	return false
}

// splitServer returns the parts of [port@]host, the host without its domain.
func splitServer(server string) (port, host string) {
	port, host, ok := strings.Cut(lower(server), "@")
	if !ok {
		port, host = "", port
	}
	if !isAddress(host) {
		host, _, _ = strings.Cut(host, ".")
	}
	return port, host
}

func isAddress(host string) bool { return ipAddress.MatchString(host) }

func (r *reader) addListed(g *grant, count, expiry, identity string) {
	var errSeats, errEnd, errVersion error
	g.origin, g.identity = fromListing, identity
	g.seats, errSeats = parseSeats(count)
	g.end, errEnd = parseDay(expiry)
	if !versionShape.MatchString(g.version) {
		errVersion = errors.New("has no version such as 2.5")
	}
	if err := cmp.Or(checkName(g.name), errVersion, errSeats, errEnd, g.readTerms()); err != nil {
		r.note(g.Place, NotUnderstood, "%v", err)
		return
	}
	r.grants = append(r.grants, g)
}

// readRlmstat reads the pools that rlmstat -a prints: a line with product and version, and some with details.
func (r *reader) readRlmstat(lines []line) {
	var isv, server string
	copies := copyCounter{}
	for i, l := range lines {
		if m := isvLine.FindStringSubmatch(l.text); m != nil {
			if isv, server = m[1], m[3]; lower(m[2]) != "pool" {
				isv = ""
			}
		}
		m := rlmPool.FindStringSubmatch(l.text)
		if m == nil || lower(m[1]) == "rlmutil" {
			continue
		}
		const mostDetails = 8
		var details string
		for _, next := range lines[i+1 : min(i+1+mostDetails, len(lines))] {
			if rlmPool.MatchString(next.text) || isvLine.MatchString(next.text) {
				break
			}
			details = strings.TrimSpace(details + " " + next.text)
		}
		count, expiry := rlmCount.FindStringSubmatch(details), rlmExpiry.FindStringSubmatch(details)
		if isv == "" {
			r.noteHeadless(l.Place, "the pool of "+brief(m[1]), "… license pool status on …")
			continue
		}
		if strings.HasPrefix(lower(details), "token") {
			r.note(l.Place, NoCounterpart, "rlmstat does not show what a token stands for: add the license file")
			continue
		}
		if count == nil {
			r.note(l.Place, NotUnderstood, "no count follows %s", brief(m[1]))
			continue
		}
		if expiry == nil {
			expiry = []string{"", "permanent"}
		}
		g := &grant{Place: l.Place, name: m[1], version: m[2], daemon: isv, server: server, attributes: map[string]string{}}
		for _, detail := range rlmDetail.FindAllStringSubmatch(details, -1) {
			g.attributes[strings.ToUpper(detail[1])] = detail[2]
		}
		if rlmKept.MatchString(details) {
			r.unnamed = append(r.unnamed, l.Place)
		}
		r.addListed(g, count[1]+count[2], expiry[1], copies.identity(server, m[1], m[2], count[0], expiry[1]))
	}
}

// noteStatusGaps says what the reports that are imported can't tell.
func (r *reader) noteStatusGaps() {
	told, alike := map[string]bool{}, map[string][]*grant{}
	for _, g := range r.grants { // also those that lmstat -i outranks, which doesn't show what is shared either
		if f := r.features[lower(g.name)]; g.counts && g.inUse != "" && f != nil && len(f.grants) > 0 && f.grants[0].origin != fromLicense {
			figures := fmt.Sprintf("%s %s %s %d", g.File, g.server, g.inUse, g.seats)
			alike[figures] = append(alike[figures], g)
		}
	}
	for _, f := range r.sortedFeatures() {
		for _, g := range f.grants {
			if g.origin == fromLicense || told[g.File] {
				continue
			}
			told[g.File] = true
			if g.origin == fromUsage {
				r.note(Place{g.File, 1}, Differs, "lmstat -a shows versions and ends only of pools in use, so other seats get theirs, or none: add the license file or lmstat -i")
			}
			r.note(Place{g.File, 1}, Differs, "a status report does not show all terms, nor which features share seats, so counts may be too high: add the license file")
		}
	}
	for _, figures := range slices.Sorted(maps.Keys(alike)) {
		if grants := alike[figures]; len(grants) > 1 {
			for _, g := range grants {
				r.note(g.Place, Differs, "%d features have the same figures, %d issued and %s in use. Each gets that many seats, which is too many if they share a package or tokens: add the license file",
					len(grants), g.seats, g.inUse)
			}
		}
	}
	if len(r.optionFiles) > 0 {
		return
	}
	if len(r.reserved) > 0 {
		r.note(r.reserved[0].Place, Differs, "lmstat shows only the reserved seats that are not in use: add the options file")
	}
	for _, at := range r.unnamed {
		r.note(at, NoCounterpart, "rlmstat does not show whom seats are reserved for: add the options file")
	}
}
