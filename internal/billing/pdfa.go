package billing

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"regexp"
	"strconv"
)

// archived is what makes a PDF a PDF/A-3b (ISO 19005-3) and, with an invoice, a ZUGFeRD 2 or Factur-X file.
type archived struct {
	title, language string
	day             Day
	invoice         []byte // CII of profileEN16931, or nil
}

// invoiceFile is the name that Factur-X prescribes.
const invoiceFile = "factur-x.xml"

var trailerPattern = regexp.MustCompile(`trailer\n<<\n/Size (\d+)\n[^>]*>>\nstartxref\n(\d+)\n%%EOF\n$`)

// appendTo appends an incremental update to the output of the PDF library, which can't write associated
// files or a file identifier. Its catalog replaces the library's, whose page tree is object 1. The pages
// must be in shades of gray.
func (a *archived) appendTo(pdf []byte) ([]byte, error) {
	trailer := trailerPattern.FindSubmatch(pdf[max(0, len(pdf)-200):])
	if trailer == nil {
		return nil, errors.New("write PDF: no trailer")
	}
	first, err := strconv.Atoi(string(trailer[1]))
	if err != nil {
		return nil, fmt.Errorf("write PDF: %w", err)
	}
	previous, b := string(trailer[2]), bytes.NewBuffer(pdf)
	var offsets []int
	// object adds an object and returns the reference to it.
	object := func(entries string, stream []byte) string {
		number := first + len(offsets)
		offsets = append(offsets, b.Len())
		if stream == nil {
			fmt.Fprintf(b, "%d 0 obj\n<< %s >>\nendobj\n", number, entries)
		} else {
			fmt.Fprintf(b, "%d 0 obj\n<< %s /Length %d >>\nstream\n%s\nendstream\nendobj\n", number, entries, len(stream), stream)
		}
		return fmt.Sprintf("%d 0 R", number)
	}
	catalog := fmt.Sprintf("/Type /Catalog /Version /1.7 /Pages 1 0 R /Lang (%s) /Metadata %s "+
		"/OutputIntents [<< /Type /OutputIntent /S /GTS_PDFA1 /OutputConditionIdentifier (Gray) /DestOutputProfile %s >>]",
		a.language, object("/Type /Metadata /Subtype /XML", a.xmp()), object("/N 1", grayProfile()))
	if a.invoice != nil {
		content := object(fmt.Sprintf("/Type /EmbeddedFile /Subtype /text#2Fxml /Params << /Size %d /ModDate (D:%s000000Z) >>",
			len(a.invoice), basicDay(a.day)), a.invoice)
		file := object(fmt.Sprintf("/Type /Filespec /F (%[1]s) /UF (%[1]s) /Desc (Factur-X) /AFRelationship /Alternative "+
			"/EF << /F %[2]s /UF %[2]s >>", invoiceFile, content), nil)
		catalog += fmt.Sprintf(" /AF [%[1]s] /Names << /EmbeddedFiles << /Names [(%[2]s) %[1]s] >> >>", file, invoiceFile)
	}
	root := object(catalog, nil)
	id, table := sha256.Sum256(b.Bytes()), b.Len()
	fmt.Fprintf(b, "xref\n0 1\n0000000000 65535 f \n%d %d\n", first, len(offsets))
	for _, offset := range offsets {
		fmt.Fprintf(b, "%010d 00000 n \n", offset)
	}
	fmt.Fprintf(b, "trailer\n<< /Size %d /Root %s /Prev %s /ID [<%[4]X> <%[4]X>] >>\nstartxref\n%d\n%%%%EOF\n",
		first+len(offsets), root, previous, id[:16], table)
	return b.Bytes(), nil
}

func (a *archived) xmp() []byte {
	description := func(namespaces string, properties ...element) element {
		return group(`rdf:Description rdf:about="" `+namespaces, properties...)
	}
	all := []element{
		description(`xmlns:pdfaid="http://www.aiim.org/pdfa/ns/id/"`, leaf("pdfaid:part", "3"), leaf("pdfaid:conformance", "B")),
		description(`xmlns:dc="http://purl.org/dc/elements/1.1/"`,
			group("dc:title", group("rdf:Alt", leaf(`rdf:li xml:lang="x-default"`, a.title)))),
		description(`xmlns:pdf="http://ns.adobe.com/pdf/1.3/"`, leaf("pdf:Producer", "cloudlicenses")),
		description(`xmlns:xmp="http://ns.adobe.com/xap/1.0/"`, leaf("xmp:CreateDate", a.day.String()+"T00:00:00Z")),
	}
	if a.invoice != nil {
		const facturX, pdfa, resource = "urn:factur-x:pdfa:CrossIndustryDocument:invoice:1p0#", "http://www.aiim.org/pdfa/ns/", `rdf:li rdf:parseType="Resource"`
		var values, declared []element // PDF/A wants properties declared that it does not know
		for _, p := range [][2]string{
			{"DocumentType", "INVOICE"}, {"DocumentFileName", invoiceFile}, {"Version", "1.0"}, {"ConformanceLevel", "EN 16931"},
		} {
			values = append(values, leaf("fx:"+p[0], p[1]))
			declared = append(declared, group(resource, leaf("pdfaProperty:name", p[0]), leaf("pdfaProperty:valueType", "Text"),
				leaf("pdfaProperty:category", "external"), leaf("pdfaProperty:description", p[0]+" of the embedded invoice")))
		}
		all = append(all, description(`xmlns:fx="`+facturX+`"`, values...), description(
			`xmlns:pdfaExtension="`+pdfa+`extension/" xmlns:pdfaSchema="`+pdfa+`schema#" xmlns:pdfaProperty="`+pdfa+`property#"`,
			group("pdfaExtension:schemas", group("rdf:Bag", group(resource,
				leaf("pdfaSchema:schema", "Factur-X PDFA Extension Schema"), leaf("pdfaSchema:namespaceURI", facturX),
				leaf("pdfaSchema:prefix", "fx"), group("pdfaSchema:property", group("rdf:Seq", declared...)))))))
	}
	return []byte("<?xpacket begin=\"\ufeff\" id=\"W5M0MpCehiHzreSzNTczkc9d\"?>\n" +
		group(`x:xmpmeta xmlns:x="adobe:ns:meta/"`, group(`rdf:RDF xmlns:rdf="http://www.w3.org/1999/02/22-rdf-syntax-ns#"`, all...)) +
		`<?xpacket end="r"?>`)
}

// grayProfile returns the ICC profile (version 2.1) of a gray display with a gamma of 2.2.
//
//	header, 128 bytes:  size | 0 | version | class | color space | connection space | date | "acsp" | 0… | white | 0…
//	table:              count | signature, offset and size of each tag
//	tags:               type | 0 | data, padded to 4 bytes
func grayProfile() []byte {
	const white = "\x00\x00\xf6\xd6\x00\x01\x00\x00\x00\x00\xd3\x2d" // D50 as X, Y, Z
	zeros := func(n int) string { return string(make([]byte, n)) }
	tags := [][2]string{
		{"desc", "desc" + zeros(4) + "\x00\x00\x00\x05Gray\x00" + zeros(78)},
		{"cprt", "text" + zeros(4) + "No copyright\x00"},
		{"wtpt", "XYZ " + zeros(4) + white},
		{"kTRC", "curv" + zeros(4) + "\x00\x00\x00\x01\x02\x33"},
	}
	profile := []byte(zeros(8) + "\x02\x10\x00\x00mntrGRAYXYZ \x07\xea\x00\x01\x00\x01" + zeros(6) + "acsp" + zeros(28) + white + zeros(48))
	profile = binary.BigEndian.AppendUint32(profile, uint32(len(tags)))
	start, data := len(profile)+12*len(tags), ""
	for _, tag := range tags {
		profile = binary.BigEndian.AppendUint32(append(profile, tag[0]...), uint32(start+len(data)))
		profile = binary.BigEndian.AppendUint32(profile, uint32(len(tag[1])))
		data += tag[1] + zeros(-len(tag[1])&3)
	}
	profile = append(profile, data...)
	binary.BigEndian.PutUint32(profile, uint32(len(profile)))
	return profile
}
