package rules

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
)

func TestPatternsFitNames(t *testing.T) {
	for pattern, names := range map[string]map[string]bool{
		"ann":   {"ann": true, "anna": false, "an": false, "hann": false, "": false},
		"":      {"": false, "a": false},
		"*":     {"a": true, "": false},
		"hil-*": {"hil-": true, "hil-1": true, "hil": false, "a-hil-1": false},
		"*.de":  {"a.de": true, ".de": true, "a.dev": false},
		"a*a":   {"aa": true, "aba": true, "a": false},
		"a*b*c": {"abc": true, "a1b2c": true, "abbcc": true, "ac": false, "acb": false},
		"*b*b":  {"bb": true, "b": false},
	} {
		for name, fits := range names {
			require.Equal(t, fits, matches(pattern, name), "%q for %q", pattern, name)
		}
	}
}

func TestErasureOpensNoLicense(t *testing.T) {
	ann := license.SeatRule{Kind: license.RuleInclude, By: license.TraitUser, Name: "ann", LicenseID: "a"}
	bob, nobody := ann, ann
	bob.Name, bob.LicenseID, nobody.Name = "bob", "b", "nobody"
	set := NewSet(&license.SeatRules{Rules: []license.SeatRule{ann, bob}}, 1)
	require.Equal(t, []license.SeatRule{bob, nobody}, set.Without([]Subject{{license.TraitUser, "ann"}}, "nobody"))
}
