package importer

import (
	"cmp"
	"encoding/json"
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
	overdraft, beyond       int64 // beyond: the seats above a soft limit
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
			"HOSTID TOKEN METER_COUNTER SUITE_DUP_GROUP SUPERSEDE_SIGN VENDOR_STRING OPTIONS",
		label: "KEY SIGN SIGN2 SIG AUTH CK _CK SN ISSUER NOTICE ASSET_INFO DIST_INFO USER_INFO VENDOR_INFO SORT CUSTOMER CONTRACT AKEY TYPE _ID _LINE_ITEM",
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
			g.beyond = max(g.seats-cmp.Or(number(0), g.seats), 0)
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
		case name == "VENDOR_STRING", name == "OPTIONS":
			if value != "" && g.texts() == nil {
				r.note(g.Place, NoCounterpart, "%s: the attributes of a license have %d bytes at most", name, core.MaxAttributeBytes)
			} else if g.padded {
				r.note(g.Place, Differs, "%s: the attribute has no spaces at its ends", name)
			}
		case name == "OVERDRAFT", name == "SOFT_LIMIT":
			r.note(g.Place, Differs, "%s: the seats beyond it are overage, free until the vendor sets a price", name)
		}
	}
}

// AttributeNames are the attributes of a license that an import sets: a line's, in lower case.
var AttributeNames = []string{"options", "vendor_string"}

// texts returns the vendor's own data in a line, unless it is too long.
func (g *grant) texts() map[string]string {
	texts := map[string]string{}
	for _, name := range AttributeNames {
		if value := strings.TrimSpace(g.attributes[strings.ToUpper(name)]); value != "" {
			texts[name] = value
		}
	}
	if text, _ := json.Marshal(texts); len(texts) == 0 || len(text) > core.MaxAttributeBytes { // strings always encode
		return nil
	}
	return texts
}

// suiteShare returns who shares a seat of a suite.
func (r *reader) suiteShare(g *grant, b *bundle) core.Share {
	value, ok := g.attributes["SUITE_DUP_GROUP"]
	if !ok {
		if b != nil && b.reserved && g.share == core.ShareNone {
			r.note(b.Place, Differs, "SUITE_RESERVED: all that a user runs of the suite shares one seat")
			return core.ShareUser
		}
		return g.share
	}
	share, differs := parseShare(strings.ReplaceAll(strings.ToUpper(value), "V", ""))
	if differs == "" && share != core.ShareNone && share != g.share {
		differs = "several runs of one component share a seat too"
	}
	if differs == "" && strings.Contains(strings.ToUpper(value), "V") {
		differs = "the vendor's data does not tell checkouts apart"
	}
	if differs != "" {
		r.note(g.Place, Differs, "SUITE_DUP_GROUP=%s: %s", brief(value), differs)
	}
	return share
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
func (r *reader) termsOf(g *grant) Terms {
	t := Terms{Share: core.ShareNames[g.share], NamedUsers: r.bounded(g.Place, "named_users", g.namedUsers, core.MaxLicensedNames)}
	t.LingerSeconds = r.bounded(g.Place, "linger_seconds", g.lingerSeconds, maxLingerSeconds)
	t.NamedChangeDays = r.bounded(g.Place, "named_user_change_days", (g.changeHours+23)/24, core.MaxNamedChangeDays)
	if o := g.linger; o != nil {
		t.LingerSeconds = max(t.LingerSeconds, r.bounded(o.Place, "linger_seconds", o.number, maxLingerSeconds))
	}
	at, hours := g.Place, cmp.Or(g.borrowHours, 24*r.roamDays[lower(g.daemon)])
	if o := g.borrow; o != nil && o.number < hours {
		at, hours = o.Place, o.number
	}
	if !g.noRoaming {
		t.BorrowDays = r.borrowDays(at, hours)
	}
	return t
}
