package server

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/files"
	"github.com/cloudlicenses/cloudlicenses/internal/security/pki"
)

func TestValuesMeanTheSameEverywhere(t *testing.T) {
	const refused = "refused"
	for key, values := range map[string]map[string]string{
		"domain":         {"010": "010", "1e3": "1e3", "0x10": "0x10", "no": "no", "true": "true", "1.10": "1.10", "2026-01-02": "2026-01-02", "": ""},
		"groups":         {"010": "10", "08": "8", "1e+03": "1000", "0x10": "16", "1_000": "1000", "3.0": "3", "1.000": refused, "2.5": refused, "4/2": refused, "true": refused, "": refused},
		"min_free_disk":  {"1.073741824e+09": "1.073741824e+09", "-1": refused, "1e30": refused, "1GB": refused, "": refused},
		"deletion_grace": {"30d": "720h0m0s", "0": "0s", "30": refused, "1.5": refused, "-1d": refused, "": refused},
		"insecure":       {"True": "true", "0": "false", "no": refused, "2": refused},
		"trace_sample":   {"1e-1": "0.1", "true": refused, "": refused},
		"join":           {"a:1, b:2": "[a:1 b:2]", "a:1,\n b:2": "[a:1 b:2]", "": "[]"},
	} {
		for text, want := range values {
			read := func(cfg serverConfig, err error) string {
				if err != nil {
					return refused
				}
				return fmt.Sprint(cfg.shown[key])
			}
			require.Equal(t, []string{want, want, want}, []string{
				read(parseServer(t, key+": "+text, nil)),
				read(parseServer(t, "", []string{envPrefix + strings.ToUpper(key) + "=" + text})),
				read(parseServer(t, "", nil, "--"+strings.ReplaceAll(key, "_", "-")+"="+text)),
			}, "%s: %s", key, text)
		}
	}
}

func TestConfigFileStructure(t *testing.T) {
	for _, file := range []string{
		"---\njoin:\n- a:1\n- b:2\n---\n# the end\n", "gossip: &own a:1\njoin: [*own, b:2]", "<<: {join: [a:1, b:2]}", "join: |\n a:1\n b:2\n",
		"join: #peers\n- a:1\n- b:2\nzone: # not yet\njoin_token: '' #none\nmail_dir:\n#region: #a",
		`{"join": ["a:1", "b:2"]}`, "join: a:1,b:2\nzone: null\ninsecure:\nbootstrap_expect: ~\ntrusted_proxies: []",
	} {
		cfg, err := parseServer(t, file, nil)
		require.NoError(t, err, file)
		require.Equal(t, []string{"a:1", "b:2"}, cfg.Join, file)
		require.Empty(t, cfg.Zone)
	}
	for file, want := range map[string]string{
		"zone: a\n---\nregion: b": "line 2: a second document",
		"zone: a\nzone: b":        `"zone" already defined at line 1`,
		"zone: [a]":               "line 1: zone: want a single value",
		"zone: {}":                "want a single value",
		"join: &a [*a]":           "want a single value",
		"join_token: !secret":     "in quotes",
		"join_token: &secret":     "in quotes",
		"zone=a":                  "line 1: want keys with values",
		"min_free_disk: null":     "want a whole number (min_free_disk is set in ",
		"join_token: #abc":        "# begins a comment",
		"\nzone: #1\n\nregion: a": "# begins a comment",
	} {
		_, err := parseServer(t, file, nil)
		require.ErrorContains(t, err, want, file)
	}
}

func TestAmbiguousValuesAreRefused(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, dir := range []string{"1", "02"} {
		require.NoError(t, os.Mkdir(dir, files.ModeFolder))
		clitest.WriteText(t, dir+"/node.json", `{"node_id":"8","region":"1.1","incarnation":2}`)
	}
	for file, want := range map[string]string{
		"data_dir: 1\nnode_id: 010":        `needs quotes: the data folder has "8", so write node_id: "8"`,
		"data_dir: 1\nregion: 1.10":        `the data folder has "1.1", so write region: "1.1"`,
		"data_dir: 1\nzone: 0x10":          `write "0x10", or "16" if nodes have run`,
		"data_dir: 1\njoin_token: 0xBEEF":  "quote YAML's value in decimal",
		"data_dir: 1\njoin_token: #0xBEEF": `# begins a comment: put the value in quotes, or write ""`,
		"data_dir: 01":                     `so write data_dir: "1"`,
		"data_dir: 02":                     `so write data_dir: "02"`,
		"data_dir: 03":                     `write "03", or "3" if`,
		"node_id: true":                    `write "true", or "1" if`,
		"region: 1e3":                      `write "1e3", or "1000" if`,
	} {
		_, err := parseServer(t, file, nil)
		require.ErrorContains(t, err, want, file)
		require.NotContains(t, err.Error(), "0xBEEF", "the token is a secret")
	}
	cfg, err := parseServer(t, "data_dir: 1\nnode_id: 8\nregion: '010'\nzone: 01", nil, "--zone", "02")
	require.NoError(t, err)
	require.Equal(t, []string{"1", "8", "010", "02"}, []string{cfg.DataDir, cfg.NodeID, cfg.Region, cfg.Zone})
}

func TestWhiteSpaceAroundAPlace(t *testing.T) {
	dir := t.TempDir()
	for _, key := range []string{"REGION", "ZONE"} {
		_, err := parseServer(t, "data_dir: "+dir, []string{envPrefix + key + "=eu-west\r"})
		require.ErrorContains(t, err, strings.ToLower(key)+` "eu-west\r" begins or ends with white space`)
	}
	clitest.WriteText(t, filepath.Join(dir, "node.json"), `{"node_id":"n1"}`)
	cfg, err := parseServer(t, "data_dir: "+dir, nil, "--region", "eu-west ")
	require.NoError(t, err)
	require.Equal(t, "eu-west ", cfg.Region, "its groups are placed by that name")
	require.Equal(t, []string{`region "eu-west " begins or ends with white space, which makes it another region than "eu-west"; this node keeps it`}, cfg.remarks)
}

func TestDroppedSettingsAreNamed(t *testing.T) {
	first, last := clitest.FileWith(t, "region: eu-west"), clitest.FileWith(t, "zone: a")
	cfg, err := parseServer(t, "", []string{envPrefix + "ZONE="}, "--config", first, "--config", last)
	require.NoError(t, err)
	require.Equal(t, []string{
		"--config " + first + " is ignored: only the last --config is read, and files are not merged",
		"CLOUDLICENSES_ZONE is empty, and overrides zone, which is set in " + last,
	}, cfg.remarks)
}

func TestFilesSavedOnWindows(t *testing.T) {
	for _, save := range clitest.SavedOnWindows(t) {
		dir := clitest.NewCerts(t)
		before, err := securityOf(dir, "n1")
		require.NoError(t, err)
		for _, name := range []string{pki.CACertFile, pki.NodeCertFile, pki.NodeKeyFile, pki.GossipKeyFile} {
			path := filepath.Join(dir, "n1", name)
			clitest.WriteText(t, path, save(clitest.ReadText(t, path)))
		}
		after, err := securityOf(dir, "n1")
		require.NoError(t, err)
		require.Equal(t, before.Shared, after.Shared)

		secret := clitest.FileWith(t, save("secret\n"))
		cfg, err := parseServer(t, save("join_token_file: "+secret+"\n"), nil)
		require.NoError(t, err)
		own, err := cfg.joinTokens()
		require.NoError(t, err)
		require.Equal(t, "secret", own[0])
	}
}

// TestJoinTokensOfTheLatestRelease: a node of 1.1.0 shows the first line of its file undecoded, and accepts the decoded token.
func TestJoinTokensOfTheLatestRelease(t *testing.T) {
	byFlag, err := (&serverConfig{JoinToken: "ab"}).joinTokens()
	require.NoError(t, err)
	for file, shown := range map[string]string{
		"ab\r\n":                         "ab",
		"\ufeffab\r\ncd\r\n":             "\ufeffab",
		"\xff\xfea\x00b\x00\n\x00":       "\xff\xfea\x00b\x00",
		"\xff\xfea\x00b\x00\r\x00\n\x00": "\xff\xfea\x00b\x00\r\x00",
		"\xfe\xff\x00a\x00b\x00\r\x00\n": "\xfe\xff\x00a\x00b\x00\r\x00",
	} {
		own, err := (&serverConfig{JoinTokenFile: clitest.FileWith(t, file)}).joinTokens()
		require.NoError(t, err)
		require.Equal(t, "ab", own[0])
		require.Contains(t, own, shown)
		require.Contains(t, byFlag, shown)
	}
	spaced, err := (&serverConfig{JoinTokenFile: clitest.FileWith(t, "\xff\xfea\x00 \x00")}).joinTokens()
	require.NoError(t, err)
	require.Contains(t, spaced, "\xff\xfea\x00 \x00")
	below, err := (&serverConfig{JoinTokenFile: clitest.FileWith(t, "\ufeff\nab")}).joinTokens()
	require.NoError(t, err)
	require.NotContains(t, below, "\ufeff", "a byte-order mark alone is no token")
}
