package importer

import (
	"bytes"
	"mime/quotedprintable"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	utf "golang.org/x/text/encoding/unicode"
	"golang.org/x/text/unicode/norm"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

const sitePlan = `solver permanent: commit_qty 10, version decimal <=4.200, share user_host, max_borrow_days 3
solver until 2027-06-30: commit_qty 5, version decimal <=4.200, share user_host, linger_seconds 60, max_borrow_days 3
solver: reserve 2 for group crash
solver: max 3 for each user
solver: exclude user intern
solver: borrow_lowwater 4
viewer permanent: commit_qty 3, max_overage 2, version decimal <=1.0, named_users 6
viewer: include group rigs
viewer: exclude user intern
group crash [user anna, user carl, user dora lee, user jürgen]
group rigs [host bench7, host hil-*]
`

func siteFiles(t testing.TB) (texts []string) {
	for _, name := range []string{"testdata/site.lic", "testdata/site.opt"} {
		data, err := os.ReadFile(name)
		require.NoError(t, err)
		texts = append(texts, string(data))
	}
	return texts
}

// TestForms requires the same plan however editors and mail programs have changed the files.
func TestForms(t *testing.T) {
	replacing := func(pairs ...string) func(string) string { return strings.NewReplacer(pairs...).Replace }
	in := func(e encoding.Encoding) func(string) string {
		return func(text string) string {
			text, err := e.NewEncoder().String(strings.ReplaceAll(text, "\n", "\r\n"))
			require.NoError(t, err)
			return text
		}
	}
	for name, change := range map[string]func(string) string{
		"as it is":              replacing(),
		"CRLF":                  replacing("\n", "\r\n"),
		"CR":                    replacing("\n", "\r"),
		"CRLF twice":            replacing("\n", "\r\r\n"),
		"double spaced":         replacing("\n", "\n\n"),
		"space after backslash": replacing("\\\n", "\\  \n"),
		"no backslashes":        replacing("\\\n", "\n"),
		"backslash too many":    replacing("4E5F\n", "4E5F \\\n", "carl\n", "carl \\\n"),
		"lines joined":          replacing("\\\n", "\\ "),
		"tabs":                  replacing(" acmed ", "\tacmed\t"),
		"no-break spaces":       replacing(" ", "\u00a0"),
		"typographic quotes":    func(s string) string { return regexp.MustCompile(`"([^"]*)"`).ReplaceAllString(s, "“$1”") },
		"German quotes":         func(s string) string { return regexp.MustCompile(`"([^"]*)"`).ReplaceAllString(s, "„$1‟") },
		"colors":                replacing("acmed", "\x1b[1;32macmed\x1b[0m"),
		"padded with zeros":     func(s string) string { return s + "\x00\x00" },
		"lower case":            strings.ToLower,
		"upper case":            strings.ToUpper,
		"decomposed":            norm.NFD.String,
		"end of a DOS file":     func(s string) string { return s + "\x1a" },
		"BOM":                   in(utf.UTF8BOM),
		"UTF-16":                in(utf.UTF16(utf.LittleEndian, utf.UseBOM)),
		"UTF-16, big-endian":    in(utf.UTF16(utf.BigEndian, utf.UseBOM)),
		"invisible characters":  replacing("acmed", "ac\u200bm\aed"),
		"Latin-1":               in(charmap.ISO8859_1),
		"quoted in a mail": func(s string) string {
			return "Hello Anna,\n\nLicense file below.\nInclude it in your server.\n> > " + strings.ReplaceAll(s, "\n", "\n> > ") + "\nRegards\nBen\n"
		},
		"wrapped at 72": func(s string) string {
			return regexp.MustCompile(`(?m)^(.{50,72}) (.{4,})$`).ReplaceAllString(s, "$1\n$2")
		},
		"wrapped at 40": func(s string) string {
			return regexp.MustCompile(`(?m)^((?:INCREMENT|FEATURE).{20,31}) `).ReplaceAllString(s, "$1\n")
		},
		"quoted-printable": func(s string) string {
			out := bytes.NewBufferString("Content-Transfer-Encoding: quoted-printable\r\n\r\n")
			w := quotedprintable.NewWriter(out)
			_, err := w.Write([]byte(s))
			require.NoError(t, err)
			require.NoError(t, w.Close())
			return out.String()
		},
	} {
		t.Run(name, func(t *testing.T) {
			texts := siteFiles(t)
			// The options come first, before what they name.
			plan, err := Read([]File{{"opt", []byte(change(texts[1]))}, {"lic", []byte(change(texts[0]))}}, Options{Dialect: FlexNet, Now: now})
			require.NoError(t, err)
			require.Equal(t, sitePlan, made(plan))
			require.Equal(t, []Source{{"opt", "options file"}, {"lic", "license file"}}, plan.Files)
			for _, n := range plan.Notes {
				require.NotEqual(t, NotUnderstood, n.Kind, n)
			}
		})
	}
}

func TestLinesOfAFile(t *testing.T) {
	lines, err := splitLines(File{"a", []byte("Content-Transfer-Encoding: Quoted-Printable\na=\n=3D=\nb\n\x01=\n c‐‑−\n\x80=")})
	require.NoError(t, err)
	require.Equal(t, []line{{Place{"a", 2}, "a=b", false}, {Place{"a", 5}, "=", false}, {Place{"a", 6}, "c---", true}, {Place{"a", 7}, "€", false}}, lines[1:])
	for _, bom := range []utf.Endianness{utf.LittleEndian, utf.BigEndian} {
		data, err := utf.UTF16(bom, utf.UseBOM).NewEncoder().Bytes([]byte("日本"))
		require.NoError(t, err)
		lines, err = splitLines(File{"a", data})
		require.NoError(t, err)
		require.Equal(t, "日本", lines[0].text)
	}
	require.Equal(t, []string{"a", "b c"}, splitWords(`a "b c`))
	require.Equal(t, strings.Repeat("ü", 50), brief(strings.Repeat("ü", 50)))
}

func TestWhatIsNoText(t *testing.T) {
	for _, data := range []string{"PK\x03\x04\x14\x00\x00\x00\x08", "U\x00T\x00F\x00", `{\rtf1 INCREMENT}`, "%PDF-1.7"} {
		_, err := Read([]File{{"a", []byte(data)}}, Options{Dialect: FlexNet, Now: now})
		require.ErrorIs(t, err, errNotText)
	}
}

// FuzzRead requires that any file gives an error or a plan that the API takes, and that is safe to print.
func FuzzRead(f *testing.F) {
	f.Add([]byte(strings.Join(siteFiles(f), "")), false)
	for _, name := range []string{"licenses", "options", "rlm", "status"} {
		data, err := os.ReadFile("testdata/plans/" + name)
		require.NoError(f, err)
		for _, part := range regexp.MustCompile(`(?ms)^(flexnet|rlm)\b[^\n]*\n(.*?)^----$`).FindAllSubmatch(data, -1) {
			f.Add(part[2], string(part[1]) == "rlm")
		}
	}
	f.Fuzz(func(t *testing.T, data []byte, rlm bool) {
		o := Options{Dialect: map[bool]Dialect{false: FlexNet, true: RLM}[rlm], Now: now, Uncounted: 1}
		plan, err := Read([]File{{"a", data}}, o)
		if err != nil {
			return
		}
		for _, p := range plan.Products {
			require.NoError(t, core.ValidateID(p.ID))
			keys := map[string]bool{}
			for _, l := range p.Licenses {
				require.True(t, today <= l.Start && l.Start <= l.End && !keys[l.Key], p)
				require.True(t, l.Seats >= 0 && (l.Seats+l.Overage > 0 || l.OnlyWeights()) && l.Overage >= 0 && l.Seats+l.Overage <= core.MaxSeats, p)
				require.False(t, slices.ContainsFunc(l.Weights, func(w Weight) bool { return w.ProductID == p.ID }), p)
				keys[l.Key] = true
			}
		}
		for _, g := range plan.Groups {
			require.NoError(t, core.ValidateID(g.Name))
		}
		printed := strings.ReplaceAll(made(plan), "\n", "")
		for _, n := range plan.Notes {
			printed += n.Text
		}
		require.False(t, strings.ContainsFunc(printed, unicode.IsControl))
	})
}
