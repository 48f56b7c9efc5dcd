package tenant_test

import (
	"encoding/binary"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestNoVendorFillsNotices checks that one vendor's waiting notices leave room for those of
// others.
func TestNoVendorFillsNotices(t *testing.T) {
	r := newRig(t, fastStore())
	r.apply(encode(license.OpTenant.Op, "acme", 1, &license.PutTenant{Epoch: 1}))
	number := uint64(0)
	put := func(vendor core.VendorID, n int) (last core.Code) {
		commands := make([][]byte, 0, n)
		for range n {
			number++
			p := &license.PutNotice{VendorID: vendor, Notice: license.Notice{Email: "it@acme.example"}, ExpiresMillis: epochStart + hour}
			binary.BigEndian.PutUint64(p.Key[:], number)
			commands = append(commands, encode(license.OpPutNotice.Op, "acme", 1, p))
		}
		results := r.apply(commands...)
		return decodeAck(t, results[n-1]).Code
	}
	require.Equal(t, core.OK, put("greedy", core.MaxVendorNotices))
	require.Equal(t, core.Overloaded, put("greedy", 1))
	require.Equal(t, core.OK, put("modest", 1))
	r.reopen()
	require.Equal(t, core.Overloaded, put("greedy", 1))
	r.now += hour
	require.Equal(t, core.OK, put("greedy", 1), "those have expired")
	require.Equal(t, 1, countRecords(t, r, "acme", 'N'))
}

// TestNotifiedIsTrue checks that only contacts who were mailed count as notified, even if
// commands are repeated, and that expired notices are not mailed.
func TestNotifiedIsTrue(t *testing.T) {
	r := newRig(t, fastStore())
	r.apply(encode(license.OpTenant.Op, "acme", 1, &license.PutTenant{Epoch: 1}))
	put := func(key byte) [16]byte {
		p := &license.PutNotice{Key: [16]byte{key}, VendorID: "vector", Notice: license.Notice{Email: "it@acme.example"}, ExpiresMillis: r.now + hour}
		require.Equal(t, core.OK, decodeAck(t, r.apply(encode(license.OpPutNotice.Op, "acme", 1, p))[0]).Code)
		return p.Key
	}
	provision := func(id core.LicenseID, revision uint64, key [16]byte) license.Ack {
		l := sampleLicense()
		l.ID, l.ProductID, l.Revision = id, core.ProductID(id), revision
		l.EndMillis = 0
		ack := decodeAck(t, r.apply(encode(license.OpProvision.Op, "acme", 1, &license.Provision{License: l, NoticeKey: key}))[0])
		require.Equal(t, core.OK, ack.Code, ack.Detail)
		return ack
	}
	key := put(1)
	require.True(t, provision("lic-1", 1, key).Notified)
	require.True(t, provision("lic-1", 1, key).Notified, "the same once more")
	r.reopen()
	require.True(t, provision("lic-1", 2, key).Notified)
	require.False(t, provision("lic-2", 1, [16]byte{9}).Notified, "there is no notice")

	key = put(2)
	r.now += hour
	require.False(t, provision("lic-3", 1, key).Notified, "it has expired")
	require.False(t, provision("lic-3", 1, key).Notified)
}

func TestNoticeIsFoundUntilItExpires(t *testing.T) {
	d := newDesk(t, "acme")
	put := &license.PutNotice{Key: [16]byte{1}, Notice: license.Notice{Email: "it@acme.example", Message: "Hello"}, ExpiresMillis: d.now + hour}
	carryOut(d, license.OpPutNotice, put)
	d.pass(hour - 1)
	require.Equal(t, license.NoticeResult{Notice: put.Notice}, inquire(d, license.QueryNotice, &license.FindNotice{Key: put.Key[:]}))
	d.pass(1)
	require.Equal(t, license.NoticeResult{Code: core.NotFound}, inquire(d, license.QueryNotice, &license.FindNotice{Key: put.Key[:]}))
}

// TestNoticesAreBounded in a vendor's own account as well, where it may have all of them.
func TestNoticesAreBounded(t *testing.T) {
	if raced {
		t.Skip("takes long")
	}
	d := newDesk(t, "@vector")
	put := func(i int) *license.PutNotice {
		return &license.PutNotice{Key: serial(uint64(i)), VendorID: "vector", ExpiresMillis: d.now + hour}
	}
	carryOutMany(d, license.OpPutNotice, core.MaxNotices, put)
	turnDown(d, license.OpPutNotice, put(core.MaxNotices), core.Overloaded, core.WhyNoticesWait.Text())
}

// TestLaterRevisionMailsTheStoredNotice, but not the one sent along, which may have been mailed before.
func TestLaterRevisionMailsTheStoredNotice(t *testing.T) {
	for status, want := range map[core.LicenseStatus][]string{
		core.LicenseProvisioned: {`mail.provisioned {"tenant_id":"acme","tenant_url":"https://portal","email":"it@acme.example","message":"Hello","vendor_id":"vector",` +
			`"vendor_name":"Vector","licenses":[{"license_id":"lic-1","product_name":"CAD","total_licenses":3,"commit_qty":2,"max_overage":1}],"count":1}`},
		core.LicenseRevoked: nil,
	} {
		d := newDesk(t, "acme")
		d.provide("lic-1", 1, 0)
		notice, key := license.Notice{Email: "it@acme.example", Message: "Hello"}, [16]byte{1}
		require.False(t, carryOut(d, license.OpProvision, &license.Provision{License: d.revision("lic-1", 2, 0), Notice: notice}).Notified)
		carryOut(d, license.OpPutNotice, &license.PutNotice{Key: key, Notice: notice, ExpiresMillis: d.now + hour})
		ack := carryOut(d, license.OpProvision, &license.Provision{License: d.revision("lic-1", 2, 1, licensedStatus(status)), VendorName: "Vector", NoticeKey: key})
		require.Equal(t, want != nil, ack.Notified)
		require.Equal(t, want, d.mails())
	}
}

// TestStrangerGetsNoNotice, except while there may be nodes of the first release, which mail anybody.
func TestStrangerGetsNoNotice(t *testing.T) {
	for d, mailed := range map[*desk]bool{newDesk(t, "acme"): false, firstFormatDesk(t): true} {
		d.user("ann", core.RoleOwner)
		ack := carryOut(d, license.OpProvision, &license.Provision{License: d.revision("lic-1", 1, 0), Notice: license.Notice{Email: "it@rival.example"}})
		require.Equal(t, mailed, ack.Notified)
	}
}
