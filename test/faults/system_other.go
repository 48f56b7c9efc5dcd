//go:build !linux

package main

import "errors"

func unshareNetwork() error { return errors.New("network faults need Linux") }

func shutDownFileSystem(string) error { return errors.New("a power loss needs Linux") }
