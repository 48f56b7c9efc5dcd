package admin

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/internal/transfer/backup"
)

func TestBackupTakesTheNamesOfHalfAMillionFiles(t *testing.T) {
	node, token := apitest.NewProbe(t), apitest.Live.Shard.Secrets().AdminToken
	body := `{"groups":[0],"have":[` + strings.Repeat(`"`+strings.Repeat("a", 64)+`",`, 500_000) + `""]}`
	node.Ask("", token, "POST", "/v1/cluster/backup", body).Wants(t, 200, "")
	node.Ask("", token, "POST", "/v1/cluster/remove", body[:2<<20]).Wants(t, 413, string(core.BodyTooLarge)) // no other route does
}

func TestChangedFileIsNamedToTheCallerAndInTheWarnings(t *testing.T) {
	s, err := adminOf(apitest.NewProbe(t).Server), fmt.Errorf("%w: 7.sst of group 1", backup.ErrChanged)
	require.Equal(t, &problem.Problem{Code: core.Internal, Detail: "%s", Args: []any{err.Error()}}, s.endBackup(err))
	require.Contains(t, strings.Join(s.warnings(), ","), err.Error())
}
