package importer

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// terms are what the attributes of a line say about its seats.
type terms struct {
	share                   core.Share
	lingerSeconds           int64
	borrowHours             int64
	namedUsers, changeHours int64
	overdraft, softLimit    int64
	issued                  string
	noRoaming               bool
}

const (
	// defaultBorrowHours is FlexNet's, and the others are RLM's.
	defaultBorrowHours = 168
	defaultRoamDays    = 30
	defaultChangeHours = 24

	maxLingerSeconds = int64(core.MaxLinger / time.Second)
)

// What attributeUses says of attributes that need no note.
const (
	imported = "imported"
	label    = "label" // a signature, or a text for people
)

// attributeUses says of each known attribute why it has no counterpart, unless it is imported or a label.
var attributeUses = func() map[string]string {
	uses := map[string]string{}
	for use, names := range map[string]string{
		imported: "DUP_GROUP SHARE BORROW MAX_ROAM MAX_ROAM_COUNT LINGER HOLD USER_BASED NAMED_USER OVERDRAFT SOFT_LIMIT START ISSUED SUPERSEDE REPLACE " +
			"HOSTID TOKEN METER_COUNTER SUITE_DUP_GROUP SUPERSEDE_SIGN",
		label: "KEY SIGN SIGN2 SIG AUTH CK _CK SN ISSUER NOTICE ASSET_INFO DIST_INFO USER_INFO VENDOR_INFO SORT CUSTOMER CONTRACT AKEY TYPE _ID _LINE_ITEM",
		"nothing hands a text to the application":                      "VENDOR_STRING OPTIONS",
		"only users can be named; include the hosts by a seat rule":    "HOST_BASED",
		"a license is valid on any kind of machine, anywhere":          "PLATFORMS TIMEZONE TZ VM_PLATFORMS DISABLE TS_OK ONE_TS_OK FLOAT_OK",
		"seats linger for a time after the return, not the checkout":   "MIN_CHECKOUT",
		"the tenant decides when a seat is released or taken for idle": "MIN_REMOVE MIN_TIMEOUT",
		"the application asks for as many seats as it needs, by count": "CAPACITY",
		"applications prove themselves by an API key":                  "_PASSWORD",
	} {
		for name := range strings.FieldsSeq(names) {
			uses[name] = use
		}
	}
	return uses
}()

// readTerms reads the attributes that have a counterpart.
func (g *grant) readTerms() (err error) {
	for _, name := range slices.Sorted(maps.Keys(g.attributes)) {
		value := g.attributes[name]
		number := func(ifNone int64) (n int64) {
			if n = ifNone; value != "" {
				n, err = parseNumber(value)
			}
			return n
		}
		switch name {
		case "DUP_GROUP", "SHARE":
			g.share, _ = parseShare(value)
		case "BORROW":
			g.borrowHours = number(defaultBorrowHours)
		case "MAX_ROAM":
			if g.noRoaming = strings.HasPrefix(value, "-"); !g.noRoaming {
				g.borrowHours = 24 * number(0)
			}
		case "MAX_ROAM_COUNT":
			g.noRoaming = number(0) == 0 || g.noRoaming
		case "LINGER", "HOLD":
			g.lingerSeconds = number(0)
		case "USER_BASED":
			g.namedUsers = cmp.Or(number(0), g.seats)
		case "NAMED_USER": // "users hours"
			users, hours, _ := strings.Cut(value, " ")
			value = users
			g.namedUsers = cmp.Or(number(0), g.seats)
			if value = strings.TrimSpace(hours); err == nil {
				g.changeHours = number(defaultChangeHours)
			}
		case "OVERDRAFT":
			g.overdraft = number(0)
		case "SOFT_LIMIT":
			g.softLimit = number(0)
		case "START":
			g.start, err = parseDay(value)
		case "ISSUED":
			g.issued, err = parseDay(value)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	if g.start == Forever { // the year 0
		g.start = ""
	}
	if g.issued == Forever || g.issued == "" {
		g.issued = g.start
	}
	return nil
}

// parseShare reads DUP_GROUP or share=, and says how the result differs. In doubt less is shared,
// since more would give seats away.
func parseShare(value string) (share core.Share, differs string) {
	letters, _, limited := strings.Cut(strings.ToUpper(value), ":")
	if letters == "NONE" || letters == "" {
		return core.ShareNone, ""
	}
	if strings.Contains(letters, "U") {
		share |= core.ShareUser
	}
	// A display belongs to a host.
	if strings.ContainsAny(letters, "HD") {
		share |= core.ShareHost
	}
	switch {
	case strings.Trim(letters, "UHD") != "":
		return core.ShareNone, "seats are shared by user and host only, so these are not shared"
	case limited:
		return share, "any number of leases share a seat"
	case strings.Contains(letters, "D"):
		return share, "the displays of a host are not told apart"
	}
	return share, ""
}

// noteAttributes lists the attributes of a line that is imported, as far as they are not.
func (r *reader) noteAttributes(g *grant) {
	for _, name := range slices.Sorted(maps.Keys(g.attributes)) {
		switch use, value := attributeUses[name], g.attributes[name]; {
		case use == "":
			r.note(g.Place, NoCounterpart, "the attribute %s", brief(name))
		case use != imported && use != label:
			r.note(g.Place, NoCounterpart, "%s: %s", name, use)
		case name == "HOSTID" && !slices.Contains([]string{"ANY", "DEMO"}, strings.ToUpper(value)) && !strings.HasPrefix(strings.ToUpper(value), "ID="):
			r.note(g.Place, NoCounterpart, "HOSTID: the seats float; allow only known fingerprints to tie them to machines")
		case name == "DUP_GROUP", name == "SHARE":
			if _, differs := parseShare(value); differs != "" {
				r.note(g.Place, Differs, "%s=%s: %s", name, brief(value), differs)
			}
		case name == "OVERDRAFT", name == "SOFT_LIMIT":
			r.note(g.Place, Differs, "%s: the seats beyond it are overage, free until the vendor sets a price", name)
		}
	}
}

// borrowDays converts the longest borrowing.
func (r *reader) borrowDays(at Place, hours int64) int64 {
	days := min((hours+23)/24, core.MaxBorrowDays)
	if days*24 != hours {
		r.note(at, Differs, "borrowing for %d hours becomes max_borrow_days %d", hours, days)
	}
	return days
}

// bounded returns a number, or the most that the API takes for it.
func (r *reader) bounded(at Place, what string, n, most int64) int64 {
	if n > most {
		r.note(at, Differs, "%s is %d at most", what, most)
	}
	return min(n, most)
}

// termsOf returns the seat terms of one line, with what the options file changes of them.
func (r *reader) termsOf(f *feature, g *grant) Terms {
	t := Terms{Share: core.ShareNames[g.share], NamedUsers: g.namedUsers}
	t.LingerSeconds = r.bounded(g.Place, "linger_seconds", g.lingerSeconds, maxLingerSeconds)
	t.NamedChangeDays = r.bounded(g.Place, "named_user_change_days", (g.changeHours+23)/24, core.MaxNamedChangeDays)
	if o := f.settings[setLinger]; o != nil {
		t.LingerSeconds = max(t.LingerSeconds, r.bounded(o.Place, "linger_seconds", o.number, maxLingerSeconds))
	}
	at, hours := g.Place, cmp.Or(g.borrowHours, 24*r.roamDays[lower(g.daemon)])
	if o := f.settings[setBorrowHours]; o != nil && o.number < hours {
		at, hours = o.Place, o.number
	}
	if !g.noRoaming {
		t.BorrowDays = r.borrowDays(at, hours)
	}
	return t
}

// mergeTerms returns the terms of one license for several lines: the stricter of each.
func mergeTerms(a, b Terms) Terms {
	if a.Share != b.Share && a.Share != "none" {
		a.Share = "user_host"
	}
	if b.Share == "none" {
		a.Share = b.Share
	}
	a.LingerSeconds, a.BorrowDays = max(a.LingerSeconds, b.LingerSeconds), min(a.BorrowDays, b.BorrowDays)
	// A limit on users would shut out those who have the other line's seats.
	if a.NamedUsers == 0 || b.NamedUsers == 0 {
		a.NamedUsers, a.NamedChangeDays = 0, 0
		return a
	}
	a.NamedUsers, a.NamedChangeDays = a.NamedUsers+b.NamedUsers, max(a.NamedChangeDays, b.NamedChangeDays)
	return a
}
