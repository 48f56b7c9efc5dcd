package directory

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestNumbersAndFormatsStay: the numbers are in logs, and nodes of the first release stop at what they don't know.
func TestNumbersAndFormatsStay(t *testing.T) {
	for _, row := range [][]any{ // the number and the first format of each, and the operations
		{"{1 0} {2 0} {3 0} {4 0} {5 0} {6 0} {7 0}", OpLead, OpInit, OpVendor, OpTenant, OpTenantUp, OpReserve, OpRegister},
		{"{8 0} {9 0} {10 0} {20 0} {21 0} {22 0} {30 0}", OpUnregister, OpAdmit, OpAdmitted, OpVendorStatus, OpVendorSet, OpVendorHost, OpLicenseGenerate},
		{"{31 0} {32 0} {33 0} {34 0} {35 0} {36 0} {37 0}", OpLicenseProvision, OpLicenseSynced, OpLicenseFailed, OpLicenseAmend, OpLicenseStatus, OpLicensesEnd, OpCustomer},
		{"{38 0} {39 0} {40 2} {41 2} {50 0} {60 0} {61 0}", OpVendorBlock, OpLinkTold, OpLicensesEnter, OpVendorAccept, OpVendorShare, OpChangeTenant, OpTenantSettled},
		{"{62 0} {63 0} {76 0} {80 2} {81 2} {82 2} {83 2}", OpBeginRemoval, OpTenantRemoved, OpVendorTold, OpTokenCreate, OpTokenRevoke, OpTokenUse, OpTokenLogIn},
		{"{84 2} {85 2} {90 2} {91 2} {110 2} {111 2} {120 2}", OpTokenLogOut, OpTokenOpenID, OpSigningKey, OpRewrap, OpCertFilePut, OpCertFileDelete, OpSucceed},
		{"{121 2} {122 2} {123 2} {124 2} {125 2} {126 2} {127 4}", OpPlaceGroups, OpAdmitNode, OpDismissNode, OpAddGroup, OpMoveTenant, OpAdvanceMove, OpRenameRegion},
		{"{46 4}", OpInvitationAccept},
		{"{1 0} {2 0} {3 0} {4 0} {5 0} {6 0} {7 0}", QueryCluster, QueryTenant, QueryTenants, QueryVendor, QueryVendors, QueryRegistration, QueryRegistrations},
		{"{8 2} {9 0} {20 0} {30 0} {31 0} {32 0} {33 0}", QueryPending, QueryHash, QueryVendorHosts, QueryLicense, QueryLicenses, QueryCustomers, QueryLinks},
		{"{34 0} {60 0} {61 0} {62 0} {76 0} {80 2} {81 2}", QueryUnprovisioned, QueryLife, QueryUnsettled, QueryPlans, QueryVendorEvents, QueryToken, QueryTokens},
		{"{110 2} {125 2} {150 2}", QueryCertFiles, QueryPlacement, QueryGeneration},
	} {
		var got []string
		for _, operation := range row[1:] {
			got = append(got, fmt.Sprint(operation))
		}
		require.Equal(t, row[0], strings.Join(got, " "))
	}
}
