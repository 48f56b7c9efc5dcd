package license

import (
	"bytes"
	"encoding/json"
	"regexp"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Person is somebody as a tenant's records know them. All lists are sorted, and in the form of core.PlainName.
//
//msgp:vartuple Person
type Person struct {
	Names     []string // that checkouts carry, and a user's address
	Hostnames []string // of machines that are theirs alone
	// Where they were seen. Others may have been there too, so these stand for them only in records that name nobody.
	SeenHostnames []string
	SeenAddresses []string
	// Called has the display name of their user. Others may check out under it, so it counts only in free texts.
	Called []string
	// Periods has the names that others have had too, whether or not they are among Names.
	Periods []NamePeriod `since:"4"`
}

// NamePeriod is a time in which a name meant a person.
//
//msgp:vartuple NamePeriod
type NamePeriod struct {
	Name                    string
	FromMillis, UntilMillis int64
	// Further says that the period adds to those that are listed before it for the name.
	Further bool `since:"5"`
}

// AllNames returns the names that were the person's at any time.
func (p *Person) AllNames() []string {
	all := slices.Clip(p.Names)
	for _, n := range p.Periods {
		all = append(all, n.Name)
	}
	return all
}

// At returns the person with the names that were theirs at a time.
func (p *Person) At(millis int64) *Person {
	if len(p.Periods) == 0 {
		return p
	}
	then := *p
	then.Names = slices.Clone(p.Names)
	for _, n := range p.Periods {
		switch at, has := slices.BinarySearch(then.Names, n.Name); {
		case has == (n.FromMillis <= millis && millis < n.UntilMillis):
		case has && n.Further:
		case has:
			then.Names = slices.Delete(then.Names, at, at+1)
		default:
			then.Names = slices.Insert(then.Names, at, n.Name)
		}
	}
	return &then
}

// mostSeen bounds the hostnames and the addresses that a Person learns.
const mostSeen = 1000

func listed(sorted []string, text string) bool {
	if len(sorted) == 0 || text == "" {
		return false
	}
	_, found := slices.BinarySearch(sorted, core.PlainName(text))
	return found
}

// Named reports whether a name is one of the person's.
func (p *Person) Named(name string) bool { return listed(p.Names, name) }

// Owns reports whether a machine is the person's alone.
func (p *Person) Owns(hostname string) bool { return listed(p.Hostnames, hostname) }

// Is reports whether a record with these texts is about the person.
func (p *Person) Is(user, hostname, address string) bool {
	switch {
	case p.Named(user), p.Owns(hostname):
		return true
	case user != "":
		return false
	case hostname != "":
		return listed(p.SeenHostnames, hostname)
	}
	return listed(p.SeenAddresses, address)
}

// Did reports whether the person is an actor. People act under their e-mail addresses, or through a service account that is named
// after them; keys, vendors and the platform have no such name.
func (p *Person) Did(actor string) bool {
	return (strings.Contains(actor, "@") || strings.HasPrefix(actor, servicePrefix)) && p.Named(actor)
}

// In reports which personal parts of an audit record are the person's.
func (p *Person) In(a *Audit) (subject, actor bool) {
	if a.Actor == "" {
		return p.Is(a.User, a.Hostname, a.Address), false
	}
	subject = p.Is(a.User, a.Hostname, "")
	// The address lies with the actor, but the platform and an alert have none of their own.
	lent := a.Address != "" && (a.Actor == "platform" || strings.HasPrefix(a.Action, "alert."))
	return subject, p.Did(a.Actor) || lent && p.Is(a.User, a.Hostname, a.Address)
}

// See notes where the person was, according to a record.
func (p *Person) See(a *Audit) {
	add := func(to *[]string, text string) {
		text = core.PlainName(text)
		if at, found := slices.BinarySearch(*to, text); !found && text != "" && len(*to) < mostSeen {
			*to = slices.Insert(*to, at, strings.Clone(text))
		}
	}
	named := p.Named(a.User)
	if named {
		add(&p.SeenHostnames, a.Hostname)
	}
	if named && a.Actor == "" || p.Did(a.Actor) {
		add(&p.SeenAddresses, a.Address)
	}
}

var field = regexp.MustCompile(`[^"/:,;=()<>]+`)

// RedactWhole is Redact for a text that names somebody, such as a certificate's subject: only a whole field of it counts.
func (p *Person) RedactWhole(text, with string) string {
	replace := func(part string) string {
		if p.Named(part) || p.Owns(part) || listed(p.Called, part) {
			return with
		}
		return part
	}
	return field.ReplaceAllStringFunc(replace(text), replace)
}

// Redact returns a free text with another word in place of the person's names and own machines. A name does not count as a part
// of a longer word, of a name with dots, or of another address.
func (p *Person) Redact(text, with string) string {
	lower := core.LowerName(text)
	var names [][]rune
	for _, list := range [...][]string{p.Names, p.Hostnames, p.Called} {
		for _, name := range list {
			if first, _, _ := strings.Cut(name, " "); strings.Contains(lower, first) {
				names = append(names, []rune(name))
			}
		}
	}
	if len(names) == 0 {
		return text
	}
	var out strings.Builder
	original, plain := []rune(text), []rune(lower)
	addressed := addressesIn(plain)
	for at := 0; at < len(plain); {
		longest := 0
		for _, name := range names {
			if len(name) > longest && standsAt(plain, at, name) && !inOtherAddress(addressed, at, name) {
				longest = len(name)
			}
		}
		if longest > 0 {
			out.WriteString(with)
		} else {
			out.WriteRune(original[at])
		}
		at += max(longest, 1)
	}
	return out.String()
}

// standsAt reports whether a text has a name of its own at a position. The name's words may be joined by -, _ or a dot.
func standsAt(text []rune, at int, name []rune) bool {
	letter := func(i int) bool { return i >= 0 && i < len(text) && core.InWord(text[i]) }
	goesOn := func(i, step int) bool { return letter(i) || letter(i+step) && text[i] == '.' }
	end := at + len(name)
	return end <= len(text) && slices.EqualFunc(text[at:end], name, func(has, wants rune) bool {
		return has == wants || wants == ' ' && strings.ContainsRune("-_.", has)
	}) && !goesOn(at-1, -1) && !goesOn(end, 1)
}

// addressesIn marks the characters of a text that are part of an e-mail address.
func addressesIn(text []rune) []bool {
	marks := make([]bool, len(text))
	for from := 0; from < len(text); {
		to := from
		for to < len(text) && (core.InWord(text[to]) || strings.ContainsRune("-_.+@", text[to])) {
			to++
		}
		if slices.Index(text[from:to], '@') > 0 {
			for i := from; i < to; i++ {
				marks[i] = true
			}
		}
		from = to + 1
	}
	return marks
}

// inOtherAddress reports whether a name at a position is only a part of an address.
func inOtherAddress(addressed []bool, at int, name []rune) bool {
	if slices.Contains(name, '@') {
		return at > 0 && addressed[at-1]
	}
	return addressed[at] || addressed[at+len(name)-1]
}

// RedactJSON is Redact for each string of a JSON text, and RedactWhole for the names of members, which programs depend on.
func (p *Person) RedactJSON(text []byte, with string) []byte {
	var out []byte
	copied := 0
	for at := 0; at < len(text); at++ {
		if text[at] != '"' {
			continue
		}
		from := at
		for at++; at < len(text)-1 && text[at] != '"'; at++ {
			if text[at] == '\\' {
				at++
			}
		}
		quoted := text[from:min(at+1, len(text))]
		value := strings.Trim(string(quoted), `"`)
		if bytes.IndexByte(quoted, '\\') >= 0 && json.Unmarshal(quoted, &value) != nil {
			continue
		}
		redact := p.Redact
		if bytes.HasPrefix(bytes.TrimLeft(text[from+len(quoted):], " \t\r\n"), []byte(":")) {
			redact = p.RedactWhole
		}
		if redacted := redact(value, with); redacted != value {
			quoted, _ = json.Marshal(redacted) // a string always encodes
			out, copied = append(append(out, text[copied:from]...), quoted...), at+1
		}
	}
	if out == nil {
		return text
	}
	return append(out, text[min(copied, len(text)):]...)
}

// Digests returns the person with a core.NameDigest in place of each text.
func (p *Person) Digests(salt [16]byte) Person {
	of := func(texts []string) (digests []string) {
		for _, text := range texts {
			digests = append(digests, core.NameDigest(salt[:], text))
		}
		slices.Sort(digests)
		return digests
	}
	return Person{Names: of(p.Names), Hostnames: of(p.Hostnames), SeenHostnames: of(p.SeenHostnames), SeenAddresses: of(p.SeenAddresses)}
}
