package books

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// TestRestoreLosesAPrefix: the vendor resumes with its true next number, and the journal says what it lacks.
func TestRestoreLosesAPrefix(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	defer w.close()
	w.begin()
	w.sell(offer{buyer: 0, months: 3, cycle: "monthly", fee: 1000})
	w.enter(0, address("acme", "First Street", "DE", ""), false)
	w.backUp()
	w.restore(0)

	var settings object
	w.must(w.vendor, "GET /billing/settings", nil, &settings)
	settings["number_prefix"] = "2027-"
	w.must(w.vendor, "PUT /billing/settings", settings, &settings)
	require.Equal(t, true, settings["paused"], "the lost cluster may have used that prefix")
	w.must(w.vendor, "POST /billing/resume", object{"next_number": "2028-0002"}, &settings)
	require.Equal(t, []any{false, "2028-", "2028-0002"}, []any{settings["paused"], settings["number_prefix"], settings["next_number"]})

	type loss struct {
		End   string `json:"end_date"`
		First string `json:"first_number"`
		Next  string `json:"next_number"`
	}
	var journal struct{ Missing []loss }
	today := w.today.String()
	w.must(w.vendor, "GET /billing/journal?start_date="+today+"&end_date="+today, nil, &journal)
	require.Equal(t, []loss{{today, "2027-0001", "2028-0002"}}, journal.Missing)
}
