package cmdutil

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	"github.com/spf13/pflag"
)

// OutputFormat is the value of --output.
type OutputFormat string

// The values of --output.
const (
	OutputTable OutputFormat = "table"
	OutputJSON  OutputFormat = "json"
)

// AddTo adds --output to a command's flags.
func (o *OutputFormat) AddTo(fs *pflag.FlagSet) {
	*o = OutputTable
	fs.VarP(o, "output", "o", "output format: table or json")
}

// String implements pflag.Value.
func (o *OutputFormat) String() string { return string(*o) }

// Type implements pflag.Value.
func (o *OutputFormat) Type() string { return "format" }

// Set implements pflag.Value.
func (o *OutputFormat) Set(s string) error {
	switch f := OutputFormat(s); f {
	case OutputTable, OutputJSON:
		*o = f
		return nil
	default:
		return fmt.Errorf("want table or json, not %q", s)
	}
}

// PrintJSON prints v as indented JSON and a newline.
func PrintJSON(w io.Writer, v any) error {
	enc := json.NewEncoder(w)
	enc.SetIndent("", "  ")
	enc.SetEscapeHTML(false)
	return enc.Encode(v)
}

// Table is an aligned table with a header.
type Table struct {
	Header []string
	Rows   [][]string
}

// Add appends a row.
func (t *Table) Add(cells ...string) { t.Rows = append(t.Rows, cells) }

// Print writes the table. Empty cells are shown as "-", so that scripts can split lines on
// white space.
func (t *Table) Print(w io.Writer) error {
	tw := tabwriter.NewWriter(w, 0, 4, 2, ' ', 0)
	if _, err := fmt.Fprintln(tw, strings.Join(t.Header, "\t")); err != nil {
		return err
	}
	for _, row := range t.Rows {
		cells := make([]string, len(row))
		for i, cell := range row {
			cells[i] = cmp.Or(cell, "-")
		}
		if _, err := fmt.Fprintln(tw, strings.Join(cells, "\t")); err != nil {
			return err
		}
	}
	return tw.Flush()
}
