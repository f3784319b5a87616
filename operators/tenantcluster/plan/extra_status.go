package plan

import (
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/podstate"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/rotation"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

const (
	kmsPluginMissingReason = "KMSPluginMissing"
	kmsPluginFailedReason  = "KMSPluginFailed"
	notUsedReason          = "NotUsed"
)

// extraConditions leaves out the conditions of what a tenant has never used.
func extraConditions(o Observed) []metav1.Condition {
	return slices.DeleteFunc([]metav1.Condition{extraComponentsReady(o), kmsReady(o)}, func(c metav1.Condition) bool {
		return c.Reason == notUsedReason && tenant.FindCondition(o.Tenant.Status.Conditions, c.Type) == nil
	})
}

func extraComponentsReady(o Observed) metav1.Condition {
	const condition = v1alpha1.ExtraComponentsReadyCondition
	var unready []string
	for _, spec := range o.Tenant.Spec.ExtraComponents {
		if why := whyExtraNotReady(o, spec); why != "" {
			unready = append(unready, spec.Name+": "+why)
		}
	}
	switch {
	case len(o.Tenant.Spec.ExtraComponents) == 0:
		return tenant.ConditionTrue(condition, notUsedReason, "the tenant has no extra components")
	case shouldSleep(o):
		return tenant.ConditionFalse(condition, string(v1alpha1.PhaseHibernated), "extra components stop while the tenant hibernates")
	case len(unready) > 0:
		return tenant.ConditionFalse(condition, "NotReady", strings.Join(unready, "; "))
	}
	return tenant.ConditionTrue(condition, "Healthy", "all extra components are ready")
}

func whyExtraNotReady(o Observed, spec v1alpha1.ExtraComponent) string {
	component := auxiliary.Extra(spec)
	pods := append(activePods(o, component.Name), sidecarsNamed(o, component.Name)...)
	if i := slices.IndexFunc(pods, func(p Pod) bool { return !p.Ready }); i >= 0 {
		return pods[i].Name + ": " + pods[i].Why
	}
	switch invalid := extraFault(o, spec); {
	case invalid.Message != "":
		return invalid.Message
	case len(pods) == 0:
		return notReady(o, component.Name)
	case !o.Deployments[component.Deployment].rolled():
		return "waiting for all pods of " + component.Deployment + " to be up to date and ready"
	}
	return ""
}

func sidecarsNamed(o Observed, name string) []Pod {
	return slices.DeleteFunc(slices.Clone(o.Extra.Sidecars), func(p Pod) bool { return p.Component != name })
}

// extraStartFault is the first problem of an extra component's own container that needs a user. That of a sidecar
// comes before the problems of the API server, which it causes.
func extraStartFault(o Observed, sidecars bool) tenant.Fault {
	for _, spec := range o.Tenant.Spec.ExtraComponents {
		if spec.Sidecar != sidecars || restoreLock(o) != nil {
			continue
		}
		for _, p := range extraProblems(o, spec) {
			if !p.Capacity && (p.Reason == v1alpha1.CrashLoopReason || p.Reason == v1alpha1.ImagePullFailedReason) {
				p.Remedy = "check its entry in spec.extraComponents, spec.imagePullSecrets, and the container's logs"
			}
			if p.NeedsUser(o.Now) {
				return tenant.Stall(p.Reason, "extra component "+spec.Name+": "+p.Cause+"; "+p.Remedy)
			}
		}
	}
	return tenant.Fault{}
}

// extraProblems leaves a sidecar with a kubeconfig to the problems of its API server, for want of which it may fail.
func extraProblems(o Observed, spec v1alpha1.ExtraComponent) []podstate.Problem {
	name := auxiliary.Extra(spec).Name
	all := problems(o, name)
	for _, sidecar := range sidecarsNamed(o, name) {
		if p, failing := podstate.ProblemOf(sidecar, name); failing && (!spec.Kubeconfig || p.Reason != v1alpha1.CrashLoopReason) {
			all = append(all, p)
		}
	}
	return all
}

func requiredPlugins(o Observed) []string {
	if o.Rotation.Keyring == nil {
		return nil
	}
	return rotation.EncryptionOf(credentialsOf(o)).RequiredPlugins()
}

// workingRetiredPlugins covers older data that no restore has inspected, such as a snapshot of the volumes. A failing
// plugin is left out: it blocks the rewrite, so it must remain removable unless objects are known to need it.
func workingRetiredPlugins(o Observed) (names []string) {
	if o.Rotation.Keyring == nil || !o.Rotation.Keyring.Encryption.Restored || o.Extra.KMSFailure != nil {
		return nil
	}
	for _, key := range o.Rotation.Keyring.Encryption.Keys {
		sidecar := auxiliary.Extra(v1alpha1.ExtraComponent{Name: key.Plugin, Sidecar: true}).Name
		if slices.ContainsFunc(sidecarsNamed(o, sidecar), func(p Pod) bool { return p.Ready }) {
			names = append(names, key.Plugin)
		}
	}
	return names
}

// missingPluginFault keeps the API servers' template, and with it a plugin that was removed too early.
func missingPluginFault(o Observed) tenant.Fault {
	for _, name := range slices.Concat(requiredPlugins(o), workingRetiredPlugins(o)) {
		if !slices.Contains(auxiliary.PossiblePlugins(o.Tenant), name) {
			return tenant.Stall(kmsPluginMissingReason, fmt.Sprintf("stored objects need the KMS plugin %s; keep it in "+
				"spec.extraComponents, as a sidecar without a kubeconfig, until the rotation of encryption-key has completed", name))
		}
	}
	return tenant.Fault{}
}

// kmsProblem prefers the state of a plugin's container to what an API server reports about its socket.
func kmsProblem(o Observed) (_ podstate.Problem, failing bool) {
	problem := func(pod Pod, what string) (podstate.Problem, bool) {
		return podstate.Problem{Since: pod.Since, Cause: fmt.Sprintf("%s fails in pod %s: %s; stored objects are unchanged. "+
			"Check the plugin's logs, key, credentials and spec.networkPolicy.egress", what, pod.Name, pod.Why)}, true
	}
	for _, name := range requiredPlugins(o) {
		for _, sidecar := range sidecarsNamed(o, auxiliary.ExtraSidecar(name).Name) {
			if _, failing := podstate.ProblemOf(sidecar, sidecar.Component); failing {
				return problem(sidecar, "KMS plugin "+name)
			}
		}
	}
	if pod := o.Extra.KMSFailure; pod != nil {
		return problem(*pod, "a KMS plugin")
	}
	return podstate.Problem{}, false
}

func kmsFault(o Observed) tenant.Fault {
	if p, failing := kmsProblem(o); failing && p.NeedsUser(o.Now) {
		return tenant.Stall(kmsPluginFailedReason, p.Cause)
	}
	return tenant.Fault{}
}

func kmsReady(o Observed) metav1.Condition {
	const condition = v1alpha1.KMSReadyCondition
	problem, failing := kmsProblem(o)
	switch missing := missingPluginFault(o); {
	case missing.Reason != "":
		return tenant.ConditionFalse(condition, missing.Reason, missing.Message)
	case failing:
		return tenant.ConditionFalse(condition, kmsPluginFailedReason, problem.Cause)
	case len(requiredPlugins(o)) == 0:
		return tenant.ConditionTrue(condition, notUsedReason, "the tenant needs no KMS plugin")
	case readyPods(o, APIServer) == 0:
		return metav1.Condition{
			Type: condition, Status: metav1.ConditionUnknown, Reason: "APIServerNotReady", Message: "no API server is ready",
		}
	}
	return tenant.ConditionTrue(condition, "Healthy", "no API server reports a failure of "+strings.Join(requiredPlugins(o), " or "))
}
