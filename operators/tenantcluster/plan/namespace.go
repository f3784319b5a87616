package plan

import (
	"maps"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// quotaName is the name of the ResourceQuota from the operator's template.
const quotaName = "metapilot-template"

// namespace has the labels of the operator's template, unless they are Metapilot's own.
func namespace(t *v1alpha1.TenantCluster, c Config) *corev1.Namespace {
	ns := &corev1.Namespace{TypeMeta: tenant.TypeMeta("v1", "Namespace"), ObjectMeta: metav1.ObjectMeta{Name: Namespace(t), Labels: tenant.ComponentLabels(t, "")}}
	ns.Annotations = KeepAnnotations()
	for _, mode := range []string{"enforce", "warn"} {
		ns.Labels["pod-security.kubernetes.io/"+mode] = "restricted"
	}
	added := maps.Clone(c.NamespaceLabels)
	maps.DeleteFunc(added, func(key, _ string) bool { return ns.Labels[key] != "" })
	if maps.Copy(ns.Labels, added); len(added) > 0 {
		ns.Annotations[v1alpha1.TemplateLabelsAnnotation] = strings.Join(tenant.SortedKeys(added), ",")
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
