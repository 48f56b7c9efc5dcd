package controller

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
	"github.com/cloudlicenses/cloudlicenses/integrations/kubernetes/api/v1alpha1"
	"github.com/cloudlicenses/cloudlicenses/integrations/kubernetes/internal/inject"
	"github.com/cloudlicenses/cloudlicenses/integrations/kubernetes/internal/seat"
)

// The reasons of a pod's condition, and of its events.
const (
	reasonStarting = "NotStarted"
	reasonWaiting  = "WaitingForSeat"
	reasonGranted  = "SeatGranted"
	reasonLost     = "SeatLost"
	reasonEnded    = "SeatReturned"
	reasonUnknown  = "SeatUnknown"
)

// conditionOf says where a pod stands, by the seats of its key or by the failure to get them.
func conditionOf(pod *corev1.Pod, s *seats, failure error) corev1.PodCondition {
	is := func(status corev1.ConditionStatus, reason, format string, args ...any) corev1.PodCondition {
		return corev1.PodCondition{Type: v1alpha1.SeatCondition, Status: status, Reason: reason, Message: short(fmt.Sprintf(format, args...))}
	}
	if t, ok := errors.AsType[*trouble](failure); ok && pod.Status.Phase == corev1.PodPending {
		return is(corev1.ConditionFalse, t.reason, "%s", t.message)
	} else if ended(pod) && failure == nil {
		return is(corev1.ConditionFalse, reasonEnded, "The pod has ended, and holds no seat")
	} else if ended(pod) {
		return lastCondition(pod)
	} else if failure != nil {
		return is(corev1.ConditionUnknown, reasonUnknown, "The operator can't see the pod's seat: %s", seat.Explain(failure))
	}
	if lease, ok := s.byPod[pod.UID]; ok {
		return is(corev1.ConditionTrue, reasonGranted, "Holds %s of %s (%s, %s)", counted(lease.Count), lease.ProductID, lease.LeaseID, lease.Type)
	}
	r, err := inject.RequestOf(pod)
	if err != nil {
		return is(corev1.ConditionUnknown, reasonUnknown, "%v", err)
	}
	// Behind a sidecar, no container has started without a seat.
	had := (r.Run == "" && pod.Status.Phase == corev1.PodRunning) ||
		slices.Contains([]string{reasonGranted, reasonLost, reasonEnded}, lastCondition(pod).Reason)
	switch {
	// A pod that ends returns its seat before the kubelet reports its end.
	case had && (pod.DeletionTimestamp != nil || r.Run != "" || !anyRunning(pod.Status.ContainerStatuses)):
		return is(corev1.ConditionFalse, reasonEnded, "The pod holds no seat of %s any more", r.Product)
	case had:
		return is(corev1.ConditionFalse, reasonLost, "The seat of %s has expired or was released; see the log of container %s", r.Product, inject.Container)
	case !asking(pod, &r):
		return is(corev1.ConditionFalse, reasonStarting, "The pod has not asked for a seat yet")
	}
	return is(corev1.ConditionFalse, reasonWaiting, "Waiting for %s of %s%s", counted(r.Count), r.Product, obstacle(&r, s.licenses))
}

func anyRunning(statuses []corev1.ContainerStatus) bool {
	return slices.ContainsFunc(statuses, func(c corev1.ContainerStatus) bool { return c.State.Running != nil })
}

// asking reports whether the container that checks out runs.
func asking(pod *corev1.Pod, r *inject.Request) bool {
	statuses, name := pod.Status.InitContainerStatuses, inject.Container
	if r.Run != "" {
		statuses, name = pod.Status.ContainerStatuses, r.Run
	}
	return slices.ContainsFunc(statuses, func(c corev1.ContainerStatus) bool { return c.Name == name && c.State.Running != nil })
}

// unitsOf returns the seats of a license that one of a product takes; 0: it doesn't serve the product.
func unitsOf(l *licenseclient.LicenseInfo, product string) int {
	is := func(id string) bool { return id == product || id == strings.ToLower(product) }
	if is(l.ProductID) {
		return 1
	}
	if l.Weights != nil {
		if i := slices.IndexFunc(*l.Weights, func(w licenseclient.Weight) bool { return is(w.ProductID) }); i >= 0 {
			return (*l.Weights)[i].Units
		}
	}
	return 0
}

// obstacle returns what the tenant's licenses show of why a pod waits. The pod's log has the server's own words.
func obstacle(r *inject.Request, licenses []licenseclient.LicenseInfo) string {
	i := slices.IndexFunc(licenses, func(l licenseclient.LicenseInfo) bool {
		return unitsOf(&l, r.Product) > 0 && l.Status == "provisioned" && (r.Vendor == "" || l.VendorID == r.Vendor)
	})
	if i < 0 {
		return ": the tenant has no license of it in force"
	}
	l, weight := &licenses[i], ""
	units := r.Count * unitsOf(l, r.Product)
	if !strings.EqualFold(l.ProductID, r.Product) {
		weight = fmt.Sprintf(" (%s of %s)", counted(units), l.ProductID)
	}
	switch {
	case units > l.TotalLicenses:
		return fmt.Sprintf("%s: the license has only %d", weight, l.TotalLicenses)
	case units > l.Available:
		return fmt.Sprintf("%s: %d of %d are in use", weight, l.InUse, l.TotalLicenses)
	case r.NoOverage && units > l.CommitQty-l.CommitInUse:
		return fmt.Sprintf("%s: %d of %d committed seats are in use, and the pod declines overage", weight, l.CommitInUse, l.CommitQty)
	}
	return "; if this lasts, the pod's log says why"
}

func counted(seats int) string {
	if seats == 1 {
		return "1 seat"
	}
	return fmt.Sprintf("%d seats", seats)
}

func conditionIndex(pod *corev1.Pod) int {
	return slices.IndexFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool { return c.Type == v1alpha1.SeatCondition })
}

func lastCondition(pod *corev1.Pod) corev1.PodCondition {
	if i := conditionIndex(pod); i >= 0 {
		return pod.Status.Conditions[i]
	}
	return corev1.PodCondition{}
}

// setCondition writes a condition that has changed, with an event if its reason has.
func (o *operator) setCondition(ctx context.Context, pod *corev1.Pod, c corev1.PodCondition) error {
	last, before := lastCondition(pod), pod.DeepCopy()
	if c.Reason == last.Reason && c.Message == last.Message {
		return nil
	}
	if c.LastTransitionTime = last.LastTransitionTime; c.Status != last.Status {
		c.LastTransitionTime = metav1.Now()
	}
	if i := conditionIndex(pod); i >= 0 {
		pod.Status.Conditions[i] = c
	} else {
		pod.Status.Conditions = append(pod.Status.Conditions, c)
	}
	err := o.cached.Status().Patch(ctx, pod, client.StrategicMergeFrom(before, client.MergeFromWithOptimisticLock{}))
	if apierrors.IsConflict(err) || apierrors.IsNotFound(err) {
		return nil // the change that came between is reconciled next
	} else if err != nil || c.Reason == last.Reason {
		return err
	}
	switch c.Reason {
	case reasonStarting:
	case reasonWaiting, reasonGranted, reasonEnded:
		o.event(pod, corev1.EventTypeNormal, c.Reason, "%s", c.Message)
	default:
		o.event(pod, corev1.EventTypeWarning, c.Reason, "%s", c.Message)
	}
	return nil
}
