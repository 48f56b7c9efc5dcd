package controller

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cloudlicenses/cloudlicenses/integrations/kubernetes/api/v1alpha1"
	"github.com/cloudlicenses/cloudlicenses/integrations/kubernetes/internal/tenant"
)

// finalizer keeps a LicenseKey until its key is revoked.
const finalizer = "cloudlicenses.com/revoke"

func (o *operator) reconcileKey(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	var key v1alpha1.LicenseKey
	if err := o.live.Get(ctx, req.NamespacedName, &key); err != nil {
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	before := key.DeepCopy()
	var failure error
	if key.DeletionTimestamp.IsZero() {
		failure = o.provide(ctx, &key)
	} else if failure = o.finalize(ctx, &key); failure == nil {
		return reconcile.Result{}, nil
	}
	if apierrors.IsConflict(failure) { // nothing for people to read
		return reconcile.Result{RequeueAfter: time.Second}, nil
	}
	o.report(&key, &key.Status.Conditions, failure, fmt.Sprintf("Secret %s has the API key", key.Name))
	if err := o.cached.Status().Patch(ctx, &key, client.MergeFrom(before)); err != nil {
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	// A mended account or namespace brings the key back by itself, and a revoked key stays so.
	t, _ := errors.AsType[*trouble](failure)
	switch {
	case failure != nil && (t == nil || !slices.Contains([]string{"AccountMissing", "NamespaceNotAllowed", "Revoked"}, t.reason)):
		return reconcile.Result{RequeueAfter: retry}, nil
	case failure == nil && key.Status.NextRotation != nil:
		// The status has whole seconds.
		return reconcile.Result{RequeueAfter: min(resync, max(0, time.Until(key.Status.NextRotation.Time))+time.Second)}, nil
	}
	return reconcile.Result{RequeueAfter: resync}, nil
}

// provide makes key and Secret what the spec says. The key is found at the server by the LicenseKey's UID,
// never by an ID that somebody in the namespace could write: that would rotate another namespace's key
// into this one.
func (o *operator) provide(ctx context.Context, key *v1alpha1.LicenseKey) error {
	account, err := o.accountOf(ctx, key)
	if err != nil {
		return err
	}
	if admitted, err := o.admits(ctx, account, key.Namespace); err != nil {
		return err
	} else if !admitted {
		return o.withdraw(ctx, key)
	}
	restrictions, err := restrictionsOf(key)
	if err != nil {
		return err
	}
	admin, err := o.tenantOf(ctx, account)
	if err != nil {
		return err
	}
	secret, err := o.secretOf(ctx, key)
	if err != nil {
		return err
	}
	found, ended, err := admin.Find(ctx, string(key.UID), nameAtServer(key))
	switch {
	case err != nil:
		return err
	case found == nil && key.Status.KeyID != "":
		key.Status.NextRotation = nil
		return troublef("Revoked", "%s was revoked at the license server; for a new key, delete this LicenseKey and create it again", key.Status.KeyID)
	}
	if err := o.setFinalizer(ctx, key, controllerutil.AddFinalizer); err != nil {
		return err
	}
	if found == nil {
		found, err = o.generate(ctx, admin, key, secret, ended, restrictions)
	} else if err = o.restrict(ctx, admin, key, found, restrictions); err == nil {
		found, err = o.refresh(ctx, admin, key, secret, found)
	}
	if err != nil {
		return err
	}
	key.Status.KeyID, key.Status.IssuedAt = found.ID, moment(found.IssuedAt())
	key.Status.NextRotation, key.Status.PreviousValidUntil = moment(nextRotation(key, found)), moment(found.PreviousValidUntil)
	return nil
}

func moment(t time.Time) *metav1.Time {
	if t.IsZero() {
		return nil
	}
	return &metav1.Time{Time: t}
}

// restrictionsOf returns the networks as the server lists them.
func restrictionsOf(key *v1alpha1.LicenseKey) (tenant.Restrictions, error) {
	r := tenant.Restrictions{
		AllowedIPRanges: []string{}, CheckoutsPerMinute: key.Spec.CheckoutsPerMinute, RequestsPerHour: key.Spec.RequestsPerHour,
		Changing: []string{"hostname"},
	}
	if key.Spec.ChangingAddresses {
		r.Changing = append(r.Changing, "ip_address")
	}
	for _, text := range key.Spec.AllowedIPRanges {
		network, err := netip.ParsePrefix(text)
		if err != nil {
			return r, troublef("InvalidSpec", "allowedIPRanges has %q: want a network such as 10.0.0.0/8", text)
		}
		r.AllowedIPRanges = append(r.AllowedIPRanges, network.Masked().String())
	}
	return r, nil
}

func (o *operator) restrict(ctx context.Context, admin *tenant.Client, key *v1alpha1.LicenseKey, found *tenant.Key, want tenant.Restrictions) error {
	set := func(ranges []string) []string { return slices.Compact(slices.Sorted(slices.Values(ranges))) }
	if found.CheckoutsPerMinute == want.CheckoutsPerMinute && found.RequestsPerHour == want.RequestsPerHour &&
		slices.Equal(set(found.Changing), want.Changing) && slices.Equal(set(found.AllowedIPRanges), set(want.AllowedIPRanges)) {
		return nil
	}
	if err := admin.Restrict(ctx, found.ID, want); err != nil {
		return err
	}
	o.event(key, corev1.EventTypeNormal, "Restricted", "Set the restrictions of %s", found.ID)
	return nil
}

// withdraw takes the key from a namespace that its account does not admit. Its pods may still run, so their
// seats are left to expire.
func (o *operator) withdraw(ctx context.Context, key *v1alpha1.LicenseKey) error {
	if controllerutil.ContainsFinalizer(key, finalizer) {
		if err := o.revoke(ctx, key, false); err != nil {
			return err
		}
		if secret, err := o.secretOf(ctx, key); err == nil && secret.UID != "" {
			if err := o.cached.Delete(ctx, secret, client.Preconditions{UID: &secret.UID}); client.IgnoreNotFound(err) != nil {
				return err
			}
		}
		if err := o.setFinalizer(ctx, key, controllerutil.RemoveFinalizer); err != nil {
			return err
		}
	}
	key.Status = v1alpha1.LicenseKeyStatus{Conditions: key.Status.Conditions}
	return troublef("NamespaceNotAllowed", "The namespaceSelector of LicenseAccount %s does not select the namespace %s", key.Spec.Account, key.Namespace)
}

// finalize revokes a deleted key once no pod needs it to keep or return a seat. The Secret goes with its owner.
func (o *operator) finalize(ctx context.Context, key *v1alpha1.LicenseKey) error {
	if !controllerutil.ContainsFinalizer(key, finalizer) {
		return nil
	}
	// Deleting a key must not be a way to keep it.
	if account, err := o.accountOf(ctx, key); err == nil {
		if admitted, err := o.admits(ctx, account, key.Namespace); err == nil && !admitted {
			return o.withdraw(ctx, key)
		}
	}
	pods, err := podsOf(ctx, o.live, client.ObjectKeyFromObject(key))
	if err != nil {
		return err
	}
	if i := slices.IndexFunc(pods, func(pod corev1.Pod) bool { return !ended(&pod) }); i >= 0 {
		// A key that was revoked already serves no pod, and has to go before they can get another.
		if _, active, err := o.activeKey(ctx, key); err != nil || active != nil {
			return troublef("InUse", "The key is revoked once no pod uses it; %s still does", pods[i].Name)
		}
	}
	if err := o.revoke(ctx, key, true); err != nil {
		return troublef("NotRevoked", "%v. To go on without revoking the key, remove the finalizer %s", err, finalizer)
	}
	return client.IgnoreNotFound(o.setFinalizer(ctx, key, controllerutil.RemoveFinalizer))
}

// activeKey returns the key that a LicenseKey has at the server, or nil.
func (o *operator) activeKey(ctx context.Context, key *v1alpha1.LicenseKey) (*tenant.Client, *tenant.Key, error) {
	account, err := o.accountOf(ctx, key)
	if err != nil {
		return nil, nil, err
	}
	admin, err := o.tenantOf(ctx, account)
	if err != nil {
		return nil, nil, err
	}
	found, _, err := admin.Find(ctx, string(key.UID), nameAtServer(key))
	return admin, found, err
}

func (o *operator) revoke(ctx context.Context, key *v1alpha1.LicenseKey, release bool) error {
	admin, found, err := o.activeKey(ctx, key)
	if err != nil || found == nil {
		return err
	}
	if err := admin.Revoke(ctx, found.ID, release); err != nil {
		return err
	}
	o.event(key, corev1.EventTypeNormal, "KeyRevoked", "Revoked %s", found.ID)
	return nil
}

// setFinalizer works on a copy, so that the reply does not replace the status that is being made.
func (o *operator) setFinalizer(ctx context.Context, key *v1alpha1.LicenseKey, change func(client.Object, string) bool) error {
	changed := key.DeepCopy()
	if !change(changed, finalizer) {
		return nil
	}
	return o.cached.Patch(ctx, changed, client.MergeFromWithOptions(key, client.MergeFromWithOptimisticLock{}))
}
