// These tests run the operator's program, with the rights that its chart gives it, against a real
// kube-apiserver and a real license server. They play the kubelet themselves.
package test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-logr/logr"
	appsv1 "k8s.io/api/apps/v1"
	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/envtest"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/cloudlicenses/cloudlicenses/integrations/kubernetes/api/v1alpha1"
)

const (
	system       = "cloudlicenses-system"
	operatorName = "cloudlicenses-operator"
	// patience allows for a busy machine.
	patience = 3 * time.Minute
)

// What all tests share.
var (
	ctx      = context.Background()
	scratch  string
	programs = map[string]string{}
	kube     client.Client
	kubeRest *rest.Config
	operator *process
	demo     struct {
		VendorID  string `json:"vendor_id"`
		VendorKey string `json:"vendor_api_key"`
		Email     string `json:"admin_email"`
		Password  string `json:"admin_password"`
	}
	devAddress string
)

func TestMain(m *testing.M) {
	if err := runTests(m); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func runTests(m *testing.M) (err error) {
	log.SetLogger(logr.Discard())
	if scratch, err = os.MkdirTemp("", "cloudlicenses-kubernetes"); err != nil {
		return err
	}
	defer os.RemoveAll(scratch)
	if err := findPrograms(); err != nil {
		return err
	}
	plane := &envtest.Environment{UseExistingCluster: new(false), ControlPlaneStartTimeout: patience, ControlPlaneStopTimeout: patience}
	plane.ControlPlane.Etcd = &envtest.Etcd{Path: programs["etcd"]}
	plane.ControlPlane.GetAPIServer().Path = programs["kube-apiserver"]
	if kubeRest, err = plane.Start(); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, plane.Stop()) }()
	v1alpha1.AddToScheme(scheme.Scheme)
	if kube, err = client.New(kubeRest, client.Options{FieldValidation: metav1.FieldValidationStrict}); err != nil {
		return err
	}
	dev, err := startDev()
	defer dev.stop()
	if err != nil {
		return fmt.Errorf("%w\n%s", err, dev.output())
	}
	if err := errors.Join(os.WriteFile(filepath.Join(scratch, "admin.kubeconfig"), plane.KubeConfig, 0o600), installOperator()); err != nil {
		return err
	}
	defer func() { operator.stop() }()
	if err := startOperator(); err != nil {
		return fmt.Errorf("%w\n%s", err, operator.output())
	}
	code, logged := m.Run(), operator.output()
	if strings.Contains(logged, "clsk_") || strings.Contains(logged, "clsa_") || strings.Contains(logged, demo.Password) || strings.Contains(logged, "is forbidden") {
		return fmt.Errorf("the operator has logged a secret, or lacks a right:\n%s", logged)
	} else if code != 0 {
		return fmt.Errorf("the operator's log:\n%s", logged)
	}
	return nil
}

func findPrograms() error {
	for _, name := range []string{"etcd", "kube-apiserver", "helm"} {
		tool := exec.Command("../../../.ci/tool", name)
		tool.Stderr = os.Stderr
		path, err := tool.Output()
		if err != nil {
			return fmt.Errorf(".ci/tool %s: %w", name, err)
		}
		programs[name] = strings.TrimSpace(string(path))
	}
	for name, path := range map[string]string{
		"cloudlicenses": os.Getenv("CLOUDLICENSES_BIN"), operatorName: "../build/" + operatorName, "cloudlicenses-seat": "../build/cloudlicenses-seat",
	} {
		if _, err := os.Stat(path); err != nil {
			return fmt.Errorf("%s is missing; run 'make' in the repository's root, and 'make test' here: %w", name, err)
		}
		programs[name], _ = filepath.Abs(path)
	}
	return nil
}

func startDev() (*process, error) {
	devAddress = "127.0.0.1:" + freePorts(1)[0]
	ready := filepath.Join(scratch, "ready.json")
	dev := spawn(nil, programs["cloudlicenses"], "dev", "--nodes=1", "--http="+devAddress, "--data-dir="+scratch+"/dev", "--ready-file="+ready)
	return dev, errors.Join(
		poll(func() error {
			data, err := os.ReadFile(ready)
			return errors.Join(err, json.Unmarshal(data, &struct{ Demo any }{&demo}))
		}),
		// For the proxies, by which tests reach dev over TLS.
		run(programs["cloudlicenses"], "cert", "create-ca", "--cert-dir="+scratch+"/certs"),
		run(programs["cloudlicenses"], "cert", "create-node", "--cert-dir="+scratch+"/certs", "--node-id=proxy"))
}

func helm(args ...string) error {
	return run(append([]string{programs["helm"], "--kubeconfig=" + filepath.Join(scratch, "admin.kubeconfig")}, args...)...)
}

// installOperator installs the chart, and leads its Service to loopback, since there is no kube-proxy.
func installOperator() error {
	ports := freePorts(3)
	if err := errors.Join(kube.Create(ctx, restricted(system)), helm("install", operatorName, "../charts/"+operatorName, "--namespace="+system,
		fmt.Sprintf("--set=ports.webhook=%s,ports.health=%s,ports.metrics=%s", ports[0], ports[1], ports[2]))); err != nil {
		return err
	}
	own := metav1.ObjectMeta{Namespace: system, Name: operatorName}
	loopback := `{"spec":{"type":"ExternalName","externalName":"localhost","clusterIP":null,"clusterIPs":null,"ipFamilies":null,"ipFamilyPolicy":null}}`
	var token authenticationv1.TokenRequest
	if err := errors.Join(
		kube.Patch(ctx, &corev1.Service{ObjectMeta: own}, client.RawPatch(types.MergePatchType, []byte(loopback))),
		kube.SubResource("token").Create(ctx, &corev1.ServiceAccount{ObjectMeta: own}, &token),
		poll(func() error {
			return errors.Join(kube.List(ctx, &v1alpha1.LicenseKeyList{}), kube.List(ctx, &v1alpha1.LicenseAccountList{}))
		})); err != nil {
		return err
	}
	ca, _ := json.Marshal(kubeRest.CAData)
	return os.WriteFile(filepath.Join(scratch, "operator.kubeconfig"), fmt.Appendf(nil, `{"apiVersion":"v1","kind":"Config","current-context":"c",
		"clusters":[{"name":"c","cluster":{"server":%q,"certificate-authority-data":%s}}],
		"users":[{"name":"u","user":{"token":%q}}],"contexts":[{"name":"c","context":{"cluster":"c","user":"u"}}]}`,
		kubeRest.Host, ca, token.Status.Token), 0o600)
}

// startOperator runs a pod of the Deployment, and waits until the API server reaches its webhook.
func startOperator() error {
	var deployment appsv1.Deployment
	if err := kube.Get(ctx, client.ObjectKey{Namespace: system, Name: operatorName}, &deployment); err != nil {
		return err
	}
	pod := &corev1.Pod{Namespace: system, GenerateName: "operator-", Spec: deployment.Spec.Template.Spec}
	if err := kube.Create(ctx, pod); err != nil {
		return err
	}
	box, container := &sandbox{pod: pod, dir: scratch, ip: "127.0.0.1"}, &pod.Spec.Containers[0]
	container.Args = append(container.Args, "--kubeconfig="+filepath.Join(scratch, "operator.kubeconfig"))
	var err error
	if operator, err = box.start(container); err != nil {
		return err
	}
	return poll(func() error {
		return errors.Join(box.probe(container, container.ReadinessProbe), box.probe(container, container.LivenessProbe),
			kube.Create(ctx, newPod(system, "trial", "product", "p"), client.DryRunAll))
	})
}

// restricted returns a namespace that admits only pods of the strictest Pod Security Standard.
func restricted(name string) *corev1.Namespace {
	return &corev1.Namespace{Name: name, Labels: map[string]string{"pod-security.kubernetes.io/enforce": "restricted"}}
}

var portsTried atomic.Int32

// freePorts are below those that the system hands out, which another program could get before they are
// used, or while a node is down. They are also below those of the server's tests (internal/testing/freeport).
func freePorts(n int) (ports []string) {
	for range 1000 {
		port := strconv.Itoa(11000 + os.Getpid()%16*50 + int(portsTried.Add(1)))
		if listener, err := net.Listen("tcp", "127.0.0.1:"+port); err == nil {
			listener.Close()
			if ports = append(ports, port); len(ports) == n {
				return ports
			}
		}
	}
	panic("no port is free")
}

// poll returns nil once try does, or try's last error when patience ends.
func poll(try func() error) (last error) {
	_ = wait.PollUntilContextTimeout(ctx, 500*time.Millisecond, patience, true, func(context.Context) (bool, error) {
		last = try()
		return last == nil, nil
	})
	return last
}
