package flux

import (
	"maps"
	"slices"
	"strings"

	"github.com/metapilot/metapilot/gitops/internal/build"
)

// kustomizationFields are the top-level fields of a Flux Kustomization's spec, in any version up to Flux 2.9.
var kustomizationFields = strings.Fields(`buildMetadata commonMetadata components decryption deletionPolicy dependsOn
	force healthCheckExprs healthChecks ignore ignoreMissingComponents images interval kubeConfig namePrefix nameSuffix
	patches patchesJson6902 patchesStrategicMerge path postBuild prune retryInterval serviceAccountName sourceRef
	suspend targetNamespace timeout validation wait`)

// checkFluxFields refuses a field that is misspelt, or too new to be rendered. Either may change what Flux applies.
func checkFluxFields(o *build.Object) error {
	spec, _ := o.Object["spec"].(map[string]any)
	for _, name := range slices.Sorted(maps.Keys(spec)) {
		if !slices.Contains(kustomizationFields, name) {
			return o.ErrorAt("spec."+name, "unknown Kustomization field spec.%s", name)
		}
	}
	return nil
}
