package monitor

import (
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

var midnight = time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC)

// at is a time of that day; empty: the zero time.
func at(clock string) time.Time {
	if clock == "" {
		return time.Time{}
	}
	t, err := time.Parse(time.DateTime, "2026-03-02 "+clock)
	if err != nil {
		panic(err)
	}
	return t
}

func TestMeter(t *testing.T) {
	var m Meter
	for range 98 {
		m.Count(1, time.Millisecond)
	}
	m.Count(100, 100*time.Millisecond)
	m.Count(1, time.Hour)
	m.Count(0, time.Second)
	m.Collect(at("00:00:30"))
	m.Collect(at("00:01:30"))
	m.Count(0, 0)
	m.Fail(at("00:07:00"), "bmw")
	m.Collect(at("00:07:01"))

	minutes := m.Since(midnight, time.Minute)
	require.Len(t, minutes, 2)
	require.Equal(t, []int64{101, 199, 0}, []int64{minutes[0].Requests, minutes[0].Checkouts, minutes[0].Failures})
	require.InEpsilon(t, time.Millisecond, minutes[0].Quantile(.5), .42)
	require.InEpsilon(t, 100*time.Millisecond, minutes[0].Quantile(.99), .42)
	require.Zero(t, minutes[1].Quantile(.5))
	require.Equal(t, []Load{{From: at("00:07:00"), Requests: 1, Failures: 1}}, m.Since(at("00:01:00"), time.Minute))
	require.EqualValues(t, 102, m.Since(midnight, time.Hour)[0].Requests)
	require.Equal(t, []Load{{From: at("00:07:00"), Failures: 1, Failed: map[core.TenantID]int64{"bmw": 1}}}, m.Failures(midnight))

	m.Collect(at("00:03:00").AddDate(0, 0, 7))
	require.Len(t, m.Since(midnight, time.Minute), 1)
}

func TestMeterBoundsItsTenants(t *testing.T) {
	var m Meter
	for i := range 2 * maxTenants {
		m.Fail(midnight, core.TenantID(strconv.Itoa(i)))
	}
	m.Fail(midnight, "7")
	minute := m.Failures(midnight)[0]
	require.EqualValues(t, 2*maxTenants+1, minute.Failures)
	require.Equal(t, []core.TenantID{"7", "0", "1", "10"}, minute.MostFailed()[:4])
	require.Len(t, minute.Failed, 100)
	m.Fail(midnight, "7")
	require.EqualValues(t, 2, minute.Failed["7"], "it is a copy")
}

func TestRequestsKeepsTheLatest(t *testing.T) {
	var r Requests
	id := func(i int) [16]byte { return [16]byte{byte(i), byte(i >> 8)} }
	for i := range maxRequests + 2 {
		r.Add(&Request{ID: id(i), Status: i})
	}
	require.Nil(t, r.Find(id(1)))
	require.Equal(t, 2, r.Find(id(2)).Status)
	require.Equal(t, 10_001, r.Find(id(10_001)).Status)
	r.Find(id(2)).Status = 0
	require.Equal(t, 2, r.Find(id(2)).Status, "it is a copy")
	for i := range maxRequests {
		r.Add(&Request{ID: id(20_000 + i)})
	}
	require.Nil(t, r.Find(id(10_001)))
	require.NotNil(t, r.Find(id(20_000)))
}

func TestIncidents(t *testing.T) {
	var spans []cluster.Span
	// Times and states take turns.
	observe := func(what, of string, changes ...string) {
		changes = append(changes, "")
		for i := 0; i+2 < len(changes); i += 2 {
			spans = append(spans, cluster.Span{What: what, Of: of, From: at(changes[i]), State: changes[i+1], To: at(changes[i+2])})
		}
	}
	observe(Leader, "10", "00:00:00", "", "00:00:09", "n1", "03:00:10", "", "03:02:00", "n2", "05:00:00", "", "05:00:01", "n1")
	observe(Leader, "2", "00:00:00", "n1", "00:30:00", "", "00:31:00", "n1", "03:00:11", "", "03:02:05", "n1")
	var flapping []string
	for i := range manyElections {
		flapping = append(flapping, fmt.Sprintf("06:%02d:00", i), fmt.Sprint("n", i%2))
	}
	observe(Leader, "3", flapping...)
	observe(Leader, "4", flapping[2:]...)
	observe(Node, "n2", "00:00:00", "alive", "03:00:12", "dead", "03:10:00", "alive", "04:00:00", "left", "04:01:00", "alive")
	observe(Certificates, "n1", "00:00:00", Well, "02:00:00", Trouble)
	failed := func(clock string, tenant core.TenantID, n int64) Load {
		return Load{From: at(clock), Failures: n, Failed: map[core.TenantID]int64{tenant: n}}
	}
	failures := []Load{
		failed("03:00:00", "bmw", 100), failed("03:02:00", "audi", 150), failed("03:00:00", "bmw", 60), failed("03:05:00", "bmw", 1),
		failed("07:00:00", "zf", 5), failed("07:01:00", "zf", 5), failed("07:59:00", "zf", 2),
	}
	var got []string
	for _, in := range Incidents(spans, failures, at("01:00:00"), at("07:59:30")) {
		got = append(got, fmt.Sprint(in.Kind, in.Of, " ", in.From.Format(time.TimeOnly), " ", in.To.Format(time.TimeOnly), " ", in.Hurt.Failures, in.Hurt.MostFailed()))
	}
	require.Equal(t, []string{
		"failures[] 07:59:00 00:00:00 2 [zf]",
		"certificates[n1] 02:00:00 00:00:00 0 []",
		"outage[2 10] 03:00:10 03:02:05 310 [bmw audi]",
		"failures[] 07:00:00 07:02:00 10 [zf]",
		"node[n2] 03:00:12 03:10:00 1 [bmw]",
		"elections[3] 06:00:00 06:09:00 0 []",
	}, got)
}

func TestIncidentsAtTheirEdges(t *testing.T) {
	type spans = []cluster.Span
	span := func(what, of, state, from, to string) cluster.Span {
		return cluster.Span{What: what, Of: of, State: state, From: at(from), To: at(to)}
	}
	led := func(group string) cluster.Span { return span(Leader, group, "n1", "00:00:00", "00:30:00") }
	changes := func(what, state string, gap time.Duration) (all spans) {
		for i := range 10 {
			all = append(all, cluster.Span{What: what, Of: "1", State: state, From: at("01:00:00").Add(time.Duration(i) * gap), To: at("01:30:00")})
		}
		return all
	}
	const alone = "failures[] 02:00:00 02:01:00 1"
	for name, c := range map[string]struct {
		spans spans
		want  []string
	}{
		"no request fails for a clock or a backup": {
			spans{span(Clock, "n1", Trouble, "01:00:01", ""), span(Backups, "n1", Trouble, "01:00:00", "")},
			[]string{"clock[n1] 01:00:01 00:00:00 0", "backups[n1] 01:00:00 00:00:00 0", alone},
		},
		"what lasts explains failures": {spans{span(Disk, "n1", Trouble, "01:00:00", "")}, []string{"disk[n1] 01:00:00 00:00:00 1"}},
		"what begins later doesn't":    {spans{span(Disk, "n1", Trouble, "02:01:00", "")}, []string{"disk[n1] 02:01:00 00:00:00 0", alone}},
		"a node has not come back":     {spans{span(Node, "n1", "left", "01:00:00", "")}, []string{"node[n1] 01:00:00 00:00:00 1"}},
		"there never was a leader":     {spans{span(Leader, "1", "", "01:00:00", "")}, []string{"outage[1] 01:00:00 00:00:00 1"}},
		"the observer was starting":    {spans{span(Leader, "1", "", "01:00:00", "01:01:00")}, []string{alone}},
		"three seconds, twice": {
			spans{led("1"), span(Leader, "1", "", "01:00:00", "01:00:03"), span(Leader, "1", "", "01:00:04", "01:00:07")},
			[]string{alone, "outage[1] 01:00:04 01:00:07 0", "outage[1] 01:00:00 01:00:03 0"},
		},
		"an outage lasts while one group's does": {
			spans{led("1"), span(Leader, "1", "", "01:00:00", "01:05:00"), span(Leader, "2", "", "01:01:00", ""), span(Leader, "1", "", "01:06:00", "01:07:00")},
			[]string{"outage[1 2] 01:00:00 00:00:00 1"},
		},
		"an outage within another": {
			spans{led("1"), led("2"), span(Leader, "2", "", "01:01:00", "01:02:00"), span(Leader, "1", "", "01:00:00", "01:05:00")},
			[]string{alone, "outage[1 2] 01:00:00 01:05:00 0"},
		},
		"what ends as they begin does":  {spans{span(Disk, "n1", Trouble, "01:00:00", "02:00:00")}, []string{"disk[n1] 01:00:00 02:00:00 1"}},
		"what ended as the list begins": {spans{span(Disk, "n1", Trouble, "00:00:00", "00:00:00")}, []string{alone, "disk[n1] 00:00:00 00:00:00 0"}},
		"two seconds are an election":   {spans{led("1"), span(Leader, "1", "", "01:00:00", "01:00:02.999"), span(Leader, "1", "", "02:59:58", "")}, []string{alone}},
		"outages that touch": {
			spans{span(Node, "1", "alive", "00:00:00", ""), led("3"), led("2"), span(Leader, "3", "", "01:00:00", "01:01:00"), span(Leader, "2", "", "01:01:00", "01:02:00"), span(Leader, "1", "", "01:00:00", "01:05:00")},
			[]string{alone, "outage[2 3] 01:00:00 01:02:00 0"},
		},
		"elections after a calm":          {append(spans{led("2"), led("1")}, changes(Leader, "n1", time.Minute)...), []string{alone, "elections[1] 01:00:00 01:09:00 0"}},
		"elections every two minutes":     {changes(Leader, "n1", 2*time.Minute), []string{alone, "elections[1] 01:00:00 01:18:00 0"}},
		"times without a leader are none": {changes(Leader, "", time.Minute), []string{alone, "outage[1] 01:01:00 01:30:00 0"}},
		"a leader of the name dead":       {spans{span(Leader, "1", "dead", "01:00:00", "")}, []string{alone}},
		"rarer elections":                 {changes(Leader, "n1", 2*time.Minute+1), []string{alone}},
		"a node's changes are none":       {changes(Node, "alive", time.Minute), []string{alone}},
		"a leader of the name trouble":    {spans{span(Leader, "1", Trouble, "01:00:00", "")}, []string{alone}},
	} {
		var got []string
		for _, in := range Incidents(c.spans, []Load{{From: at("02:00:00"), Failures: 1}}, midnight, at("03:00:00")) {
			got = append(got, fmt.Sprint(in.Kind, in.Of, " ", in.From.Format(time.TimeOnly), " ", in.To.Format(time.TimeOnly), " ", in.Hurt.Failures))
		}
		require.Equal(t, c.want, got, name)
	}
}

func TestMeterCountsWhatThereIs(t *testing.T) {
	var m Meter
	m.Count(1, time.Millisecond)
	m.Count(0, time.Second)
	m.Fail(midnight, "")
	m.Collect(midnight)
	require.Equal(t, []Load{{From: midnight, Failures: 1}}, m.Failures(midnight), "no tenant")
	minute := m.Since(midnight, time.Minute)[0]
	require.Equal(t, time.Millisecond, minute.Quantile(1), "the end of the seventh bucket")
	require.InEpsilon(t, 707*time.Microsecond, minute.Quantile(0), .001, "its beginning")
}

func TestLoadsAddUp(t *testing.T) {
	var m Meter
	for _, clock := range []string{"00:00:10", "00:00:20", "00:01:10", "00:00:30", "00:05:00"} { // once the clock is set back
		m.Count(2, time.Millisecond)
		m.Count(3, time.Hour)
		m.Fail(at(clock), "bmw")
		m.Collect(at(clock))
	}
	load := func(clock string, n int64) Load {
		return Load{From: at(clock), Requests: 2 * n, Checkouts: 5 * n, Failures: n, Latency: [34]int64{6: n, 33: n}}
	}
	require.Equal(t, []Load{load("00:01:00", 2), load("00:05:00", 1)}, m.Since(at("00:01:59"), time.Minute))
	require.Equal(t, []Load{load("00:00:00", 4), load("00:05:00", 1)}, m.Since(midnight, 5*time.Minute))
	require.Len(t, m.Failures(midnight), 3)
	require.Len(t, m.Failures(at("00:01:00")), 2)
	sum := load("", 4)
	require.InEpsilon(t, 841*time.Microsecond, sum.Quantile(.25), .001, "the middle of its bucket")
	require.InEpsilon(t, 11585*time.Millisecond, sum.Quantile(1), .001)

	m.Collect(at("00:05:59").AddDate(0, 0, 7))
	require.Equal(t, []Load{load("00:05:00", 1)}, m.Since(midnight, time.Minute))
}
