package gitops

import (
	"maps"
	"slices"
	"strings"
)

// kustomizationFields are the top-level fields of a Flux Kustomization's spec, in any version up to Flux 2.9.
var kustomizationFields = strings.Fields(`buildMetadata commonMetadata components decryption deletionPolicy dependsOn
	force healthCheckExprs healthChecks ignore ignoreMissingComponents images interval kubeConfig namePrefix nameSuffix
	patches patchesJson6902 patchesStrategicMerge path postBuild prune retryInterval serviceAccountName sourceRef
	suspend targetNamespace timeout validation wait`)

// checkFluxFields refuses a field that is misspelt, or too new to be rendered. Either may change what Flux applies.
func checkFluxFields(o *object) error {
	spec, _ := o.Object["spec"].(map[string]any)
	for _, name := range slices.Sorted(maps.Keys(spec)) {
		if !slices.Contains(kustomizationFields, name) {
			return o.errorAt("spec."+name, "unknown Kustomization field spec.%s", name)
		}
	}
	return nil
}

// deployerKinds are the kinds that apply objects, by API group. Argo has other kinds in its group too.
var deployerKinds = map[string][]string{
	"kustomize.toolkit.fluxcd.io": {"Kustomization"}, "helm.toolkit.fluxcd.io": {"HelmRelease"}, "argoproj.io": {"Application", "ApplicationSet"},
}

// checkDeployerKind refuses a misspelt kind of Flux or Argo CD, which would otherwise pass as a foreign object.
func checkDeployerKind(o *object) error {
	group := o.GroupVersionKind().Group
	kinds := deployerKinds[group]
	spec, _ := o.Object["spec"].(map[string]any)
	if kinds == nil || slices.Contains(kinds, o.GetKind()) || group == "argoproj.io" && spec["destination"] == nil && spec["generators"] == nil {
		return nil
	}
	return o.errorAt("kind", "%s has no kind %s; write %s", group, o.GetKind(), strings.Join(kinds, " or "))
}
