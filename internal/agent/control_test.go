package agent

import (
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func modeOf(t *testing.T, path string) fs.FileMode {
	info, err := os.Stat(path)
	require.NoError(t, err)
	return info.Mode().Perm()
}

func TestSocketReplacesNoFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "notes")
	require.NoError(t, os.WriteFile(path, nil, 0o600))
	_, err := ListenUnix(path, 0o600)
	require.Error(t, err)
	require.FileExists(t, path)
}

func TestSocketReplacesADeadOne(t *testing.T) {
	path := filepath.Join(t.TempDir(), "s")
	first, err := ListenUnix(path, 0o666)
	require.NoError(t, err)
	require.EqualValues(t, 0o666, modeOf(t, path))
	_, err = ListenUnix(path, 0o666)
	require.ErrorContains(t, err, "another program listens")

	first.(*net.UnixListener).SetUnlinkOnClose(false)
	require.NoError(t, first.Close())
	second, err := ListenUnix(path, 0o666)
	require.NoError(t, err)
	require.NoError(t, second.Close())
}

func TestControl(t *testing.T) {
	ctx, control := t.Context(), Control{Dir: t.TempDir()}
	_, err := control.Load(ctx, nil)
	require.ErrorContains(t, err, "no agent answers for "+control.Dir)

	trust, err := NewTrust(tenantURL, serverKeys)
	require.NoError(t, err)
	site, err := OpenSite(SiteOptions{Dir: control.Dir, Trust: trust, Log: quiet, Now: time.Now})
	require.NoError(t, err)
	defer site.Close()
	s := &testSite{Site: site, door: &door{t: t, handler: NewServer(site, false, quiet).Handler}}
	server, listener, err := control.Listen(site)
	require.NoError(t, err)
	go func() { _ = server.Serve(listener) }()
	defer server.Close()
	require.EqualValues(t, 0o600, modeOf(t, filepath.Join(control.Dir, "control.sock")))

	wish := Wish{Site: "ship", ProductID: "cad", VendorID: "acme", Seats: 3, Seconds: 600}
	file, err := control.Request(ctx, wish)
	require.NoError(t, err)
	require.Equal(t, wish, contentOf[request](t, file).Wish)
	require.Contains(t, string(file), `"extend": []`)

	token := signToken(serverKey, s.claims("lease-1", 3, time.Hour))
	held, err := control.Load(ctx, encode(allotmentFile{Tokens: []string{token}}))
	require.NoError(t, err)
	require.Equal(t, []*Allotment{s.allotments["lease-1"]}, held)
	_, err = control.Load(ctx, []byte(`{}`))
	require.EqualError(t, err, "not an allotment: want the file that 'agent submit' has written")

	s.do(201, opCheckout, oneSeat)
	_, err = control.Settle(ctx, "cad", false)
	require.ErrorContains(t, err, "are in use")
	file, err = control.Settle(ctx, "cad", true)
	require.NoError(t, err)
	require.Equal(t, []string{token}, contentOf[Settlement](t, file).Tokens)

	for _, command := range []string{"/request", "/settle", "/newer"} {
		_, err = control.send(ctx, command, []byte(`[]`))
		require.ErrorContains(t, err, "of another release", command)
	}
}
