package test

import (
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
	"github.com/cloudlicenses/cloudlicenses/integrations/kubernetes/api/v1alpha1"
	"github.com/cloudlicenses/cloudlicenses/integrations/kubernetes/internal/seat"
)

// team is one test's namespace, with an account and a product of the same name. The account reaches dev
// through a proxy that adds TLS and faults.
type team struct {
	*testing.T
	name, url string
	ca        []byte
	down      atomic.Bool
	loseReply atomic.Value // the end of a path whose next reply is lost
	badLogins atomic.Int32
	listings  atomic.Int32 // of leases
}

var teams atomic.Int32

func newTeam(t *testing.T) *team {
	w := &team{T: t, name: fmt.Sprintf("team-%d", teams.Add(1))}
	w.startProxy()
	w.create(restricted(w.name))
	w.create(&corev1.Secret{
		Namespace: system, Name: w.name,
		StringData: map[string]string{"email": demo.Email, "password": demo.Password + "\n", "ca.crt": string(w.ca)},
	})
	w.create(&v1alpha1.LicenseAccount{Name: w.name, Spec: v1alpha1.LicenseAccountSpec{
		URL: w.url, SecretName: w.name,
		NamespaceSelector: metav1.LabelSelector{MatchLabels: map[string]string{corev1.LabelMetadataName: w.name}},
	}})
	return w
}

func (w *team) startProxy() {
	cert, err := tls.LoadX509KeyPair(scratch+"/certs/proxy/node.crt", scratch+"/certs/proxy/node.key")
	require.NoError(w, err)
	w.ca, err = os.ReadFile(scratch + "/certs/ca.crt")
	require.NoError(w, err)
	quiet := log.New(io.Discard, "", 0)
	forward := &httputil.ReverseProxy{ErrorLog: quiet, Rewrite: func(r *httputil.ProxyRequest) { r.Out.URL.Scheme, r.Out.URL.Host = "http", devAddress }}
	forward.ModifyResponse = func(res *http.Response) error {
		if res.Request.URL.Path == "/api/v1/login" && res.StatusCode == http.StatusUnauthorized {
			w.badLogins.Add(1)
		}
		return nil
	}
	proxy := httptest.NewUnstartedServer(http.HandlerFunc(func(res http.ResponseWriter, req *http.Request) {
		action := req.URL.Path[strings.LastIndex(req.URL.Path, "/")+1:]
		if action == "leases" {
			w.listings.Add(1)
		}
		if w.loseReply.CompareAndSwap(action, "") {
			forward.ServeHTTP(httptest.NewRecorder(), req)
		} else if !w.down.Load() {
			forward.ServeHTTP(res, req)
			return
		}
		res.WriteHeader(http.StatusBadGateway)
	}))
	proxy.TLS, proxy.Config.ErrorLog = &tls.Config{Certificates: []tls.Certificate{cert}}, quiet
	proxy.StartTLS()
	w.Cleanup(proxy.Close)
	w.url = strings.Replace(proxy.URL, "127.0.0.1", "mercedes.localhost", 1)
}

func (w *team) create(object client.Object) {
	w.Helper()
	require.NoError(w, kube.Create(ctx, object))
}

func (w *team) patch(object client.Object, patch string) {
	w.Helper()
	require.NoError(w, kube.Patch(ctx, object, merge(patch)))
}

func merge(patch string) client.Patch { return client.RawPatch(types.MergePatchType, []byte(patch)) }

// await waits until look returns a text that contains want.
func await(t *testing.T, want string, look func() string) {
	t.Helper()
	require.NoError(t, poll(func() error {
		if got := look(); !strings.Contains(got, want) {
			return fmt.Errorf("want %q in %q", want, got)
		}
		return nil
	}))
}

func (w *team) newKey() *v1alpha1.LicenseKey {
	return &v1alpha1.LicenseKey{Namespace: w.name, Name: "default", Spec: v1alpha1.LicenseKeySpec{Account: w.name}}
}

// readyKey creates the team's key, and waits for it.
func (w *team) readyKey() *v1alpha1.LicenseKey {
	w.Helper()
	key := w.newKey()
	w.create(key)
	w.awaitKey(key, "True Ready")
	return key
}

func readiness(conditions []metav1.Condition) string {
	if c := meta.FindStatusCondition(conditions, v1alpha1.Ready); c != nil {
		return fmt.Sprintf("%s %s: %s", c.Status, c.Reason, c.Message)
	}
	return ""
}

// awaitKey waits for a text in a key's condition or usage, and leaves key up to date.
func (w *team) awaitKey(key *v1alpha1.LicenseKey, want string) {
	w.Helper()
	await(w.T, want, func() string {
		key.Status = v1alpha1.LicenseKeyStatus{}
		require.NoError(w, kube.Get(ctx, client.ObjectKeyFromObject(key), key))
		return fmt.Sprintf("%s %+v", readiness(key.Status.Conditions), key.Status.Usage)
	})
}

func (w *team) awaitGone(object client.Object) {
	w.Helper()
	await(w.T, "not found", func() string { return fmt.Sprint(kube.Get(ctx, client.ObjectKeyFromObject(object), object)) })
}

func (w *team) eventsOf(object client.Object) (text string) {
	var events corev1.EventList
	require.NoError(w, kube.List(ctx, &events, client.InNamespace(object.GetNamespace()), client.MatchingFields{"involvedObject.uid": string(object.GetUID())}))
	for _, e := range events.Items {
		text += fmt.Sprintf("%s %s: %s\n", e.Type, e.Reason, e.Message)
	}
	require.NotContains(w, text, "clsk_")
	return text
}

func (w *team) awaitEvent(object client.Object, want string) {
	w.Helper()
	await(w.T, want, func() string { return w.eventsOf(object) })
}

func (w *team) secret() *corev1.Secret {
	w.Helper()
	var secret corev1.Secret
	require.NoError(w, poll(func() error { return kube.Get(ctx, client.ObjectKey{Namespace: w.name, Name: "default"}, &secret) }))
	return &secret
}

func (w *team) apiKey() string { return string(w.secret().Data[seat.KeyEntry]) }

// awaitNewAPIKey waits until the Secret has another key than old, which works.
func (w *team) awaitNewAPIKey(old string) (apiKey string) {
	w.Helper()
	await(w.T, "true", func() string {
		apiKey = w.apiKey()
		return fmt.Sprint(apiKey != old && w.try(apiKey) == nil)
	})
	return apiKey
}

// try returns the server's refusal of an API key, if any.
func (w *team) try(apiKey string) error {
	server, err := seat.Connect(w.url, apiKey, w.ca)
	require.NoError(w, err)
	defer server.Close()
	for _, err := range server.Licenses(ctx) {
		return err
	}
	return nil
}

// license gives the tenant seats of the team's product.
func (w *team) license(commit, overage int) {
	w.Helper()
	require.NoError(w, callDev("vendors", demo.VendorKey, "POST /api/v1/licenses/generate", fmt.Sprintf(`{"crm_opportunity_id":%[1]q,
		"customer":{"crm_account_id":"ACC-98765","name":"Mercedes-Benz AG","tenant_id":"mercedes","contact_email":"licenses@mercedes.com"},
		"product":{"id":%[1]q,"name":%[1]q},"contract":{"start_date":%[5]q,"end_date":%[6]q},"auto_provision":true,
		"entitlement":{"total_licenses":%[2]d,"commit_qty":%[3]d,"max_overage":%[4]d,"pricing":{"commit_fee_monthly":1,"overage_per_use":1,"currency":"EUR"}}}`,
		w.name, commit+overage, commit, overage, time.Now().UTC().Format(time.DateOnly), time.Now().AddDate(1, 0, 0).Format(time.DateOnly)), nil))
}

func callDev(host, token, route, body string, reply any) error {
	method, path, _ := strings.Cut(route, " ")
	req, err := http.NewRequest(method, "http://"+devAddress+path, strings.NewReader(body))
	if err != nil {
		return err
	}
	req.Host = host + ".localhost"
	if token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	res, err := prober.Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	text, err := io.ReadAll(res.Body)
	if err != nil || res.StatusCode >= 300 {
		return fmt.Errorf("%s: %s %s", route, res.Status, text)
	}
	return json.Unmarshal(text, &reply)
}

var owner struct {
	sync.Mutex
	Token string
}

// portal does what the tenant's owner does in the portal. A user has only so many sessions, so the teams'
// logins end the owner's, and each other's.
func (w *team) portal(route, body string, reply any) {
	w.Helper()
	owner.Lock()
	defer owner.Unlock()
	err := callDev("mercedes", owner.Token, route, body, reply)
	if err != nil && strings.Contains(err.Error(), "401 Unauthorized") {
		require.NoError(w, callDev("mercedes", "", "POST /api/v1/login", fmt.Sprintf(`{"email":%q,"password":%q}`, demo.Email, demo.Password), &owner))
		err = callDev("mercedes", owner.Token, route, body, reply)
	}
	require.NoError(w, err)
}

func (w *team) leases() []licenseclient.LeaseInfo {
	w.Helper()
	var page struct{ Items []licenseclient.LeaseInfo }
	w.portal("GET /api/v1/leases?limit=100", "", &page)
	return slices.DeleteFunc(page.Items, func(l licenseclient.LeaseInfo) bool { return l.ProductID != w.name })
}

// keys returns what the server has of the team's API keys, as text.
func (w *team) keys() (keys []string) {
	w.Helper()
	var page struct{ Items []map[string]any }
	w.portal("GET /api/v1/keys?limit=100", "", &page)
	for _, k := range page.Items {
		if k["app_name"] == "Kubernetes "+w.name+"/default" {
			keys = append(keys, fmt.Sprint(k["status"], " ", k["allowed_ip_ranges"], " ", k["checkouts_per_minute"], " ", k["requests_per_hour"], " ", k["changing"]))
		}
	}
	return keys
}
