package raftlog

import (
	"testing"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/servertest"
)

func TestMain(m *testing.M) {
	servertest.UseDisk()
	m.Run()
}
