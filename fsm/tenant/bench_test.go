package tenant_test

import (
	"encoding/binary"
	"fmt"
	"syscall"
	"testing"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// BenchmarkApply measures checkouts and returns through Apply alone, including audit, usage,
// idempotency and write-behind to a real disk. Entries of 128 checkouts alternate with entries
// that return them, spread over the pools of one tenant or over many tenants. One operation is one
// command. commands/cpu-s is based on the CPU time of the whole process, including Pebble's flushes
// and compactions and the encoding of the commands, so it is meaningful on a busy machine as well.
func BenchmarkApply(b *testing.B) {
	for _, tenants := range []int{1, 10, 10_000} {
		b.Run(fmt.Sprintf("tenants=%d", tenants), func(b *testing.B) { benchmarkApply(b, tenants) })
	}
}

func benchmarkApply(b *testing.B, tenants int) {
	m, err := tenant.Open(tenant.Config{Dir: b.TempDir(), Store: fsm.Options{}, Group: 1})
	require.NoError(b, err)
	defer func() { require.NoError(b, m.Close()) }()
	const pools, perEntry = 64, 128
	const stride = 7919 // a prime, so that each tenant has its turn, but not in the order of their memory
	products := make([]core.ProductID, pools)
	for i := range products {
		products[i] = core.ProductID(fmt.Sprintf("cad-%02d", i))
	}
	key := license.Key{ID: "key-1", Hash: keyHash("bench"), Scopes: core.ScopeCheckout | core.ScopeReturn}
	names := make([]core.TenantID, tenants)
	index := uint64(0)
	for i := range names {
		names[i] = core.TenantID(fmt.Sprintf("acme-%d", i))
		licenses := license.PutLicenses{}
		for _, product := range products[:max(1, pools/tenants)] {
			licenses.Licenses = append(licenses.Licenses, license.License{
				ID: "lic-" + core.LicenseID(product), VendorID: "vector", ProductID: product, Total: 1000, CommitQty: 1000, MaxOverage: 0,
				Currency: "EUR", Status: core.LicenseProvisioned,
			})
		}
		index++
		_, err = m.Apply(index, epochStart, [][]byte{
			encode(license.OpTenant.Op, names[i], 1, &license.PutTenant{Epoch: 1}),
			encode(license.OpLicenses.Op, names[i], 1, &licenses),
			encode(license.OpKey.Op, names[i], 1, &license.PutKey{By: platform, Key: key}),
		}, true)
		require.NoError(b, err)
	}

	caller := license.Caller{KeyHash: key.Hash, Hostname: "workstation-17", Address: "10.1.2.3", LibVersion: "go/1.0"}
	checkouts, returns := make([][]byte, perEntry), make([][]byte, perEntry)
	lease := uint64(0)
	b.ReportAllocs()
	began := cpuSeconds(b)
	for done := 0; b.Loop(); done++ {
		if done%(2*perEntry) != 0 {
			continue
		}
		b.StopTimer()
		for i := range perEntry {
			lease++
			name, product := names[lease*stride%uint64(tenants)], products[0]
			if tenants == 1 {
				product = products[lease%pools]
			}
			own := core.LeaseID((lease-1)/uint64(tenants) + 1) // each tenant counts its leases from 1
			checkout := license.Checkout{
				Caller: caller, ProductID: product, User: "alice@example.com", Count: 1, TTLMillis: 300_000, AllowOverage: true,
			}
			binary.BigEndian.PutUint64(checkout.Intent[:], lease)
			checkouts[i] = encode(license.OpCheckout.Op, name, 1, &checkout)
			returns[i] = encode(license.OpReturn.Op, name, 1, &license.Return{Caller: caller, LeaseID: own})
		}
		b.StartTimer()
		for _, commands := range [][][]byte{checkouts, returns} {
			index++
			results, err := m.Apply(index, epochStart+int64(index), commands, true)
			if err != nil || len(results) != perEntry {
				b.Fatal(err)
			}
		}
	}
	b.StopTimer()
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "commands/s")
	b.ReportMetric(float64(b.N)/(cpuSeconds(b)-began), "commands/cpu-s")
}

// cpuSeconds returns the CPU time used by the process.
func cpuSeconds(b *testing.B) float64 {
	var u syscall.Rusage
	require.NoError(b, syscall.Getrusage(syscall.RUSAGE_SELF, &u))
	return float64(u.Utime.Nano()+u.Stime.Nano()) / 1e9
}
