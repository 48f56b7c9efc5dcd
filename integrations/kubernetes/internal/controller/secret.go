package controller

import (
	"context"
	"crypto/sha256"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"github.com/cloudlicenses/cloudlicenses/integrations/kubernetes/api/v1alpha1"
	"github.com/cloudlicenses/cloudlicenses/integrations/kubernetes/internal/inject"
	"github.com/cloudlicenses/cloudlicenses/integrations/kubernetes/internal/seat"
	"github.com/cloudlicenses/cloudlicenses/integrations/kubernetes/internal/tenant"
)

// checksumAnnotation ties a Secret's content to the moment at which the server issued it. It is written with
// the content, so whatever fails in between, the next look tells whether the Secret has the present secret.
const checksumAnnotation = "cloudlicenses.com/checksum"

func checksum(key *tenant.Key, secret string) string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%s %d %s", key.ID, key.IssuedAt().UnixMilli(), secret)))
}

// secretOf returns a key's Secret, which has no UID if it does not exist yet.
func (o *operator) secretOf(ctx context.Context, key *v1alpha1.LicenseKey) (*corev1.Secret, error) {
	secret := &corev1.Secret{Namespace: key.Namespace, Name: key.Name}
	switch err := o.live.Get(ctx, client.ObjectKeyFromObject(key), secret); {
	case apierrors.IsNotFound(err):
		return secret, controllerutil.SetControllerReference(key, secret, o.cached.Scheme(), controllerutil.WithBlockOwnerDeletion(false))
	case err != nil:
		return nil, err
	case !metav1.IsControlledBy(secret, key):
		return nil, troublef("SecretTaken", "Secret %s exists and does not belong to this LicenseKey; delete it, or choose another name", key.Name)
	}
	return secret, nil
}

// filled returns secret with the present secret of found.
func filled(secret *corev1.Secret, key *v1alpha1.LicenseKey, login tenant.Login, found *tenant.Key) *corev1.Secret {
	secret = secret.DeepCopy()
	secret.Data = map[string][]byte{seat.URLEntry: []byte(login.URL), seat.KeyEntry: []byte(found.Secret)}
	if login.CA != "" {
		secret.Data[seat.CAEntry] = []byte(login.CA)
	}
	metav1.SetMetaDataLabel(&secret.ObjectMeta, v1alpha1.KeyLabel, key.Name)
	metav1.SetMetaDataAnnotation(&secret.ObjectMeta, checksumAnnotation, checksum(found, found.Secret))
	if asked := key.Annotations[v1alpha1.RotateAnnotation]; asked != "" {
		metav1.SetMetaDataAnnotation(&secret.ObjectMeta, v1alpha1.RotateAnnotation, asked)
	}
	return secret
}

func store(ctx context.Context, c client.Client, secret *corev1.Secret) (err error) {
	if secret.UID == "" {
		err = c.Create(ctx, secret)
	} else {
		err = c.Update(ctx, secret)
	}
	if err != nil {
		return troublef("SecretNotWritten", "Secret %s can't be written: %v", secret.Name, err)
	}
	return nil
}

// issue stores the secret that ask gets from the server, which shows it only once. It tries the write first:
// if a quota or policy refuses it, rotating again and again would end the secret that pods still have.
func (o *operator) issue(ctx context.Context, admin *tenant.Client, key *v1alpha1.LicenseKey, secret *corev1.Secret, ask func() (*tenant.Key, error)) (*tenant.Key, error) {
	if err := store(ctx, client.NewDryRunClient(o.cached), filled(secret, key, admin.Login, &tenant.Key{Secret: "trial"})); err != nil {
		return nil, err
	}
	issued, err := ask()
	if err != nil {
		return nil, err
	}
	return issued, store(ctx, o.cached, filled(secret, key, admin.Login, issued))
}

func (o *operator) generate(ctx context.Context, admin *tenant.Client, key *v1alpha1.LicenseKey, secret *corev1.Secret, ended int, r tenant.Restrictions) (*tenant.Key, error) {
	issued, err := o.issue(ctx, admin, key, secret, func() (*tenant.Key, error) {
		return admin.Generate(ctx, string(key.UID), ended, nameAtServer(key), r)
	})
	if err == nil {
		o.event(key, corev1.EventTypeNormal, "KeyCreated", "Created %s, and wrote it to Secret %s", issued.ID, secret.Name)
	}
	return issued, err
}

// refresh rotates the key if there is a reason, and keeps the rest of the Secret current.
func (o *operator) refresh(ctx context.Context, admin *tenant.Client, key *v1alpha1.LicenseKey, secret *corev1.Secret, found *tenant.Key) (*tenant.Key, error) {
	found.Secret = string(secret.Data[seat.KeyEntry])
	why := whyRotate(key, secret, found)
	if why == "" {
		if want := filled(secret, key, admin.Login, found); !equality.Semantic.DeepEqual(want, secret) {
			return found, store(ctx, o.cached, want)
		}
		return found, nil
	}
	issued, err := o.issue(ctx, admin, key, secret, func() (*tenant.Key, error) {
		return admin.Rotate(ctx, found.ID, key.Spec.Overlap.Duration)
	})
	if err != nil {
		return nil, err
	}
	o.event(key, corev1.EventTypeNormal, "KeyRotated", "Rotated %s because %s; the old secret works for %s more", found.ID, why, key.Spec.Overlap.Duration)
	o.warnOfRotation(ctx, key)
	return issued, nil
}

func whyRotate(key *v1alpha1.LicenseKey, secret *corev1.Secret, found *tenant.Key) string {
	asked, due := key.Annotations[v1alpha1.RotateAnnotation], nextRotation(key, found)
	switch {
	case secret.UID == "":
		return "its Secret was missing"
	case secret.Annotations[checksumAnnotation] != checksum(found, found.Secret):
		return "its Secret did not have the present secret"
	case asked != "" && asked != secret.Annotations[v1alpha1.RotateAnnotation]:
		return "the annotation " + v1alpha1.RotateAnnotation + " asked for it"
	case !due.IsZero() && !time.Now().Before(due):
		return "it was due"
	}
	return ""
}

// nextRotation is zero for a key that is not rotated by age.
func nextRotation(key *v1alpha1.LicenseKey, found *tenant.Key) time.Time {
	if key.Spec.RotateEvery.Duration == 0 {
		return time.Time{}
	}
	return found.IssuedAt().Add(key.Spec.RotateEvery.Duration)
}

// warnOfRotation tells the pods that have the key in their environment, where nothing can replace it.
func (o *operator) warnOfRotation(ctx context.Context, key *v1alpha1.LicenseKey) {
	pods, _ := podsOf(ctx, o.cached, client.ObjectKeyFromObject(key)) // a warning is not worth another rotation
	for _, pod := range pods {
		if r, err := inject.RequestOf(&pod); err == nil && r.Run != "" && pod.Status.Phase == corev1.PodRunning {
			o.event(&pod, corev1.EventTypeWarning, "KeyRotated",
				"LicenseKey %s was rotated: container %s loses its seat in %s, unless it is restarted before", key.Name, r.Run, key.Spec.Overlap.Duration)
		}
	}
}

// nameAtServer returns the name of a LicenseKey's API keys. They are found by it, so it must never change.
func nameAtServer(key *v1alpha1.LicenseKey) string {
	return "Kubernetes " + key.Namespace + "/" + key.Name
}
