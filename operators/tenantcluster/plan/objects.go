package plan

import (
	"cmp"
	"fmt"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/credential"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/datastore"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// canRender is false until the certificates and flags have the address, and the pods their sizes.
func canRender(o Observed, c Config) bool { return o.Address != "" && (o.Sized || c.SizeInTemplate) }

func sharedObjects(o Observed, c Config) ([]metav1.Object, tenant.Fault) {
	secrets, invalid := pullSecretCopies(o, c)
	return append([]metav1.Object{
		kubeconfig(o.Tenant, ControllerManager, credential.ControllerIdentity), kubeconfig(o.Tenant, Scheduler, credential.SchedulerIdentity),
	}, secrets...), invalid
}

// planDeployments lets each component of a new tenant wait for its dependencies, so that it does not start into a
// back-off. A single pod has no budget, or its node could never be drained.
func planDeployments(o Observed, c Config, p *Plan) (first tenant.Fault) {
	for _, component := range Components[1:] {
		if _, deployed := o.Deployments[component]; deployed || canStart(o, component) {
			pods, invalid := desiredTemplate(o, c, component)
			if pods != nil {
				p.Objects = append(p.Objects, withRetry(o, component, deployment(o.Tenant, *pods, component)))
			}
			first = cmp.Or(first, invalid)
		}
		if n := tenant.Replicas(o.Tenant, component); n == 1 {
			p.Unwanted = append(p.Unwanted, budget(o.Tenant, component, 1))
		} else if n > 1 && canRender(o, c) {
			p.Objects = append(p.Objects, budget(o.Tenant, component, n))
		}
	}
	return first
}

// desiredTemplate is nil if a component's pod template has to stay as it is for now.
func desiredTemplate(o Observed, c Config, component string) (*corev1.PodTemplateSpec, tenant.Fault) {
	if !canRender(o, c) {
		return nil, tenant.Fault{}
	}
	held, invalid := heldByFeature(o, c, kindOf(component))
	if held || awaitsAPIServers(o, component) || !isTrusted(o, component) || heldForHibernation(o, component) || staysStopped(o, component) {
		return nil, invalid
	}
	return checkedTemplate(o, c, component)
}

// kindOf returns Etcd for a dedicated etcd, which spec.etcd configures too.
func kindOf(component string) string {
	if IsEtcd(component) {
		return Etcd
	}
	return component
}

// isTrusted is false while a CA or key of a component is unknown, without which its template would be another.
func isTrusted(o Observed, component string) bool {
	return credential.Trusted(credentialsOf(o), programOf(o, component).secrets)
}

func withRetry(o Observed, component string, d *appsv1.Deployment) *appsv1.Deployment {
	if createFailure(o, component).Message != "" {
		etcdset.RetryCreation(&d.ObjectMeta, o.Now)
	}
	return d
}

// canStart reports whether what a stateless component depends on is ready.
func canStart(o Observed, component string) bool {
	if component != APIServer {
		return o.Deployments[APIServer].Ready > 0
	}
	return !slices.ContainsFunc(allEtcds(o), func(e datastore.Etcd) bool { return e.Routed() && !e.AdmitsClients() })
}

func readyPods(o Observed, component string) (n int32) {
	for _, pod := range o.Pods {
		if pod.Component == component && pod.Ready {
			n++
		}
	}
	return n
}

// checkedTemplate is the pod template of a component, unless its flags are wrong or it has no image.
func checkedTemplate(o Observed, c Config, component string) (*corev1.PodTemplateSpec, tenant.Fault) {
	pods, err := template(o, c, component)
	if err != nil {
		return nil, tenant.Stall("ImageUnknown", err.Error())
	}
	if wrong := checkArgs(o, kindOf(component)); wrong != "" {
		return nil, tenant.Stall("InvalidExtraArgs", wrong)
	}
	return &pods, tenant.Fault{}
}

// kubeconfig names files, not their content: a client reloads the files when they change.
func kubeconfig(t *v1alpha1.TenantCluster, component, identity string) *corev1.ConfigMap {
	return kubeconfigFor(t, component, identity, tenant.APIURL(t))
}

func kubeconfigFor(t *v1alpha1.TenantCluster, component, identity, server string) *corev1.ConfigMap {
	text := fmt.Sprintf(`apiVersion: v1
kind: Config
clusters:
- name: tenant
  cluster: {server: %q, certificate-authority: %q}
users:
- name: self
  user: {client-certificate: %q, client-key: %q}
contexts:
- name: tenant
  context: {cluster: tenant, user: self}
current-context: tenant
`, server, tenant.CAFile(identity), tenant.CertFile(identity), tenant.KeyFile(identity))
	return &corev1.ConfigMap{
		TypeMeta: tenant.TypeMeta("v1", "ConfigMap"), ObjectMeta: tenant.Meta(t, kubeconfigMap(component), component),
		Data: map[string]string{"kubeconfig": text},
	}
}

func deployment(t *v1alpha1.TenantCluster, pods corev1.PodTemplateSpec, component string) *appsv1.Deployment {
	count, surge, unavailable, history := tenant.Replicas(t, component), intstr.FromInt32(1), intstr.FromInt32(0), int32(2)
	var minReady int32
	if rollout := t.Spec.Expose.Rollout; rollout != nil && component == APIServer {
		minReady = rollout.MinReadySeconds
	}
	return &appsv1.Deployment{
		TypeMeta: tenant.TypeMeta("apps/v1", "Deployment"), ObjectMeta: tenant.Meta(t, component, component),
		Spec: appsv1.DeploymentSpec{
			Replicas: &count, RevisionHistoryLimit: &history, Selector: &metav1.LabelSelector{MatchLabels: tenant.Selector(component)},
			Strategy: appsv1.DeploymentStrategy{
				Type:          appsv1.RollingUpdateDeploymentStrategyType,
				RollingUpdate: &appsv1.RollingUpdateDeployment{MaxSurge: &surge, MaxUnavailable: &unavailable},
			},
			Template: pods, MinReadySeconds: minReady,
		},
	}
}

func budget(t *v1alpha1.TenantCluster, component string, pods int32) *policyv1.PodDisruptionBudget {
	available, unhealthy := intstr.FromInt32(pods-1), policyv1.AlwaysAllow
	return &policyv1.PodDisruptionBudget{
		TypeMeta: tenant.TypeMeta("policy/v1", "PodDisruptionBudget"), ObjectMeta: tenant.Meta(t, component, component),
		Spec: policyv1.PodDisruptionBudgetSpec{
			MinAvailable: &available, Selector: &metav1.LabelSelector{MatchLabels: tenant.Selector(component)}, UnhealthyPodEvictionPolicy: &unhealthy,
		},
	}
}
