package test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/yaml"
	"sigs.k8s.io/controller-runtime/pkg/client"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
	"github.com/cloudlicenses/cloudlicenses/integrations/kubernetes/internal/seat"
)

// apply is `kubectl apply --server-side`. It returns the kinds that it has applied.
func apply(t *testing.T, manifest []byte, options ...client.ApplyOption) (kinds []string) {
	t.Helper()
	decoder := yaml.NewYAMLOrJSONDecoder(bytes.NewReader(manifest), 4096)
	for range 100 {
		var object unstructured.Unstructured
		if err := decoder.Decode(&object.Object); errors.Is(err, io.EOF) {
			break
		} else if require.NoError(t, err); len(object.Object) > 0 {
			require.NoError(t, kube.Apply(ctx, client.ApplyConfigurationFromUnstructured(&object),
				append(options, client.FieldOwner("test"), client.ForceOwnership)...))
			kinds = append(kinds, object.GetKind())
		}
	}
	return kinds
}

func readFile(t *testing.T, path string) []byte {
	t.Helper()
	content, err := os.ReadFile(path)
	require.NoError(t, err)
	return content
}

func TestPlainManifestsAndExamples(t *testing.T) {
	t.Parallel()
	require.NoError(t, kube.Create(ctx, restricted("cloudlicenses")))
	require.Contains(t, apply(t, readFile(t, "../manifests/cluster.yaml")), "StatefulSet")
	// Dry runs: these would add a webhook that nobody serves, and have the operator call a server elsewhere.
	renamed := bytes.ReplaceAll(readFile(t, "../manifests/operator.yaml"), []byte(operatorName), []byte("plain"))
	require.Contains(t, apply(t, renamed, client.DryRunAll), "Deployment")
	require.Equal(t, []string{"Secret", "LicenseAccount"}, apply(t, readFile(t, "../examples/account.yaml"), client.DryRunAll))
	require.Equal(t, []string{"LicenseKey", "Pod"}, apply(t, readFile(t, "../examples/pod.yaml")))
}

func TestChartValues(t *testing.T) {
	t.Parallel()
	const chart = "../charts/cloudlicenses"
	for values, want := range map[string]string{
		"replicas=3": "set domain", "domain=example.com,replica=5": "replica", "domain=example.com,config.raft=x": "config.raft is set by the chart",
		"domain=example.com,region=a,config.region=b":        "region and config.region differ",
		"domain=example.com,backup.claim=a,backup.s3=s3://b": "set either",
		"domain=example.com,maintenance.mode=restore":        "set backup.claim or backup.s3",
	} {
		require.ErrorContains(t, helm("install", "bad", chart, "--dry-run=server", "--set="+values), want)
	}
	// What --reuse-values makes of the values of 0.3.
	require.NoError(t, helm("install", "old", chart, "--dry-run=server",
		"--set=domain=example.com,region=null,nodeIssuer=null,backup=null,maintenance=null,podMonitor=null"))
	require.NoError(t, helm("install", "full", chart, "--namespace=full", "--create-namespace", "--set=domain=example.com,replicas=5,"+
		"tlsSecret=wildcard,extraSecrets={smtp},service.type=LoadBalancer,service.annotations.a=b,storage.className=fast,podAnnotations.a=b,"+
		"config.region=us-west,"+
		"nodeSelector.disk=ssd,tolerations[0].operator=Exists,imagePullSecrets[0].name=pull,config.min_free_disk=1073741824"))
	var set appsv1.StatefulSet
	var config corev1.ConfigMap
	name := client.ObjectKey{Namespace: "full", Name: "full"}
	require.NoError(t, errors.Join(kube.Get(ctx, name, &set), kube.Get(ctx, name, &config)))
	require.Equal(t, map[string]string{"disk": "ssd"}, set.Spec.Template.Spec.NodeSelector)
	require.Len(t, set.Spec.Template.Spec.Volumes, 4)
	alias := set.Spec.Template.Spec.HostAliases[0]
	require.Equal(t, "127.0.0.1", alias.IP)
	require.Contains(t, set.Spec.Template.Spec.Containers[0].Env, corev1.EnvVar{Name: "CLOUDLICENSES_ADMIN_URL", Value: "https://" + alias.Hostnames[0] + ":8081"},
		"operators' commands in a pod need no DNS")
	require.Contains(t, config.Data["server.yaml"], "http_cert: /etc/cloudlicenses/tls/tls.crt")
	require.Contains(t, config.Data["server.yaml"], "min_free_disk: 1073741824")
	require.Contains(t, config.Data["server.yaml"], "region: us-west")
}

// cluster plays the StatefulSet's controller for a release of the chart.
type cluster struct {
	*testing.T
	dir   string
	ca    string   // the folder of the CA that has signed the nodes' certificates
	ports []string // http, admin, raft, gossip
	ips   []string // by ordinal
	boxes [4]*sandbox
	nodes [4]*process
}

const release, releaseNamespace = "lic", "licensing"

// install follows the guide: it applies the keys, and installs or upgrades the chart.
func (c *cluster) install(replicas int) {
	keys := spawn([]string{"CLOUDLICENSES_BIN=" + programs["cloudlicenses"]},
		"../charts/cloudlicenses/make-keys.sh", c.dir+"/ca", releaseNamespace, release, "localhost", fmt.Sprint(replicas))
	require.NoError(c, keys.wait())
	apply(c.T, []byte(keys.output()))
	c.ca = c.dir + "/ca"
	require.NoError(c, c.upgrade(fmt.Sprint("replicas=", replicas)))
}

// upgrade is `helm upgrade --values FILE --set VALUES`.
func (c *cluster) upgrade(values string) error {
	return helm("upgrade", "--install", release, "../charts/cloudlicenses", "--namespace="+releaseNamespace,
		"--set=domain=localhost,region=us-east,config.election_timeout=2s,podMonitor.enabled=true",
		fmt.Sprintf("--set=ports.http=%[1]s,service.port=%[1]s,ports.admin=%s,ports.raft=%s,ports.gossip=%s", c.ports[0], c.ports[1], c.ports[2], c.ports[3]),
		"--set="+values)
}

func (c *cluster) get(name string, object client.Object) {
	c.Helper()
	require.NoError(c, kube.Get(ctx, client.ObjectKey{Namespace: releaseNamespace, Name: name}, object))
}

// start makes a pod of the StatefulSet and runs it at its address, with the data of the pod before.
func (c *cluster) start(ordinal int) {
	var set appsv1.StatefulSet
	c.get(release, &set)
	require.Less(c, ordinal, int(*set.Spec.Replicas))
	pod := &corev1.Pod{Namespace: releaseNamespace, Name: fmt.Sprintf("%s-%d", release, ordinal), Spec: set.Spec.Template.Spec}
	pod.Spec.Volumes = append(pod.Spec.Volumes, corev1.Volume{Name: set.Spec.VolumeClaimTemplates[0].Name,
		PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: "data-" + pod.Name}})
	require.NoError(c, kube.Create(ctx, pod, client.DryRunAll))
	box := &sandbox{pod: pod, dir: filepath.Join(c.dir, pod.Name), ip: c.ips[ordinal]}
	require.NoError(c, os.RemoveAll(box.dir))
	// Every address of a pod is its one address.
	box.network = []string{"http: :", "http: " + box.ip + ":", "admin: :", "admin: " + box.ip + ":"}
	for i, ip := range c.ips {
		name := fmt.Sprintf("%s-%d.%s.%s.svc", release, i, set.Spec.ServiceName, releaseNamespace)
		box.network = append(box.network, name+".cluster.local", ip, name, ip)
	}
	node, err := box.start(&pod.Spec.Containers[0])
	require.NoError(c, err)
	c.boxes[ordinal], c.nodes[ordinal] = box, node
}

func (c *cluster) awaitReady(ordinals ...int) {
	c.Helper()
	for _, i := range ordinals {
		server := &c.boxes[i].pod.Spec.Containers[0]
		require.NoError(c, poll(func() error {
			require.True(c, c.nodes[i].running(), "node %d has ended", i)
			return c.boxes[i].probe(server, server.ReadinessProbe)
		}))
	}
}

// restart kills the first three nodes and starts them together.
func (c *cluster) restart() {
	for i := range 3 {
		c.nodes[i].kill()
	}
	for i := range 3 {
		c.start(i)
	}
	c.awaitReady(0, 1, 2)
}

// operate is `kubectl exec lic-0 -- cloudlicenses …`. Pod 0 is at 127.0.0.1 whenever it is called, since the
// certificates have no addresses, and localhost is the only one of their names that resolves here.
func (c *cluster) operate(args ...string) string {
	box := c.boxes[0]
	p, err := box.exec(&box.pod.Spec.Containers[0], append(append([]string{"/usr/bin/cloudlicenses"}, args...), "--admin=https://localhost:"+c.ports[1],
		"--ca-file=/etc/cloudlicenses/keys/ca.crt", "--admin-token-file=/var/lib/cloudlicenses/data/admin.token")...)
	require.NoError(c, err)
	return fmt.Sprint(p.wait(), p.output())
}

// through returns a client that reaches one node, as a Service would make it.
func (c *cluster) through(ordinal int, apiKey string) *licenseclient.Client {
	httpClient, err := seat.HTTPClient(readFile(c.T, c.ca+"/ca.crt"))
	require.NoError(c, err)
	httpClient.Transport.(*http.Transport).DialContext = func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, c.ips[ordinal]+":"+c.ports[0])
	}
	server, err := licenseclient.New(licenseclient.Options{
		ServerURL: "https://acme.localhost:" + c.ports[0], APIKey: apiKey, HTTPClient: httpClient, Timeout: patience, LeaseDir: os.DevNull,
	})
	require.NoError(c, err)
	return server
}

// TestClusterWithAnIssuer runs what the emulated machine of test/vm lacks: cert-manager's Secrets, a PodMonitor, and a fourth node.
func TestClusterWithAnIssuer(t *testing.T) {
	t.Parallel()
	subnet := fmt.Sprintf("127.%d.%d.", 1+rand.N(250), rand.N(250))
	c := &cluster{T: t, dir: t.TempDir(), ports: freePorts(4), ips: []string{"127.0.0.1", subnet + "2", subnet + "3", subnet + "4"}}
	t.Cleanup(func() {
		for i, node := range c.nodes {
			if node.kill(); t.Failed() {
				t.Logf("node %d:\n%s", i, node.output())
			}
		}
	})
	require.NoError(t, kube.Create(ctx, restricted(releaseNamespace)))
	c.defineForeignKinds()
	c.install(3)
	c.restart()
	created := c.operate("tenant", "create", "--id=acme", "--region=us-east", "--license=cad", "--commit=1")
	apiKey := regexp.MustCompile(`clsk_\w+`).FindString(created)
	require.NotEmpty(t, apiKey, created)
	request := licenseclient.CheckoutRequest{ProductID: "cad", User: "ann", TTL: time.Hour}
	lease, err := c.through(1, apiKey).Checkout(ctx, request)
	require.NoError(t, err)
	stillHeld := func(ordinals ...int) {
		for _, i := range ordinals {
			_, err := c.through(i, apiKey).Heartbeat(ctx, lease.ID, false)
			require.NoError(t, err)
			_, err = c.through(i, apiKey).Checkout(ctx, request)
			require.ErrorIs(t, err, licenseclient.ErrLicenseUnavailable)
		}
	}
	c.scrape()
	c.operate("cluster", "upgrade", "--hold")

	t.Log("an upgrade adds a node")
	c.install(4)
	c.start(3)
	c.awaitReady(3)
	stillHeld(3)
	await(t, "lic-3", func() string { return c.operate("cluster", "status") })

	t.Log("all nodes stop, and start with an issuer's certificates")
	c.nodes[3].kill()
	require.NoError(c, c.upgrade("nodeIssuer.name=company"))
	c.issue()
	c.restart()
	stillHeld(0, 1, 2)
	c.scrape()
	require.Regexp(t, `(?m)^lic-0 .* yes$`, c.operate("cluster", "upgrade"), "the hold outlasts its pod")
}
