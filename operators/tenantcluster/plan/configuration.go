package plan

import (
	"cmp"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// ConfigurationState is what the configuration feature has observed.
type ConfigurationState struct {
	// Sources has an entry for each of FileObjects, by its String.
	Sources map[string]FileData
	// Copies are the Secrets with FilesLabel.
	Copies []FileCopy
	// APIServerArgs are the arguments in the Deployment's template; nil if there is none.
	APIServerArgs []string
	// Pods are the components' pods that may still serve.
	Pods []ConfiguredPod
}

// componentConfig is what decides the flags and files of a component, besides Metapilot's own flags.
type componentConfig struct {
	Tenant        *v1alpha1.TenantCluster
	Name, Version string
	State         ConfigurationState
}

// ConfiguredPod is how a pod runs.
type ConfiguredPod struct {
	Component string
	Ready     bool
	Args      []string
	Files     []string // the paths that are mounted from FilesVolume
}

// ConfigurationSteps are the actions of the configuration feature.
type ConfigurationSteps struct {
	// Scale has the new replicas of Deployments that keep their pod template.
	Scale map[string]int32
}

// configurationFault is why a component must not get the template of the spec.
func configurationFault(o Observed, component string) fault {
	if component != Etcd {
		if wrong := versionFault(programOf(o, component).version); wrong != (fault{}) {
			return wrong
		}
	}
	if wrong := checkArgs(o, component); wrong != "" {
		return stallWith(v1alpha1.InvalidExtraArgsReason, wrong)
	}
	c := configOf(o, component)
	wrong := cmp.Or(placementFault(o.Tenant), filesFault(c), fileFlagsFault(c))
	switch component {
	case Etcd:
		return cmp.Or(wrong, quotaFault(o))
	case APIServer:
		return cmp.Or(wrong, issuerFault(c))
	}
	return wrong
}

func versionFault(version string) fault {
	if SupportedVersion(version) {
		return fault{}
	}
	return stallWith(v1alpha1.UnsupportedVersionReason, fmt.Sprintf("spec.version %s is not rolled out, because this release "+
		"of Metapilot supports %s; set the previous version, or upgrade Metapilot", version, supportedVersions))
}

// firstConfigurationFault also covers the components of a new tenant that are not due yet.
func firstConfigurationFault(o Observed) fault {
	wrong := versionFault(cmp.Or(o.Upgrade.requested, o.Tenant).Spec.Version)
	for _, component := range Components {
		if _, deployed := o.Deployments[component]; wrong == (fault{}) && !deployed {
			wrong = configurationFault(o, component)
		}
	}
	return wrong
}

func configurationStatus(o Observed, desired []metav1.Condition) []metav1.Condition {
	for _, c := range []metav1.Condition{nodeRestrictionEnabled(o), quorumSpread(o), networkFitsPreset(o.Tenant)} {
		if c.Status == metav1.ConditionFalse || findCondition(o.Tenant.Status.Conditions, c.Type) != nil {
			desired = append(desired, c)
		}
	}
	rolling, signing := findCondition(desired, v1alpha1.RollingOutCondition), desiredIssuers(o.Tenant)[0]
	if rolling == nil || rolling.Status == metav1.ConditionTrue || issuers(configOf(o, APIServer))[0] == signing ||
		!isTrue(desired, v1alpha1.ReadyCondition) {
		return desired
	}
	// The first of two rollouts is done, but its old pods have not exited yet.
	*rolling = conditionTrue(rolling.Type, "RollingOut", "waiting for all API servers to accept the issuer "+signing)
	return append(desired, conditionTrue(v1alpha1.ReconcilingCondition, rolling.Reason, rolling.Message))
}

func nodeRestrictionEnabled(o Observed) metav1.Condition {
	const risk = "API servers run without NodeRestriction, so a node can change other nodes and their pods: "
	deployed := parseArgs(o.Configuration.APIServerArgs)
	switch {
	case len(deployed) == 0 || slices.Contains(deployed.entries(enablePluginsFlag), nodeRestriction):
		return conditionTrue(v1alpha1.NodeRestrictionEnabledCondition, "Enabled", "NodeRestriction is enabled")
	case slices.Contains(deployed.entries(disablePluginsFlag), nodeRestriction):
		return conditionFalse(v1alpha1.NodeRestrictionEnabledCondition, "Disabled",
			risk+"--disable-admission-plugins names it; remove it from spec.apiServer.extraArgs")
	}
	return conditionFalse(v1alpha1.NodeRestrictionEnabledCondition, "Replaced", risk+"--enable-admission-plugins has "+
		"replaced it; their next rollout adds it, and adding it to that flag in spec.apiServer.extraArgs starts one")
}

// filesObjects returns the copies that pods are to get, and those that none can need any more.
func filesObjects(o Observed) (wanted, unwanted []metav1.Object) {
	for _, component := range Components {
		if secret := filesCopy(configOf(o, component)); secret != nil && configurationFault(o, component) == (fault{}) {
			wanted = append(wanted, secret)
		}
	}
	for _, old := range o.Configuration.Copies {
		current := slices.ContainsFunc(wanted, func(w metav1.Object) bool { return w.GetName() == old.Name })
		settled := old.Component == Etcd || o.Deployments[old.Component].rolled() // No old ReplicaSet creates pods.
		if !current && !old.InUse && settled {
			unwanted = append(unwanted, namedFilesCopy(o.Tenant, old.Component, old.Name))
		}
	}
	return wanted, unwanted
}
