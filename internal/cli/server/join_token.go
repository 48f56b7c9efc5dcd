package server

import (
	"fmt"
	"slices"
	"strings"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/files/textfile"
)

// joinTokens returns the tokens to accept by --join-token or --join-token-file. The first is the one to show.
func (c *serverConfig) joinTokens() ([]string, error) {
	if c.JoinTokenFile == "" {
		return withUndecoded([]string{c.JoinToken}), nil
	}
	data, err := cmdutil.ReadKeyFile(c.JoinTokenFile, "write the cluster's join token there (--join-token-file)")
	if err != nil {
		return nil, err
	}
	tokens, err := cmdutil.SecretLines(data)
	if err != nil {
		return nil, fmt.Errorf("--join-token-file %s %w", c.JoinTokenFile, err)
	}
	if len(tokens) == 0 {
		return nil, fmt.Errorf("--join-token-file %s is empty", c.JoinTokenFile)
	}
	all := withUndecoded(tokens)
	// A copy of this file may have more than the token in its first line, such as a space.
	if text, _ := textfile.Decode(data); strings.HasPrefix(string(text), tokens[0]) { // or that line may be just a byte-order mark
		all = append(all, undecodedToken(string(data)))
	}
	return all, nil
}

// undecodedToken returns what a node of release 1.1.0 shows for a file: its first line, not decoded. It accepts the decoded token.
func undecodedToken(file string) string {
	line, _, _ := strings.Cut(strings.TrimSpace(file), "\n")
	return strings.TrimSpace(line)
}

// withUndecoded adds what nodes of release 1.1.0 show for the tokens, however their files were saved. It is needed
// only while a cluster can be upgraded from that release node by node.
func withUndecoded(tokens []string) []string {
	all := slices.Clone(tokens)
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
