// Package v1alpha1 has the operator's resources. Their schemas, with defaults and rules, are in
// charts/cloudlicenses-operator/templates/crd-*.yaml.
package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// GroupVersion is the API group of the resources.
var GroupVersion = schema.GroupVersion{Group: "cloudlicenses.com", Version: "v1alpha1"}

// AddToScheme registers the resources.
func AddToScheme(scheme *runtime.Scheme) {
	scheme.AddKnownTypes(GroupVersion, &LicenseAccount{}, &LicenseAccountList{}, &LicenseKey{}, &LicenseKeyList{})
	metav1.AddToGroupVersion(scheme, GroupVersion)
}

const (
	// Ready is the condition of both resources.
	Ready = "Ready"
	// SeatCondition is the condition of a pod that asked for a seat.
	SeatCondition = "cloudlicenses.com/Seat"
	// KeyLabel names the LicenseKey of a pod or Secret. The operator watches no others.
	KeyLabel = "cloudlicenses.com/key"
	// RotateAnnotation rotates a LicenseKey whenever its value changes.
	RotateAnnotation = "cloudlicenses.com/rotate"
)

// LicenseAccount is a tenant, and the namespaces that may have keys of it. It is cluster-scoped, and
// its login lies in the operator's namespace, because whoever has that can take over every key.
type LicenseAccount struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata"`

	Spec   LicenseAccountSpec   `json:"spec"`
	Status LicenseAccountStatus `json:"status,omitzero"`
}

// LicenseAccountSpec says how to reach a tenant.
type LicenseAccountSpec struct {
	URL               string               `json:"url"`
	SecretName        string               `json:"secretName"`
	NamespaceSelector metav1.LabelSelector `json:"namespaceSelector"`
}

// LicenseAccountStatus says whether the login works.
type LicenseAccountStatus struct {
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

// LicenseAccountList is a list of accounts.
type LicenseAccountList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata"`

	Items []LicenseAccount `json:"items"`
}

// LicenseKey is an API key of a tenant, kept in the Secret of the same name and namespace.
type LicenseKey struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata"`

	Spec   LicenseKeySpec   `json:"spec"`
	Status LicenseKeyStatus `json:"status,omitzero"`
}

// LicenseKeySpec has the key's rotation and restrictions. The API server fills in the defaults.
type LicenseKeySpec struct {
	Account string `json:"account,omitempty"`
	// RotateEvery is the age at which a secret is replaced; 0 means never.
	RotateEvery *metav1.Duration `json:"rotateEvery,omitempty"`
	// Overlap is how long a replaced secret goes on working.
	Overlap            *metav1.Duration `json:"overlap,omitempty"`
	AllowedIPRanges    []string         `json:"allowedIPRanges,omitempty"`
	CheckoutsPerMinute int32            `json:"checkoutsPerMinute,omitempty"`
	RequestsPerHour    int32            `json:"requestsPerHour,omitempty"`
	// ChangingAddresses keeps new addresses from raising alerts. New hostnames never do.
	ChangingAddresses bool `json:"changingAddresses,omitempty"`
}

// LicenseKeyStatus is the state of the key and of its pods.
type LicenseKeyStatus struct {
	Conditions   []metav1.Condition `json:"conditions,omitempty"`
	KeyID        string             `json:"keyID,omitempty"`
	IssuedAt     *metav1.Time       `json:"issuedAt,omitempty"`
	NextRotation *metav1.Time       `json:"nextRotation,omitempty"`
	// PreviousValidUntil is when the last of the replaced secrets stops working.
	PreviousValidUntil *metav1.Time `json:"previousValidUntil,omitempty"`
	Usage              *Usage       `json:"usage,omitempty"`
}

// Usage counts the seats that a key holds, and the pods that have none.
type Usage struct {
	Seats        int `json:"seats"`
	OverageSeats int `json:"overageSeats"`
	WaitingPods  int `json:"waitingPods"`
}

// LicenseKeyList is a list of keys.
type LicenseKeyList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata"`

	Items []LicenseKey `json:"items"`
}
