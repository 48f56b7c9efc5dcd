package test

import (
	"fmt"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cloudlicenses/cloudlicenses/integrations/kubernetes/api/v1alpha1"
)

// newPod takes annotations as names, without their prefix, and values in turn.
func newPod(namespace, name string, annotations ...string) *corev1.Pod {
	pod := &corev1.Pod{
		Namespace: namespace, Name: name,
		Spec: corev1.PodSpec{NodeName: "worker", Containers: []corev1.Container{{
			Name: "app", Image: "app", Command: []string{"sleep"}, Args: []string{"600"},
			SecurityContext: &corev1.SecurityContext{
				RunAsNonRoot: new(true), AllowPrivilegeEscalation: new(false),
				Capabilities:   &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}},
				SeccompProfile: &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault},
			},
		}}},
	}
	for i := 0; i < len(annotations); i += 2 {
		metav1.SetMetaDataAnnotation(&pod.ObjectMeta, "cloudlicenses.com/"+annotations[i], annotations[i+1])
	}
	return pod
}

// workload is an admitted pod of the team's product, and its processes.
type workload struct {
	*team
	sandbox
	injected *corev1.Container
	holder   *process // the sidecar, or the wrapped command
}

// admit creates a pod whose lease lives for a day, unless it says otherwise, so that no expiry passes for a return.
func (w *team) admit(name string, annotations ...string) *workload {
	w.Helper()
	return w.admitPod(newPod(w.name, name, append([]string{"product", w.name, "ttl", "24h"}, annotations...)...))
}

func (w *team) admitPod(pod *corev1.Pod) *workload {
	w.Helper()
	w.create(pod)
	require.Len(w, pod.Spec.InitContainers, 1)
	p := &workload{team: w, pod: pod, dir: w.TempDir(), injected: pod.Spec.InitContainers[0].DeepCopy()}
	w.Cleanup(func() { p.holder.kill() })
	return p
}

// launch starts the injected container and, if that is no sidecar, the pod's own after its end.
func (p *workload) launch() *workload {
	p.Helper()
	var err error
	p.holder, err = p.start(p.injected)
	require.NoError(p, err)
	if p.injected.RestartPolicy != nil {
		p.report(`"initContainerStatuses":[{"name":"cloudlicenses-seat","state":{"running":{}}}]`)
		return p
	}
	require.NoError(p, p.holder.wait())
	p.holder, err = p.start(&p.pod.Spec.Containers[0])
	require.NoError(p, err)
	p.reportRunning()
	return p
}

func (p *workload) report(status string) {
	p.Helper()
	require.NoError(p, kube.Status().Patch(ctx, p.pod, merge(`{"status":{`+status+`}}`)))
}

func (p *workload) reportRunning() {
	p.report(`"phase":"Running","containerStatuses":[{"name":"app","state":{"running":{}}}]`)
}

// seated waits for the sidecar's startup probe, after which a kubelet starts the pod's containers.
func (p *workload) seated() *workload {
	p.Helper()
	require.NoError(p, poll(func() error { return p.probe(p.injected, p.injected.StartupProbe) }), p.holder.output())
	p.reportRunning()
	return p
}

// awaitProbe waits until a probe of the sidecar fails with a text.
func (p *workload) awaitProbe(probe *corev1.Probe, want string) {
	p.Helper()
	await(p.T, want, func() string { return fmt.Sprint(p.probe(p.injected, probe)) })
	require.True(p, p.holder.running())
}

func (p *workload) awaitCondition(want string) {
	p.Helper()
	await(p.T, want, func() string {
		require.NoError(p, kube.Get(ctx, client.ObjectKeyFromObject(p.pod), p.pod))
		for _, c := range p.pod.Status.Conditions {
			if c.Type == v1alpha1.SeatCondition {
				return fmt.Sprintf("%s %s: %s", c.Status, c.Reason, c.Message)
			}
		}
		return ""
	})
}

// remove deletes the pod at once, as its kubelet does at the end, and the garbage collector when its node is gone.
func (p *workload) remove() {
	p.Helper()
	require.NoError(p, kube.Delete(ctx, p.pod, client.GracePeriodSeconds(0)))
}

func (p *workload) user() string { return fmt.Sprintf("%s/%s/%s", p.name, p.pod.Name, p.pod.UID) }

// users returns who holds the product's seats.
func (w *team) users() (users []string) {
	for _, lease := range w.leases() {
		users = append(users, lease.User)
	}
	return users
}
