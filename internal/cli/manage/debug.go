package manage

import (
	"bufio"
	"bytes"
	"crypto/cipher"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"
	"github.com/tinylib/msgp/msgp"
	"github.com/vmihailenco/msgpack/v5"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/files"
	"github.com/cloudlicenses/cloudlicenses/internal/security/pki"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// NewDebugCommand returns the command `debug`.
func NewDebugCommand() *cobra.Command {
	return cmdutil.NewGroup("debug", "Look into a node's data folder",
		"Commands that read a node's data folder, and change nothing.", newDumpCommand())
}

func newDumpCommand() *cobra.Command {
	var dataDir, kek string
	var group int
	cmd := &cobra.Command{
		Use:   "dump {log|records}",
		Short: "Print a node's log or records as JSON lines",
		Long: `Prints the entries of a node's log, or the records of its groups, as lines of
JSON. Commands and records are arrays: their members are listed in the sources,
under fsm. Records can only be read while the node is stopped.

The output has personal data and hashes of secrets in plain text.`,
		Example: `  cloudlicenses debug dump log --data-dir data/n1 --group 1 | tail -n 5
  cloudlicenses debug dump records --data-dir data/n1 --kek-file kek.key`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) != 1 || args[0] != "log" && args[0] != "records" {
				return cmdutil.Usagef("%q requires log or records", cmd.CommandPath())
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			keys, logKey, err := openFolder(dataDir, kek)
			if err != nil {
				return err
			}
			out := bufio.NewWriter(cmd.OutOrStdout())
			d := dump{json.NewEncoder(out), dataDir, keys, group}
			if args[0] == "log" {
				err = cluster.ReadLog(dataDir, logKey, d.entry)
			} else {
				err = d.records()
			}
			return errors.Join(err, out.Flush())
		},
	}
	cmd.Flags().StringVar(&dataDir, "data-dir", "", "data folder of the node")
	cmd.Flags().StringVar(&kek, "kek-file", "", "file with the key that protects the cluster's secrets (default: kek.key in the data folder)")
	cmd.Flags().IntVar(&group, "group", -1, "only this group; 0 is the directory (default: all)")
	return cmd
}

// openFolder opens the keys of a node's data folder, with the cluster's key in a file; empty: the one in the
// folder.
func openFolder(dataDir, kekPath string) (*secrets.Keys, cipher.AEAD, error) {
	if dataDir == "" {
		return nil, nil, cmdutil.Usagef("--data-dir is missing: the folder of the node to read")
	}
	if !files.Exists(filepath.Join(dataDir, "node.json")) {
		return nil, nil, cmdutil.Usagef("%s is not the data folder of a node", dataDir)
	}
	if kekPath == "" {
		kekPath = filepath.Join(dataDir, pki.KEKFile)
	}
	keks, err := cmdutil.ReadSecrets(kekPath, "set the cluster's key with --kek-file")
	if err != nil {
		return nil, nil, err
	}
	if !files.Exists(filepath.Join(dataDir, "log.key")) { // opening the keys would make a new one
		return nil, nil, fmt.Errorf("%s has no log.key", dataDir)
	}
	return secrets.OpenFolder(keks, dataDir)
}

// dump prints a data folder.
type dump struct {
	out     *json.Encoder
	dataDir string
	keys    *secrets.Keys
	group   int // -1: all
}

// dumpedCommand is a command in the output.
type dumpedCommand struct {
	Op      fsm.Op     `json:"op"`
	Name    string     `json:"name"`
	Format  fsm.Format `json:"format"`
	Tenant  string     `json:"tenant,omitempty"`
	Epoch   uint32     `json:"epoch,omitempty"`
	Payload any        `json:"payload"`
}

func (d *dump) entry(e *cluster.LoggedEntry) error {
	if d.group >= 0 && e.Group != cluster.GroupID(d.group) {
		return nil
	}
	line := struct {
		Group    cluster.GroupID `json:"group"`
		Index    uint64          `json:"index"`
		Term     uint64          `json:"term"`
		Type     string          `json:"type"`
		At       *time.Time      `json:"at,omitempty"`
		Commands []dumpedCommand `json:"commands,omitempty"`
	}{Group: e.Group, Index: e.Index, Term: e.Term, Type: e.Type}
	if !e.At.IsZero() {
		at := e.At.UTC()
		line.At = &at
	}
	name := tenant.CommandName
	if e.Group == shard.DirectoryGroup {
		name = directory.CommandName
	}
	for _, c := range e.Commands {
		h, id, payload, err := fsm.SplitHeader(c)
		if err != nil {
			return fmt.Errorf("group %d, entry %d: %w", e.Group, e.Index, err)
		}
		line.Commands = append(line.Commands, dumpedCommand{h.Op, name(h.Op), h.Format, string(id), h.Epoch, untyped(payload)})
	}
	return d.out.Encode(line)
}

// records prints the records of every group in the data folder.
func (d *dump) records() error {
	folders, err := os.ReadDir(filepath.Join(d.dataDir, "groups"))
	if err != nil {
		return err
	}
	groups := make([]int, 0, len(folders))
	for _, f := range folders {
		if id, err := strconv.Atoi(f.Name()); err == nil && (d.group < 0 || d.group == id) {
			groups = append(groups, id)
		}
	}
	slices.Sort(groups)
	for _, id := range groups {
		visit := func(key, value []byte) error {
			return d.out.Encode(struct {
				Group int    `json:"group"`
				Kind  string `json:"kind"`
				Key   string `json:"key"`
				Value any    `json:"value"`
			}{id, string(key[:1]), hex.EncodeToString(key[1:]), untyped(value)})
		}
		dir := filepath.Join(d.dataDir, "groups", strconv.Itoa(id))
		if cluster.GroupID(id) == shard.DirectoryGroup {
			err = directory.Dump(directory.Config{Dir: dir}, visit)
		} else {
			err = tenant.Dump(tenant.Config{Dir: dir, Group: uint32(id), Sealer: d.keys}, visit)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// untyped decodes msgpack without knowing its type: one value as itself, several as a list, and
// bytes as hexadecimal digits, which also stand for what is no msgpack or has no JSON.
func untyped(b []byte) json.RawMessage {
	if value, err := decode(b); err == nil {
		if text, err := json.Marshal(value); err == nil {
			return text
		}
	}
	return json.RawMessage(`"` + hex.EncodeToString(b) + `"`)
}

func decode(b []byte) (any, error) {
	// Skip takes no memory. The decoder takes as much as the first bytes ask for, whatever follows.
	for rest := b; len(rest) > 0; {
		var err error
		if rest, err = msgp.Skip(rest); err != nil {
			return nil, err
		}
	}
	reader := bytes.NewReader(b)
	decoder := msgpack.NewDecoder(reader)
	var values []any
	for reader.Len() > 0 {
		value, err := decoder.DecodeInterface()
		if err != nil {
			return nil, err
		}
		values = append(values, readable(value))
	}
	if len(values) == 1 {
		return values[0], nil
	}
	return values, nil
}

func readable(value any) any {
	switch v := value.(type) {
	case []byte:
		return hex.EncodeToString(v)
	case []any:
		for i := range v {
			v[i] = readable(v[i])
		}
	}
	return value
}
