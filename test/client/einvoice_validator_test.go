//go:build integrations

package client

import (
	"encoding/xml"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

var keepInvoices = flag.String("invoices", "", "a folder for the files and their reports")

// report is the validator's verdict on a file.
type report struct {
	PDF  reportPart `xml:"pdf"`
	XML  reportPart `xml:"xml"`
	Text string     `xml:",innerxml"`
}

type reportPart struct {
	Profile  string   `xml:"info>profile"`
	Rules    int      `xml:"info>rules>fired"`
	Errors   []string `xml:"messages>error"`
	Warnings []string `xml:"messages>warning"`
	Summary  struct {
		Status string `xml:"status,attr"`
	} `xml:"summary"`
}

// validateInvoices returns the reports on files by their names.
func validateInvoices(t *testing.T, files map[string][]byte) map[string]report {
	tool := exec.Command("../../.ci/tool", "mustang")
	tool.Stderr = os.Stderr
	java, err := tool.Output()
	require.NoError(t, err, "the validator can't be had")
	folder := *keepInvoices
	if folder == "" {
		folder = t.TempDir()
	}
	arguments := []string{"testdata/Validate.java"}
	for name, content := range files {
		path := filepath.Join(folder, name)
		require.NoError(t, os.WriteFile(path, content, 0o600))
		arguments = append(arguments, path)
	}
	out, err := exec.CommandContext(t.Context(), strings.TrimSpace(string(java)), arguments...).CombinedOutput()
	require.NoError(t, err, "%s", out)
	reports := map[string]report{}
	for name := range files {
		text, err := os.ReadFile(filepath.Join(folder, name+".report"))
		require.NoError(t, err)
		var r report
		require.NoError(t, xml.Unmarshal(text, &r), "%s", text)
		reports[name] = r
	}
	return reports
}
