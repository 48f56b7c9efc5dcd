// Command cloudlicenses is the full program of the platform: it runs the nodes of a cluster,
// the operators' commands, and the license commands of workstations.
//
// On Windows and macOS, setting SSL_CERT_FILE must not turn the system's CAs off.
//
//go:debug x509sslcertoverrideplatform=0
package main

import (
	"context"
	"os"
	_ "time/tzdata" // tenants' business hours are in their time zones

	"github.com/cloudlicenses/cloudlicenses/internal/cli"
)

func main() {
	os.Exit(cli.Execute(context.Background(), os.Args[1:], os.Stdin, os.Stdout, os.Stderr))
}
