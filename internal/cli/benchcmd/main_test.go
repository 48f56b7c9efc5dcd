//go:build linux

package benchcmd_test

import (
	"testing"

	"github.com/cloudlicenses/cloudlicenses/internal/cli"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/servertest"
)

func TestMain(m *testing.M) {
	servertest.UseDisk() // the benchmark refuses a folder in memory
	clitest.Main(m, cli.Execute)
}
