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
	"slices"
	"strings"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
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
	require.NoError(c, kube.Create(ctx, &corev1.Secret{Namespace: releaseNamespace, Name: name, Data: data}))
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
