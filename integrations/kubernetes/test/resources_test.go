package test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/yaml"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// The API server judges. Each pod is admitted without a seat as well.
func TestAddedContainerPassesLimitRanges(t *testing.T) {
	t.Parallel()
	const (
		burst  = "{requests: {cpu: 200m, memory: 256Mi}, limits: {cpu: 250m, memory: 256Mi}}"
		pinned = "{limits: {cpu: 1, memory: 1Gi}}"
		little = "{requests: {cpu: 200m, memory: 256Mi}}"
		least  = "min: {cpu: 50m, memory: 64Mi}"
	)
	for i, c := range []struct {
		limits, app, pod string
		annotations      []string
		want             string // request and limit of processor and memory
	}{
		{app: burst, want: "10m 500m 32Mi 128Mi"},
		{app: pinned, want: "100m 100m 128Mi 128Mi"},
		{limits: least, app: burst, want: "50m 500m 64Mi 128Mi"},
		{limits: "min: {cpu: 200m, memory: 256Mi}", app: pinned, want: "200m 200m 256Mi 256Mi"},
		{limits: "maxLimitRequestRatio: {cpu: 10, memory: 2}", app: burst, want: "50m 500m 64Mi 128Mi"},
		{limits: "max: {cpu: 250m}, maxLimitRequestRatio: {cpu: 3}", app: burst, want: "84m 250m 32Mi 128Mi"},
		{app: little, pod: pinned, want: "0 0 0 0"},
		{limits: least, app: little, pod: pinned, want: "50m 500m 64Mi 128Mi"},
		{limits: "default: {cpu: 1}", app: little, pod: pinned, want: "10m 500m 0 0"},
		{app: little, pod: pinned, annotations: []string{"memory-request", "200Mi"}, want: "0 0 200Mi 200Mi"},
		{limits: least, app: burst, annotations: []string{"cpu-request", "70m", "cpu-limit", "1", "memory-limit", "96Mi"}, want: "70m 1 64Mi 96Mi"},
		{app: pinned, annotations: []string{"cpu-limit", "1"}, want: "1 1 128Mi 128Mi"},
	} {
		namespace := fmt.Sprintf("limits-%d", i)
		require.NoError(t, kube.Create(ctx, restricted(namespace)))
		if c.limits != "" {
			limits := &corev1.LimitRange{Namespace: namespace, Name: "limits"}
			require.NoError(t, yaml.Unmarshal([]byte("limits: [{type: Container, "+c.limits+"}]"), &limits.Spec))
			require.NoError(t, kube.Create(ctx, limits))
		}
		for _, annotations := range [][]string{nil, append([]string{"product", "p"}, c.annotations...), append([]string{"product", "p", "run", "app"}, c.annotations...)} {
			pod := newPod(namespace, "app", annotations...)
			require.NoError(t, yaml.Unmarshal([]byte(c.app), &pod.Spec.Containers[0].Resources))
			require.NoError(t, yaml.Unmarshal([]byte(c.pod), &pod.Spec.Resources))
			require.NoError(t, kube.Create(ctx, pod, client.DryRunAll), "%+v %v", c, annotations)
			if annotations != nil {
				r := pod.Spec.InitContainers[0].Resources
				require.Equal(t, c.want, fmt.Sprint(r.Requests.Cpu(), r.Limits.Cpu(), r.Requests.Memory(), r.Limits.Memory()), "%+v", c)
			}
		}
	}
	require.ErrorContains(t, kube.Create(ctx, newPod("limits-2", "app", "product", "p", "cpu-request", "1m"), client.DryRunAll),
		"minimum cpu usage per Container is 50m", "an annotation is not fitted")
}
