package workstation

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
)

// transportFunc is an http.RoundTripper.
type transportFunc func(*http.Request) (*http.Response, error)

func (f transportFunc) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// programOf is a vendor's program with a fingerprint of its own. A transport may change or answer its requests.
func programOf(t *testing.T, file *cmdutil.ReadyFile, before transportFunc) *licenseclient.Client {
	client, err := licenseclient.New(licenseclient.Options{
		ServerURL: file.Demo.TenantURL, APIKey: file.Demo.APIKey, Fingerprint: licenseclient.MachineFingerprint("program"),
		HTTPClient: &http.Client{Transport: transportFunc(func(r *http.Request) (*http.Response, error) {
			r = r.Clone(r.Context())
			if response, err := before(r); response != nil || err != nil {
				return response, err
			}
			r.URL.Host = strings.TrimPrefix(file.Nodes[0].HTTP, "http://")
			return http.DefaultTransport.RoundTrip(r)
		})},
	})
	require.NoError(t, err)
	return client
}

func useTheSeatOfAProgram(t *testing.T, file *cmdutil.ReadyFile) {
	generateSeatsUntil(t, file, "eda", "2", "null")
	request := licenseclient.CheckoutRequest{ProductID: "eda", User: "ann"}
	var released, offline atomic.Bool
	program := programOf(t, file, func(r *http.Request) (_ *http.Response, err error) {
		if released.Load() {
			r.Header.Del("X-Machine-Id")
		}
		if offline.Load() && strings.HasSuffix(r.URL.Path, "/checkout") { // a lease that lapses at once
			w := httptest.NewRecorder()
			_, _ = io.WriteString(w, strings.NewReplacer("03:09:05Z", "03:04:05.1Z", `"heartbeat_seconds":100`, `"heartbeat_seconds":1`).Replace(granted(99)))
			return w.Result(), nil
		} else if offline.Load() {
			err = errors.New("no network")
		}
		return nil, err
	})
	seat, err := program.Borrow(t.Context(), request, time.Hour)
	require.NoError(t, err)
	code, out, errs := clitest.RunCommand(t, "run", "--product", "eda", "--user", "ann", "sh", "-c", "echo $CLOUDLICENSES_LEASE_ID")
	require.Equal(t, []any{0, seat.ID + "\n", "cloudlicenses: eda is borrowed for 59m more\n"}, []any{code, out, errs})
	require.Regexp(t, "^77 .* is not used: it is from the vendor vector-de\n", said(t, "run --product eda --user ann --vendor other true"))

	code, out, errs = clitest.RunCommand(t, "checkout", "--product", "eda", "--user", "ann")
	require.Zero(t, code, errs)
	require.Contains(t, errs, "a seat of eda is borrowed on this machine, and 'cloudlicenses run' uses it")
	other := strings.Fields(strings.Split(out, "\n")[1])[0]
	require.NotEqual(t, seat.ID, other)
	clitest.MustRun(t, "return", other)

	// A job that has started before the seat was borrowed goes on with it when the network is gone.
	offline.Store(true)
	lost, err := program.Checkout(t.Context(), licenseclient.CheckoutRequest{ProductID: "eda", NoBorrowed: true})
	require.NoError(t, err)
	lost.KeepAlive(t.Context())
	<-lost.Lost()
	r := &licensedRun{client: program, stderr: io.Discard, product: "eda", flags: &checkoutFlags{request: request}}
	regained := <-r.regain(t.Context(), lost)
	require.Equal(t, []any{seat.ID, true}, []any{regained.ID, regained.Borrowed})
	offline.Store(false)
	giveBack(t.Context(), regained, true, io.Discard)
	require.Contains(t, clitest.MustRun(t, "leases"), seat.ID)
	require.NoError(t, seat.Return(t.Context()))

	// The seat of an earlier release serves only its program, so it must not be cleared away.
	released.Store(true)
	seat, err = program.Borrow(t.Context(), request, time.Hour)
	require.NoError(t, err)
	require.Regexp(t, "^0 .* is not used: .*another installation\n$", said(t, "run --product eda --user ann true"))
	require.NoError(t, seat.Return(t.Context()))
}

func borrowAfterALostFile(t *testing.T, file *cmdutil.ReadyFile) {
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	generateSeatsUntil(t, file, "plm", "3", "null")
	id := strings.Fields(strings.Split(clitest.MustRun(t, "borrow", "--product", "plm", "--count", "2", "--for", "1d"), "\n")[1])[0]
	require.NoError(t, os.RemoveAll(filepath.Join(os.Getenv("XDG_STATE_HOME"), "cloudlicenses", "borrowed")))
	require.Regexp(t, "^1 .*no seat is borrowed\n.*'cloudlicenses borrow --product plm --for 1m'", said(t, "borrow return --product plm"))
	require.Regexp(t, `\n`+id+`\|plm\|2\|.*\|23h59m\n.*had borrowed `+id+" already, with --count 2; for --count 1, return it", clitest.Said(t, "borrow --product plm --for 1m"))
	require.Regexp(t, `^[1-9].* from the vendor "vector-de": return it first`, said(t, "borrow --product plm --vendor other --count 2 --for 2d"))
	clitest.MustRun(t, "borrow", "return", "--product", "plm")
	require.NotContains(t, clitest.MustRun(t, "leases"), " plm ")
}
