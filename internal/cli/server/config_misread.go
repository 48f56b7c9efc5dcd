package server

// Releases up to 0.2 misread some settings: `node_id: 010` was 8, and a byte-order mark was a part of
// the join token. This file keeps the clusters running that were formed so.

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/files"
)

// misreading returns the text that those releases made of a value; empty if it is what was written.
func misreading(value *yaml.Node, written string) (text string) {
	var typed any
	_ = value.Decode(&typed) // they refused what doesn't decode
	switch v := typed.(type) {
	case bool:
		text = map[bool]string{false: "0", true: "1"}[v]
	case int, int64, uint64:
		text = fmt.Sprint(v)
	case float64:
		text = strconv.FormatFloat(v, 'f', -1, 64)
	}
	if text == written {
		return ""
	}
	return text
}

// storedNodeID returns the ID of the node that a data folder belongs to; empty if it is new.
func storedNodeID(dataDir string) string {
	var identity struct {
		NodeID string `json:"node_id"`
	}
	_ = files.ReadJSON(filepath.Join(dataDir, "node.json"), &identity) // the node reports damage when it starts
	return identity.NodeID
}

// keepMisread keeps the misread values that a node's data or its peers depend on, with a warning.
func (c *serverConfig) keepMisread(settings map[string]setting) error {
	keep := func(key string, value *string) {
		s := settings[key]
		*value = s.misread
		c.remarks = append(c.remarks, fmt.Sprintf("%s: %s (%s) was read as %[4]q by earlier releases, and this node keeps that: write %[1]s: %[4]q", key, s.text, s.origin, s.misread))
	}
	if dir := settings["data_dir"].misread; dir != "" && storedNodeID(dir) != "" && storedNodeID(c.DataDir) == "" {
		keep("data_dir", &c.DataDir)
	}
	stored := storedNodeID(c.DataDir)
	if stored != "" && stored == settings["node_id"].misread {
		keep("node_id", &c.NodeID)
	}
	// A new node can't know which reading of the following its cluster has. A zone with two names would count as
	// two, and could be given a majority of a group's replicas.
	places := map[string]*string{"region": &c.Region, "zone": &c.Zone}
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		switch s := settings[key]; {
		case s.commented:
			problem := fmt.Sprintf(`%s (%s) is empty, since # begins a comment: put the value in quotes, or write "" to leave it empty`, key, s.origin)
			if stored == "" {
				return cmdutil.Usagef("%s", problem)
			}
			c.remarks = append(c.remarks, problem)
		case s.misread != "" && places[key] != nil:
			if stored == "" {
				return cmdutil.Usagef("%s: %s (%s) needs quotes: write %[2]q, or %[4]q to join nodes that have it without quotes", key, s.text, s.origin, s.misread)
			}
			keep(key, places[key])
		}
	}
	for _, key := range slices.Sorted(maps.Keys(places)) {
		// Such as the carriage return of an environment file that was saved on Windows.
		if place := *places[key]; place != strings.TrimSpace(place) {
			problem := fmt.Sprintf("%s %q begins or ends with white space, which makes it another %[1]s than %[3]q", key, place, strings.TrimSpace(place))
			if stored == "" {
				return cmdutil.Usagef("%s: remove it", problem)
			}
			c.remarks = append(c.remarks, problem+"; this node keeps it")
		}
	}
	if s := settings["join_token"]; s.misread != "" {
		const how = "YAML's value in decimal (010 is 8, true is 1)"
		if stored == "" {
			return cmdutil.Usagef("join_token (%s) needs quotes; nodes that have it without quotes use %s", s.origin, how)
		}
		c.JoinToken = s.misread
		c.remarks = append(c.remarks, fmt.Sprintf("join_token (%s) was read as %s by earlier releases, and this node keeps that: write that value in quotes", s.origin, how))
	}
	return nil
}

// undecodedToken returns the join token that a node shows for a file: its first line, not decoded. Those
// releases accept no other.
func undecodedToken(file string) string {
	line, _, _ := strings.Cut(strings.TrimSpace(file), "\n")
	return strings.TrimSpace(line)
}

// acceptedTokens returns shown, followed by what other nodes may show for the tokens, however their files
// were saved.
func acceptedTokens(shown string, tokens []string) []string {
	all := []string{shown}
	for _, saved := range []encoding.Encoding{
		encoding.Nop, unicode.UTF8BOM,
		unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM),
		unicode.UTF16(unicode.BigEndian, unicode.UseBOM), unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM),
		utf32.UTF32(utf32.LittleEndian, utf32.UseBOM), utf32.UTF32(utf32.LittleEndian, utf32.IgnoreBOM),
		utf32.UTF32(utf32.BigEndian, utf32.UseBOM), utf32.UTF32(utf32.BigEndian, utf32.IgnoreBOM),
	} {
		for _, token := range tokens {
			for _, end := range []string{"", "\n", "\r\n"} {
				file, err := saved.NewEncoder().String(token + end)
				// A newline byte within the token would leave only a part of it.
				whole := err == nil && strings.Count(file, "\n") == strings.Count(end, "\n")
				if form := undecodedToken(file); whole && token != "" && form != "" && !slices.Contains(all, form) {
					all = append(all, form)
				}
			}
		}
	}
	return all
}
