package server

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"
	"go.yaml.in/yaml/v3"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/files"
	"github.com/cloudlicenses/cloudlicenses/internal/files/textfile"
	"github.com/cloudlicenses/cloudlicenses/internal/spelling"
)

// setting is the value of a key in the file or the environment.
type setting struct {
	text   string // as it would follow the flag
	origin string
	// typed is the number that YAML makes of it, in decimal, if that is another text: 8 for 010, and 1 for true.
	typed string
	// commented says that it is empty because YAML takes what looks like its value for a comment.
	commented bool
}

// readConfigFile returns the settings of a YAML file by key. Unknown keys are errors: if a misspelled key were
// ignored, its default would silently stay in force.
func readConfigFile(path string, flags map[string]*pflag.Flag) (map[string]setting, error) {
	data, err := textfile.Read(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil, errors.New("it does not exist")
	} else if err != nil {
		return nil, err
	}
	values, err := onlyDocument(data)
	if err != nil {
		return nil, err
	}
	known := slices.DeleteFunc(slices.Collect(maps.Keys(flags)), func(key string) bool { return key == "config" })
	settings := map[string]setting{}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		if !slices.Contains(known, key) {
			if near := spelling.Nearest(flagKey(key), known); near != "" {
				return nil, fmt.Errorf("unknown key %q; did you mean %q?", key, near)
			}
			return nil, fmt.Errorf("unknown key %q ('cloudlicenses server --help' lists the flags; a key is a flag with underscores)", key)
		}
		value := values[key]
		_, isList := flags[key].Value.(pflag.SliceValue)
		text, err := asWritten(&value, isList)
		if err != nil {
			return nil, fmt.Errorf("line %d: %s: %w", value.Line, key, err)
		}
		settings[key] = setting{text, "set in " + path, typedText(&value, text), commented(data, &value)}
	}
	return settings, nil
}

// hashValue matches `key: #abc`, but not `key: # a remark`.
var hashValue = regexp.MustCompile(`^[^#]*:\s+#+[^#\s]`)

func commented(file []byte, value *yaml.Node) bool {
	lines := bytes.Split(file, []byte("\n"))
	return value.ShortTag() == "!!null" && value.Line <= len(lines) && hashValue.Match(lines[value.Line-1])
}

// onlyDocument returns the values of the one document that is not empty. The library refuses duplicate keys.
func onlyDocument(data []byte) (values map[string]yaml.Node, _ error) {
	for decoder := yaml.NewDecoder(bytes.NewReader(data)); ; {
		var document yaml.Node
		if err := decoder.Decode(&document); errors.Is(err, io.EOF) {
			return values, nil
		} else if err != nil {
			return nil, err
		}
		switch root := document.Content[0]; {
		case root.ShortTag() == "!!null":
		case values != nil:
			return nil, fmt.Errorf("line %d: a second document begins; remove the ---", document.Line)
		case root.Kind != yaml.MappingNode:
			return nil, fmt.Errorf("line %d: want keys with values, such as \"node_id: n1\"", root.Line)
		default:
			if err := root.Decode(&values); err != nil {
				return nil, err
			}
		}
	}
}

// asWritten returns the text of a value, whatever type YAML would give it. Null is empty.
func asWritten(value *yaml.Node, isList bool) (_ string, err error) {
	switch tag := value.ShortTag(); {
	case value.Kind == yaml.AliasNode:
		return asWritten(value.Alias, isList)
	case value.Kind == yaml.SequenceNode && isList:
		items := make([]string, len(value.Content))
		for i, item := range value.Content {
			if items[i], err = asWritten(item, false); err != nil {
				return "", err
			}
		}
		return strings.Join(items, ","), nil
	case value.Kind != yaml.ScalarNode:
		return "", errors.New("want a single value, not a list or a mapping; put text with brackets in quotes")
	case tag == "!!null" && value.Anchor == "":
		return "", nil
	case slices.Contains([]string{"!!str", "!!int", "!!float", "!!bool", "!!timestamp"}, tag):
		return value.Value, nil
	}
	return "", errors.New("put a value that begins with ! or & in quotes")
}

func typedText(value *yaml.Node, written string) (text string) {
	var typed any
	_ = value.Decode(&typed) // what doesn't decode is no number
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

// storedSettings returns node_id and region as a data folder has them. Both are empty if it is new.
func storedSettings(dataDir string) map[string]string {
	var identity struct {
		NodeID string `json:"node_id"`
		Region string `json:"region"`
	}
	_ = files.ReadJSON(filepath.Join(dataDir, "node.json"), &identity) // the node reports damage when it starts
	return map[string]string{"node_id": identity.NodeID, "region": identity.Region}
}

func storedNodeID(dataDir string) string { return storedSettings(dataDir)["node_id"] }

// identifyingKeys say which data a node has, which cluster it is in, and where. Nodes have run with YAML's reading of them,
// so the written one could start an empty node, split the cluster, or make one zone count as two.
var identifyingKeys = []string{"data_dir", "join_token", "node_id", "region", "zone"}

// refuseAmbiguous refuses the values that can be read in two ways.
func (c *serverConfig) refuseAmbiguous(settings map[string]setting) error {
	stored := storedSettings(c.DataDir)
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		switch s := settings[key]; {
		case s.commented:
			return cmdutil.Usagef(`%s (%s) is empty, since # begins a comment: put the value in quotes, or write "" if nodes have run with this line`, key, s.origin)
		case s.typed != "" && slices.Contains(identifyingKeys, key):
			return s.needsQuotes(key, stored[key])
		}
	}
	for _, place := range []struct{ key, name string }{{"region", c.Region}, {"zone", c.Zone}} {
		// Such as the carriage return of an environment file that was saved on Windows.
		if trimmed := strings.TrimSpace(place.name); trimmed != place.name {
			problem := fmt.Sprintf("%s %q begins or ends with white space, which makes it another %[1]s than %[3]q", place.key, place.name, trimmed)
			if stored["node_id"] == "" {
				return cmdutil.Usagef("%s: remove it", problem)
			}
			c.remarks = append(c.remarks, problem+"; this node keeps it") // its groups are placed by that name
		}
	}
	return nil
}

// needsQuotes says how to write a value that YAML takes for another. stored is the data folder's; empty: it has none.
func (s setting) needsQuotes(key, stored string) error {
	if slices.Contains(secretKeys, key) {
		return cmdutil.Usagef("%s (%s) needs quotes; if nodes have run with this line, quote YAML's value in decimal (010 is 8, true is 1)", key, s.origin)
	}
	advice := fmt.Sprintf("write %q, or %q if nodes have run with this line", s.text, s.typed)
	switch {
	case stored != "":
		advice = fmt.Sprintf("the data folder has %q, so write %s: %[1]q", stored, key)
	case key == "data_dir" && storedNodeID(s.text) != "":
		advice = fmt.Sprintf("the node's data is in %q, so write data_dir: %[1]q", s.text)
	case key == "data_dir" && storedNodeID(s.typed) != "":
		advice = fmt.Sprintf("the node's data is in %q, so write data_dir: %[1]q", s.typed)
	}
	return cmdutil.Usagef("%s: %s (%s) needs quotes: %s", key, s.text, s.origin, advice)
}
