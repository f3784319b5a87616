package plan

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/metadata"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// quotaName is the name of the ResourceQuota from the operator's template.
const quotaName = "metapilot-template"

// namespace has Metapilot's own labels, then those of the operator's template, then those of the spec.
func namespace(t *v1alpha1.TenantCluster, c Config) *corev1.Namespace {
	ns := &corev1.Namespace{TypeMeta: tenant.TypeMeta("v1", "Namespace"), ObjectMeta: metav1.ObjectMeta{Name: Namespace(t), Labels: tenant.ComponentLabels(t, "")}}
	ns.Annotations = KeepAnnotations()
	for _, mode := range []string{"enforce", "warn"} {
		ns.Labels["pod-security.kubernetes.io/"+mode] = "restricted"
	}
	extra := metadata.OfNamespace(t)
	labels := slices.Concat(metadata.AddMissing(ns.Labels, c.NamespaceLabels), metadata.AddMissing(ns.Labels, extra.Labels))
	for record, added := range map[string][]string{
		v1alpha1.TemplateLabelsAnnotation:   labels,
		v1alpha1.ExtraAnnotationsAnnotation: metadata.AddMissing(ns.Annotations, extra.Annotations),
	} {
		if len(added) > 0 {
			ns.Annotations[record] = strings.Join(added, ",")
		}
	}
	return ns
}

func quotaObjects(o Observed, c Config) (wanted, unwanted []metav1.Object) {
	quota := []metav1.Object{&corev1.ResourceQuota{
		TypeMeta: tenant.TypeMeta("v1", "ResourceQuota"), ObjectMeta: tenant.Meta(o.Tenant, quotaName, ""),
		Spec: corev1.ResourceQuotaSpec{Hard: c.NamespaceQuota},
	}}
	if len(c.NamespaceQuota) == 0 {
		return nil, quota
	}
	return quota, nil
}
