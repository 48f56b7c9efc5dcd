package controller

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
	"github.com/cloudlicenses/cloudlicenses/integrations/kubernetes/api/v1alpha1"
	"github.com/cloudlicenses/cloudlicenses/integrations/kubernetes/internal/inject"
	"github.com/cloudlicenses/cloudlicenses/integrations/kubernetes/internal/seat"
)

// seatsResync is how soon a lease that has ended without a change of its pod is noticed.
const seatsResync = 30 * time.Second

// seats is what the license server says of one key.
type seats struct {
	byPod    map[types.UID]licenseclient.LeaseInfo
	licenses []licenseclient.LicenseInfo // only if a pod has no seat
	usage    v1alpha1.Usage
}

// reconcileSeats returns the seats that a key's pods have left behind, and tells the others where they stand.
// It never checks out: pods get and keep their seats while the operator is away.
func (o *operator) reconcileSeats(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	pods, err := podsOf(ctx, o.cached, req.NamespacedName)
	if err != nil {
		return reconcile.Result{}, err
	}
	var key v1alpha1.LicenseKey
	var s *seats
	failure := o.cached.Get(ctx, req.NamespacedName, &key)
	if apierrors.IsNotFound(failure) {
		failure = troublef("KeyNotReady", "There is no LicenseKey %s in the namespace %s", req.Name, req.Namespace)
	} else if failure == nil {
		s, failure = o.look(ctx, &key, pods)
	}
	result := reconcile.Result{RequeueAfter: seatsResync}
	var errs []error
	for i := range pods {
		c := conditionOf(&pods[i], s, failure)
		if c.Status != corev1.ConditionTrue && !ended(&pods[i]) {
			result.RequeueAfter = retry
		}
		if s != nil && c.Reason == reasonWaiting {
			s.usage.WaitingPods++
		}
		errs = append(errs, o.setCondition(ctx, &pods[i], c))
	}
	if s != nil && (key.Status.Usage == nil || *key.Status.Usage != s.usage) {
		before := key.DeepCopy()
		key.Status.Usage = &s.usage
		errs = append(errs, client.IgnoreNotFound(o.cached.Status().Patch(ctx, &key, client.MergeFrom(before))))
	}
	if err := errors.Join(errs...); err != nil || (key.UID == "" && len(pods) == 0) {
		return reconcile.Result{}, err
	}
	return result, nil
}

// look lists a key's leases, without those of ended pods, which it returns.
func (o *operator) look(ctx context.Context, key *v1alpha1.LicenseKey, pods []corev1.Pod) (*seats, error) {
	server, err := o.connect(ctx, key)
	if err != nil {
		return nil, err
	}
	defer server.Close()
	leases, err := collect(server.Leases(ctx, licenseclient.LeaseFilter{}))
	if err != nil {
		return nil, err
	}
	running := map[types.UID]bool{}
	for i := range pods {
		if !ended(&pods[i]) {
			running[pods[i].UID] = true
		}
	}
	s := &seats{byPod: map[types.UID]licenseclient.LeaseInfo{}}
	for _, lease := range leases {
		// Applications may use the Secret by themselves, and their leases are their own business.
		if name, uid, ok := inject.PodOf(lease.User, lease.Hostname); ok && name.Namespace == key.Namespace {
			if running[uid] {
				s.byPod[uid] = lease
			} else if returned, err := o.returnIfEnded(ctx, server, key, &lease, name, uid); err != nil {
				return nil, err
			} else if returned {
				continue
			}
		}
		s.usage.Seats += cmp.Or(lease.Units, lease.Count) // as overage is counted
		s.usage.OverageSeats += lease.OverageCount
	}
	if len(s.byPod) < len(running) {
		if s.licenses, err = collect(server.Licenses(ctx)); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// connect returns a client with a key's secret. The address is the account's: whoever can edit the Secret
// must not choose where the operator connects to.
func (o *operator) connect(ctx context.Context, key *v1alpha1.LicenseKey) (*licenseclient.Client, error) {
	var secret corev1.Secret
	err := o.cached.Get(ctx, client.ObjectKeyFromObject(key), &secret)
	if ready := meta.FindStatusCondition(key.Status.Conditions, v1alpha1.Ready); apierrors.IsNotFound(err) && ready != nil && ready.Reason != "Ready" {
		return nil, troublef("KeyNotReady", "LicenseKey %s is not ready: %s", key.Name, ready.Message)
	} else if apierrors.IsNotFound(err) {
		return nil, troublef("KeyNotReady", "LicenseKey %s has no Secret yet", key.Name)
	} else if err != nil {
		return nil, err
	}
	account, err := o.accountOf(ctx, key)
	if err != nil {
		return nil, err
	}
	return seat.Connect(account.Spec.URL, string(secret.Data[seat.KeyEntry]), secret.Data[seat.CAEntry])
}

// returnIfEnded returns a lease if the API server, not just the cache, says that its pod has ended. A node
// that is not ready is no such proof: its pods may be at work, and if they are not, their leases expire.
func (o *operator) returnIfEnded(ctx context.Context, server *licenseclient.Client, key *v1alpha1.LicenseKey, lease *licenseclient.LeaseInfo, name types.NamespacedName, uid types.UID) (bool, error) {
	var pod corev1.Pod
	if err := o.live.Get(ctx, name, &pod); client.IgnoreNotFound(err) != nil {
		return false, err
	}
	if pod.UID == uid && !ended(&pod) {
		return false, nil
	}
	_, err := server.Return(ctx, lease.LeaseID)
	switch {
	case errors.Is(err, licenseclient.ErrLeaseExpired), errors.Is(err, licenseclient.ErrLeaseReleased):
	case err != nil:
		return false, err
	default:
		// Events that differ only in their message are merged, so this one names its pod as related.
		related := &corev1.Pod{Namespace: name.Namespace, Name: name.Name, UID: uid}
		o.events.Eventf(key, related, corev1.EventTypeNormal, reasonEnded, "Return",
			"Returned %s of %s for pod %s, which ended without doing so", lease.LeaseID, lease.ProductID, name.Name)
	}
	return true, nil
}

func podsOf(ctx context.Context, from client.Reader, key types.NamespacedName) ([]corev1.Pod, error) {
	var pods corev1.PodList
	err := from.List(ctx, &pods, client.InNamespace(key.Namespace), client.MatchingLabels{v1alpha1.KeyLabel: key.Name})
	return pods.Items, err
}

// ended is false for a pod that is only being deleted: it works on during its grace period.
func ended(pod *corev1.Pod) bool {
	return pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed
}

func collect[T any](list iter.Seq2[T, error]) (all []T, err error) {
	for item, err := range list {
		if err != nil {
			return nil, err
		}
		all = append(all, item)
	}
	return all, nil
}
