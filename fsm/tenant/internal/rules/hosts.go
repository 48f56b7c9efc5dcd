package rules

import (
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
)

// From format 4 on, lab1 and lab1.corp.example name one machine, but lab1.corp.example and lab1.other.example don't.
// A pattern is tried on the name as it was sent, and on its short name.

func (t *Book) shortensHosts() bool { return *t.Format >= 4 }

// shortName returns the first label of a full hostname. It returns "" for a short name, an IP address or a pattern.
func shortName(host string) string {
	short, domain, _ := strings.Cut(host, ".")
	if last := domain[strings.LastIndexByte(domain, '.')+1:]; strings.Trim(last, "0123456789") == "" || strings.ContainsAny(host, ":*") {
		return ""
	}
	return short
}

// byOtherHostname returns the indexes of the rules for the short name of a full one, or for the full names of a short one.
func (p *Set) byOtherHostname(host string) []uint32 {
	if short := shortName(host); short != "" {
		return p.naming[Subject{license.TraitHost, short}]
	}
	return p.fullHosts[host]
}

// listsOtherHostname reports whether a group lists the short name of a full one, or a full name of a short one.
func (g *Group) listsOtherHostname(host string) bool {
	if short := shortName(host); short != "" {
		return g.hosts.has(short)
	}
	return g.fullHosts[host] > 0
}
