package plan

import (
	"cmp"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/config"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/metadata"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// ConfigurationSteps are the actions of the configuration feature.
type ConfigurationSteps struct {
	// Scale has the new replicas of Deployments that keep their pod template.
	Scale map[string]int32
}

// configurationFault is why a component must not get the template of the spec.
func configurationFault(o Observed, component string) tenant.Fault {
	if wrong := versionFault(o, component); wrong != (tenant.Fault{}) {
		return wrong
	}
	if wrong := checkArgs(o, component); wrong != "" {
		return tenant.Stall(v1alpha1.InvalidExtraArgsReason, wrong)
	}
	c := configOf(o, component)
	wrong := cmp.Or(placementFault(o.Tenant), metadata.Check(o.Tenant), config.FilesFault(c), config.FileFlagsFault(c))
	switch component {
	case Etcd:
		return cmp.Or(wrong, quotaFault(o))
	case APIServer:
		return cmp.Or(wrong, config.IssuerFault(c), sidecarsFault(o))
	}
	return wrong
}

// firstConfigurationFault also covers the components of a new tenant that are not due yet.
func firstConfigurationFault(o Observed) tenant.Fault {
	wrong := kubernetesFault(o.Tenant, cmp.Or(o.Upgrade.requested, o.Tenant).Spec.Version)
	for _, component := range Components {
		if _, deployed := o.Deployments[component]; wrong == (tenant.Fault{}) && !deployed {
			wrong = configurationFault(o, component)
		}
	}
	return wrong
}

func configurationStatus(o Observed, desired []metav1.Condition) []metav1.Condition {
	for _, c := range []metav1.Condition{
		nodeRestrictionEnabled(o), quorumSpread(o), networkFitsPreset(o.Tenant), versionSupported(o.Tenant),
	} {
		if c.Status == metav1.ConditionFalse || tenant.FindCondition(o.Tenant.Status.Conditions, c.Type) != nil {
			desired = append(desired, c)
		}
	}
	rolling, signing := tenant.FindCondition(desired, v1alpha1.RollingOutCondition), config.DesiredIssuers(o.Tenant)[0]
	if rolling == nil || rolling.Status == metav1.ConditionTrue || config.Issuers(configOf(o, APIServer))[0] == signing ||
		!tenant.IsTrue(desired, v1alpha1.ReadyCondition) {
		return desired
	}
	// The first of two rollouts is done, but its old pods have not exited yet.
	*rolling = tenant.ConditionTrue(rolling.Type, "RollingOut", "waiting for all API servers to accept the issuer "+signing)
	return append(desired, tenant.ConditionTrue(v1alpha1.ReconcilingCondition, rolling.Reason, rolling.Message))
}

func nodeRestrictionEnabled(o Observed) metav1.Condition {
	const risk = "API servers run without NodeRestriction, so a node can change other nodes and their pods: "
	deployed := config.ParseArgs(o.Configuration.APIServerArgs)
	switch {
	case len(deployed) == 0 || slices.Contains(deployed.Entries(config.EnablePluginsFlag), config.NodeRestriction):
		return tenant.ConditionTrue(v1alpha1.NodeRestrictionEnabledCondition, "Enabled", "NodeRestriction is enabled")
	case slices.Contains(deployed.Entries(config.DisablePluginsFlag), config.NodeRestriction):
		return tenant.ConditionFalse(v1alpha1.NodeRestrictionEnabledCondition, "Disabled",
			risk+"--disable-admission-plugins names it; remove it from spec.apiServer.extraArgs")
	}
	return tenant.ConditionFalse(v1alpha1.NodeRestrictionEnabledCondition, "Replaced", risk+"--enable-admission-plugins has "+
		"replaced it; their next rollout adds it, and adding it to that flag in spec.apiServer.extraArgs starts one")
}

// filesObjects returns the copies that pods are to get, and those that none can need any more.
func filesObjects(o Observed) (wanted, unwanted []metav1.Object) {
	for _, component := range Components {
		if secret := config.FilesCopy(configOf(o, component)); secret != nil && configurationFault(o, component) == (tenant.Fault{}) {
			wanted = append(wanted, secret)
		}
	}
	for _, spec := range o.Tenant.Spec.ExtraComponents {
		if secret := config.FilesCopy(extraFiles(o, spec)); secret != nil && extraFault(o, spec) == (tenant.Fault{}) {
			wanted = append(wanted, secret)
		}
	}
	return wanted, obsoleteFileCopies(o, wanted)
}

func obsoleteFileCopies(o Observed, wanted []metav1.Object) (unwanted []metav1.Object) {
	for _, old := range o.Configuration.Copies {
		current := slices.ContainsFunc(wanted, func(w metav1.Object) bool { return w.GetName() == old.Name })
		d, deployed := o.Deployments[auxiliary.WorkloadOf(old.Component)]
		settled := old.Component == Etcd || d.rolled() || !deployed && auxiliary.IsExtra(old.Component) // No old ReplicaSet creates pods.
		if !current && !old.InUse && settled {
			unwanted = append(unwanted, config.NamedFilesCopy(o.Tenant, old.Component, old.Name))
		}
	}
	return unwanted
}

// planHeldReplicas scales the Deployments whose pod template is held, and which the plan therefore does not apply. A
// mistake in the spec, a rotation or an upgrade must not block an emergency scale-up.
func planHeldReplicas(o Observed, p *Plan) {
	for _, component := range Components[1:] {
		d, deployed := o.Deployments[component]
		wanted := tenant.Replicas(o.Tenant, component)
		// Without its credentials, no new pod could start, and a running one could not be replaced.
		if !deployed || d.Replicas == wanted || appliesDeployment(*p, component) || !isTrusted(o, component) {
			continue
		}
		if p.Configuration.Scale == nil {
			p.Configuration.Scale = map[string]int32{}
		}
		p.Configuration.Scale[component] = wanted
	}
}

func appliesDeployment(p Plan, name string) bool {
	for _, object := range p.Objects {
		if d, is := object.(*appsv1.Deployment); is && d.Name == name {
			return true
		}
	}
	return false
}
