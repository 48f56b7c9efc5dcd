package invoices

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
)

func TestLossHasARowInTheJournal(t *testing.T) {
	day := billing.NewMonth(2027, 2).First()
	loss := license.Loss{AsOfMillis: (day - 2).UnixMillis(), RestoredMillis: (day + 2).UnixMillis(), First: "INV-0001", Next: "INV-0003"}
	rows := strings.Split(string(journalCSV(&invoicing.Journal{Missing: []license.Loss{loss}})), "\n")
	require.Equal(t, []string{"2027-01-30,INV-0001,,missing,INV-0003,2027-01-30,2027-02-03,,,,,,,,,,,,,", ""}, rows[1:])
}
