package test

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

var (
	podMonitorKind  = schema.GroupVersionKind{Group: "monitoring.coreos.com", Version: "v1", Kind: "PodMonitor"}
	certificateKind = schema.GroupVersionKind{Group: "cert-manager.io", Version: "v1", Kind: "Certificate"}
)

// defineForeignKinds has the API server store the kinds of other operators, without their schemas.
func (c *cluster) defineForeignKinds() {
	for _, kind := range []schema.GroupVersionKind{podMonitorKind, certificateKind} {
		apply(c.T, fmt.Appendf(nil, `{"apiVersion":"apiextensions.k8s.io/v1","kind":"CustomResourceDefinition","metadata":{"name":"%[1]s.%[2]s"},
			"spec":{"group":%[2]q,"scope":"Namespaced","names":{"plural":%[1]q,"kind":%[3]q},"versions":[{"name":"v1","served":true,"storage":true,
			"schema":{"openAPIV3Schema":{"type":"object","x-kubernetes-preserve-unknown-fields":true}}}]}}`,
			strings.ToLower(kind.Kind)+"s", kind.Group, kind.Kind))
		var list unstructured.UnstructuredList
		list.SetGroupVersionKind(kind)
		require.NoError(c, poll(func() error { return kube.List(ctx, &list) }))
	}
}

func (c *cluster) getSpec(kind schema.GroupVersionKind, name string, spec any) {
	var object unstructured.Unstructured
	object.SetGroupVersionKind(kind)
	c.get(name, &object)
	data, err := json.Marshal(object.Object["spec"])
	require.NoError(c, errors.Join(err, json.Unmarshal(data, spec)))
}

func (c *cluster) createSecret(name string, data map[string][]byte) {
	require.NoError(c, kube.Create(ctx, &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: releaseNamespace, Name: name}, Data: data}))
}

// scrape reads a node's metrics as the PodMonitor says.
func (c *cluster) scrape() {
	var monitor struct {
		Selector            metav1.LabelSelector
		PodMetricsEndpoints []struct {
			Port, Path, Scheme string
			TLSConfig          struct {
				ServerName string
				CA         struct{ Secret corev1.SecretKeySelector }
			}
		}
	}
	var set appsv1.StatefulSet
	var ca corev1.Secret
	c.getSpec(podMonitorKind, release, &monitor)
	endpoint := monitor.PodMetricsEndpoints[0]
	c.get(release, &set)
	c.get(endpoint.TLSConfig.CA.Secret.Name, &ca)
	require.Equal(c, *set.Spec.Selector, monitor.Selector)

	trust := &tls.Config{ServerName: endpoint.TLSConfig.ServerName, RootCAs: x509.NewCertPool()}
	require.True(c, trust.RootCAs.AppendCertsFromPEM(ca.Data[endpoint.TLSConfig.CA.Secret.Key]))
	scraper := &http.Client{Timeout: patience, Transport: &http.Transport{TLSClientConfig: trust, DisableKeepAlives: true}}
	ports := set.Spec.Template.Spec.Containers[0].Ports
	port := ports[slices.IndexFunc(ports, func(p corev1.ContainerPort) bool { return p.Name == endpoint.Port })]
	res, err := scraper.Get(fmt.Sprintf("%s://%s:%d%s", endpoint.Scheme, c.ips[1], port.ContainerPort, endpoint.Path))
	require.NoError(c, err)
	defer res.Body.Close()
	metrics, err := io.ReadAll(res.Body)
	require.NoError(c, err)
	require.Contains(c, string(metrics), "cloudlicenses_leads")
}

// issue plays cert-manager for three nodes, with a CA that the Secret of the keys doesn't know.
func (c *cluster) issue() {
	c.ca = c.dir + "/issuer"
	require.NoError(c, run(programs["cloudlicenses"], "cert", "create-ca", "--cert-dir="+c.ca))
	for _, box := range c.boxes[:3] {
		var spec struct {
			SecretName, CommonName string
			DNSNames, Usages       []string
		}
		c.getSpec(certificateKind, box.pod.Name, &spec)
		require.Subset(c, spec.Usages, []string{"server auth", "client auth"})
		require.Subset(c, spec.DNSNames, []string{"node.cluster.cloudlicenses.internal", box.pod.Name + ".lic-peers.licensing.svc", "*.localhost"})
		require.NoError(c, run(programs["cloudlicenses"], "cert", "create-node", "--cert-dir="+c.ca, "--node-id="+spec.CommonName))
		read := func(name string) []byte { return readFile(c.T, filepath.Join(c.ca, spec.CommonName, name)) }
		c.createSecret(spec.SecretName, map[string][]byte{"ca.crt": read("ca.crt"), "tls.crt": read("node.crt"), "tls.key": read("node.key")})
	}
}

// runJob runs a job's pod to its end, and returns its log. Pod 0 is at localhost, as for operate.
func (c *cluster) runJob(name string, job *batchv1.JobSpec) string {
	var service corev1.Service
	c.get(release, &service)
	require.NotSubset(c, job.Template.Labels, service.Spec.Selector, "a job's pod must not count as a node")
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: releaseNamespace, Name: name}, Spec: job.Template.Spec}
	require.NoError(c, kube.Create(ctx, pod, client.DryRunAll))
	box := &sandbox{pod: pod, dir: filepath.Join(c.dir, name), network: []string{"lic-0.lic-peers.licensing.svc", "localhost"}}
	p, err := box.start(&pod.Spec.Containers[0])
	require.NoError(c, err)
	require.NoError(c, p.wait())
	return p.output()
}

// find returns what the pattern's group matches.
func (c *cluster) find(pattern, text string) string {
	c.Helper()
	require.Regexp(c, pattern, text)
	return regexp.MustCompile(pattern).FindStringSubmatch(text)[1]
}

// backUp runs both CronJobs, and returns the backup's name.
func (c *cluster) backUp() string {
	token := c.find(`"token": "(.+?)"`, c.operate("cluster", "token", "create", "nightly", "--scope=backup", "--output=json"))
	c.createSecret("lic-backup", map[string][]byte{"token": []byte(token + "\n")})
	var backup, verify batchv1.CronJob
	c.get("lic-backup", &backup)
	c.get("lic-verify", &verify)
	require.False(c, *backup.Spec.Suspend)
	for _, job := range []*batchv1.CronJob{&backup, &verify} {
		require.Equal(c, new(int64(6*60*60)), job.Spec.JobTemplate.Spec.ActiveDeadlineSeconds)
		require.Equal(c, batchv1.AllowConcurrent, job.Spec.ConcurrencyPolicy, "a job that hangs must not block the next")
	}
	name := c.find(`(\d{8}T\S+)`, c.runJob(backup.Name, &backup.Spec.JobTemplate.Spec))
	require.Contains(c, c.runJob(verify.Name, &verify.Spec.JobTemplate.Spec), name)
	return name
}

// maintain upgrades to a mode that has a Job, and returns the Job's log.
func (c *cluster) maintain(values string) string {
	require.NoError(c, c.upgrade(values))
	var set appsv1.StatefulSet
	var backup batchv1.CronJob
	var jobs batchv1.JobList
	c.get(release, &set)
	c.get("lic-backup", &backup)
	require.Zero(c, *set.Spec.Replicas)
	require.True(c, *backup.Spec.Suspend)
	require.NoError(c, kube.List(ctx, &jobs, client.InNamespace(releaseNamespace)))
	require.Len(c, jobs.Items, 1)
	return c.runJob(jobs.Items[0].Name, &jobs.Items[0].Spec)
}

func (c *cluster) restore(backup string) {
	c.loseVolumes(0, 1, 2, 3)
	var set appsv1.StatefulSet
	c.get(release, &set)
	old := &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: releaseNamespace, Name: "data-lic-2"}, Spec: set.Spec.VolumeClaimTemplates[0].Spec}
	require.NoError(c, kube.Create(ctx, old))
	require.ErrorContains(c, c.upgrade("maintenance.mode=restore"), "data-lic-2 still exists")
	// No controller is there to release the claim.
	require.NoError(c, kube.Patch(ctx, old, client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"finalizers":null}}`))))
	require.NoError(c, kube.Delete(ctx, old))

	require.Contains(c, c.maintain("maintenance.mode=restore,maintenance.backup="+backup), backup)
	require.NoError(c, c.upgrade("replicas=3"))
	var restored corev1.PersistentVolumeClaim
	c.get("data-lic-0", &restored)
	require.Nil(c, restored.DeletionTimestamp, "Helm must leave the restored volume")
	c.restart()
	await(c.T, "All is well", func() string { return c.operate("cluster", "status") })
}

func (c *cluster) recoverFromSecond() {
	c.loseVolumes(0, 2)
	c.nodes[1].kill()
	const values = "maintenance.mode=recover,maintenance.node=1"
	id := c.find(`--confirm (\S+)`, c.maintain(values))
	c.maintain(values + ",maintenance.confirm=" + id)
	require.NoError(c, c.upgrade("nodeIssuer.name=company"))
	c.issue()
	c.restart()
}
