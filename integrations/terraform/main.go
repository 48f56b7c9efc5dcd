// Command terraform-provider-cloudlicenses is the plugin that Terraform and OpenTofu start.
//
// On Windows and macOS, setting SSL_CERT_FILE must not turn the system's CAs off.
//
//go:debug x509sslcertoverrideplatform=0
package main

import (
	"context"
	"flag"
	"log"

	framework "github.com/hashicorp/terraform-plugin-framework/provider"
	"github.com/hashicorp/terraform-plugin-framework/providerserver"

	"github.com/cloudlicenses/cloudlicenses/integrations/terraform/internal/provider"
)

// version is set by the Makefile.
var version = "dev"

func main() {
	debug := flag.Bool("debug", false, "keep running, and print how Terraform attaches to this process")
	flag.Parse()
	p := provider.New(version)
	err := providerserver.Serve(context.Background(), func() framework.Provider { return p }, providerserver.ServeOpts{
		Address: "terraform.local/cloudlicenses/cloudlicenses", Debug: *debug,
	})
	p.Close()
	if err != nil {
		log.Fatal(err)
	}
}
