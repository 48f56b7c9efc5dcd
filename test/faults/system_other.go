//go:build !linux

package main

import (
	"errors"
	"os"
)

var errNeedsLinux = errors.New("network faults need Linux")

func unshareNetwork() error { return errNeedsLinux }

func openTun(string) (*os.File, error) { return nil, errNeedsLinux }
func openTap(string) (*os.File, error) { return nil, errNeedsLinux }
