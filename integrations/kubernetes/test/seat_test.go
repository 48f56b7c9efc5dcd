package test

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
	"github.com/cloudlicenses/cloudlicenses/integrations/kubernetes/internal/seat"
)

// licensed returns a team with a key and seats.
func licensed(t *testing.T, commit, overage int) *team {
	w := newTeam(t)
	w.license(commit, overage)
	w.readyKey()
	return w
}

// It runs alone, since it stops the operator.
func TestSeatsWhileTheOperatorIsAway(t *testing.T) {
	w := licensed(t, 1, 0)
	apiKey, p := w.apiKey(), w.admit("admitted")
	require.NoError(t, operator.terminate())

	require.ErrorContains(t, kube.Create(ctx, newPod(w.name, "asking", "product", w.name)), "failed calling webhook")
	w.create(newPod(w.name, "other"))
	p.launch().seated()
	p.holder.kill()
	p.remove()
	require.Len(t, w.leases(), 1)

	// The webhook's certificate is made anew, and trusted.
	require.NoError(t, kube.Delete(ctx, &corev1.Secret{Namespace: system, Name: operatorName + "-webhook"}))
	require.NoError(t, startOperator())
	await(t, "[]", func() string { return fmt.Sprint(w.users()) })
	require.Equal(t, apiKey, w.apiKey())
}

func TestPodWaitsForTheSeatOfAnEvictedOne(t *testing.T) {
	t.Parallel()
	w := licensed(t, 1, 0)
	first := w.admit("first").launch().seated()
	first.awaitCondition("True SeatGranted: Holds 1 seat of " + w.name)
	require.Equal(t, corev1.ContainerRestartPolicyAlways, *first.injected.RestartPolicy)
	require.Greater(t, first.injected.StartupProbe.FailureThreshold, int32(1e8), "the kubelet must not give up")

	second := w.admit("second").launch()
	second.awaitProbe(second.injected.StartupProbe, "license_unavailable")
	second.awaitCondition("False WaitingForSeat: Waiting for 1 seat of " + w.name + ": 1 of 1 are in use")
	w.awaitEvent(second.pod, "Normal WaitingForSeat")
	w.awaitKey(w.newKey(), "{Seats:1 OverageSeats:0 WaitingPods:1}")

	require.NoError(t, kube.SubResource("eviction").Create(ctx, first.pod, &policyv1.Eviction{}))
	w.admit("third").launch().awaitCondition("WaitingForSeat") // so the operator has seen the eviction
	require.Equal(t, []string{first.user()}, w.users(), "the seat is in use during the grace period")
	require.NoError(t, first.holder.terminate())
	require.Contains(t, first.holder.output(), "seat returned")
	w.awaitEvent(first.pod, "Normal SeatReturned")
	w.awaitKey(w.newKey(), "{Seats:1 OverageSeats:0 WaitingPods:1}")
	require.NotContains(t, w.users(), first.user())
}

func TestSeatOfASilentNodeExpires(t *testing.T) {
	t.Parallel()
	w := licensed(t, 2, 0)
	alive := w.admit("alive", "ttl", "1m").launch().seated()
	kept := w.leases()[0].LeaseID
	dead := w.admit("dead", "ttl", "1m").launch().seated()
	dead.awaitCondition("SeatGranted")
	dead.holder.kill() // and nobody tells the API server

	next := w.admit("next").launch().seated()
	require.Equal(t, []string{alive.user(), next.user()}, w.users())
	require.Equal(t, kept, w.leases()[0].LeaseID)
	dead.awaitCondition("False SeatLost")
	require.ErrorContains(t, dead.probe(dead.injected, dead.injected.ReadinessProbe), "no seat")
}

func TestOperatorReturnsWhatPodsLeaveBehind(t *testing.T) {
	t.Parallel()
	w := licensed(t, 4, 0)
	server, err := seat.Connect(w.url, w.apiKey(), w.ca)
	require.NoError(t, err)
	_, err = server.Checkout(ctx, licenseclient.CheckoutRequest{ProductID: w.name, User: "an application by itself"})
	require.NoError(t, err)
	unlabeled := w.admit("unlabeled").launch().seated()
	w.patch(unlabeled.pod, `{"metadata":{"labels":null}}`)

	lost, failed := w.admit("db-0").launch().seated(), w.admit("failed").launch().seated()
	lost.holder.kill()
	failed.holder.kill()
	lost.remove()
	successor := w.admit("db-0", "count", "2")
	failed.report(`"phase":"Failed","reason":"Evicted"`)

	successor.launch().seated()
	require.Equal(t, []string{"an application by itself", unlabeled.user(), successor.user()}, w.users())
	key := w.newKey()
	w.awaitKey(key, "{Seats:4 ")
	w.awaitEvent(key, "for pod db-0, which ended without doing so")
	w.awaitEvent(key, "for pod failed, which ended without doing so")
}

func TestReplicasOfOneUserKeepTheirOwnLeases(t *testing.T) {
	t.Parallel()
	w := licensed(t, 3, 1)
	var offered struct{ Items []map[string]any }
	require.NoError(t, callDev("vendors", demo.VendorKey, "GET /api/v1/licenses?consistency=linearizable&product_id="+w.name, "", &offered))
	require.NoError(t, callDev("vendors", demo.VendorKey, fmt.Sprint("PATCH /api/v1/licenses/", offered.Items[0]["license_id"]),
		`{"entitlement":{"seat_terms":{"named_users":1,"linger_seconds":3600}}}`, nil))
	replica := func(name string, annotations ...string) *workload {
		p := w.admit(name, append(annotations, "user", "Render farm", "project", "eq-2027")...).launch()
		p.awaitCondition("SeatGranted")
		return p
	}
	leases := func() (all []string) {
		for _, l := range w.leases() {
			all = append(all, fmt.Sprintf("%s %s %s %s", l.User, l.Project, l.Type, l.Hostname))
		}
		return all
	}
	of := func(pods ...*workload) (all []string) {
		for _, p := range pods {
			all = append(all, fmt.Sprintf("Render farm eq-2027 commit %s.%s.%s", p.pod.Name, w.name, p.pod.UID))
		}
		return all
	}
	ending, killed, wrapped := replica("a").seated(), replica("b.1"), replica("c", "run", "app")
	require.Equal(t, of(ending, killed, wrapped), leases())

	require.NoError(t, ending.holder.terminate())
	killed.holder.kill()
	killed.remove()
	key := w.newKey()
	w.awaitKey(key, "{Seats:1 ")
	w.awaitEvent(key, "for pod b.1, which ended without doing so")
	require.Equal(t, of(wrapped), leases())
	next := of(wrapped, replica("d"), replica("e"))
	require.Equal(t, next, leases(), "the seats that linger are the successors'")
}

func TestPodWaitsForKeyServerAndLicense(t *testing.T) {
	t.Parallel()
	w := newTeam(t)
	p := w.admit("early")
	p.awaitCondition("False KeyNotReady")
	w.readyKey()
	w.down.Store(true)
	p.launch().awaitProbe(p.injected.StartupProbe, "502")
	w.down.Store(false)
	p.awaitProbe(p.injected.StartupProbe, "product_not_found")
	p.awaitCondition("the tenant has no license of it in force")
	w.license(1, 0)
	p.seated().awaitCondition("SeatGranted")
}

func TestOverageIsTakenOrDeclined(t *testing.T) {
	t.Parallel()
	w := licensed(t, 1, 2)
	w.admit("wide", "count", "2", "vendor", demo.VendorID, "version", "8.2.1").launch().seated().awaitCondition("overage)")
	thrifty := w.admit("thrifty", "overage", "false").launch()
	thrifty.awaitProbe(thrifty.injected.StartupProbe, "overage_declined")
	thrifty.awaitCondition("the pod declines overage")
	w.awaitKey(w.newKey(), "{Seats:2 OverageSeats:1 WaitingPods:1}")
	require.NoError(t, thrifty.holder.terminate(), "a pod that waits can be deleted")
}

func TestSidecarKeepsItsLease(t *testing.T) {
	t.Parallel()
	w := licensed(t, 1, 1)
	w.loseReply.Store("checkout")
	p := w.admit("app", "ttl", "1m").launch().seated()
	lease := w.leases()[0]
	awaitHeartbeat := func() {
		last := w.leases()[0].ExpiresAt
		await(t, "true", func() string { return fmt.Sprint(w.leases()[0].ExpiresAt.After(last)) })
	}

	p.holder.kill()
	p.launch()
	awaitHeartbeat()

	first := w.apiKey()
	w.patch(w.newKey(), `{"metadata":{"annotations":{"cloudlicenses.com/rotate":"1"}},"spec":{"overlap":"0s"}}`)
	w.awaitNewAPIKey(first)
	require.NoError(t, p.mount())
	awaitHeartbeat()
	require.Len(t, w.leases(), 1)
	require.Equal(t, lease.LeaseID, w.leases()[0].LeaseID)

	w.portal("POST /api/v1/leases/"+lease.LeaseID+"/release", "", nil)
	p.awaitProbe(p.injected.ReadinessProbe, "the seat was released")
	p.report(`"message":"not ready"`)
	w.awaitEvent(p.pod, "Warning SeatLost")
	require.Empty(t, w.leases())
}

func TestExpiredSeatIsRegainedWithoutACharge(t *testing.T) {
	t.Parallel()
	w := licensed(t, 1, 1)
	p := w.admit("app", "ttl", "1m").launch().seated()
	w.down.Store(true)
	await(t, "[]", func() string { return fmt.Sprint(w.users()) })
	require.ErrorContains(t, p.probe(p.injected, p.injected.ReadinessProbe), "no seat")
	p.holder.kill()

	w.down.Store(false)
	other := w.admit("other").launch().seated()
	p.launch().awaitProbe(p.injected.ReadinessProbe, "overage_declined")
	require.NoError(t, other.holder.terminate())
	p.seated()
	require.Equal(t, licenseclient.Commit, w.leases()[0].Type)
}

func TestWrappedCommand(t *testing.T) {
	t.Parallel()
	w := licensed(t, 1, 0)
	first := w.admit("first", "run", "app").launch()
	first.awaitCondition("SeatGranted")
	require.Equal(t, []string{first.user()}, w.users())

	pod := newPod(w.name, "second", "product", w.name, "run", "app")
	pod.Spec.Containers[0].Command, pod.Spec.Containers[0].Args = []string{"sh", "-c"}, []string{"echo under $CLOUDLICENSES_LEASE_ID; exit 3"}
	second := w.admitPod(pod).launch()
	second.awaitCondition("WaitingForSeat")
	await(t, "waiting for one", second.holder.output)

	w.patch(w.newKey(), `{"metadata":{"annotations":{"cloudlicenses.com/rotate":"1"}}}`)
	w.awaitEvent(first.pod, "Warning KeyRotated")
	require.ErrorContains(t, first.holder.terminate(), "signal: terminated")
	require.ErrorContains(t, second.holder.wait(), "exit status 3")
	require.Contains(t, second.holder.output(), "under lease-")
	require.Empty(t, w.leases())

	copied := &corev1.Pod{Namespace: w.name, Name: "copy", Annotations: first.pod.Annotations, Spec: *first.pod.Spec.DeepCopy()}
	w.create(copied)
	require.Equal(t, first.pod.Spec, copied.Spec, "a copy is not wrapped twice")
}

func TestWrappedCommandTrustsTheImagesCertificatesWithoutAPrivateCA(t *testing.T) {
	t.Parallel()
	dir, roots := t.TempDir(), scratch+"/certs/ca.crt"
	require.NoError(t, run(programs["cloudlicenses-seat"], "install", "--program="+roots, "--key-dir="+t.TempDir(), "--dir="+dir, "--roots="+roots))
	require.Equal(t, readFile(t, roots), readFile(t, dir+"/ca.crt"))
}

func TestDeletedKeyWaitsForItsPods(t *testing.T) {
	t.Parallel()
	w := licensed(t, 1, 0)
	key, apiKey, p := w.newKey(), w.apiKey(), w.admit("app").launch().seated()
	require.NoError(t, kube.Delete(ctx, key))
	w.awaitKey(key, "False InUse")
	require.NoError(t, w.try(apiKey))

	p.holder.kill()
	p.remove()
	w.awaitGone(key)
	require.Empty(t, w.leases())
	require.ErrorIs(t, w.try(apiKey), licenseclient.ErrKeyRevoked)
}

func TestRevokedKeyIsReplacedWhileItsPodsRun(t *testing.T) {
	t.Parallel()
	w := licensed(t, 1, 0)
	key := w.newKey()
	w.awaitKey(key, "True Ready")
	w.portal("POST /api/v1/keys/"+key.Status.KeyID+"/revoke", `{}`, nil)
	p := w.admit("app").launch()
	p.awaitProbe(p.injected.StartupProbe, "key_revoked")

	require.NoError(t, kube.Delete(ctx, key))
	w.awaitGone(key)
	require.NoError(t, kube.Delete(ctx, w.secret())) // as the garbage collector does
	w.readyKey()
	require.NoError(t, p.mount())
	p.seated()
}

func TestSidecarStartsAfterAPowerCut(t *testing.T) {
	t.Parallel()
	p := licensed(t, 1, 0).admit("app")
	require.NoError(t, p.mount())
	require.NoError(t, os.WriteFile(p.dir+"/cloudlicenses-seat/seat.json", nil, 0o644))
	p.launch().seated()
}

func TestPodKeepsItsGuaranteedClass(t *testing.T) {
	t.Parallel()
	for _, annotations := range [][]string{{"product", "p"}, {"product", "p", "run", "app"}} {
		pod := newPod(system, "pinned", annotations...)
		pod.Spec.Containers[0].Resources.Limits = corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("4"), corev1.ResourceMemory: resource.MustParse("1Gi")}
		require.NoError(t, kube.Create(ctx, pod, client.DryRunAll))
		require.Equal(t, corev1.PodQOSGuaranteed, pod.Status.QOSClass)
	}
}

func TestBusyPodsDoNotUseUpTheKeysRequests(t *testing.T) {
	t.Parallel()
	w := licensed(t, 1, 0)
	p := w.admit("busy")
	p.awaitCondition("NotStarted")
	before, start := w.listings.Load(), time.Now()
	for i := range 60 {
		p.report(fmt.Sprintf(`"message":"%d"`, i))
		time.Sleep(50 * time.Millisecond) // the pace is what is tested
	}
	require.LessOrEqual(t, float64(w.listings.Load()-before), time.Since(start).Seconds()+4)
}

func TestBadAnnotationsAreRefused(t *testing.T) {
	t.Parallel()
	for want, annotations := range map[string][]string{
		"product is missing":     {"count", "2"},
		"want a product's ID":    {"product", "$(LICENSE_API_KEY)"},
		"want a number":          {"product", "p", "count", "0"},
		"want a time from 1m":    {"product", "p", "ttl", "30s"},
		`want "true" or "false"`: {"product", "p", "overage", "no"},
		"want a version":         {"product", "p", "version", "8 --count=9"},
		"without $":              {"product", "p", "user", "$(LICENSE_API_KEY)"},
		"can't be set together":  {"product", "p", "user", "u", "user-from", "pod"},
		"want a quantity":        {"product", "p", "memory-limit", "64 MB"},
		"no such annotation":     {"product", "p", "overrage", "false"},
		"has no such container":  {"product", "p", "run", "other"},
		"has no command to wrap": {"product", "p", "run", "app"},
		"at most 150 characters": {"product", "p"},
	} {
		pod := newPod(system, "bad", annotations...)
		pod.Spec.Containers[0].Command = nil
		if len(annotations) == 2 && annotations[1] == "p" {
			pod.Name = strings.Repeat("x", 151)
		}
		require.ErrorContains(t, kube.Create(ctx, pod, client.DryRunAll), want)
	}
}
