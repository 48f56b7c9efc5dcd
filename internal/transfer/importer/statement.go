package importer

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// statement is a line with those that continue it.
type statement struct {
	Place
	first   string // the first word as it is written
	keyword string // and in upper case
	parts   []string
	quotes  int
	fields  int
	// wrapped are the lines that were taken for its rest without a backslash before them.
	wrapped []Place
}

func (s *statement) text() string { return strings.Join(s.parts, " ") }

const grantHead = `(?:(?:INCREMENT|FEATURE|UPGRADE|LICENSE) +[^\s="]+ +[^\s="]+ +[\d.]+(?: |$)|PACKAGE +[^\s="]+ +[^\s="]+ +(?:\d|COMPONENTS))`

var (
	// grantShape matches a line that grants seats, whatever its first word is.
	grantShape = regexp.MustCompile(`(?i)^[^\s=]+ +[^\s=]+ +[^\s=]+ +[\d.]+ +(?:[\d.]+ +)?(?:permanent|\d+-\w+-\d+)`)
	// grantStart matches the beginning of one whose rest may be on the next line.
	grantStart = regexp.MustCompile(`^` + grantHead)
	innerGrant = regexp.MustCompile(` ` + grantHead)
	// ruleShape matches a line that ends by naming somebody.
	ruleShape = regexp.MustCompile(`(?i) (?:user|host|group|host_group|project|internet|display) +\S+$`)
	// namesSomebody matches one that may go on after that.
	namesSomebody = regexp.MustCompile(`(?i) (?:user|host|group|host_group|project|internet|display) +\S`)
	capitals      = regexp.MustCompile(`^[A-Z][A-Z_]{2,}$`)
	// attributeShape matches what a mail program has wrapped from the end of a line that grants seats.
	attributeShape = regexp.MustCompile(`^(?:[0-9A-F]{4,}(?: |"|$)|\w+=|\S+ \w+=|\\$|(?i:BORROW|SUPERSEDE|USER_BASED|HOST_BASED|TS_OK|FLOAT_OK|replace|named_user)(?: +\w+=| +[A-Z_]+\b| *\\?$))`)
	comment        = regexp.MustCompile(`^(?:#|//|;|(?i:rem) )`)
	rulerOrFence   = regexp.MustCompile("^[-=*_~`]{3,}$")
)

// wrapColumn is the length from which a line may have been wrapped.
const wrapColumn = 60

// joinStatements joins continued lines, and drops comments.
func joinStatements(lines []line) (statements []*statement) {
	var open *statement
	var before line
	for _, l := range unflatten(lines) {
		marked := strings.HasSuffix(before.text, `\`)
		if comment.MatchString(l.text) || rulerOrFence.MatchString(l.text) {
			if !marked {
				open = nil
			}
			continue
		}
		text := strings.TrimSuffix(l.text, `\`)
		words := splitWords(text)
		switch {
		case l.text == "":
			continue
		case open != nil && marked && !open.endsBefore(l):
		case open != nil && !marked && open.wrapsTo(l, before):
			open.wrapped = append(open.wrapped, l.Place)
		case len(words) == 0:
			continue
		default:
			open = &statement{Place: l.Place, first: words[0], keyword: strings.ToUpper(words[0])}
			statements = append(statements, open)
		}
		if open.isGroup() && open.quotes%2 == 0 {
			text, _, _ = strings.Cut(text, " #") // or the comment would hide the members on the next lines
		}
		open.parts, open.quotes, open.fields = append(open.parts, strings.TrimSpace(text)), open.quotes+strings.Count(text, `"`), open.fields+len(words)
		before = l
	}
	return statements
}

// unflatten splits lines that hold several grants, as a copy from a web page does.
func unflatten(lines []line) (split []line) {
	for _, l := range lines {
		code, _, _ := strings.Cut(l.text, " #")
		whole, from := l.text, 0
		for _, at := range innerGrant.FindAllStringIndex(code, -1) {
			if !comment.MatchString(whole) {
				split, from = append(split, line{l.Place, strings.TrimSpace(whole[from:at[0]]), l.indented}), at[0]+1
			}
		}
		l.text = whole[from:]
		split = append(split, l)
	}
	return split
}

func (s *statement) isGroup() bool { return groupKinds[s.keyword] != "" }

// endsBefore reports whether the backslash before l is one too many.
func (s *statement) endsBefore(l line) bool {
	first, rest, _ := strings.Cut(l.text, " ")
	return grantShape.MatchString(l.text) || grantStart.MatchString(l.text) || s.quotes%2 == 0 && rest != "" && isKeyword(first) ||
		s.quotes%2 == 0 && ruleForms[strings.ToUpper(first)].who && namesSomebody.MatchString(l.text)
}

// wrapsTo reports whether l continues s although no backslash says so: RLM needs none, and mail
// programs wrap long lines.
func (s *statement) wrapsTo(l, before line) bool {
	first, _, _ := strings.Cut(l.text, " ")
	keyword := isKeyword(strings.ToUpper(first))
	switch {
	case s.endsBefore(l):
		return false
	case grantFields[s.keyword] > 0:
		if s.first != s.keyword && s.first != strings.ToLower(s.first) && !grantShape.MatchString(s.text()+" "+l.text) {
			return false // a sentence that begins with "License" or "Feature"
		}
		return s.quotes%2 == 1 || !keyword && (s.fields < grantFields[s.keyword] || attributeShape.MatchString(l.text))
	case l.Line != before.Line+1 || !l.indented && len(before.text)+len(first) < wrapColumn:
		return false
	case s.isGroup():
		return !keyword && !ruleShape.MatchString(l.text) && (l.indented || !capitals.MatchString(first))
	}
	// The end of a rule, which may begin with the word GROUP or HOST.
	return ruleForms[s.keyword].who && !ruleShape.MatchString(s.text()) && ruleShape.MatchString(s.text()+" "+l.text) && strings.Count(l.text, " ") < 2
}

func isKeyword(word string) bool {
	_, rule := ruleForms[word]
	return rule || grantFields[word] > 0 || groupKinds[word] != "" || otherOptions[word] != "" || slices.Contains(serverKeywords, word)
}

var errUnknownKind = errors.New("is neither a license file, an options file nor the output of lmstat or rlmstat")

// readStatements reads a license file or an options file. They have no keyword in common, so a mail
// that has both is read as well.
func (r *reader) readStatements(file string, statements []*statement) (kind string, err error) {
	if r.Dialect == RLM && isServerOptions(file, statements) {
		for _, s := range statements {
			r.note(s.Place, NoCounterpart, "says who may administer RLM, not who gets seats: users have roles for that")
		}
		return "options of RLM itself", nil
	}
	var licenses, options bool
	for _, s := range statements {
		words := splitWords(s.text())
		if other := dialectOf(s, words); other != "" && other != r.Dialect {
			return "", errOtherDialect(other)
		}
		var mistake error
		isLicense := grantFields[s.keyword] > 0 || slices.Contains(serverKeywords, s.keyword)
		switch {
		case len(words) == 0:
			continue
		case isLicense:
			mistake = r.readLicenseLine(s, words[1:])
		case isKeyword(s.keyword):
			mistake = r.readOption(s, words[1:])
		default:
			mistake = fmt.Errorf("%q is no keyword", brief(s.first))
		}
		switch {
		case mistake != nil && s.isProse():
			r.note(s.Place, LeftOut, "text without a keyword")
			continue
		case mistake != nil:
			r.note(s.Place, NotUnderstood, "%v", mistake)
		}
		licenses, options = licenses || isLicense, options || !isLicense && isKeyword(s.keyword)
	}
	if options {
		r.optionFiles = append(r.optionFiles, file)
	}
	r.plan.HasOptions = r.plan.HasOptions || options || len(statements) == 0
	switch {
	case licenses && options:
		return "license and options file", nil
	case licenses:
		return "license file", nil
	case options:
		return "options file", nil
	case len(statements) == 0:
		return "empty, or only comments", nil
	}
	return "", errUnknownKind
}

// privileges are what rlm.opt has in place of products.
var privileges = strings.Fields("edit_meter edit_options edit_rlm_options edit_xfer extend_roam logfiles manage_service remove reread shutdown status")

// isServerOptions recognizes rlm.opt by its name, or else by its rules, which name privileges only.
func isServerOptions(file string, statements []*statement) (found bool) {
	if strings.EqualFold(file[strings.LastIndexAny(file, `/\`)+1:], "rlm.opt") {
		return true
	}
	for _, s := range statements {
		form, rule := ruleForms[s.keyword]
		switch words := splitWords(s.text()); {
		case (s.keyword == "INCLUDE" || s.keyword == "EXCLUDE") && len(words) > 1 && slices.Contains(privileges, lower(words[1])):
			found = true
		case grantFields[s.keyword] > 0, rule && !(form.all && form.who):
			return false
		}
	}
	return found
}

// isProse tells the text of a mail from a statement with a mistake.
func (s *statement) isProse() bool {
	text, _, _ := strings.Cut(s.text(), " #")
	text = strings.TrimSpace(text)
	return !capitals.MatchString(s.first) && !grantShape.MatchString(text) && !ruleShape.MatchString(text) &&
		(!ruleForms[s.keyword].who || !namesSomebody.MatchString(text)) &&
		!(isKeyword(s.keyword) && s.first == strings.ToLower(s.first))
}

// dialectOf returns the only dialect that a statement can be of, if there is one. The two have the
// feature and its vendor in opposite order, so a file of the wrong one would be misread.
func dialectOf(s *statement, words []string) Dialect {
	if !grantShape.MatchString(s.text()) {
		return ""
	}
	has := func(prefix string) bool {
		return slices.ContainsFunc(words, func(w string) bool { return strings.HasPrefix(strings.ToUpper(w), prefix) })
	}
	switch {
	case s.keyword == "LICENSE", has("SIG="), has("_CK="):
		return RLM
	case s.keyword == "INCREMENT", has("SIGN="), has("SIGN2="), has("VENDOR_STRING="), has("DUP_GROUP="):
		return FlexNet
	}
	return ""
}
