// Command cloudlicenses-workstation has the commands of cloudlicenses that workstations and build machines need,
// and nothing of the server. Its packages install it as cloudlicenses.
//
// On Windows and macOS, setting SSL_CERT_FILE must not turn the system's CAs off.
//
//go:debug x509sslcertoverrideplatform=0
package main

import (
	"context"
	"os"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/agentcmd"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/workstation"
)

const help = `cloudlicenses checks out licenses on workstations and build machines. The commands for
operators and vendors are in the server's package.

  cloudlicenses status                   show products and free seats
  cloudlicenses run --product P -- CMD   run a program while holding a license`

func main() {
	root := cmdutil.NewRoot(help, cmdutil.Audience{Title: "Commands", Commands: append(workstation.Commands(), agentcmd.NewCommand())})
	os.Exit(cmdutil.Execute(context.Background(), root, os.Args[1:], os.Stdin, os.Stdout, os.Stderr))
}
