//go:build !linux

package server

func relaxSysmon() {}
