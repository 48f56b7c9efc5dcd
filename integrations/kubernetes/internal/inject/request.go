// Package inject is the admission webhook that gives an annotated pod what holds its seat.
package inject

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
)

const prefix = "cloudlicenses.com/"

// maxPodName leaves room for namespace and UID in the 256 characters of a lease's user.
const maxPodName = 150

// Request is what a pod's annotations ask for.
type Request struct {
	Product, Vendor, Version string
	Key                      string // a LicenseKey of the pod's namespace
	Count                    int
	TTL                      time.Duration
	NoOverage                bool
	Run                      string // the container whose command is wrapped; empty: a sidecar
}

// None of these admits a $, which the kubelet would expand in arguments.
var (
	idPattern      = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._:-]{0,99}$`)
	versionPattern = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._+-]{0,99}$`)
	namePattern    = regexp.MustCompile(`^[a-z0-9]([a-z0-9.-]{0,61}[a-z0-9])?$`)
	userPattern    = regexp.MustCompile(`^([a-z0-9-]+)/([a-z0-9][a-z0-9.-]*)/([0-9a-f-]{36})$`)
)

// RequestOf reads a pod's annotations. One that is misspelled is an error: it may be the one that
// declines overage.
func RequestOf(pod *corev1.Pod) (Request, error) {
	r := Request{Key: "default", Count: 1, TTL: 2 * time.Minute}
	for _, annotation := range slices.Sorted(maps.Keys(pod.Annotations)) {
		if name, ours := strings.CutPrefix(annotation, prefix); ours {
			if ok, want := r.set(name, pod.Annotations[annotation]); !ok {
				return r, fmt.Errorf("annotation %s is %.100q: want %s", annotation, pod.Annotations[annotation], want)
			}
		}
	}
	if r.Product == "" {
		return r, fmt.Errorf("annotation %sproduct is missing: set the product to check out", prefix)
	}
	if len(pod.Name) > maxPodName {
		return r, fmt.Errorf("the name of a pod with a seat has at most %d characters", maxPodName)
	}
	return r, nil
}

func (r *Request) set(name, value string) (ok bool, want string) {
	var err error
	switch name {
	case "product":
		r.Product = value
		return idPattern.MatchString(value), "a product's ID"
	case "vendor":
		r.Vendor = value
		return idPattern.MatchString(value), "a vendor's ID"
	case "version":
		r.Version = value
		return versionPattern.MatchString(value), "a version such as 8.2.1"
	case "key":
		r.Key = value
		return namePattern.MatchString(value), "the name of a LicenseKey in the pod's own namespace"
	case "run":
		r.Run = value
		return namePattern.MatchString(value), "the name of a container"
	case "count":
		r.Count, err = strconv.Atoi(value)
		return err == nil && r.Count >= 1 && r.Count <= 1_000_000, "a number from 1 to 1000000"
	case "ttl":
		r.TTL, err = parseTTL(value)
		return err == nil && r.TTL >= time.Minute && r.TTL <= 24*time.Hour, "a time from 1m to 24h"
	case "overage":
		r.NoOverage = value == "false"
		return value == "true" || value == "false", `"true" or "false"`
	}
	return false, "no such annotation; there are product, key, count, overage, ttl, vendor, version and run"
}

var leadingDays = regexp.MustCompile(`^(\d{1,4}(?:\.\d+)?)d(\d.*[a-z])?$`)

// parseTTL is time.ParseDuration with days of 24 hours, as the server's commands take them.
func parseTTL(text string) (time.Duration, error) {
	if m := leadingDays.FindStringSubmatch(text); m != nil {
		asHours, _ := time.ParseDuration(m[1] + "h") // the pattern admits only small numbers
		text = (24 * asHours).String() + m[2]
	}
	return time.ParseDuration(text)
}

// flags are the same for `cloudlicenses run` and `cloudlicenses-seat hold`.
func (r *Request) flags(namespace string) []string {
	flags := []string{
		"--product=" + r.Product, "--count=" + strconv.Itoa(r.Count), "--ttl=" + r.TTL.String(),
		"--user=" + namespace + "/$(" + podNameEnv + ")/$(" + podUIDEnv + ")",
	}
	if r.Vendor != "" {
		flags = append(flags, "--vendor="+r.Vendor)
	}
	if r.Version != "" {
		flags = append(flags, "--app-version="+r.Version)
	}
	if r.NoOverage {
		flags = append(flags, "--no-overage")
	}
	return flags
}

// PodOf returns the pod that a lease's user stands for; ok is false for any other user. The UID tells
// a pod from its successor of the same name.
func PodOf(user string) (name types.NamespacedName, uid types.UID, ok bool) {
	parts := userPattern.FindStringSubmatch(user)
	if parts == nil {
		return name, "", false
	}
	return types.NamespacedName{Namespace: parts[1], Name: parts[2]}, types.UID(parts[3]), true
}
