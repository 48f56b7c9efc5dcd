package main

import (
	"os"
	"regexp"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/plant"
)

// TestEveryPlantIsProven: a bug that can be planted has a trial or a drill.
func TestEveryPlantIsProven(t *testing.T) {
	source, err := os.ReadFile("../../internal/testing/plant/names.go")
	require.NoError(t, err)
	names := regexp.MustCompile(`(?m)^\t\w+ += "([a-z-]+)"`).FindAllStringSubmatch(string(source), -1)
	require.NotEmpty(t, names)
	proven := []string{plant.MachinePanic} // by haltKind
	for _, trial := range trials {
		proven = append(proven, trial.plant)
	}
	for _, drill := range drills {
		proven = append(proven, drill.plant)
	}
	for _, name := range names {
		require.True(t, slices.Contains(proven, name[1]), "%s has neither a scene nor a test", name[1])
	}
}
