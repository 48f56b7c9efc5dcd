package seats_test

import (
	"testing"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest/apinode"
)

func TestMain(m *testing.M) { apinode.Main(m) }
