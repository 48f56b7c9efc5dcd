package directory

import (
	"math/rand/v2"
	"testing"

	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
)

// discard is a sink for a state without storage.
type discard struct{}

func (discard) Set(_, _ []byte)    {}
func (discard) Delete([]byte)      {}
func (discard) Applied() uint64    { return 0 }
func (discard) Format() fsm.Format { return fsm.LatestFormat }

// commandSamples returns commands of every kind.
func commandSamples() [][]byte {
	all := [][]byte{
		command(OpInit.Op, twoRegions()),
		command(OpVendorStatus.Op, &SetVendorStatus{ID: "vector-de", Status: "suspended"}),
		command(OpLicensesEnter.Op, &EnterLicenses{TenantID: "mercedes", Licenses: []license.License{{ID: "own", VendorID: "vector-de"}}}),
		command(OpPlaceGroups.Op, &PlaceGroups{Groups: twoRegions().Groups, Directory: []string{"n1"}, Leaving: []string{"n2"}}),
		command(OpAdmitNode.Op, &AdmitNode{ID: "n1"}),
		command(OpDismissNode.Op, &DismissNode{ID: "n2"}),
		command(OpSigningKey.Op, &AddSigningKey{Seed: []byte{1}, WaitMillis: 7}),
		command(OpRewrap.Op, &Rewrap{Old: []byte{1}, New: []byte{2}}),
		command(OpRegister.Op, sampleRegister()),
		command(OpRegister.Op, &Register{ID: "@vector-de", Company: "Vector", Domain: "vector.com", Region: "eu", Prefix: "vector", Groups: []uint32{1}}),
		command(OpVendorSet.Op, &SetVendor{ID: "vector-de", Set: 63, Name: "N", Settings: VendorSettings{Host: "licenses.vector.com"}}),
		command(OpVendorShare.Op, &SetVendorShare{ID: "vector-de", Rate: 300}),
		command(OpVendorHost.Op, &VerifyVendorHost{ID: "vector-de", Host: "licenses.vector.com"}),
		command(OpUnregister.Op, &Unregister{ID: "mercedes", Intent: [16]byte{1}}),
		command(OpAdmit.Op, &AdmitTenant{ID: "mercedes", Intent: [16]byte{1}}),
		command(OpAdmitted.Op, &TenantAdmitted{ID: "mercedes"}),
		command(OpTokenCreate.Op, &CreateToken{Name: "ann", TokenHash: [32]byte{1}}),
		command(OpTokenRevoke.Op, &RevokeToken{Name: FirstToken}),
		command(OpTokenLogIn.Op, &LogInToken{Name: "ann", Session: AdminSession{TokenHash: [32]byte{2}, ExpiresMillis: 7}, Step: 1}),
		command(OpTokenOpenID.Op, &OpenIDLogIn{Name: "ann", Session: AdminSession{TokenHash: [32]byte{3}, ExpiresMillis: 7, Person: []byte("p"), State: [32]byte{4}}}),
		command(OpTokenLogOut.Op, &LogOutToken{Name: "ann", SessionHash: [32]byte{2}}),
		command(OpTokenUse.Op, &UseToken{Name: FirstToken, AtMillis: 7}),
		command(OpCertFilePut.Op, &PutCertFile{Name: "a/b", Content: []byte{1}, ForMillis: 7}),
		command(OpCertFileDelete.Op, &DeleteCertFiles{Name: "a", Holder: []byte{1}}),
		command(OpMoveTenant.Op, &MoveTenant{ID: "acme", To: 2}),
		command(OpAdvanceMove.Op, &AdvanceMove{ID: "acme", Epoch: 1, Stage: MoveCopying, Copied: true}),
		command(OpAddGroup.Op, &AddGroup{Group: Group{ID: 4, Region: "eu", Nodes: []string{"n1"}}}),
		command(OpRenameRegion.Op, &RenameRegion{From: "eu", To: "europe"}),
		command(OpSucceed.Op, &SucceedCluster{From: "c1", ClusterID: "c2", Secrets: []byte{1}, Groups: twoRegions().Groups}),
	}
	r := rand.New(rand.NewPCG(1, 1))
	for range 40 {
		all = append(all, randomCommand(r))
	}
	for _, sample := range licenseSamples() {
		all = append(all, command(sample.op, sample.body))
	}
	return append(all, lifeSamples()...)
}

// FuzzCommand checks that no input crashes the machine, and that every command that decodes
// can be encoded and has the same effect on two replicas.
func FuzzCommand(f *testing.F) {
	for _, sample := range commandSamples() {
		f.Add(sample)
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		var hashes [2][32]byte
		for i := range hashes {
			change, _, err := decodeCommand(b)
			if err != nil {
				return
			}
			s := newState(discard{})
			s.cluster = twoRegions()
			s.advance(1000)
			peopled(s)
			if _, err := change(s).MarshalMsg(nil); err != nil {
				t.Fatal(err)
			}
			hashes[i] = s.hash()
		}
		if hashes[0] != hashes[1] {
			t.Fatal("two replicas differ")
		}
	})
}

// FuzzQuery checks that no input crashes a query.
func FuzzQuery(f *testing.F) {
	f.Add(append(fsm.Header{Op: QueryLicenses.Op, Format: fsm.LatestFormat}.Append(nil), encoded(&ListLicenses{VendorID: "vector-de", Cursor: "a", Limit: 2})...))
	f.Add(append(fsm.Header{Op: QueryCustomers.Op, Format: fsm.LatestFormat}.Append(nil), encoded(&ListCustomers{VendorID: "vector-de", Name: "m"})...))
	for op := range fsm.Op(63) {
		f.Add(fsm.Header{Op: op, Format: fsm.LatestFormat}.Append(nil))
		f.Add(append(fsm.Header{Op: op, Format: fsm.LatestFormat}.Append(nil), encoded(&List{Cursor: "a", Limit: 2})...))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		s := newState(discard{})
		peopled(s)
		result, _, err := s.query(b)
		if err != nil {
			return
		}
		if _, err := result.MarshalMsg(nil); err != nil {
			t.Fatal(err)
		}
	})
}

// FuzzRecord checks that no record on disk crashes loading, and that a loaded record is
// written in a form that loads the same.
func FuzzRecord(f *testing.F) {
	f.Add(keyTenant("mercedes"), encoded(&Tenant{ID: "mercedes"}))
	f.Add(sequenceKey{"v", "t", 2025}.key(), encoded(sequenceRecord{Drawn: 3}))
	f.Add(keyIntent(7), encoded(&intentRecord{Sequence: 7}))
	f.Add(keyRegistration("mercedes"), encoded(&Registration{ID: "mercedes", Domain: "mercedes.com", Status: RegistrationPending, ExpiresMillis: 7}))
	f.Add(keyLicense("lic-vector-mercedes-2025-001"), encoded(&License{ID: "lic-vector-mercedes-2025-001", Prices: []Price{{}}, Terms: license.Contract{Terms: license.Terms{EndMillis: 7}}, Revision: 1}))
	f.Add(keyCustomer(&Customer{VendorID: "v", CRMAccount: "a"}), encoded(&Customer{VendorID: "v", CRMAccount: "a"}))
	f.Add(keyLink(&Link{TenantID: "t", VendorID: "v"}), encoded(&Link{TenantID: "t", VendorID: "v"}))
	f.Add(keyLife("mercedes"), encoded(&Life{ID: "mercedes", Revision: 2, Plans: []PlanSpan{{"free", 1}}, RemovedMillis: 7}))
	f.Add(keyToken("ann"), encoded(&AdminToken{Name: "ann", TokenHash: [32]byte{1}, ReadOnly: true, ExpiresMillis: 7}))
	f.Add(keyCertFile("a/b"), encoded(&CertFile{Name: "a/b", Content: []byte{1}, ModifiedMillis: 7, ExpiresMillis: 8}))
	f.Add([]byte{kindMeta}, encoded(&metaRecord{}))
	f.Add([]byte{kindCluster}, encoded(twoRegions()))
	f.Fuzz(func(t *testing.T, key, value []byte) {
		s := newState(discard{})
		if s.load(key, value) != nil {
			return
		}
		again := newState(discard{})
		s.records(func(key []byte, record msgp.Marshaler) {
			if err := again.load(key, encoded(record)); err != nil {
				t.Fatal(err)
			}
		})
		if s.hash() != again.hash() {
			t.Fatal("loaded, written and loaded again is not the same")
		}
	})
}
