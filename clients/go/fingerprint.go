package licenseclient

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"os"
)

// noVendorVersion is hashed in place of the version of a vendor's library. It is the same in all
// languages and never changes, because customers have allowed the fingerprints made with it.
const noVendorVersion = "0.1.0"

// ExecutableFingerprint returns an application fingerprint for Options.Fingerprint: "sha256:"
// and a hash of the running executable's content, its path, the machine's id (if there is one)
// and libVersion, which is Options.LibVersion and may be empty. A patched or copied application
// has a different fingerprint. It reads the whole executable; call it once.
func ExecutableFingerprint(libVersion string) (string, error) {
	path, err := os.Executable()
	if err != nil {
		return "", fmt.Errorf("fingerprint: %w", err)
	}
	return fingerprint(path, machineID(), cmp.Or(libVersion, noVendorVersion))
}

// MachineFingerprint returns a fingerprint of an application's name and, on Linux, the machine's id, else its host
// name. Unlike ExecutableFingerprint it outlasts an update, so a tenant has to allow it only once.
func MachineFingerprint(application string) string {
	machine := idInFiles()
	if machine == "" {
		machine, _ = os.Hostname()
	}
	return fmt.Sprintf("sha256:%x", sha256.Sum256([]byte(machine+"\n"+application)))
}

// ExecutableHash returns the hash of the running executable's content for Options.BinaryHash:
// "sha256:" and the digits that sha256sum prints for the file. Its vendor registers it for each
// release. It reads the whole executable; call it once.
func ExecutableHash() (string, error) {
	path, err := os.Executable()
	if err != nil {
		return "", fmt.Errorf("hash of the executable: %w", err)
	}
	sum, err := contentHash(path)
	if err != nil {
		return "", fmt.Errorf("hash of the executable: %w", err)
	}
	return "sha256:" + hex.EncodeToString(sum), nil
}

func contentHash(path string) ([]byte, error) {
	file, err := os.Open(path) //nolint:gosec // the running executable
	if err != nil {
		return nil, err
	}
	defer file.Close()
	content := sha256.New()
	if _, err := io.Copy(content, file); err != nil {
		return nil, err
	}
	return content.Sum(nil), nil
}

// fingerprint hashes the parts in sequence, each prefixed with its length so that no two ways
// of splitting the same bytes collide.
func fingerprint(path, machine, libVersion string) (string, error) {
	content, err := contentHash(path)
	if err != nil {
		return "", fmt.Errorf("fingerprint: %w", err)
	}
	all := sha256.New()
	for _, part := range []string{string(content), path, machine, libVersion} {
		fmt.Fprintf(all, "%d:%s", len(part), part)
	}
	return "sha256:" + hex.EncodeToString(all.Sum(nil)), nil
}
