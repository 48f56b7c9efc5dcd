//go:build integrations

package client

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/billing"
)

// TestEInvoices has e-invoices checked by the validator of the Mustang project, which has the schemas and rules
// of EN 16931, XRechnung and Factur-X, and veraPDF for PDF/A. It needs Java and Maven.
func TestEInvoices(t *testing.T) {
	files := servedInvoices(t)
	for name, change := range sampleInvoices {
		var pdf, cii bytes.Buffer
		require.NoError(t, sampleInvoice(change).WritePDF(&pdf))
		require.NoError(t, sampleInvoice(change).WriteXRechnung(&cii), name)
		files[name+".pdf"], files[name+".xml"] = pdf.Bytes(), cii.Bytes()
	}
	var draft bytes.Buffer
	require.NoError(t, sampleInvoice(func(d *billing.Document) { d.Draft, d.Number = true, "" }).WritePDF(&draft))
	files["draft.pdf"] = draft.Bytes()

	// Each of the validator's parts refuses what breaks its rules.
	spoiled := map[string]struct{ from, old, new, rule string }{
		"spoiled-total.xml":     {"standard.xml", "<ram:GrandTotalAmount>3", "<ram:GrandTotalAmount>4", "BR-CO-15"},
		"spoiled-reference.xml": {"standard.xml", "<ram:BuyerReference>04011000-12345-03</ram:BuyerReference>", "", "BR-DE-15"},
		"spoiled-archive.pdf":   {"standard.pdf", "/OutputIntents", "/OutputIntentz", "DeviceGray"},
	}
	for name, s := range spoiled {
		require.Contains(t, string(files[s.from]), s.old)
		files[name] = bytes.Replace(files[s.from], []byte(s.old), []byte(s.new), 1)
	}

	for name, r := range validateInvoices(t, files) {
		t.Run(name, func(t *testing.T) {
			if s, ok := spoiled[name]; ok {
				require.Contains(t, []string{r.PDF.Summary.Status, r.XML.Summary.Status}, "invalid")
				require.Contains(t, r.Text, s.rule)
				return
			}
			profile := "urn:cen.eu:en16931:2017"
			if strings.HasSuffix(name, ".xml") {
				profile += "#compliant#urn:xeinkauf.de:kosit:xrechnung_3.0"
			} else {
				require.Contains(t, r.Text, "flavour=3b") //nolint:misspell // veraPDF's word
				require.Contains(t, r.Text, "isCompliant=true")
				if name == "draft.pdf" {
					require.Empty(t, r.XML.Profile, "no accounting system must take it for an invoice")
					return
				}
				require.Equal(t, "valid", r.PDF.Summary.Status, r.Text)
			}
			require.Equal(t, "valid", r.XML.Summary.Status, r.Text)
			require.Equal(t, profile, r.XML.Profile)
			require.Positive(t, r.XML.Rules)
			for _, message := range slices.Concat(r.PDF.Errors, r.PDF.Warnings, r.XML.Errors, r.XML.Warnings) {
				// The validator's own sums have cents in every currency; EN 16931 allows for whole yen.
				require.True(t, strings.HasPrefix(name, "taxed-yen") && strings.HasPrefix(message, "Arithmetical issue"), message)
			}
		})
	}
}
