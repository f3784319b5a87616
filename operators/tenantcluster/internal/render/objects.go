package render

import (
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/config"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/credential"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/metadata"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

const (
	// PullSecretLabel marks the copies of image pull secrets in a tenant's namespace.
	PullSecretLabel = "metapilot.io/pull-secret"
	// quotaName is the name of the ResourceQuota from the operator's template.
	quotaName = "metapilot-template"
)

// Namespace has Metapilot's own labels, then those of the operator's template, then those of the spec.
func Namespace(t *v1alpha1.TenantCluster, c Config) *corev1.Namespace {
	ns := &corev1.Namespace{TypeMeta: tenant.TypeMeta("v1", "Namespace")}
	ns.Name, ns.Labels, ns.Annotations = tenant.Namespace(t), tenant.Labels(t), tenant.KeepAnnotations()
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

// QuotaObjects returns the ResourceQuota of the operator's template.
func QuotaObjects(t *v1alpha1.TenantCluster, c Config) (wanted, unwanted []metav1.Object) {
	quota := []metav1.Object{&corev1.ResourceQuota{
		TypeMeta: tenant.TypeMeta("v1", "ResourceQuota"), ObjectMeta: tenant.Meta(t, quotaName, ""),
		Spec: corev1.ResourceQuotaSpec{Hard: c.NamespaceQuota},
	}}
	if len(c.NamespaceQuota) == 0 {
		return nil, quota
	}
	return quota, nil
}

// Deployment returns the workload of a stateless component.
func Deployment(t *v1alpha1.TenantCluster, pods corev1.PodTemplateSpec, component string, replicas int32) *appsv1.Deployment {
	surge, unavailable, history := intstr.FromInt32(1), intstr.FromInt32(0), int32(2)
	var minReady int32
	if rollout := t.Spec.Expose.Rollout; rollout != nil && component == tenant.APIServer {
		minReady = rollout.MinReadySeconds
	}
	return &appsv1.Deployment{
		TypeMeta: tenant.TypeMeta("apps/v1", "Deployment"), ObjectMeta: tenant.Meta(t, component, component),
		Spec: appsv1.DeploymentSpec{
			Replicas: &replicas, RevisionHistoryLimit: &history, Selector: &metav1.LabelSelector{MatchLabels: tenant.Selector(component)},
			Strategy: appsv1.DeploymentStrategy{
				Type:          appsv1.RollingUpdateDeploymentStrategyType,
				RollingUpdate: &appsv1.RollingUpdateDeployment{MaxSurge: &surge, MaxUnavailable: &unavailable},
			},
			Template: pods, MinReadySeconds: minReady,
		},
	}
}

// Budget returns a PodDisruptionBudget that lets one of a component's pods be evicted at a time.
func Budget(t *v1alpha1.TenantCluster, component string, pods int32) *policyv1.PodDisruptionBudget {
	available, unhealthy := intstr.FromInt32(pods-1), policyv1.AlwaysAllow
	return &policyv1.PodDisruptionBudget{
		TypeMeta: tenant.TypeMeta("policy/v1", "PodDisruptionBudget"), ObjectMeta: tenant.Meta(t, component, component),
		Spec: policyv1.PodDisruptionBudgetSpec{
			MinAvailable: &available, Selector: &metav1.LabelSelector{MatchLabels: tenant.Selector(component)}, UnhealthyPodEvictionPolicy: &unhealthy,
		},
	}
}

func kubeconfigMap(component string) string { return component + "-kubeconfig" }

// Kubeconfig returns a ConfigMap with a kubeconfig that refers to certificate files, so that clients reload them.
func Kubeconfig(t *v1alpha1.TenantCluster, component, identity, server string) *corev1.ConfigMap {
	return &corev1.ConfigMap{
		TypeMeta: tenant.TypeMeta("v1", "ConfigMap"), ObjectMeta: tenant.Meta(t, kubeconfigMap(component), component),
		Data: map[string]string{"kubeconfig": kubeconfigText("tenant", identity, server)},
	}
}

// LocalServer is where a sidecar reaches its own API server.
var LocalServer = fmt.Sprintf("https://127.0.0.1:%d", tenant.APIPort)

func kubeconfigText(name, identity, server string) string {
	return fmt.Sprintf(`apiVersion: v1
kind: Config
clusters:
- name: %[1]s
  cluster: {server: %q, certificate-authority: %q}
users:
- name: self
  user: {client-certificate: %q, client-key: %q}
contexts:
- name: %[1]s
  context: {cluster: %[1]s, user: self}
current-context: %[1]s
`, name, server, tenant.CAFile(identity), tenant.CertFile(identity), tenant.KeyFile(identity))
}

// PullSecret is an image pull secret that is copied into the tenant's namespace.
type PullSecret struct {
	Source types.NamespacedName
	Name   string // of the copy
}

// PullSecrets lists the image pull secrets of a tenant: its own, then the operator's.
func PullSecrets(t *v1alpha1.TenantCluster, c Config) (all []PullSecret) {
	for _, ref := range t.Spec.ImagePullSecrets {
		all = append(all, PullSecret{types.NamespacedName{Namespace: t.Namespace, Name: ref.Name}, "pull-tenant-" + ref.Name})
	}
	for _, source := range c.PullSecrets {
		all = append(all, PullSecret{source, "pull-operator-" + source.Namespace + "." + source.Name})
	}
	return all
}

func (in Input) pullSecretRefs() (refs []corev1.LocalObjectReference) {
	for _, s := range PullSecrets(in.Tenant, in.Config) {
		refs = append(refs, corev1.LocalObjectReference{Name: s.Name})
	}
	return refs
}

// SharedObjects returns the controllers' kubeconfigs, and the copies of the pull secrets in sources. Only registry
// credentials are copied; the copy of a missing source is kept.
func (in Input) SharedObjects(sources map[string]*corev1.Secret) (all []metav1.Object, fault tenant.Fault) {
	all = []metav1.Object{
		Kubeconfig(in.Tenant, tenant.ControllerManager, credential.ControllerIdentity, tenant.APIURL(in.Tenant)),
		Kubeconfig(in.Tenant, tenant.Scheduler, credential.SchedulerIdentity, tenant.APIURL(in.Tenant)),
	}
	for _, s := range PullSecrets(in.Tenant, in.Config) {
		source := sources[s.Name]
		if p := agentpod.CheckPullSecret(s.Source, source); p.Reason != "" {
			fault = tenant.Stall(p.Reason, p.Message)
			continue
		}
		secret := pullSecretCopy(in.Tenant, s.Name)
		secret.Type, secret.Data = source.Type, source.Data
		all = append(all, secret)
	}
	return all, fault
}

func pullSecretCopy(t *v1alpha1.TenantCluster, name string) *corev1.Secret {
	secret := &corev1.Secret{TypeMeta: tenant.TypeMeta("v1", "Secret"), ObjectMeta: tenant.Meta(t, name, "")}
	secret.Labels[PullSecretLabel] = "true"
	return secret
}

// UnwantedPullSecrets returns the copies of pull secrets that no pod uses, and neither the spec nor the operator lists.
func (in Input) UnwantedPullSecrets(unused []string) (all []metav1.Object) {
	for _, name := range unused {
		if !slices.ContainsFunc(PullSecrets(in.Tenant, in.Config), func(s PullSecret) bool { return s.Name == name }) {
			all = append(all, pullSecretCopy(in.Tenant, name))
		}
	}
	return all
}

// FilesObjects returns the Secrets with the files that pods are to mount, and the old ones that no pod can need.
func (in Input) FilesObjects() (wanted, unwanted []metav1.Object) {
	for _, component := range tenant.Components {
		if secret := config.FilesCopy(in.Configuration(component)); secret != nil && in.ConfigurationFault(component) == (tenant.Fault{}) {
			wanted = append(wanted, secret)
		}
	}
	for _, spec := range in.Tenant.Spec.ExtraComponents {
		if secret := config.FilesCopy(in.extraFiles(spec)); secret != nil && in.ExtraFault(spec) == (tenant.Fault{}) {
			wanted = append(wanted, secret)
		}
	}
	return wanted, in.obsoleteFileCopies(wanted)
}

func (in Input) obsoleteFileCopies(wanted []metav1.Object) (unwanted []metav1.Object) {
	for _, old := range in.Files.Copies {
		current := slices.ContainsFunc(wanted, func(w metav1.Object) bool { return w.GetName() == old.Name })
		workload := auxiliary.WorkloadOf(old.Component)
		settled := old.Component == tenant.Etcd || in.Rolled(workload) || // No old ReplicaSet creates pods.
			!in.HasDeployment(workload) && auxiliary.IsExtra(old.Component)
		if !current && !old.InUse && settled {
			unwanted = append(unwanted, config.NamedFilesCopy(in.Tenant, old.Component, old.Name))
		}
	}
	return unwanted
}
