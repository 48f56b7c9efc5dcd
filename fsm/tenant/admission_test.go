package tenant_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestLeastRoleOfCommands: the machine checks the role itself, as it may have changed since the handler did.
func TestLeastRoleOfCommands(t *testing.T) {
	least := map[string]core.Role{}
	for role, names := range map[core.Role]string{
		core.RoleViewer:  "OpLogIntent",
		core.RoleBilling: "OpBudget OpDeleteBudget OpIssueInvoice OpResendInvoice OpVoidInvoice OpInvoiceSettings OpBuyer OpCorrections OpInvoicePaid OpResumeInvoicing",
		core.RoleAdmin: "OpKey OpRestrictKey OpRotateKey OpRevokeKey OpPutClientCAs OpRemoveClientCA OpPutClientCRL " +
			"OpPutServiceAccount OpChangeServiceAccount OpRotateServiceAccount OpRevokeServiceAccount " +
			"OpHandleAlert OpDecideFingerprint OpPutContact OpInviteContact OpRules OpSeatRules OpGroup OpNamedUsers OpLoginRules " +
			"OpChangeGroup OpChangeNamedUsers OpProvideUser OpProvideGroup OpOffboard " +
			"OpPutSSO OpRemoveSSO OpPutEndpoint OpVendorSettings OpPutProduct OpRequestSeats OpWithdrawRequest",
	} {
		for name := range strings.FieldsSeq(names) {
			least[name] = role
		}
	}
	d := memoryDesk(t, "@vector")
	for rank, role := range core.Roles {
		by, tried := d.user(string(role), role), 0
		for _, s := range samples() {
			if least[s.name] == "" {
				continue
			}
			reflect.ValueOf(s.body).Elem().FieldByName("By").Set(reflect.ValueOf(by))
			code := codeOf(t, d.apply(encode(s.op, d.name, 1, s.body))[0])
			require.Equal(t, rank > slices.Index(core.Roles, least[s.name]), code == core.ForbiddenRole, "%s by %s: %s", s.name, role, code)
			tried++
		}
		require.Len(t, least, tried)
	}
}

// TestUnreadableCommandsAreNotAdmitted: in the log, each of them would stop every replica.
func TestUnreadableCommandsAreNotAdmitted(t *testing.T) {
	d := memoryDesk(t, "acme")
	for name, command := range map[string][]byte{
		"empty":          nil,
		"unknown":        encode(255, "acme", 1, nil),
		"a later format": encodeIn(fsm.LatestFormat+1, license.OpTick.Op, "", 0, nil),
	} {
		refusal := decodeAck(t, d.m.Admit(d.now, command))
		require.Equal(t, core.Internal, refusal.Code, name)
		require.NotEmpty(t, refusal.Detail, name)
	}
	refusal := decodeLease(t, d.m.Admit(d.now, encode(license.OpCheckout.Op, "acme", 1, nil)))
	require.Equal(t, core.Internal, refusal.Code)
	require.NotEmpty(t, refusal.Detail)
}
