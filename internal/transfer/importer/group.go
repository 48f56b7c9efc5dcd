package importer

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// groupKinds maps the keywords that define groups to the type by which options name them.
var groupKinds = map[string]string{"GROUP": "GROUP", "USER_GROUP": "GROUP", "HOST_GROUP": "HOST_GROUP", "INTERNET_GROUP": "INTERNET_GROUP"}

// groupKey identifies a group in the files, where each kind has names of its own. So has each file, since it is for one
// daemon; that of a group that none defines is "".
type groupKey struct{ kind, name, file string }

// groupTable has the groups in the order of their first mention.
type groupTable struct {
	byKey map[groupKey]*Group
	// defined are those that have a line of their own.
	defined []groupKey
	taken   map[string]bool
}

// get returns a group, which it makes if need be, with a name that no other has.
func (t *groupTable) get(key groupKey) *Group {
	if t.byKey == nil {
		t.byKey, t.taken = map[groupKey]*Group{}, map[string]bool{}
	}
	if t.byKey[key] == nil {
		base := identifier(key.name, "group")
		if t.taken[base] && key.kind == "HOST_GROUP" {
			base += "-hosts"
		}
		name := base
		for n := 2; t.taken[name]; n++ {
			name = fmt.Sprintf("%s-%d", base, n)
		}
		t.byKey[key], t.taken[name] = &Group{Name: name}, true
	}
	return t.byKey[key]
}

func (t *groupTable) sorted() []Group {
	groups := []Group{}
	for _, g := range t.byKey {
		g.Users, g.Hosts = slices.Compact(slices.Sorted(slices.Values(g.Users))), slices.Compact(slices.Sorted(slices.Values(g.Hosts)))
		groups = append(groups, *g)
	}
	slices.SortFunc(groups, func(a, b Group) int { return strings.Compare(a.Name, b.Name) })
	return groups
}

// groupKey returns a group's key. Only FlexNet tells groups apart by case.
func (r *reader) groupKey(keyword, name, file string) groupKey {
	if r.Dialect == RLM {
		name = lower(name)
	}
	return groupKey{groupKinds[keyword], name, file}
}

// ipAddress matches addresses of IPv4, with wildcards and ranges, and of IPv6.
var ipAddress = regexp.MustCompile(`^(?:[\d*-]+\.){3}[\d*-]+$|^\d+\.[\d.*]*\*$|^[0-9a-fA-F*]*:[0-9a-fA-F*]*:`)

const byAddress = "rules don't go by addresses or displays; name the hosts, or restrict an API key to a network"

// readGroup reads a line that defines a group, or adds to one.
func (r *reader) readGroup(s *statement, words []string) error {
	if len(words) == 0 {
		return errors.New("the group has no name")
	}
	if s.keyword == "INTERNET_GROUP" {
		r.note(s.Place, NoCounterpart, "INTERNET_GROUP: %s", byAddress)
		return nil
	}
	for _, at := range s.wrapped {
		r.note(at, Differs, "is taken for more members of %s, although no backslash ends the line before", brief(words[0]))
	}
	key := r.groupKey(s.keyword, words[0], s.File)
	known := r.groups.byKey[key] != nil
	g := r.groups.get(key)
	if !known {
		r.groups.defined = append(r.groups.defined, key)
		if g.Name != lower(words[0]) {
			r.note(s.Place, Differs, "the group %s is named %s", brief(words[0]), g.Name)
		}
	}
	g.Emptied = len(words) == 1 && (g.Emptied || !known)
	for _, word := range words[1:] {
		quoted := strings.Contains(word, " ")
		for member := range strings.FieldsFuncSeq(word, func(c rune) bool { return !quoted && (c == ',' || c == ';') }) {
			switch err := checkName(member); {
			case err != nil:
				r.note(s.Place, NotUnderstood, "%v", err)
			case len(g.Users)+len(g.Hosts) >= core.EnterpriseSize:
				r.note(s.Place, NotUnderstood, "a group has %d members at most; use sso_groups or email_domains", core.EnterpriseSize)
			case key.kind == "GROUP":
				g.Users = append(g.Users, lower(member))
			case ipAddress.MatchString(member):
				r.note(s.Place, NoCounterpart, "an address in HOST_GROUP: %s", byAddress)
			default:
				g.Hosts = append(g.Hosts, hostName(member))
			}
		}
	}
	return nil
}

func hostName(name string) string {
	if trimmed := strings.TrimRight(name, "."); trimmed != "" {
		name = trimmed
	}
	return lower(name)
}

// groupOf returns the name of the group that an option names. One that the files don't define is
// empty, so that the rule is for nobody, as it was.
func (r *reader) groupOf(o *option) string {
	key := r.groupKey(o.whoType, o.name, o.File)
	if slices.Contains(r.groups.defined, key) {
		return r.groups.get(key).Name
	}
	for _, ownFile := range []bool{true, false} {
		for _, other := range r.groups.defined {
			if other.kind == key.kind && strings.EqualFold(other.name, key.name) && ownFile == (other.file == o.File) {
				r.note(o.Place, Differs, "%s is taken for the group %s of %s", brief(o.name), brief(other.name), other.file)
				return r.groups.get(other).Name
			}
		}
	}
	g := r.groups.get(groupKey{kind: key.kind, name: lower(key.name)})
	g.Undefined = true
	r.note(o.Place, Differs, "no file defines %s %s: the rule is for nobody until the group %s has members", key.kind, brief(o.name), g.Name)
	return g.Name
}

// byAddress reports whether an option names machines by their address or display.
func (o *option) byAddress() bool {
	return slices.Contains([]string{"INTERNET", "INTERNET_GROUP", "DISPLAY"}, o.whoType) || o.whoType == "HOST" && ipAddress.MatchString(o.name)
}

// whoOf returns whom an option names; several for ALL_GROUPS, and none if rules can't name them.
func (r *reader) whoOf(o *option) []Who {
	each := o.kind == ruleMax && (o.name == "*" || strings.EqualFold(o.name, "ALL_"+o.whoType+"S"))
	switch {
	case o.joined != "":
		return []Who{{Group: o.joined}}
	case o.byAddress():
		if o.kind != ruleInclude {
			r.note(o.Place, NoCounterpart, "%s by %s: %s", o.keyword, o.whoType, byAddress)
			return nil
		}
		// Without its only include, a product would be open to everybody.
		name := r.groups.get(groupKey{kind: "INTERNET_GROUP", name: lower(o.whoType + "-" + strings.ReplaceAll(o.name, "*", "x"))}).Name
		r.note(o.Place, NoCounterpart, "%s by address or display: these hosts are shut out until they are in the group %s", o.keyword, name)
		return []Who{{Group: name}}
	case each && groupKinds[o.whoType] != "":
		var all []Who
		for _, key := range r.groups.defined {
			if key.kind == groupKinds[o.whoType] && key.file == o.File {
				all = append(all, Who{Group: r.groups.get(key).Name})
			}
		}
		return all
	case each:
		return []Who{{Per: lower(o.whoType)}}
	case o.whoType == "USER":
		return []Who{{User: lower(o.name)}}
	case o.whoType == "HOST":
		return []Who{{Host: hostName(o.name)}}
	case o.whoType == "PROJECT":
		return []Who{{Project: lower(o.name)}}
	}
	return []Who{{Group: r.groupOf(o)}}
}
