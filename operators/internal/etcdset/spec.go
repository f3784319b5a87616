package etcdset

import (
	"encoding/json"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
)

// Spec is what the owner of an etcd asks for. A standalone cluster's follows from spec.managed. A tenant stores its
// Spec in a ConfigMap, because the authors of EtcdClusters must not be able to choose a pod template.
type Spec struct {
	// Meta is the metadata of the StatefulSet. The other objects have the same, apart from their names.
	Meta     metav1.ObjectMeta `json:"metadata"`
	Selector map[string]string `json:"selector"`
	// Ports are the names of the headless Service's ports.
	Ports []string `json:"ports"`
	// Template has HashAnnotation. If it is nil, the deployed template stays, and a new cluster gets no StatefulSet.
	Template *corev1.PodTemplateSpec `json:"template,omitempty"`
	Members  int32                   `json:"members"`
	Storage  v1alpha1.EtcdStorage    `json:"storage"`
	// Preflight is the metadata of the preflight pod. It is nil if another etcd has tried the template.
	Preflight *metav1.ObjectMeta `json:"preflight,omitempty"`
	// Field is where users configure the cluster, for messages.
	Field string `json:"field"`
	// RetryToken is the value of the reconcile request annotation. A new value retries a rejected template.
	RetryToken string `json:"retryToken,omitempty"`
	// CAsCreated is when a CA of the members was last created.
	CAsCreated time.Time `json:"casCreated,omitzero"`
	// AwaitsRestore is true if the first data comes from an EtcdRestore.
	AwaitsRestore bool `json:"awaitsRestore,omitempty"`
	// GuardSingle gives a single member a PodDisruptionBudget at all times.
	GuardSingle bool `json:"guardSingle,omitempty"`
	// SingleEndpoint is true while a client connects only to the first member.
	SingleEndpoint bool `json:"singleEndpoint,omitempty"`
	// Stop scales to zero, and Delete removes all objects with the data.
	Stop   bool `json:"stop,omitempty"`
	Delete bool `json:"delete,omitempty"`
	// Source is the SourceDigest of the tenant that a stored Spec was derived from.
	Source string `json:"source,omitempty"`
	// Replaces is the hash of the template that was deployed at that time, if it differs from Template.
	Replaces string `json:"replaces,omitempty"`
}

// SpecKey holds a Spec as JSON in its ConfigMap.
const SpecKey = "spec.json"

// ConfigMap returns the object that stores the Spec, and the value for spec.tenant.workloadDigest.
func (s Spec) ConfigMap() (_ *corev1.ConfigMap, digest string) {
	raw, _ := json.Marshal(s) // API types always encode.
	return s.configMap(s.names().WorkloadConfigMap(), map[string]string{SpecKey: string(raw)}), Digest(string(raw))
}

// requestAnnotation is the reconcile request annotation.
const requestAnnotation = "reconcile.fluxcd.io/requestedAt"

// ReadSpec parses the Spec in a ConfigMap. It is current if it matches the EtcdCluster's digest and the tenant's
// present spec. An older operator release updates neither ConfigMap nor digest, and may have upgraded etcd meanwhile.
// It may also have hibernated the tenant or retried a template, so Stop and RetryToken also come from the tenant.
func ReadSpec(cm *corev1.ConfigMap, ec *v1alpha1.EtcdCluster, tc *v1alpha1.TenantCluster) (s Spec, current bool) {
	raw := cm.Data[SpecKey]
	err := json.Unmarshal([]byte(raw), &s)
	s.Stop, s.RetryToken = s.Stop || StopsEtcd(tc), tc.Annotations[requestAnnotation]
	return s, err == nil && Digest(raw) == ec.Spec.Tenant.WorkloadDigest && s.Source == SourceDigest(tc)
}

// StopsEtcd reports whether a tenant's hibernation has reached its etcds. tc may be nil.
func StopsEtcd(tc *v1alpha1.TenantCluster) bool {
	return tc != nil && tc.Status.Hibernation != nil && tc.Status.Hibernation.StopEtcd
}

// Fits reports whether a stored Spec may be applied: its template is nil, deployed, rolled back, or meant to replace the
// deployed one. Otherwise an older operator release has changed the StatefulSet, and the Spec could downgrade etcd.
func (s Spec) Fits(d Deployed) bool {
	return s.Template == nil || d.Hash == s.Replaces || d.Hash == s.Template.Annotations[HashAnnotation] || d.History.Rejects(*s.Template)
}

// SourceDigest covers the parts of a stored TenantCluster that decide which data and peers its members can work with.
func SourceDigest(tc *v1alpha1.TenantCluster) string {
	var credentials map[string]string
	if tc.Spec.Identity != nil {
		credentials = tc.Spec.Identity.Credentials
	}
	return Digest([]any{tc.Spec.Etcd, tc.Spec.Placement, credentials})
}

func (s Spec) names() etcdnames.Cluster {
	return etcdnames.Cluster{Namespace: s.Meta.Namespace, Name: s.Meta.Name}
}

func (s Spec) configMap(name string, data map[string]string) *corev1.ConfigMap {
	meta := *s.Meta.DeepCopy()
	meta.Name = name
	return &corev1.ConfigMap{APIVersion: "v1", Kind: "ConfigMap", ObjectMeta: meta, Data: data}
}
