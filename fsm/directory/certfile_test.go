package directory

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Directives of conversations about the files of public certificates:
//
//	put-file name=N [content=C] [for=MILLIS], delete-files name=N [holder=C]
//	files [name=N] [cursor=C] [limit=N]
func init() {
	for _, name := range []string{"put-file", "delete-files", "files"} {
		licenseDirectives[name] = (*session).files
	}
}

func (s *session) files(d *datadriven.TestData) string {
	name := arg(d, "name", "")
	switch d.Cmd {
	case "put-file":
		return s.ack(OpCertFilePut.Op, &PutCertFile{Name: name, Content: []byte(arg(d, "content", "")), ForMillis: number(d, "for", 0)})
	case "delete-files":
		return s.ack(OpCertFileDelete.Op, &DeleteCertFiles{Name: name, Holder: []byte(arg(d, "holder", ""))})
	}
	var page CertFilePage
	ask(s.t, s.m, QueryCertFiles.Op, &ListCertFiles{Name: name, Cursor: arg(d, "cursor", ""), Limit: number(d, "limit", 0)}, &page)
	if page.Code != core.OK {
		return refusal(page.Code, "")
	}
	var b strings.Builder
	for _, f := range page.Items {
		fmt.Fprintf(&b, "%s %q modified %d expires %d\n", f.Name, f.Content, f.ModifiedMillis, f.ExpiresMillis)
	}
	return b.String() + fmt.Sprintf("next: %q\n", page.Next)
}

// TestCertFilesAreBounded: whatever an ACME server sends, the directory stays small.
func TestCertFilesAreBounded(t *testing.T) {
	s := newState(discard{})
	put := func(name string, size int) core.Code {
		return s.certFiles.put(&PutCertFile{Name: name, Content: make([]byte, size)}).Code
	}
	require.Equal(t, core.InvalidField, put("", 1))
	require.Equal(t, core.InvalidField, put(strings.Repeat("a", core.MaxCertFileName+1), 1))
	require.Equal(t, core.InvalidField, put("a", core.MaxCertFileBytes+1))
	for i := range core.MaxCertFiles - 1 { // each command would look through all of them
		s.certFiles.add(&CertFile{Name: fmt.Sprintf("f/%05d", i)})
	}
	require.Equal(t, core.OK, put("last", 1))
	require.Equal(t, core.PlanLimitExceeded, put("g", 1))
	require.Equal(t, core.OK, put("f/00007", 2), "it is there already")
}

func TestUnlockingDeletesNoFile(t *testing.T) {
	s := newState(discard{})
	s.certFiles.put(&PutCertFile{Name: "a", Content: []byte("n1")})
	s.certFiles.delete(&DeleteCertFiles{Name: "a", Holder: []byte("n1")})
	require.Len(t, s.certFiles.page(&ListCertFiles{Name: "a"}).Items, 1)
	require.Equal(t, &CertFilePage{}, s.certFiles.page(&ListCertFiles{Name: "a", Cursor: "a"}), "an empty last page is no missing file")
}
