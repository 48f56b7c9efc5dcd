package test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
	"github.com/cloudlicenses/cloudlicenses/integrations/kubernetes/api/v1alpha1"
	"github.com/cloudlicenses/cloudlicenses/integrations/kubernetes/internal/seat"
)

func TestKeyIsRotatedWhenDue(t *testing.T) {
	t.Parallel()
	w := newTeam(t)
	key := w.newKey()
	key.Spec.RotateEvery, key.Spec.Overlap = &metav1.Duration{Duration: time.Minute}, &metav1.Duration{Duration: time.Minute}
	w.create(key)
	w.awaitKey(key, "True Ready")
	first, due := w.apiKey(), key.Status.NextRotation.Time
	require.Equal(t, key.Status.IssuedAt.Add(time.Minute), due)

	w.awaitNewAPIKey(first)
	require.True(t, time.Now().After(due))
	require.NoError(t, w.try(first), "the old secret works during the overlap")
	w.awaitEvent(key, "because it was due")
}

func TestLifeOfAKey(t *testing.T) {
	t.Parallel()
	w := newTeam(t)
	key := w.readyKey()
	first := w.apiKey()
	require.NoError(t, w.try(first))
	require.Equal(t, map[string][]byte{"LICENSE_API_KEY": []byte(first), "LICENSE_SERVER_URL": []byte(w.url), "ca.crt": w.ca}, w.secret().Data)
	require.True(t, metav1.IsControlledBy(w.secret(), key))
	w.awaitEvent(key, "Normal KeyCreated: Created "+key.Status.KeyID)
	require.Equal(t, []string{"active [] 1000 100000 [hostname]"}, w.keys())

	for patch, want := range map[string]string{
		`{"spec":{"allowedIPRanges":["127.0.0.1/8","::1/128"],"checkoutsPerMinute":7,"changingAddresses":true}}`: "[active [127.0.0.0/8 ::1/128] 7 100000 [ip_address hostname]]",
		`{"spec":{"allowedIPRanges":null,"checkoutsPerMinute":8,"changingAddresses":null}}`:                      "[active [] 8 100000 [hostname]]",
	} {
		w.patch(key, patch)
		await(t, want, func() string { return fmt.Sprint(w.keys()) })
	}
	require.Equal(t, first, w.apiKey(), "nothing has asked for a rotation")

	w.patch(key, `{"metadata":{"annotations":{"cloudlicenses.com/rotate":"leaked"}},"spec":{"overlap":"0s"}}`)
	second := w.awaitNewAPIKey(first)
	require.Error(t, w.try(first))
	w.awaitEvent(key, "the annotation cloudlicenses.com/rotate asked for it")

	require.NoError(t, kube.Delete(ctx, key))
	w.awaitGone(key)
	require.ErrorIs(t, w.try(second), licenseclient.ErrKeyRevoked)
}

func TestSecretIsMended(t *testing.T) {
	t.Parallel()
	w := newTeam(t)
	key := w.readyKey()
	apiKey := w.apiKey()

	require.NoError(t, kube.Delete(ctx, w.secret()))
	apiKey = w.awaitNewAPIKey(apiKey)

	w.patch(w.secret(), `{"stringData":{"LICENSE_API_KEY":"edited"}}`)
	apiKey = w.awaitNewAPIKey(apiKey)

	w.patch(w.secret(), `{"stringData":{"LICENSE_SERVER_URL":"edited"}}`)
	await(t, w.url, func() string { return string(w.secret().Data[seat.URLEntry]) })
	require.Equal(t, apiKey, w.apiKey())

	w.portal("POST /api/v1/keys/"+key.Status.KeyID+"/rotate", `{"overlap_seconds":0}`, nil)
	w.patch(key, `{"metadata":{"annotations":{"look":"now"}}}`)
	w.awaitNewAPIKey(apiKey)
	require.Len(t, w.keys(), 1)
}

func TestLostRepliesMakeNoSecondKey(t *testing.T) {
	t.Parallel()
	w := newTeam(t)
	w.loseReply.Store("generate")
	key := w.readyKey()
	first := w.apiKey()
	require.NoError(t, w.try(first))

	w.loseReply.Store("rotate")
	w.patch(key, `{"metadata":{"annotations":{"cloudlicenses.com/rotate":"1"}}}`)
	w.awaitNewAPIKey(first)
	require.Empty(t, w.loseReply.Load())
	require.NoError(t, w.try(first))
	require.Len(t, w.keys(), 1)
}

func TestKeyIsNotRotatedWhileItsSecretCantBeWritten(t *testing.T) {
	t.Parallel()
	w := newTeam(t)
	key := w.readyKey()
	first := w.apiKey()
	w.patch(w.secret(), `{"immutable":true}`)
	w.patch(key, `{"metadata":{"annotations":{"cloudlicenses.com/rotate":"1"}},"spec":{"overlap":"0s"}}`)
	w.awaitKey(key, "False SecretNotWritten")
	require.NoError(t, w.try(first))
}

func TestRevokedKeyStaysRevoked(t *testing.T) {
	t.Parallel()
	w := newTeam(t)
	key := w.readyKey()
	w.portal("POST /api/v1/keys/"+key.Status.KeyID+"/revoke", `{}`, nil)
	require.NoError(t, kube.Delete(ctx, w.secret()))
	w.awaitKey(key, "False Revoked")
	w.awaitEvent(key, "Warning Revoked")
	require.Equal(t, []string{"revoked [] 1000 100000 [hostname]"}, w.keys())
}

func TestAnotherSecretIsLeftAlone(t *testing.T) {
	t.Parallel()
	w := newTeam(t)
	w.create(&corev1.Secret{Namespace: w.name, Name: "default", StringData: map[string]string{"mine": "yes"}})
	key := w.newKey()
	w.create(key)
	w.awaitKey(key, "False SecretTaken")
	require.Equal(t, map[string][]byte{"mine": []byte("yes")}, w.secret().Data)
	require.Empty(t, w.keys())
}

func TestWrongPasswordLocksNobodyOut(t *testing.T) {
	t.Parallel()
	w := newTeam(t)
	w.readyKey()
	login := &corev1.Secret{Namespace: system, Name: w.name}
	account := &v1alpha1.LicenseAccount{Name: w.name}
	look := func() string {
		w.patch(account, fmt.Sprintf(`{"metadata":{"annotations":{"look":"%d"}}}`, time.Now().UnixNano()))
		return readiness(account.Status.Conditions)
	}
	w.patch(login, `{"stringData":{"password":"mistyped"}}`)
	await(t, "False LoginFailed", look)
	key := w.newKey()
	key.Name = "second"
	w.create(key)
	w.awaitKey(key, "unauthenticated")
	require.EqualValues(t, 1, w.badLogins.Load())

	w.patch(login, fmt.Sprintf(`{"stringData":{"password":%q}}`, demo.Password))
	await(t, "True Ready", look)
	w.awaitKey(key, "True Ready")
}

func TestServiceAccount(t *testing.T) {
	t.Parallel()
	w := newTeam(t)
	var service struct{ ID, Token string }
	w.portal("POST /api/v1/service-accounts", fmt.Sprintf(`{"name":%q,"role":"admin"}`, w.name), &service)
	login := &corev1.Secret{Namespace: system, Name: w.name}
	w.patch(login, fmt.Sprintf(`{"data":{"email":null,"password":null},"stringData":{"token":%q}}`, service.Token+"\n"))
	w.readyKey()

	earlier := service.Token
	w.portal("POST /api/v1/service-accounts/"+service.ID+"/rotate", `{"overlap_seconds":0}`, &service)
	require.NotEqual(t, earlier, service.Token)
	key := w.newKey()
	key.Name = "second"
	w.create(key)
	w.awaitKey(key, "key_expired")
	w.patch(login, fmt.Sprintf(`{"stringData":{"token":%q}}`, service.Token))
	w.awaitKey(key, "True Ready")
}

func TestNamespacesKeepToTheirOwnKeys(t *testing.T) {
	t.Parallel()
	ours, theirs := newTeam(t), newTeam(t)
	theirKey := theirs.readyKey()
	theirSecret := theirs.secret()

	// Their pod, copied here, gets this namespace's Secret or none.
	theirPod := newPod(theirs.name, "app", "product", theirs.name)
	theirs.create(theirPod)
	copied := &corev1.Pod{Namespace: ours.name, Name: "app", Annotations: theirPod.Annotations, Spec: theirPod.Spec}
	ours.create(copied)
	require.Contains(t, copied.Spec.InitContainers[0].Command, "--user="+ours.name+"/$(LICENSE_POD_NAME)/$(LICENSE_POD_UID)")
	require.ErrorContains(t, (&sandbox{pod: copied, dir: t.TempDir()}).mount(), `secrets "default" not found`)
	ours.awaitEvent(copied, "Warning KeyNotReady: There is no LicenseKey default in the namespace "+ours.name)
	require.ErrorContains(t, kube.Create(ctx, newPod(ours.name, "other", "product", "p", "key", theirs.name+"/default")), "own namespace")

	// Their account gives no key here.
	borrowed := ours.newKey()
	borrowed.Name, borrowed.Spec.Account = "borrowed", theirs.name
	ours.create(borrowed)
	ours.awaitKey(borrowed, "False NamespaceNotAllowed")
	ours.awaitGone(&corev1.Secret{Namespace: ours.name, Name: "borrowed"})

	// Nor does a status that names their key, as after a restore into the wrong namespace.
	key := ours.readyKey()
	id, first := key.Status.KeyID, ours.apiKey()
	require.NoError(t, kube.Status().Patch(ctx, key, merge(fmt.Sprintf(`{"status":{"keyID":%q}}`, theirKey.Status.KeyID))))
	ours.patch(key, `{"metadata":{"annotations":{"cloudlicenses.com/rotate":"1"}},"spec":{"overlap":"0s"}}`)
	ours.awaitNewAPIKey(first)
	ours.awaitEvent(key, "Rotated "+id)
	require.NoError(t, theirs.try(string(theirSecret.Data[seat.KeyEntry])))
}

func TestNamespaceLosesAndRegainsItsKey(t *testing.T) {
	t.Parallel()
	w := newTeam(t)
	key := w.readyKey()
	first, secret := w.apiKey(), w.secret()
	w.patch(&v1alpha1.LicenseAccount{Name: w.name}, `{"spec":{"namespaceSelector":{"matchLabels":{"licensed":"yes"}}}}`)
	w.awaitKey(key, "False NamespaceNotAllowed")
	w.awaitGone(secret)
	require.ErrorIs(t, w.try(first), licenseclient.ErrKeyRevoked)

	w.patch(restricted(w.name), `{"metadata":{"labels":{"licensed":"yes"}}}`)
	w.awaitNewAPIKey(first)
}

func TestBadSpecsAreRefused(t *testing.T) {
	t.Parallel()
	w := newTeam(t)
	key := w.newKey()
	key.Spec.Account = "absent"
	w.create(key)
	w.awaitKey(key, "False AccountMissing")
	for spec, want := range map[string]string{
		`"account":"other"`:                   "can't be changed",
		`"rotateEvery":"30d"`:                 "spec.rotateEvery",
		`"rotateEvery":"9999999999999h"`:      "spec.rotateEvery",
		`"rotateEvery":"5s","overlap":"1s"`:   "1m or more",
		`"rotateEvery":"1h"`:                  "overlap must not be longer",
		`"rotateEvery":"0s","overlap":"721h"`: "720h or less",
		`"allowedIPRanges":["office"]`:        "cidr",
		`"checkoutsPerMinute":0`:              "spec.checkoutsPerMinute",
	} {
		require.ErrorContains(t, kube.Patch(ctx, key, merge(`{"spec":{`+spec+`}}`)), want, spec)
	}
	for _, url := range []string{"http://acme.example.com", "https://acme.example.com/api", "https://ann:secret@acme.example.com", ""} {
		account := &v1alpha1.LicenseAccount{Name: "bad", Spec: v1alpha1.LicenseAccountSpec{URL: url, SecretName: "s"}}
		require.ErrorContains(t, kube.Create(ctx, account, client.DryRunAll), "want https://<tenant>.<domain>", url)
	}
}
