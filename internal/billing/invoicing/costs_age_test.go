package invoicing

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestSharedCostsSayTheirAge checks that who gets another request's costs is told how old they
// are by now, and not how old they were when they were read.
func TestSharedCostsSayTheirAge(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for was, want := range map[int64]int64{0: 300, 100: 400, -1: -1} { // -1: not known
			costs := NewCosts(nil)
			read, _ := costs.join(costsOf{"mercedes", 1}, time.Now())
			read.fresh.StalenessMillis = was
			close(read.done)
			time.Sleep(300 * time.Millisecond)
			_, fresh, err := costs.Tenant(t.Context(), "mercedes", 1, shard.ReadOptions{})
			require.NoError(t, err)
			require.Equal(t, want, fresh.StalenessMillis)
		}
	})
}
