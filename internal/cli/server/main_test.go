package server_test

import (
	"testing"

	"github.com/cloudlicenses/cloudlicenses/internal/cli"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
)

func TestMain(m *testing.M) { clitest.Main(m, cli.Execute) }
