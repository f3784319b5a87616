package plan

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/credential"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/expose"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// render returns the desired objects in the order in which they are applied. It skips components whose spec is invalid,
// and returns the first such fault.
func render(o Observed, c Config, pending *Preflight, supporting []metav1.Object) ([]metav1.Object, tenant.Fault) {
	t := o.Tenant
	all := []metav1.Object{namespace(t, c), withNodePortAllocation(t, expose.APIService(t))}
	for _, e := range allEtcds(o) {
		all = append(all, etcdSet(t, EtcdNames(e).Name).Service(true, "client", "peer"))
	}
	if o.Address == "" || !o.Sized && !c.SizeInTemplate { // certificates and flags need the address, pods the sizes
		return all, tenant.Fault{}
	}
	all = append(all, kubeconfig(t, ControllerManager, credential.ControllerIdentity), kubeconfig(t, Scheduler, credential.SchedulerIdentity))
	secrets, first := pullSecretCopies(o, c)
	all = slices.Concat(all, secrets, supporting)
	for _, component := range Components {
		object, wrong := workload(o, c, component, pending)
		if object != nil {
			all = append(all, withRetry(o, component, object))
		}
		first = cmp.Or(first, wrong)
	}
	dedicated, wrong := dedicatedWorkloads(o, c, pending)
	return slices.Concat(all, dedicated, budgets(o)), cmp.Or(first, wrong)
}

// heldBack reports whether a component's pod template has to stay as it is for now.
func heldBack(o Observed, component string, pending *Preflight) bool {
	return component == Etcd && pending != nil || awaitsAPIServers(o, component) || !isTrusted(o, component) ||
		heldForHibernation(o, component) || staysStopped(o, component)
}

// isTrusted is false while a CA or key of a component is unknown, without which its template would be another.
func isTrusted(o Observed, component string) bool {
	return credential.Trusted(credentialsOf(o), programOf(o, component).secrets)
}

const (
	retryAnnotation = "metapilot.io/retry"
	retryPeriod     = 30 * time.Second
)

// withRetry touches a workload periodically while its pods are refused. Its controller then tries again at once;
// otherwise its back-off, which grows to over 16 minutes, would prolong the outage after the cause is gone.
func withRetry(o Observed, component string, workload metav1.Object) metav1.Object {
	if createFailure(o, component).Message != "" {
		workload.GetAnnotations()[retryAnnotation] = o.Now.UTC().Truncate(retryPeriod).Format(time.RFC3339)
	}
	return workload
}

// due reports whether a component's workload should exist. In a new tenant, each component waits for its dependencies, so
// that it does not start into a back-off. An existing workload always stays.
func due(o Observed, component string) bool {
	if component == Etcd { // A bootstrap ConfigMap that came back with a restore must be gone before any pod starts.
		return o.Etcd.Spec != nil || !o.BootstrapExists || !etcdInitialized(o)
	}
	_, deployed := o.Deployments[component]
	return deployed || canStart(o, component)
}

// canStart reports whether what a stateless component depends on is ready.
func canStart(o Observed, component string) bool {
	if component != APIServer {
		return o.Deployments[APIServer].Ready > 0
	}
	return !slices.ContainsFunc(allEtcds(o), func(e Observed) bool {
		// No client may write while an empty member could still bootstrap.
		return isRouted(e) && (!hasQuorum(e) || e.BootstrapExists || dataLoss(e) != tenant.Fault{})
	})
}

func readyPods(o Observed, component string) (n int32) {
	for _, pod := range o.Pods {
		if pod.Component == component && pod.Ready {
			n++
		}
	}
	return n
}

// workload is the Deployment or StatefulSet of a component; nil if it is to be left as it is. etcd's StatefulSet follows
// the membership even while its template cannot be updated.
func workload(o Observed, c Config, component string, pending *Preflight) (metav1.Object, tenant.Fault) {
	if !due(o, component) {
		return nil, tenant.Fault{}
	}
	var pods *corev1.PodTemplateSpec
	held, wrong := heldByFeature(o, c, component)
	if !held && !heldBack(o, component, pending) {
		pods, wrong = checkedTemplate(o, c, component)
	}
	if component == Etcd {
		set, rolledBack := etcdWorkload(o, pods)
		return set, cmp.Or(wrong, rolledBack)
	}
	if pods == nil {
		return nil, wrong
	}
	return deployment(o.Tenant, *pods, component), tenant.Fault{}
}

// checkedTemplate is the pod template of a component, unless its flags are wrong or it has no image.
func checkedTemplate(o Observed, c Config, component string) (*corev1.PodTemplateSpec, tenant.Fault) {
	pods, err := template(o, c, component)
	if err != nil {
		return nil, tenant.Stall("ImageUnknown", err.Error())
	}
	if wrong := checkArgs(o, component); wrong != "" {
		return nil, tenant.Stall("InvalidExtraArgs", wrong)
	}
	return &pods, tenant.Fault{}
}

func etcdSet(t *v1alpha1.TenantCluster, name string) etcdset.Set {
	return etcdset.Set{Meta: tenant.Meta(t, name, name), Selector: tenant.Selector(name)}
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

// budgets keep drains from taking too much at once. A single pod has none, or its node could never be drained.
func budgets(o Observed) []metav1.Object {
	var all []metav1.Object
	for _, component := range Components {
		if n := budgetedPods(o, component); n > 1 {
			all = append(all, budget(o.Tenant, component, n))
		}
	}
	return all
}

// unwantedBudgets are those of components that have one pod now.
func unwantedBudgets(o Observed) []metav1.Object {
	var all []metav1.Object
	for _, component := range Components {
		if budgetedPods(o, component) == 1 {
			all = append(all, budget(o.Tenant, component, 1))
		}
	}
	return all
}

// budgetedPods is the number of pods that a disruption budget is sized for. For etcd only voters count.
func budgetedPods(o Observed, component string) int32 {
	if component == Etcd {
		return voters(o)
	}
	return tenant.Replicas(o.Tenant, component)
}

func budget(t *v1alpha1.TenantCluster, component string, pods int32) *policyv1.PodDisruptionBudget {
	if IsEtcd(component) {
		return etcdSet(t, component).Budget(pods)
	}
	available, unhealthy := intstr.FromInt32(pods-1), policyv1.AlwaysAllow
	return &policyv1.PodDisruptionBudget{
		TypeMeta: tenant.TypeMeta("policy/v1", "PodDisruptionBudget"), ObjectMeta: tenant.Meta(t, component, component),
		Spec: policyv1.PodDisruptionBudgetSpec{
			MinAvailable: &available, Selector: &metav1.LabelSelector{MatchLabels: tenant.Selector(component)}, UnhealthyPodEvictionPolicy: &unhealthy,
		},
	}
}
