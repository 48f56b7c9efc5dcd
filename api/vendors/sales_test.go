package vendors

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

func TestInvitationsAreLimited(t *testing.T) {
	node := apitest.NewProbe(t)
	v, id := apitest.NewVendor(t)
	path := "/api/v1/contacts/" + string(v.AbsentCustomer("absent")) + "/invite"
	for range 199 {
		serviceOf(node.Server).invitations.Take(id, 200, 24*time.Hour, time.Now())
	}
	node.Ask(apitest.VendorsHost, v.Key, "POST", path, `{"language":"de"}`).Wants(t, 200, "")
	invite := apitest.Proposed[license.InviteContact](node, "OpInviteContact")
	require.Equal(t, &license.InviteContact{
		By: invite.By, TenantID: core.TenantID("absent-" + apitest.VendorName(id)), VendorName: apitest.VendorName(id), Company: "Customer AG",
		BaseURL: apitest.Live.Server.BaseURL(), Language: "de", Licenses: 1, Plan: "startup", Token: invite.Token, Offers: invite.Offers,
	}, invite)
	node.Ask(apitest.VendorsHost, v.Key, "POST", path, "{}").WaitsAbout(t, 24*time.Hour)
}

// TestBestCustomersComeFirst, by the names of their latest licenses.
func TestBestCustomersComeFirst(t *testing.T) {
	customer := func(total int64, contracts ...billing.ContractLine) (c billing.CustomerRevenue) {
		for c.Total = total; len(contracts) > 0; contracts = contracts[1:] {
			c.Licenses = append(c.Licenses, billing.LicenseRevenue{Contract: &contracts[0]})
		}
		return c
	}
	shown := showCurrencyEarned(&billing.Revenue{Currency: "EUR", Months: make([]billing.CostTotal, 2), Customers: []billing.CustomerRevenue{
		customer(1, billing.ContractLine{Tenant: "small"}), customer(2, billing.ContractLine{CRMAccount: "old"}, billing.ContractLine{CRMAccount: "large"}),
	}}, billing.NewMonth(2025, 12))
	require.Equal(t, []string{"large", "small", "2026-01"}, []string{shown.Customers[0].CRMAccount, shown.Customers[1].CRMAccount, shown.Months[1].Period})
	require.Len(t, shown.Customers[0].Licenses, 2)
}
