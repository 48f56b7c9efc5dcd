// Package servertest provides the server's program to tests that start it as a process.
package servertest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// variable names a program that is built already. `make test` builds one for all packages.
const variable = "TEST_SERVER"

// UseDisk puts the process's temporary folders on a disk. `make test` keeps them in memory where it can, and names
// the disk in TEST_DISK.
func UseDisk() {
	if disk := os.Getenv("TEST_DISK"); disk != "" {
		_ = os.Setenv("TMPDIR", disk) // the name is valid
	}
}

// Run sets path to the program, runs a package's tests with their folders on a disk, and returns their exit code.
func Run(m *testing.M, path *string) int {
	UseDisk()
	if *path = os.Getenv(variable); *path != "" {
		return m.Run()
	}
	folder, err := os.MkdirTemp("", "cloudlicenses-test")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	defer func() { _ = os.RemoveAll(folder) }()
	*path = filepath.Join(folder, "cloudlicenses")
	build := exec.Command("go", "build", "-ldflags=-s", "-o", *path, "github.com/cloudlicenses/cloudlicenses/cmd/cloudlicenses")
	if out, err := build.CombinedOutput(); err != nil {
		fmt.Fprintf(os.Stderr, "building the server: %v\n%s", err, out)
		return 1
	}
	return m.Run()
}
