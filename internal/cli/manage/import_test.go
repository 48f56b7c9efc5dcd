package manage

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
	"github.com/cloudlicenses/cloudlicenses/internal/transfer/importer"
)

// importWith sets the variables of an import, and clears the others.
func importWith(t *testing.T, variables map[string]string) {
	for _, name := range []string{vendorURLEnv, vendorKeyEnv, emailEnv, passwordEnv, sessionEnv, licenseclient.EnvServerURL} {
		t.Setenv(name, variables[name])
	}
}

func TestImportFlags(t *testing.T) {
	importWith(t, nil)
	file := "import flexnet " + clitest.FileWith(t, "INCREMENT cad acmed 1.0 permanent 1 SIGN=A0\n")
	clitest.Misused(t, "import flexnet", "name the files to import")
	for flag, want := range map[string]string{
		"--on-conflict merge": `--on-conflict "merge"`, "--uncounted -1": "--uncounted -1", "--uncounted 100000001": "want 0 to 100000000",
		"--tenant A_B": `--tenant "A_B"`, "--currency euro": `--currency "euro"`, "--product cad=a/b": "--product cad=a/b", "--apply": "--apply needs",
	} {
		clitest.Misused(t, file+" "+flag, want)
	}
	require.Contains(t, clitest.Said(t, file+" --uncounted 100000000 --tenant acme --on-conflict keep"), "Nothing was changed")
}

func TestImportShowsItsPlan(t *testing.T) {
	importWith(t, nil)
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("a.lic", []byte("INCREMENT cad acmed 1.0 permanent 2 SIGN=A0\nINCREMENT old acmed 1.0 1-jan-2001 1 SIGN=A1\n"), 0o600))
	require.NoError(t, os.WriteFile("a.opt", []byte("GROUP crash anna ben\nRESERVE 1 cad GROUP crash\n"), 0o600))
	require.Regexp(t, `^0 FILE\|READ AS\na.lic\|.+\na.opt\|.+\n\n`+
		`PRODUCT\|PERIOD\|LICENSE\ncad\|permanent\|commit_qty 2, version decimal <=1.0\n\n`+
		`GROUP\|MEMBERS\ncrash\|anna, ben\n\n`+
		`PRODUCT\|SEAT RULE\ncad\|reserve 1 for group crash\n\n`+
		`(?s:.*)Left out:\n  a.lic:2: .+\n\nNothing was changed. To make this, add --apply.\n$`, clitest.Said(t, "import flexnet a.lic a.opt"))
	require.NotContains(t, clitest.Said(t, "import flexnet a.lic"), "GROUP")
	require.Contains(t, clitest.Said(t, "import flexnet a.lic -o json"), `"commit_qty": 2`)

	vendor := clitest.Play(t, vendorWith())
	importWith(t, map[string]string{vendorURLEnv: vendor.URL, vendorKeyEnv: "key"})
	require.Regexp(t, `(?s)^0 .*Left out:\n.*\nKIND\|NAME\|RESULT\|REMARK\nproduct\|cad\|unchanged\|-\nlicense\|cad\|created\|new\n`, clitest.Said(t, "import flexnet a.lic --apply --tenant acme"))
	require.Contains(t, vendor.Changed()[0], `"currency":"EUR"`)

	type outcome struct {
		Changes []importChange
		Skipped string
	}
	var got outcome
	require.NoError(t, json.Unmarshal([]byte(clitest.MustRun(t, strings.Fields("import flexnet a.lic --apply --tenant acme --crm-account A7 --customer-name Own --currency CHF -o json")...)), &got))
	require.Equal(t, outcome{
		[]importChange{{Kind: "product", Name: "cad", Result: "unchanged"}, {Kind: "license", Name: "cad", Result: "created", Remark: "new"}}, strings.TrimSpace(leftToTenant),
	}, got)
	require.Regexp(t, `"crm_account_id":"A7","name":"Own".*"currency":"CHF"`, vendor.Changed()[1])
	clitest.Misused(t, "import flexnet a.lic --apply -o json", "--tenant is missing")
	clitest.Misused(t, "import flexnet a.lic --apply --ca-file none", "--ca-file")
	clitest.Misused(t, "import flexnet none.lic", "no such file")
	require.Equal(t, cmdutil.ExitFailed, clitest.Execute(t.Context(), []string{"import", "flexnet", "a.lic"}, nil, &losesLine{}, io.Discard))
	importWith(t, map[string]string{vendorURLEnv: "http://" + clitest.FreeAddress(t), vendorKeyEnv: "key"})
	require.Regexp(t, "(?s)^69 .*connection refused", clitest.Said(t, "import flexnet a.lic --apply --tenant acme"))

	var out strings.Builder
	in := strings.NewReader("INCREMENT a acmed 1.0 permanent uncounted HOSTID=ANY SIGN=A0\nINCREMENT b other 1.0 permanent 1 SIGN=A0\n")
	require.Zero(t, clitest.Execute(t.Context(), strings.Fields("import flexnet - --daemon acmed --uncounted 7 --product a=Fem"), in, &out, io.Discard))
	require.Regexp(t, `LICENSE\nFem\|permanent\|commit_qty 7.*\n\n`, clitest.Columns(out.String()))
}

func TestImportShowsEveryPartOfItsPlan(t *testing.T) {
	var out strings.Builder
	printPlan(&out, &importer.Plan{
		Groups: []importer.Group{{Name: "a", Users: []string{"ann"}, Hosts: []string{"ws-1"}}, {Name: "b"}},
		Products: []importer.Product{
			{ID: "cad", Licenses: []importer.License{{End: "2026-12-31", Seats: 1}, {Start: "2027-01-01", End: importer.Forever, Seats: 2}}},
			{ID: "cam", Rules: importer.Rules{IdleSeconds: 900, BorrowLowWater: 1}},
		},
	}, importDay)
	require.Regexp(t, `^PRODUCT.*\ncad\|until 2026-12-31\|commit_qty 1\ncad\|.*2027-01-01.*\|commit_qty 2\n\nGROUP.*\na\|ann, ws-1\nb\|-\n\nPRODUCT.*\ncam\|.*\ncam\|.*\n\n$`, clitest.Columns(out.String()))
}

func TestImportFileSize(t *testing.T) {
	data, err := readImportFile("-", bytes.NewReader(make([]byte, 16<<20)))
	require.NoError(t, err)
	require.Equal(t, 16<<20, len(data))
	_, err = readImportFile("-", bytes.NewReader(append(data, 0)))
	require.EqualError(t, err, "-: is larger than 16 MiB")
}

func TestImportNotesAreGathered(t *testing.T) {
	note := func(file string, line int, kind importer.NoteKind, text string) importer.Note {
		return importer.Note{File: file, Line: line, Kind: kind, Text: text}
	}
	var out strings.Builder
	printNotes(&out, []importer.Note{
		note("a", 1, importer.LeftOut, "expired"), note("a", 2, importer.Differs, "rounded"), note("a", 3, importer.LeftOut, "expired"),
		note("b", 1, importer.LeftOut, "expired"), note("b", 2, importer.NotUnderstood, "what?"), note("b", 3, importer.NoCounterpart, "dongle"),
	})
	require.Equal(t, "Not understood:\n  b:2: what?\n\nNo counterpart:\n  b:3: dongle\n\nImported, with a difference:\n  a:2: rounded\n\nLeft out:\n  a:1,3: expired\n  b:1: expired\n\n", out.String())
	letters := strings.Split("abcdefghijklm", "")
	require.Equal(t, "abcdefghijkl", someOf(letters[:12], ""))
	require.Equal(t, "abcdefghijkl and 1 more", someOf(letters, ""))
}

func TestImportURLs(t *testing.T) {
	for address, valid := range map[string]bool{
		"https://a.example/": true, "http://a.example": true, "": false, "https://": false, "ftp://a.example": false, "https://ann:pw@a.example": false, "https://%": false,
	} {
		t.Setenv(vendorURLEnv, address)
		_, err := newPublicAPI(vendorURLEnv, "")
		require.Equal(t, valid, err == nil, address)
	}
}

func TestImportExplainsRefusals(t *testing.T) {
	for _, c := range []struct {
		replies []string
		code    int
		want    string
	}{
		{[]string{"503 busy", "{}"}, cmdutil.ExitOK, ""},
		{[]string{`429 {"code":"rate_limited"}`, "{}"}, cmdutil.ExitOK, ""},
		{[]string{"<html>"}, cmdutil.ExitFailed, " does not answer as cloudlicenses does"},
		{[]string{"300 {}"}, cmdutil.ExitFailed, ": {} (300)"},
		{[]string{"307 moved"}, cmdutil.ExitFailed, ": moved (307)"},
		{[]string{`403 {"code":"forbidden","detail":"no"}`}, cmdutil.ExitForbidden, ": no (403 forbidden)"},
		{[]string{`401 {"code":"unauthenticated","detail":"no"}`}, cmdutil.ExitForbidden, ": no; check " + vendorKeyEnv},
		{[]string{`401 {"code":"unauthenticated","detail":"no","errors":[{"pointer":"/email"}]}`}, cmdutil.ExitForbidden, ": no; check " + vendorKeyEnv},
		{[]string{`401 {"code":"unauthenticated","errors":[{"pointer":"/totp"}]}`}, cmdutil.ExitForbidden, ": the user has a second factor"},
		{[]string{`422 {"code":"invalid_field","errors":[{"pointer":"/product/version"}]}`}, cmdutil.ExitFailed, ": takes no decimal ranges"},
		{[]string{`400 {"code":"invalid_request","detail":"no","errors":[{"pointer":"/totp"}]}`}, cmdutil.ExitFailed, ": no: totp (400 invalid_request)"},
	} {
		s := clitest.Play(t, clitest.Script{"GET /a": c.replies})
		address := strings.Replace(s.URL, "127.0.0.1", "vendors.localhost", 1)
		importWith(t, map[string]string{vendorURLEnv: address + "/", vendorKeyEnv: " key\n"})
		a, err := connectVendor("")
		require.NoError(t, err)
		err = a.Do(t.Context(), mgmt.Request{Method: http.MethodGet, Path: "/a", Reply: new(any)})
		require.Equal(t, c.code, clitest.ProcessExitCode(err), err)
		if err != nil {
			require.ErrorContains(t, err, address+c.want)
		}
		require.Equal(t, "Bearer key", s.Header("GET /a", "Authorization"))
		require.Empty(t, s.Header("GET /a", "Content-Type"))
	}
}

// TestImportWaitsAsItIsTold: for 90 seconds in all.
func TestImportWaitsAsItIsTold(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := clitest.NewScripted(clitest.Script{"GET /a": {clitest.NoLeader}})
		retryAfter := ""
		a := mgmt.Client{Intercept: new(publicAPI).retry, HTTP: &http.Client{Transport: clitest.InMemory{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Retry-After", retryAfter)
			retryAfter = "40"
			s.ServeHTTP(w, r)
		})}}}
		require.ErrorContains(t, a.Do(t.Context(), mgmt.Request{Method: http.MethodGet, Path: "/a"}), "503 no_leader")
		require.Equal(t, "0s 200ms 40.2s 1m20.2s", s.AskedAt())
		require.Equal(t, 90*time.Second, time.Since(s.Began))
	})
}

// An import ends a session that it has begun, and no other.
func TestImportLogsInAndOut(t *testing.T) {
	const login = "POST /api/v1/login"
	s := clitest.Play(t, clitest.Script{login: {`{"token":"own"}`}})
	connect := func(token, email, password string) (*publicAPI, error) {
		importWith(t, map[string]string{licenseclient.EnvServerURL: s.URL, sessionEnv: token, emailEnv: email, passwordEnv: password})
		a, logOut, err := connectTenant(t.Context(), "")
		logOut()
		return a, err
	}
	_, err := connect("", "ann@example.com", "")
	require.ErrorContains(t, err, "set both")
	_, err = connect("", "", "pw")
	require.ErrorContains(t, err, "set both")
	a, err := connect("given", "", "")
	require.NoError(t, err)
	require.Equal(t, []string{"given", sessionEnv}, []string{a.Token, a.credentials})
	require.Empty(t, s.Changed())

	a, err = connect("", "ann@example.com", "pw")
	require.NoError(t, err)
	require.Equal(t, emailEnv+" and "+passwordEnv, a.credentials)
	require.Equal(t, []string{login + ` {"email":"ann@example.com","password":"pw"}`, "POST /api/v1/logout"}, s.Changed())
	require.Empty(t, s.Header(login, "Authorization"))
	require.Equal(t, "application/json", s.Header(login, "Content-Type"))
	require.Equal(t, "Bearer own", s.Header("POST /api/v1/logout", "Authorization"))

	require.Error(t, (&importJob{importFlags: &importFlags{}, plan: plannedCAD()}).run(t.Context()))
	require.Equal(t, s.Changed()[:2], s.Changed()[2:], "also if it fails")
	s = clitest.Play(t, clitest.Script{login: {`401 {"code":"unauthenticated","title":"No"}`}})
	_, err = connect("", "ann@example.com", "pw")
	require.EqualError(t, err, s.URL+": No; check "+emailEnv+" and "+passwordEnv)
	require.ErrorContains(t, (&importJob{importFlags: &importFlags{}, plan: plannedCAD()}).run(t.Context()), ": No; check ")
}

// TestImportRecognizesItsRules: also those with the number 0, or a second run would report a conflict.
func TestImportRecognizesItsRules(t *testing.T) {
	var remote mgmt.SeatRules
	require.NoError(t, json.Unmarshal([]byte(`{"max":[{"project":"film","seats":0}],"priority":[{"user":"ann","level":0}]}`), &remote))
	rules, err := recode[importer.Rules](remote)
	require.NoError(t, err)
	require.Equal(t, importer.Rules{
		Max:      []importer.Rule{{Project: "film", Seats: new(int64(0))}},
		Priority: []importer.Rule{{User: "ann", Level: new(int64(0))}},
	}, rules)
}
