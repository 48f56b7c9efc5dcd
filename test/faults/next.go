package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
)

// A release to come is this tree with a new format that has one of everything: a command, a
// field in a command, one in a result, and one in a record.

// nextEdits turn the sources into it. NEXT is the number of its format.
var nextEdits = []struct{ file, old, new string }{
	{"fsm/format.go", `LatestFormat Format = CURRENT`, `LatestFormat Format = NEXT`},
	{"fsm/license/command.go", "// nil: a plain checkout\n}", "\n	Zone    string `since:\"NEXT\"`\n}"},
	{"fsm/license/command.go", "	Shortage *Shortage `since:\"5\"`\n}", "	Shortage *Shortage `since:\"5\"`\n	Zone     string `since:\"NEXT\"`\n}"},
	{"fsm/license/command.go", "	// 14 is retired", "	OpLeadNext = Command[Lead, Ack]{Op: 200, Since: NEXT}\n	// 14 is retired"},
	{"fsm/tenant/seat_commands.go", "byEngine((*seats.Engine).Checkout))", "(*Machine).applyNextCheckout)"},
	{"fsm/tenant/due.go", "	return m.command(license.OpLead.Op,", "	if m.Format() >= NEXT {\n		return m.command(license.OpLeadNext.Op, &license.Lead{Node: node})\n	}\n	return m.command(license.OpLead.Op,"},
	{"fsm/tenant/due.go", "\nfunc init() {", `
func init() { handleGroup(license.OpLeadNext, (*Machine).applyNextLead) }

func (m *Machine) applyNextLead(c *license.Lead) (*license.Ack, error) {
	m.state.zoned++
	return m.applyLead(c)
}

func (m *Machine) applyNextCheckout(t *tenant, c *license.Checkout) (*license.LeaseResult, error) {
	if c.Zone != "" {
		m.state.zoned++
	}
	r, err := m.state.engine.Checkout(&t.Tenant, c)
	if r != nil {
		r.Zone = "next"
	}
	return r, err
}

func init() {`},
	{"fsm/tenant/state.go", "	applied uint64\n", "	applied uint64\n	zoned uint64\n"},
	{"fsm/tenant/records.go", "	Restore license.Restore `since:\"3\"`\n", "	Restore license.Restore `since:\"3\"`\n	Zoned uint64 `since:\"NEXT\"`\n"},
	{"fsm/tenant/disk.go", "Restore: s.restore,", "Restore: s.restore, Zoned: s.zoned,"},
	{"fsm/tenant/disk.go", "	s.LeadSince, s.engine.", "	s.zoned = r.Zoned\n	s.LeadSince, s.engine."},
	{"shard/propose.go", "	pooled, _ := buffers.Get().(*[]byte) // the pool holds nothing else\n	command, err", "	if c, ok := payload.(*license.Checkout); ok && header.Format >= NEXT {\n		c.Zone = \"eu\"\n	}\n	pooled, _ := buffers.Get().(*[]byte)\n	command, err"},
}

// nextCodecs are the files whose messages change with it, and their generated codecs.
var nextCodecs = map[string]string{"fsm/license/doc.go": "codecs_gen.go", "fsm/tenant/records.go": "records_gen.go"}

// buildNext builds the release to come.
func buildNext(ctx context.Context, dir string) (string, error) {
	source, err := sourceFolder()
	if err != nil {
		return "", err
	}
	next := filepath.Join(dir, "next")
	defer func() { _ = os.RemoveAll(next) }()
	replaced := map[string]string{}
	for _, folder := range []string{"fsm", "internal/codecgen"} {
		if err := os.CopyFS(filepath.Join(next, folder), os.DirFS(filepath.Join(source, folder))); err != nil {
			return "", err
		}
	}
	if err := runGo(ctx, next, "mod", "init", "github.com/cloudlicenses/cloudlicenses"); err != nil { // for the generator
		return "", err
	}
	if err := editNext(source, next, replaced); err != nil {
		return "", err
	}
	for file, codecs := range nextCodecs {
		folder := filepath.Dir(file)
		if err := runGo(ctx, filepath.Join(next, folder), "generate", filepath.Base(file)); err != nil {
			return "", err
		}
		replaced[filepath.Join(source, folder, codecs)] = filepath.Join(next, folder, codecs)
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replaced})
	if err != nil {
		return "", err
	}
	list := filepath.Join(next, "overlay.json")
	if err := os.WriteFile(list, overlay, 0o600); err != nil {
		return "", err
	}
	binary := filepath.Join(dir, "cloudlicenses-next")
	return binary, runGo(ctx, source, "build", "-overlay", list, "-o", binary, "./cmd/cloudlicenses")
}

var latestFormat = regexp.MustCompile(`LatestFormat Format = (\d+)`)

// editNext writes the edited sources below next.
func editNext(source, next string, replaced map[string]string) error {
	current, err := os.ReadFile(filepath.Join(source, "fsm/format.go"))
	if err != nil {
		return err
	}
	found := latestFormat.FindSubmatch(current)
	if found == nil {
		return errors.New("fsm/format.go has no LatestFormat")
	}
	number, err := strconv.Atoi(string(found[1]))
	if err != nil {
		return err
	}
	fill := strings.NewReplacer("CURRENT", strconv.Itoa(number), "NEXT", strconv.Itoa(number+1))
	for _, e := range nextEdits {
		from, to := filepath.Join(source, e.file), filepath.Join(next, e.file)
		if replaced[from] != "" {
			from = to // edited before
		}
		text, err := os.ReadFile(from)
		if err != nil {
			return err
		}
		was := fill.Replace(e.old)
		if strings.Count(string(text), was) != 1 {
			return fmt.Errorf("%s: %q is not there once: change nextEdits", e.file, was)
		}
		if err := os.MkdirAll(filepath.Dir(to), 0o700); err != nil {
			return err
		}
		if err := os.WriteFile(to, []byte(strings.Replace(string(text), was, fill.Replace(e.new), 1)), 0o600); err != nil {
			return err
		}
		replaced[filepath.Join(source, e.file)] = to
	}
	return nil
}

// runGo runs the go command in a folder.
func runGo(ctx context.Context, folder string, args ...string) error {
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Dir = folder
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("go %s: %w\n%s", strings.Join(args, " "), err, out)
	}
	return nil
}
