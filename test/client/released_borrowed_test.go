package client

import (
	"cmp"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/require"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
)

// machineID is that of the machine that the tests run on.
func machineID() string {
	machine, err := os.ReadFile("/etc/machine-id")
	if err != nil {
		machine, _ = os.ReadFile("/var/lib/dbus/machine-id") // some containers have neither
	}
	return strings.TrimSpace(string(machine))
}

func machineHeader(id string) string {
	host, _ := os.Hostname()
	return fmt.Sprintf("sha256:%x", sha256.Sum256([]byte("cloudlicenses machine\n"+cmp.Or(id, strings.ToLower(host)))))
}

// seatFileName is how the name of the kept seat's file ends, on a machine.
func seatFileName(machine string) string {
	short := func(text string) []byte { sum := sha256.Sum256([]byte(text)); return sum[:8] }
	return fmt.Sprintf("-%x-%x", short("mercedes.localhost\n"+machine), short("portable"))
}

// openBorrowed gives a client the file of a borrowed seat.
func (k *kept) openBorrowed(name string, text []byte, fingerprint string, facts *keptFacts) *licenseclient.BorrowedSeat {
	options := licenseclient.Options{ServerURL: k.ready.Demo.TenantURL, APIKey: k.ready.Demo.APIKey, LeaseDir: filepath.Join(k.t.TempDir(), "leases"), Fingerprint: fingerprint}
	options.BorrowTrust.Now = func() time.Time { return facts.At }
	c := connect(k.t, options)
	require.NoError(k.t, os.MkdirAll(options.LeaseDir, 0o700))
	require.NoError(k.t, os.WriteFile(filepath.Join(options.LeaseDir, name), text, 0o600))
	seat, err := c.Borrowed("portable")
	require.NoError(k.t, err)
	require.Equal(k.t, "traveler", seat.User)
	return seat
}

func (k *kept) giveBack(seat *licenseclient.BorrowedSeat) {
	leases := len(k.items("tenant", "leases"))
	require.NoError(k.t, seat.Return(k.t.Context()))
	require.Len(k.t, k.items("tenant", "leases"), leases-1)
}

func (k *kept) returnsBorrowedByProgram(folder string, facts *keptFacts) {
	var file struct{ Fingerprint string }
	text := readKept(k.t, onlyFile(k.t, filepath.Join(unpackReleased(k.t, folder, "borrowed.tgz"), "*.go.json")), &file)
	seat := k.openBorrowed("borrowed"+seatFileName(machineID())+".go.json", text, file.Fingerprint, facts)
	require.NoError(k.t, seat.Extend(k.t.Context(), 20*24*time.Hour))
	k.giveBack(seat)
}

// returnsBorrowed opens a file that is bound to the machine that made it. So its token is signed again for this
// machine, with a key that replaces the file's own. Everything else is as the release wrote it.
// It can't be extended, since the server still knows it as the other machine's.
func (k *kept) returnsBorrowed(folder string, facts *keptFacts) {
	var file struct {
		Token string
		Keys  map[string]string
	}
	path := onlyFile(k.t, filepath.Join(unpackReleased(k.t, folder, "borrowed.tgz"), "seat-*.json"))
	text, claims := readKept(k.t, path, &file), jwt.MapClaims{}
	token, _, err := jwt.NewParser().ParseUnverified(file.Token, claims)
	require.NoError(k.t, err)
	require.Equal(k.t, "seat"+seatFileName(claims["mch"].(string))+".json", filepath.Base(path))

	here, key := machineHeader(machineID()), ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	claims["mch"] = here
	signed, err := token.SignedString(key)
	require.NoError(k.t, err)
	public := base64.RawURLEncoding.EncodeToString(key.Public().(ed25519.PublicKey))
	moved := strings.NewReplacer(file.Token, signed, file.Keys[token.Header["kid"].(string)], public).Replace(string(text))
	k.giveBack(k.openBorrowed("seat"+seatFileName(here)+".json", []byte(moved), "", facts))
}
