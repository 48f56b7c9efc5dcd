package inject

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/cloudlicenses/cloudlicenses/integrations/kubernetes/api/v1alpha1"
	"github.com/cloudlicenses/cloudlicenses/integrations/kubernetes/internal/seat"
)

// Container is the name of the injected container.
const Container = "cloudlicenses-seat"

const (
	seatProgram = "/usr/bin/cloudlicenses-seat"
	keyVolume   = "cloudlicenses-key"
	keyDir      = "/var/run/cloudlicenses/key"
	seatVolume  = "cloudlicenses-seat"
	seatDir     = "/var/run/cloudlicenses/seat"
	runProgram  = seatDir + "/cloudlicenses"
	podNameEnv  = "LICENSE_POD_NAME"
	podUIDEnv   = "LICENSE_POD_UID"
	// forever is a year: how long a pod may wait is up to its activeDeadlineSeconds.
	forever = "8760h"
	// listTimeout is well below the ten seconds that the API server gives a webhook.
	listTimeout = 5 * time.Second
)

// Injector is the webhook. It reads nothing but the pod and its namespace's LimitRanges, and refers to the Secret
// by name alone, which the kubelet looks up in the pod's namespace and nowhere else.
type Injector struct {
	Client    client.Reader
	Image     string                      // the operator's
	UserFrom  string                      // FromPod or FromWorkload
	Resources corev1.ResourceRequirements // of the added container
}

// Handle implements admission.Handler.
func (in Injector) Handle(ctx context.Context, req admission.Request) admission.Response {
	var pod corev1.Pod
	if err := json.Unmarshal(req.Object.Raw, &pod); err != nil {
		return admission.Errored(http.StatusBadRequest, err)
	}
	// The patch is against the pod as this program understands it, so that fields of a later Kubernetes stay.
	before, err := json.Marshal(&pod)
	if err != nil {
		return admission.Errored(http.StatusInternalServerError, err)
	}
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	var ranges corev1.LimitRangeList
	unread := in.Client.List(ctx, &ranges, client.InNamespace(req.Namespace))
	warnings, err := in.inject(&pod, req.Namespace, ranges.Items)
	if err != nil {
		return admission.Denied(err.Error())
	}
	if unread != nil { // most pods pass anyway
		warnings = append(warnings, fmt.Sprintf("container %s is not fitted to LimitRanges: %v", Container, unread))
	}
	after, err := json.Marshal(&pod)
	if err != nil {
		return admission.Errored(http.StatusInternalServerError, err)
	}
	return admission.PatchResponseFromRaw(before, after).WithWarnings(warnings...)
}

func (in Injector) inject(pod *corev1.Pod, namespace string, ranges []corev1.LimitRange) (warnings []string, err error) {
	r, err := RequestOf(pod)
	if err != nil {
		return nil, err
	}
	if r.User == "" && cmp.Or(r.UserFrom, in.UserFrom) == FromWorkload {
		if r.User = namespace + "/" + workloadOf(pod); !textPattern.MatchString(r.User) {
			return nil, fmt.Errorf("the name of the pod's workload can't be a user: set the annotation %suser", prefix)
		}
	}
	strip(&pod.Spec)
	added := in.container(&pod.Spec)
	added.Resources = in.resources(&pod.Spec, r.Resources, ranges)
	if r.Run == "" {
		makeSidecar(&added, r.flags(namespace))
	} else {
		added.Command = []string{seatProgram, "install", "--program=/usr/bin/cloudlicenses", "--key-dir=" + keyDir, "--dir=" + seatDir}
		if warnings, err = wrap(&pod.Spec, &r, namespace); err != nil {
			return nil, err
		}
	}
	makeRoom(&pod.Spec, &added)
	// It comes last, so that no seat is held while other init containers prepare the pod.
	pod.Spec.InitContainers = append(pod.Spec.InitContainers, added)
	pod.Spec.Volumes = append(pod.Spec.Volumes,
		corev1.Volume{Name: keyVolume, Secret: &corev1.SecretVolumeSource{SecretName: r.Key}},
		corev1.Volume{Name: seatVolume, EmptyDir: &corev1.EmptyDirVolumeSource{}})
	metav1.SetMetaDataLabel(&pod.ObjectMeta, v1alpha1.KeyLabel, r.Key)
	// The volume is no reason for the cluster autoscaler to keep a node.
	const disposable = "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes"
	if _, set := pod.Annotations[disposable]; !set {
		pod.Annotations[disposable] = seatVolume
	}
	return warnings, nil
}

// strip takes an earlier injection out of a pod that is the copy of another.
func strip(spec *corev1.PodSpec) {
	spec.InitContainers = slices.DeleteFunc(spec.InitContainers, func(c corev1.Container) bool { return c.Name == Container })
	spec.Volumes = slices.DeleteFunc(spec.Volumes, func(v corev1.Volume) bool { return v.Name == keyVolume || v.Name == seatVolume })
	for i := range spec.Containers {
		c := &spec.Containers[i]
		if len(c.Command) > 0 && c.Command[0] == runProgram {
			c.Command = c.Command[slices.Index(c.Command, "--")+1:]
			c.VolumeMounts = slices.DeleteFunc(c.VolumeMounts, func(m corev1.VolumeMount) bool { return m.Name == seatVolume })
		}
	}
}

// container meets the restricted Pod Security Standard.
func (in Injector) container(spec *corev1.PodSpec) corev1.Container {
	c := corev1.Container{
		Name: Container, Image: in.Image,
		VolumeMounts: []corev1.VolumeMount{{Name: keyVolume, MountPath: keyDir, ReadOnly: true}, {Name: seatVolume, MountPath: seatDir}},
		SecurityContext: &corev1.SecurityContext{
			RunAsNonRoot: new(true), AllowPrivilegeEscalation: new(false), ReadOnlyRootFilesystem: new(true),
			Capabilities:   &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}},
			SeccompProfile: &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault},
		},
		TerminationMessagePolicy: corev1.TerminationMessageFallbackToLogsOnError,
	}
	// Any other user of the pod will do, and OpenShift insists on its own.
	if s := spec.SecurityContext; s != nil && s.RunAsUser != nil && *s.RunAsUser == 0 {
		c.SecurityContext.RunAsUser = new(int64(65532))
	}
	return c
}

// makeSidecar has the kubelet start the pod's containers only once c has a seat, and stop c after them.
func makeSidecar(c *corev1.Container, flags []string) {
	c.Command = append([]string{seatProgram, "hold", "--key-dir=" + keyDir, "--dir=" + seatDir}, flags...)
	c.Env = podEnv()
	c.RestartPolicy = new(corev1.ContainerRestartPolicyAlways)
	check := corev1.ProbeHandler{Exec: &corev1.ExecAction{Command: []string{seatProgram, "check", "--dir=" + seatDir}}}
	c.StartupProbe = &corev1.Probe{ProbeHandler: check, PeriodSeconds: 2, TimeoutSeconds: 5, FailureThreshold: math.MaxInt32}
	c.ReadinessProbe = &corev1.Probe{ProbeHandler: check, PeriodSeconds: 10, TimeoutSeconds: 5, FailureThreshold: 2}
}

// wrap puts `cloudlicenses run` before a container's command.
func wrap(spec *corev1.PodSpec, r *Request, namespace string) (warnings []string, err error) {
	i := slices.IndexFunc(spec.Containers, func(c corev1.Container) bool { return c.Name == r.Run })
	if i < 0 {
		return nil, fmt.Errorf("annotation %srun is %q, but the pod has no such container", prefix, r.Run)
	}
	c := &spec.Containers[i]
	if len(c.Command) == 0 {
		return nil, fmt.Errorf("container %s has no command to wrap: set it to the image's entrypoint, or remove the annotation %srun to get a sidecar", c.Name, prefix)
	}
	if c.LivenessProbe != nil || c.StartupProbe != nil {
		warnings = append(warnings, fmt.Sprintf("the probes of container %s can restart it while it waits for a seat", c.Name))
	}
	// --timeout makes it wait for a server that is away, as --wait does for a seat.
	run := []string{runProgram, "run", "--wait=" + forever, "--timeout=" + forever, "--on-lost=stop", "--return-at-exit", "--ca-file=" + seatDir + "/" + seat.CAEntry}
	c.Command = slices.Concat(run, r.flags(namespace), []string{"--"}, c.Command)
	c.VolumeMounts = append(c.VolumeMounts, corev1.VolumeMount{Name: seatVolume, MountPath: seatDir, ReadOnly: true})
	env := append(podEnv(), secretEnv(r.Key, seat.URLEntry), secretEnv(r.Key, seat.KeyEntry))
	c.Env = append(env, slices.DeleteFunc(c.Env, func(own corev1.EnvVar) bool {
		return slices.ContainsFunc(env, func(e corev1.EnvVar) bool { return e.Name == own.Name })
	})...)
	return warnings, nil
}

// podEnv leaves name and UID to the kubelet: a pod has neither yet when it is admitted.
func podEnv() []corev1.EnvVar {
	field := func(name, path string) corev1.EnvVar {
		return corev1.EnvVar{Name: name, ValueFrom: &corev1.EnvVarSource{FieldRef: &corev1.ObjectFieldSelector{FieldPath: path}}}
	}
	return []corev1.EnvVar{field(podNameEnv, "metadata.name"), field(podUIDEnv, "metadata.uid")}
}

func secretEnv(secret, entry string) corev1.EnvVar {
	return corev1.EnvVar{Name: entry, ValueFrom: &corev1.EnvVarSource{
		SecretKeyRef: &corev1.SecretKeySelector{Name: secret, Key: entry},
	}}
}
