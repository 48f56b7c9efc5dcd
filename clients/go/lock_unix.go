//go:build darwin || dragonfly || freebsd || linux || netbsd || openbsd

package licenseclient

import (
	"os"
	"path/filepath"
	"syscall"
)

// createLocked creates a file that is locked as soon as others can see it under its name.
func createLocked(dir, name string) (*os.File, error) {
	file, err := os.CreateTemp(dir, ".new-*"+notesSuffix)
	if err != nil {
		return nil, err
	}
	if err = syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err == nil {
		err = os.Rename(file.Name(), filepath.Join(dir, name))
	}
	if err != nil {
		discard(file, file.Name())
		return nil, err
	}
	return file, nil
}

// lockExisting opens and locks a file. It fails if a process has it locked, or has deleted it before letting go.
func lockExisting(path string) (*os.File, error) {
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	if err = syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err == nil {
		_, err = os.Stat(path)
	}
	if err != nil {
		_ = file.Close()
		return nil, err
	}
	return file, nil
}
