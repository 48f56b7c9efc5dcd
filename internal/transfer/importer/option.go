package importer

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// optionKind is what a line of an options file does.
type optionKind int

const (
	ruleReserve optionKind = iota
	ruleMax
	ruleInclude
	ruleExclude
	rulePriority
	setLowWater
	setRoamCount
	setIdle
	// The rest are terms of the license here.
	setLinger
	setBorrowHours
	setOverdraft
)

// form is the syntax of a line: KEYWORD [number] [feature] [type name].
type form struct {
	kind             optionKind
	number, all, who bool
}

// ruleForms has the options of both dialects that have a counterpart.
var ruleForms = map[string]form{
	"RESERVE":          {kind: ruleReserve, number: true, who: true},
	"MAX":              {kind: ruleMax, number: true, who: true},
	"EXEMPT_MAX":       {kind: ruleMax, who: true},
	"EXEMPTALL_MAX":    {kind: ruleMax, all: true, who: true},
	"PRIORITY":         {kind: rulePriority, number: true, who: true},
	"INCLUDE":          {kind: ruleInclude, who: true},
	"INCLUDEALL":       {kind: ruleInclude, all: true, who: true},
	"EXCLUDE":          {kind: ruleExclude, who: true},
	"EXCLUDEALL":       {kind: ruleExclude, all: true, who: true},
	"BORROW_LOWWATER":  {kind: setLowWater, number: true},
	"ROAM_MAX_COUNT":   {kind: setRoamCount, number: true},
	"TIMEOUT":          {kind: setIdle, number: true},
	"TIMEOUTALL":       {kind: setIdle, number: true, all: true},
	"LINGER":           {kind: setLinger, number: true},
	"MAX_BORROW_HOURS": {kind: setBorrowHours, number: true},
	"ROAM_MAX_DAYS":    {kind: setBorrowHours, number: true},
	"MAX_OVERDRAFT":    {kind: setOverdraft, number: true},
}

// otherOptions says of the other options why they have no counterpart.
var otherOptions = func() map[string]string {
	reasons := map[string]string{}
	for reason, keywords := range map[string]string{
		imported: "GROUPCASEINSENSITIVE",
		"whoever may use a product may borrow it":             "INCLUDE_BORROW EXCLUDE_BORROW INCLUDEALL_BORROW EXCLUDEALL_BORROW INCLUDE_ROAM EXCLUDE_ROAM INCLUDEALL_ROAM EXCLUDEALL_ROAM",
		"the audit log has every checkout and return":         "DEBUGLOG REPORTLOG NOLOG ROTATE PURGE_REPORTLOG LOGFILE HIDE_REPORTLOG_USER",
		"there is no trusted storage":                         "INCLUDE_ENTITLEMENT EXCLUDE_ENTITLEMENT INCLUDEALL_ENTITLEMENT EXCLUDEALL_ENTITLEMENT ACTIVATION_LOWWATER ACTIVATION_EXPIRY_DAYS",
		"a host rule covers the short and the full name":      "FQDN_MATCHING",
		"nobody overtakes the first in the queue":             "EXPRESS",
		"an administrator can release a lease at any time":    "MINREMOVE",
		"a license is valid on any kind of machine, anywhere": "TIMEZONE",
		"it is a setting of the license server":               "AUTOMATIC_REREAD DAEMON_SELECT_TIMEOUT MAX_CONNECTIONS CLIENT_CACHE NO_OLD_RLMUTIL ACTIVATE NOPROJECT",
	} {
		for keyword := range strings.FieldsSeq(keywords) {
			reasons[keyword] = reason
		}
	}
	return reasons
}()

// whoTypes are the ways in which an option names somebody.
var whoTypes = []string{"USER", "HOST", "PROJECT", "GROUP", "USER_GROUP", "HOST_GROUP", "INTERNET", "INTERNET_GROUP", "DISPLAY"}

// option is a line of an options file that has a counterpart.
type option struct {
	Place
	form
	keyword string
	number  int64
	feature string
	// attribute and value select some of the feature's lines, if they are set.
	attribute, value string
	whoType, name    string
	joined           string // the group that it is for in their place, if it stands for several lines
	shownBy          *grant // the line of a status report that has it
}

// readOption reads the words after the keyword of a line of an options file.
func (r *reader) readOption(s *statement, words []string) error {
	switch reason := otherOptions[s.keyword]; {
	case s.isGroup():
		return r.readGroup(s, words)
	case reason == imported:
		if len(words) > 0 && strings.EqualFold(words[0], "OFF") {
			r.note(s.Place, Differs, "case never matters in names")
		}
		return nil
	case reason != "":
		r.note(s.Place, NoCounterpart, "%s: %s", s.keyword, reason)
		return nil
	case s.quotes%2 == 1:
		return errors.New("a quote is not closed")
	}
	o := &option{Place: s.Place, form: ruleForms[s.keyword], keyword: s.keyword}
	if last := len(words) - 1; r.Dialect == RLM && last > 0 && strings.HasPrefix(lower(words[last]), "id=") {
		o.attribute, o.value, words = "_ID", words[last][len("id="):], words[:last]
	}
	if o.keyword == "TIMEOUT" && r.Dialect == RLM && len(words) == 1 {
		o.all = true
	}
	if err := o.parse(words, r.Dialect); err != nil {
		return fmt.Errorf("%w; want %s", err, o.syntax(r.Dialect))
	}
	if o.keyword == "ROAM_MAX_DAYS" {
		o.number *= 24
	}
	r.options = append(r.options, o)
	return nil
}

var errWords = errors.New("has too few or too many words")

func (o *option) parse(words []string, d Dialect) (err error) {
	if o.who {
		last := len(words) - 1
		if last < 1 {
			return errWords
		}
		if o.whoType, o.name, words = strings.ToUpper(words[last-1]), words[last], words[:last-1]; !slices.Contains(whoTypes, o.whoType) {
			return errors.New("does not end in a type, such as USER or GROUP, and one name")
		}
		if err := checkName(o.name); err != nil {
			return err
		}
	}
	if o.form.number {
		if len(words) == 0 {
			return errWords
		}
		// The number may be at the wrong end, as in the other dialect.
		at, other := 0, len(words)-1
		if o.numberLast(d) {
			at, other = other, at
		}
		if _, err := parseNumber(words[other]); err == nil && !isNumber(words[at]) {
			at = other
		}
		if o.number, err = parseNumber(words[at]); err != nil {
			return err
		}
		words = slices.Delete(words, at, at+1)
	}
	if o.all != (len(words) == 0) {
		return errWords
	}
	if o.all {
		return nil
	}
	return o.parseFeature(strings.Join(words, " "))
}

// exempts reports whether a line lifts limits.
func (f form) exempts() bool { return f.kind == ruleMax && !f.number }

func isNumber(word string) bool { return strings.Trim(word, "0123456789") == "" }

func (o *option) numberLast(d Dialect) bool { return d == FlexNet && !o.who }

// parseFeature reads feature, feature:keyword=value or "feature keyword=value".
func (o *option) parseFeature(text string) error {
	o.feature = text
	if before, value, qualified := strings.Cut(text, "="); qualified {
		at := strings.LastIndexAny(before, ": ")
		if at < 0 {
			return fmt.Errorf("%q is no feature", brief(text))
		}
		o.feature, o.attribute, o.value = strings.TrimRight(before[:at], ": "), strings.ToUpper(before[at+1:]), value
	}
	if strings.Contains(o.feature, " ") {
		return errWords
	}
	return checkName(o.feature)
}

func (o *option) syntax(d Dialect) string {
	words := []string{o.keyword}
	if !o.all {
		words = append(words, "feature")
	}
	switch {
	case o.form.number && o.numberLast(d):
		words = append(words, "number")
	case o.form.number:
		words = slices.Insert(words, 1, "number")
	}
	if o.who {
		words = append(words, "type", "name")
	}
	return strings.Join(words, " ")
}

// selects reports whether an option is for a line of its feature.
func (o *option) selects(g *grant) bool {
	switch o.attribute {
	case "":
		return true
	case "VERSION":
		if g.pack != nil && strings.EqualFold(g.pack.name, o.feature) {
			g = g.pack
		}
		return decimal(o.value) == decimal(g.version)
	case "EXPDATE":
		day, _ := parseDay(o.value) // what is no date selects nothing
		return day == g.end
	}
	return squeezed(o.value) == squeezed(g.attributes[o.attribute])
}
