//go:build !linux

package main

import (
	"errors"
	"os"
	"syscall"
)

var errNeedsLinux = errors.New("network faults need Linux")

func childAttributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }

func unshareNetwork() error { return errNeedsLinux }

func openTun(string) (*os.File, error) { return nil, errNeedsLinux }
