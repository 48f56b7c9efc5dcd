package directory

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// variedLog is livelyLog with the commands that it leaves out: vendors sign up and are accepted, trusted and
// suspended, and operators change nodes, placement, tokens and keys.
func variedLog(t testing.TB, seed uint64, entries int) []entry {
	g := newLively(t, seed, vfs.NewMem())
	for _, id := range []core.TenantID{"@s0", "@s1"} {
		c := g.signUp(id)
		c.Domain = string(id[1:]) + ".example"
		g.apply(t, OpRegister.Op, c)
		g.apply(t, OpAdmit.Op, &AdmitTenant{ID: id})
	}
	step, pause := g.marketStep, int64(millisPerDay/2)
	if seed%3 == 2 {
		step, pause = g.operatorsStep, 2*minute
	}
	for range entries {
		g.now += g.r.Int64N(3) * pause
		op, body := step()
		g.apply(t, op, body)
	}
	require.NoError(t, g.m.Close())
	return g.log
}

const minute = int64(60_000)

func oneOf[T any](g *lively, all ...T) T { return all[g.r.IntN(len(all))] }

func (g *lively) signUp(id core.TenantID) *Register {
	c := &Register{ID: id, Company: string(id), Domain: oneOf(g, "a.example", "b.example", "c.example"), Region: "eu", Plan: "free", Groups: []uint32{1, 2}}
	if vendor, ok := id.Vendor(); ok {
		c.Plan, c.Prefix = "", string(vendor)
	}
	return c
}

// marketStep returns what vendors and tenants do with each other.
func (g *lively) marketStep() (fsm.Op, msgp.Marshaler) {
	tenant, vendor := oneOf[core.TenantID](g, "t0", "t0", "t1", "audi", "bmw", "opel"), oneOf[core.VendorID](g, "v0", "s0", "s0", "s1")
	account := fmt.Sprint("ACC-", tenant, g.r.IntN(2))
	switch known := g.m.state.licenses.order; g.r.IntN(20) {
	case 0:
		return OpRegister.Op, g.signUp(oneOf(g, tenant, tenant, "@s2"))
	case 1:
		return OpAdmit.Op, &AdmitTenant{ID: oneOf(g, tenant, tenant, "@s2")}
	case 2:
		return OpTenantUp.Op, &SetTenantStatus{ID: tenant, Status: core.TenantActive, AtMillis: oneOf(g, 0, g.now-1)}
	case 3:
		return g.tenantStep(tenant)
	case 4:
		return OpVendorAccept.Op, &AcceptVendor{TenantID: tenant, VendorID: vendor, ByRule: g.chance(50)}
	case 5:
		return OpVendorBlock.Op, &BlockVendor{TenantID: tenant, VendorID: vendor, Blocked: g.chance(40), EndLicenses: g.chance(50)}
	case 6:
		return OpVendorStatus.Op, &SetVendorStatus{ID: vendor, Status: oneOf(g, core.TenantActive, core.TenantSuspended)}
	case 7:
		return OpVendorSet.Op, &SetVendor{ID: vendor, Set: oneOf(g, VendorTrusted, VendorAutoProvision), Trusted: g.chance(30), Settings: VendorSettings{AutoProvision: g.chance(80)}}
	case 8:
		if g.chance(50) {
			return OpVendorShare.Op, &SetVendorShare{ID: vendor, Rate: oneOf[int64](g, 0, 200, 300)}
		}
		return OpCustomer.Op, &SetCustomer{VendorID: vendor, CRMAccount: account, AutoProvision: Switch(g.r.IntN(3))}
	case 9, 10, 11, 12, 13, 14, 15:
		if len(known) > 0 {
			return g.termsStep(known[len(known)-1-g.r.IntN(min(len(known), oneOf(g, 10, 1000)))])
		}
	}
	return OpLicenseGenerate.Op, &GenerateLicense{
		VendorID: vendor, OpportunityID: fmt.Sprint("SF-", g.r.IntN(1000)), ProductID: oneOf[core.ProductID](g, "cad", "cam"), ProductName: "P", CRMAccount: account,
		Company: "C", TenantID: oneOf(g, tenant, tenant, tenant, ""), Terms: g.terms(), AutoProvision: g.chance(80), Notice: NoticePlace(g.r.IntN(3)), NoticeKey: [16]byte{1},
	}
}

// termsStep is licenseStep with amendments of fees, and with those that are meant for one revision.
func (g *lively) termsStep(l *License) (fsm.Op, msgp.Marshaler) {
	if g.chance(75) {
		return g.licenseStep(l)
	}
	terms := l.Terms
	terms.CommitFeeMinor += oneOf[int64](g, -1, 0, 0, 1)
	terms.OverageFeeMinor += oneOf[int64](g, -1, 0, 0, 1)
	fees := license.AmendCommitFee | license.AmendOverageFee
	return OpLicenseAmend.Op, &AmendLicense{VendorID: l.VendorID, ID: l.ID, Fields: oneOf(g, fees, fees, license.AmendFormer), Terms: terms, Revision: oneOf(g, 0, l.Revision, l.Revision+1)}
}

// operatorsStep returns what operators and nodes do with the cluster.
func (g *lively) operatorsStep() (fsm.Op, msgp.Marshaler) {
	s, node, file := g.m.state, oneOf(g, "n1", "n2", "n3"), oneOf(g, "a", "a/b", "b")
	tenant := s.tenants[oneOf[core.TenantID](g, "t0", "t1")]
	switch g.r.IntN(20) {
	case 0:
		return OpAdmitNode.Op, &AdmitNode{ID: node}
	case 1:
		return OpDismissNode.Op, &DismissNode{ID: node}
	case 2:
		return OpPlaceGroups.Op, &PlaceGroups{Revision: s.cluster.Revision, Groups: s.cluster.Groups, Directory: []string{node}, Leaving: []string{"n3", "n2", "n1"}[:g.r.IntN(4)]}
	case 3:
		added := Group{ID: min(6, s.cluster.NextGroup()), Region: "eu", Nodes: []string{"n4", node}, Founders: []Node{{ID: "n9"}}}
		return OpAddGroup.Op, &AddGroup{Revision: s.cluster.Revision, Group: added}
	case 4:
		return OpTenantUp.Op, &SetTenantStatus{ID: tenant.ID, Status: core.TenantActive}
	case 5:
		return OpMoveTenant.Op, &MoveTenant{ID: tenant.ID, To: uint32(1 + g.r.IntN(4)), Cancel: g.chance(25)}
	case 6, 7:
		return OpAdvanceMove.Op, &AdvanceMove{ID: tenant.ID, Epoch: tenant.Epoch, Stage: cmp.Or(tenant.Move, &Move{}).Stage, Copied: g.chance(50)}
	case 8:
		return OpCertFilePut.Op, &PutCertFile{Name: file, Content: []byte(node), ForMillis: oneOf(g, 0, 60*minute)}
	case 9:
		if g.chance(50) {
			return OpCertFileDelete.Op, &DeleteCertFiles{Name: file, Holder: oneOf(g, nil, []byte(node))}
		}
		return OpRewrap.Op, &Rewrap{Old: []byte(node), New: []byte("n1")}
	}
	return g.tokenStep()
}

func (g *lively) tokenStep() (fsm.Op, msgp.Marshaler) {
	name, hash := oneOf(g, "ann", "ann", "bob", FirstToken, "nobody"), [32]byte{1}
	token := cmp.Or(g.m.state.tokens.get(name), &AdminToken{})
	at := g.now - oneOf(g, 0, 0, 5*minute)
	session := AdminSession{TokenHash: [32]byte{2, byte(g.r.IntN(8))}, ExpiresMillis: at + 90*minute, State: [32]byte{byte(g.r.IntN(8))}, OpenedMillis: at, SeenMillis: at}
	if len(token.People) > 0 {
		session.Person = []byte("p")
	}
	switch g.r.IntN(12) {
	case 0, 1:
		hash[1] = byte(g.r.IntN(4))
		return OpTokenCreate.Op, &CreateToken{
			Name: oneOf(g, "ann", "bob"), TokenHash: hash, Factor: oneOf(g, nil, []byte("f"), []byte("f")), People: oneOf(g, nil, []byte("p")), AtMillis: at, ExpiresMillis: oneOf(g, 0, 0, at+1),
		}
	case 2:
		return OpTokenRevoke.Op, &RevokeToken{Name: oneOf(g, name, FirstToken), AtMillis: oneOf(g, 0, at)}
	case 3, 4:
		return OpTokenLogIn.Op, &LogInToken{Name: name, TokenHash: token.TokenHash, Session: session, AtMillis: at, Step: token.FactorStep + oneOf[int64](g, 0, 1, 2)}
	case 5, 6, 7:
		return OpTokenOpenID.Op, &OpenIDLogIn{Name: name, TokenHash: token.TokenHash, Session: session}
	case 8:
		return OpTokenLogOut.Op, &LogOutToken{Name: name, SessionHash: session.TokenHash}
	}
	return OpTokenUse.Op, &UseToken{Name: name, TokenHash: token.TokenHash, Session: session.TokenHash, AtMillis: at}
}

// recorded is a sink that keeps the records.
type recorded struct {
	discard
	records map[string][]byte
}

func (r recorded) Set(key, value []byte) { r.records[string(key)] = value }
func (r recorded) Delete(key []byte)     { delete(r.records, string(key)) }

// TestMemoryFollowsTheRecords checks that a state which is loaded from what has been written answers like the one that
// wrote it, and takes the next commands alike: its tables and counts are made anew.
func TestMemoryFollowsTheRecords(t *testing.T) {
	overview := func(s *state) []any {
		all := []any{
			s.hash(), s.placement(nil), s.unprovisioned(&List{}), s.pendingRegistrations(nil), s.unfinished(nil), s.plans(&List{}),
			s.events.page(&ListVendorEvents{}), s.tokens.page(&List{}), s.linkPage(&ListLinks{TenantID: "t0"}), s.licensePage(&ListLicenses{VendorID: "s0"}),
		}
		for i, answer := range all[1:] {
			message, _ := answer.(msgp.Marshaler)
			all[i+1] = encoded(message)
		}
		return all
	}
	for seed := range uint64(3) {
		disk := recorded{records: map[string][]byte{}}
		live, loaded := newState(disk), newState(discard{})
		for n, e := range variedLog(t, seed, 500) {
			var results [2][]byte
			for i, s := range []*state{live, loaded} {
				change, _, err := decodeCommand(e.commands[0])
				require.NoError(t, err)
				s.advance(e.stamp)
				results[i] = encoded(change(s))
			}
			require.Equal(t, results[0], results[1], "seed %d, entry %d", seed, n)
			if n%3 != 0 {
				continue
			}
			disk.Set([]byte{kindMeta}, encoded(&live.meta))
			loaded = newState(discard{})
			for _, key := range slices.Sorted(maps.Keys(disk.records)) {
				require.NoError(t, loaded.load([]byte(key), disk.records[key]))
			}
			require.Equal(t, overview(live), overview(loaded), "seed %d, entry %d", seed, n)
		}
	}
}
