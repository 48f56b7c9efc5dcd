//go:build unix

package program

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// Find returns why a program can't be started, as far as that shows without trying. So a typing error takes no seat.
func Find(args []string) error { return search(args[0], func(string) error { return nil }) }

// launch calls start for each file that execvp(3) would try, until one starts. A file that the kernel
// doesn't recognize is a script for the shell.
func launch(args []string, start func(path string, args []string) error) error {
	const shell = "/bin/sh"
	return search(args[0], func(path string) error {
		err := start(path, args)
		if errors.Is(err, unix.ENOEXEC) {
			return start(shell, slices.Concat([]string{shell, path}, args[1:]))
		}
		return err
	})
}

// defaultPath is that of the GNU C library.
const defaultPath = "/bin:/usr/bin"

// passedOver are the errors after which the search goes on.
var passedOver = []syscall.Errno{unix.EACCES, unix.ENOENT, unix.ENOTDIR, unix.ESTALE, unix.ENODEV, unix.ETIMEDOUT}

// executable spares the start of a process for each folder in PATH.
func executable(path string) error {
	var file unix.Stat_t
	if err := unix.Stat(path, &file); err != nil {
		return err
	}
	if file.Mode&unix.S_IFMT != unix.S_IFREG {
		return unix.EACCES
	}
	return unix.Faccessat(unix.AT_FDCWD, path, unix.X_OK, unix.AT_EACCESS)
}

func search(name string, start func(path string) error) error {
	try := func(path string) error {
		if err := executable(path); err != nil {
			return err
		}
		return start(path)
	}
	if name == "" || strings.Contains(name, "/") {
		return named(name, try(name))
	}
	folders, set := os.LookupEnv("PATH")
	if !set {
		folders = defaultPath
	}
	var err, denied error
	for folder := range strings.SplitSeq(folders, ":") {
		err = try(cmp.Or(folder, ".") + "/" + name)
		errno, _ := errors.AsType[syscall.Errno](err)
		if !slices.Contains(passedOver, errno) {
			return named(name, err)
		}
		if errno == unix.EACCES {
			denied = err
		}
	}
	if err = cmp.Or(denied, err); errors.Is(err, unix.ENOENT) {
		err = exec.ErrNotFound
	}
	return named(name, err)
}

func named(name string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%q: %w", name, err)
}
