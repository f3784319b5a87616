// Package extra has the certificates, Services, faults and conditions of spec.extraComponents, including KMS plugins.
package extra

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/credential"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/podstate"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/render"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/rotation"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

const (
	kmsPluginMissingReason = "KMSPluginMissing"
	kmsPluginFailedReason  = "KMSPluginFailed"
	notUsedReason          = "NotUsed"
)

// State is what was observed of extra components, besides their Deployments and pods.
type State struct {
	// Existing are the components that have a Deployment, a Service or a certificate.
	Existing []string
	// Mounted are the Secrets that a pod or a pod template refers to.
	Mounted map[string]bool
	// Sidecars has an entry for each extra container of each API server that is not terminating.
	Sidecars []podstate.Pod
	// KMSFailure is an API server that is not ready because of a plugin. Its Why is the server's own report.
	KMSFailure *podstate.Pod
}

// Input is the extra components of a tenant.
type Input struct {
	render.Input
	Seen State
}

// Certificates requests a client certificate for each extra component with a kubeconfig.
func Certificates(t *v1alpha1.TenantCluster) (all []credential.Request) {
	for _, spec := range t.Spec.ExtraComponents {
		if spec.Kubeconfig {
			user := credential.ExtraUserPrefix + spec.Name
			all = append(all, credential.Client(t, auxiliary.Extra(spec).Name, credential.CA, user, credential.ExtraGroup))
		}
	}
	return all
}

// Objects returns the Services, kubeconfigs and disruption budgets, and all that is left of removed components.
func (in Input) Objects() (wanted, unwanted []metav1.Object) {
	t := in.Tenant
	for _, spec := range t.Spec.ExtraComponents {
		if spec.Kubeconfig {
			wanted = append(wanted, kubeconfig(t, spec))
		}
		if len(spec.Ports) > 0 {
			wanted = append(wanted, serviceOf(t, spec))
		}
		if spec.Replicas > 1 {
			wanted = append(wanted, render.Budget(t, auxiliary.Extra(spec).Name, spec.Replicas))
		}
	}
	for _, name := range in.Seen.Existing {
		unwanted = append(unwanted, in.obsoleteObjects(name)...)
	}
	return wanted, unwanted
}

// obsoleteObjects lists a component's objects to delete. Those by which State.Existing finds it come last, for retries.
func (in Input) obsoleteObjects(name string) (all []metav1.Object) {
	t := in.Tenant
	spec, inSpec := tenant.ExtraComponent(t, name)
	if spec.Replicas <= 1 {
		all = append(all, render.Budget(t, name, 1))
	}
	if !spec.Kubeconfig && !in.Seen.Mounted[name] {
		all = append(all, render.Kubeconfig(t, name, name, tenant.APIURL(t)),
			&corev1.Secret{TypeMeta: tenant.TypeMeta("v1", "Secret"), ObjectMeta: tenant.Meta(t, name, name)})
	}
	if len(spec.Ports) == 0 {
		all = append(all, &corev1.Service{TypeMeta: tenant.TypeMeta("v1", "Service"), ObjectMeta: tenant.Meta(t, name, name)})
	}
	if !inSpec {
		all = append(all, &appsv1.Deployment{TypeMeta: tenant.TypeMeta("apps/v1", "Deployment"), ObjectMeta: tenant.Meta(t, name, name)})
	}
	return all
}

// kubeconfig points a sidecar at the API server in its own pod: the Service has no endpoint until that pod is ready.
func kubeconfig(t *v1alpha1.TenantCluster, spec v1alpha1.ExtraComponent) *corev1.ConfigMap {
	name := auxiliary.Extra(spec).Name
	if spec.Sidecar {
		return render.Kubeconfig(t, name, name, render.LocalServer)
	}
	return render.Kubeconfig(t, name, name, tenant.APIURL(t))
}

func serviceOf(t *v1alpha1.TenantCluster, spec v1alpha1.ExtraComponent) *corev1.Service {
	component := auxiliary.Extra(spec)
	service := &corev1.Service{
		TypeMeta: tenant.TypeMeta("v1", "Service"), ObjectMeta: tenant.Meta(t, component.Name, component.Name),
		Spec: corev1.ServiceSpec{Selector: tenant.Selector(component.Deployment)},
	}
	for _, port := range spec.Ports {
		service.Spec.Ports = append(service.Spec.Ports, corev1.ServicePort{
			Name: fmt.Sprint("tcp-", port), Port: port, TargetPort: intstr.FromInt32(port), Protocol: corev1.ProtocolTCP,
		})
	}
	return service
}

// FirstSpecFault returns the first error in spec.extraComponents, or in an egress rule that names an unknown component.
func (in Input) FirstSpecFault() (first tenant.Fault) {
	names := []string{""}
	for _, spec := range in.Tenant.Spec.ExtraComponents {
		names, first = append(names, spec.Name), cmp.Or(first, in.ExtraFault(spec))
	}
	for i, rule := range cmp.Or(in.Tenant.Spec.NetworkPolicy, &v1alpha1.TenantNetworkPolicy{}).Egress {
		if !slices.Contains(names, rule.Component) {
			return tenant.Stall(v1alpha1.InvalidNetworkPolicyReason, fmt.Sprintf("spec.networkPolicy.egress[%d].component: "+
				"spec.extraComponents has no %q; correct the name, or remove the rule", i, rule.Component))
		}
	}
	return first
}

// Conditions returns ExtraComponentsReady and KMSReady, except for a feature that the tenant has never used.
func (in Input) Conditions() []metav1.Condition {
	return slices.DeleteFunc([]metav1.Condition{in.componentsReady(), in.kmsReady()}, func(c metav1.Condition) bool {
		return c.Reason == notUsedReason && tenant.FindCondition(in.Tenant.Status.Conditions, c.Type) == nil
	})
}

func (in Input) componentsReady() metav1.Condition {
	const condition = v1alpha1.ExtraComponentsReadyCondition
	var unready []string
	for _, spec := range in.Tenant.Spec.ExtraComponents {
		if why := in.whyNotReady(spec); why != "" {
			unready = append(unready, spec.Name+": "+why)
		}
	}
	switch {
	case len(in.Tenant.Spec.ExtraComponents) == 0:
		return tenant.ConditionTrue(condition, notUsedReason, "the tenant has no extra components")
	case in.ShouldSleep():
		return tenant.ConditionFalse(condition, string(v1alpha1.PhaseHibernated), "extra components stop while the tenant hibernates")
	case len(unready) > 0:
		return tenant.ConditionFalse(condition, "NotReady", strings.Join(unready, "; "))
	}
	return tenant.ConditionTrue(condition, "Healthy", "all extra components are ready")
}

func (in Input) whyNotReady(spec v1alpha1.ExtraComponent) string {
	component := auxiliary.Extra(spec)
	pods := append(in.ActivePods(component.Name), in.Seen.sidecarsNamed(component.Name)...)
	if i := slices.IndexFunc(pods, func(p podstate.Pod) bool { return !p.Ready }); i >= 0 {
		return pods[i].Name + ": " + pods[i].Why
	}
	switch invalid := in.ExtraFault(spec); {
	case invalid.Message != "":
		return invalid.Message
	case len(pods) == 0:
		return in.NotReady(component.Name)
	case !in.Rolled(component.Deployment):
		return "waiting for all pods of " + component.Deployment + " to be up to date and ready"
	}
	return ""
}

func (s State) sidecarsNamed(name string) []podstate.Pod {
	return slices.DeleteFunc(slices.Clone(s.Sidecars), func(p podstate.Pod) bool { return p.Component != name })
}

// ContainerFault returns the first container problem that needs a user, of either the sidecars or the other extra
// components. The caller reports that of a sidecar before the problems that it causes for the API server.
func (in Input) ContainerFault(sidecars bool) tenant.Fault {
	for _, spec := range in.Tenant.Spec.ExtraComponents {
		if spec.Sidecar != sidecars || in.Restoring() {
			continue
		}
		for _, p := range in.containerProblems(spec) {
			if !p.Capacity && (p.Reason == v1alpha1.CrashLoopReason || p.Reason == v1alpha1.ImagePullFailedReason) {
				p.Remedy = "check its entry in spec.extraComponents, spec.imagePullSecrets, and the container's logs"
			}
			if p.NeedsUser(in.Now) {
				return tenant.Stall(p.Reason, "extra component "+spec.Name+": "+p.Cause+"; "+p.Remedy)
			}
		}
	}
	return tenant.Fault{}
}

// containerProblems omits the crash loop of a sidecar with a kubeconfig, which a failing API server may have caused.
func (in Input) containerProblems(spec v1alpha1.ExtraComponent) []podstate.Problem {
	name := auxiliary.Extra(spec).Name
	all := in.Problems(name)
	for _, sidecar := range in.Seen.sidecarsNamed(name) {
		if p, failing := podstate.ProblemOf(sidecar, name); failing && (!spec.Kubeconfig || p.Reason != v1alpha1.CrashLoopReason) {
			all = append(all, p)
		}
	}
	return all
}

func requiredPlugins(keys credential.Input) []string {
	return rotation.EncryptionOf(keys).RequiredPlugins()
}

// workingRetiredPlugins lists the healthy KMS plugins in the keyring while etcd has restored data, which may need them:
// no restore inspects a volume snapshot. A failing plugin is left out, as it blocks the rewrite and must be removable.
func workingRetiredPlugins(keys credential.Input, seen State) (names []string) {
	if keys.Keyring == nil || !keys.Keyring.Encryption.Restored || seen.KMSFailure != nil {
		return nil
	}
	for _, key := range keys.Keyring.Encryption.Keys {
		sidecar := auxiliary.ExtraSidecar(key.Plugin).Name
		if slices.ContainsFunc(seen.sidecarsNamed(sidecar), func(p podstate.Pod) bool { return p.Ready }) {
			names = append(names, key.Plugin)
		}
	}
	return names
}

// MissingPlugin reports a needed KMS plugin that the spec lacks. The fault keeps the API servers on their old template.
func MissingPlugin(keys credential.Input, seen State) tenant.Fault {
	for _, name := range slices.Concat(requiredPlugins(keys), workingRetiredPlugins(keys, seen)) {
		if !slices.Contains(auxiliary.PossiblePlugins(keys.Tenant), name) {
			return tenant.Stall(kmsPluginMissingReason, fmt.Sprintf("stored objects need the KMS plugin %s; keep it in "+
				"spec.extraComponents, as a sidecar without a kubeconfig, until the rotation of encryption-key has completed", name))
		}
	}
	return tenant.Fault{}
}

// kmsProblem finds a failing KMS plugin: from its container's state, or else from an API server's health report.
func (in Input) kmsProblem() (_ podstate.Problem, failing bool) {
	problem := func(pod podstate.Pod, what string) (podstate.Problem, bool) {
		return podstate.Problem{Since: pod.Since, Cause: fmt.Sprintf("%s fails in pod %s: %s; stored objects are unchanged. "+
			"Check the plugin's logs, key, credentials and spec.networkPolicy.egress", what, pod.Name, pod.Why)}, true
	}
	for _, name := range requiredPlugins(in.Keys) {
		for _, sidecar := range in.Seen.sidecarsNamed(auxiliary.ExtraSidecar(name).Name) {
			if _, failing := podstate.ProblemOf(sidecar, sidecar.Component); failing {
				return problem(sidecar, "KMS plugin "+name)
			}
		}
	}
	if pod := in.Seen.KMSFailure; pod != nil {
		return problem(*pod, "a KMS plugin")
	}
	return podstate.Problem{}, false
}

// KMSFault is a failure of a plugin that has lasted too long to end by itself.
func (in Input) KMSFault() tenant.Fault {
	if p, failing := in.kmsProblem(); failing && p.NeedsUser(in.Now) {
		return tenant.Stall(kmsPluginFailedReason, p.Cause)
	}
	return tenant.Fault{}
}

func (in Input) kmsReady() metav1.Condition {
	const condition = v1alpha1.KMSReadyCondition
	problem, failing := in.kmsProblem()
	switch missing := in.MissingPlugin; {
	case missing.Reason != "":
		return tenant.ConditionFalse(condition, missing.Reason, missing.Message)
	case failing:
		return tenant.ConditionFalse(condition, kmsPluginFailedReason, problem.Cause)
	case len(requiredPlugins(in.Keys)) == 0:
		return tenant.ConditionTrue(condition, notUsedReason, "the tenant needs no KMS plugin")
	case in.ReadyPods(tenant.APIServer) == 0:
		return metav1.Condition{
			Type: condition, Status: metav1.ConditionUnknown, Reason: "APIServerNotReady", Message: "no API server is ready",
		}
	}
	return tenant.ConditionTrue(condition, "Healthy", "no API server reports a failure of "+strings.Join(requiredPlugins(in.Keys), " or "))
}
