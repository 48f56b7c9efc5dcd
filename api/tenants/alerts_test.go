package tenants

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest/edgetest"
)

func TestChangesOfAlertRules(t *testing.T) {
	before := license.AlertRules{Off: []core.AlertRule{core.AlertLockOut}, TimeZone: "Asia/Tokyo", BusinessDays: 1, BusinessFrom: 1, BusinessTo: 2, QuietFrom: 3, QuietTo: 4, NoMail: true}
	for text, change := range map[string]func(*license.AlertRules){
		`{}`:                              func(*license.AlertRules) {},
		`{"mail":true,"time_zone":"UTC"}`: func(r *license.AlertRules) { r.NoMail, r.TimeZone = false, "" },
		`{"business_hours":null,"quiet_hours":null}`: func(r *license.AlertRules) {
			r.BusinessDays, r.BusinessFrom, r.BusinessTo, r.QuietFrom, r.QuietTo = 0, 0, 0, 0, 0
		},
		`{"business_hours":{"from":"00:01","to":"24:00","days":["sat","sun"]}}`: func(r *license.AlertRules) { r.BusinessDays, r.BusinessTo = 0b1000001, 1440 },
		`{"rules":{"lock_out":false,"overage":true}}`:                           func(*license.AlertRules) {},
		`{"rules":{"license_ends":false}}`:                                      func(r *license.AlertRules) { r.Off = []core.AlertRule{"license_ends", "lock_out"} },
		`{"rules":{"overage":false}}`: func(r *license.AlertRules) {
			r.Off = slices.Sorted(slices.Values([]core.AlertRule{"overage", core.AlertLockOut}))
		},
	} {
		var w problem.Fields
		got, want := before, before
		edgetest.DecodedAs[alertRulesChange](t, text).apply(&w, &got)
		change(&want)
		require.Empty(t, w, text)
		require.Equal(t, want, got, text)
	}
	for text, want := range map[string]string{
		`{"time_zone":"Local"}`:                                               "alerts/time_zone",
		`{"quiet_hours":5}`:                                                   "alerts/quiet_hours",
		`{"quiet_hours":{"from":"7:00","to":"07:00"}}`:                        "alerts/quiet_hours/from",
		`{"quiet_hours":{"from":"00:00","to":"24:01"}}`:                       "alerts/quiet_hours/to",
		`{"quiet_hours":{"from":"01:00","to":"02:00","days":["mon"]}}`:        "alerts/quiet_hours/days",
		`{"business_hours":{"from":"01:00","to":"02:00","days":[]}}`:          "alerts/business_hours/days",
		`{"business_hours":{"from":"01:00","to":"02:00","days":["mon","x"]}}`: "alerts/business_hours/days",
	} {
		var w problem.Fields
		edgetest.DecodedAs[alertRulesChange](t, text).apply(&w, &license.AlertRules{})
		require.Equal(t, want, apitest.FaultsAt(w), text)
	}
}
