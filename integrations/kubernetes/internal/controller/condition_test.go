package controller

import (
	"testing"

	"github.com/stretchr/testify/require"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
	"github.com/cloudlicenses/cloudlicenses/integrations/kubernetes/internal/inject"
)

func TestObstacleKnowsWeightsAndSpellings(t *testing.T) {
	licenses := []licenseclient.LicenseInfo{
		{ProductID: "simulink", Status: "provisioned", TotalLicenses: 1, InUse: 1},
		{
			ProductID: "tokens", Status: "provisioned", TotalLicenses: 100, InUse: 60, Available: 40,
			Weights: &[]licenseclient.Weight{{ProductID: "solver", Units: 25}},
		},
	}
	for product, want := range map[string]string{
		"SIMULINK": ": the license has only 1",
		"solver":   " (50 seats of tokens): 60 of 100 are in use",
		"mesher":   ": the tenant has no license of it in force",
	} {
		require.Equal(t, want, obstacle(&inject.Request{Product: product, Count: 2}, licenses))
	}
}
