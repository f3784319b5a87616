package flux

import (
	"fmt"
	"regexp"

	"github.com/metapilot/metapilot/gitops/internal/build"
	"github.com/metapilot/metapilot/gitops/internal/source"
)

func kubeConfigOf(o *build.Object) sourceRef {
	if name := build.StringAt(o, "spec", "kubeConfig", "secretRef", "name"); name != "" {
		return sourceRef{Kind: "Secret", Name: name}
	}
	return sourceRef{Kind: "ConfigMap", Name: build.StringAt(o, "spec", "kubeConfig", "configMapRef", "name")}
}

// KubeConfigName identifies the kubeconfig of a Flux object as [NAMESPACE-]NAME[-KEY], without the parts that have
// Flux's defaults. It is empty for an object that applies to its own cluster.
func KubeConfigName(o *build.Object) string {
	name := kubeConfigOf(o).Name
	if name == "" {
		return ""
	}
	if namespace := o.GetNamespace(); namespace != "" && namespace != BootstrapSource {
		name = namespace + "-" + name
	}
	if key := build.StringAt(o, "spec", "kubeConfig", "secretRef", "key"); key != "" && key != "value" && key != "value.yaml" {
		name += "-" + key
	}
	return name
}

// clusterAddress matches what selects the cluster in a kubeconfig, and SOPS-encrypted values, which may hide that.
var clusterAddress = regexp.MustCompile(`\b(server|current-context)"?: *[^\s,}]+|ENC\[[^\]]*`)

// UnsimulatedSettings returns the settings that decide which files a Flux object reads and where it applies them, but that
// rendering does not simulate: its Git checkout and its kubeconfig. The keys are descriptions for messages.
func UnsimulatedSettings(r *build.Repository, o *build.Object) map[string]string {
	if !build.IsRelease(o) && !build.IsFluxKustomization(o) {
		return nil
	}
	settings := map[string]string{}
	if from, found := sourceOf(r, o.Cluster, o, refsOf(o).SourceRef); found && build.IsGitRepository(&from) {
		spec := specOf(&from)
		settings["the repository or the checkout of GitRepository "+from.GetName()] = fmt.Sprint(
			source.NormalURL(build.StringAt(&from, "spec", "url")), spec["include"], spec["sparseCheckout"], spec["recurseSubmodules"] == true)
	}
	ref := kubeConfigOf(o)
	address := secretProducerSpec(o.Cluster, o.GetNamespace(), ref.Name)
	if config, found := sourceOf(r, o.Cluster, o, ref); found {
		data, _ := build.DataOf(&config) // Invalid data names no cluster.
		address = fmt.Sprint(data["cluster"], data["address"], clusterAddress.FindAllString(fmt.Sprint(data), -1))
	}
	if address != "" {
		settings["the kubeconfig in "+ref.Kind+" "+ref.Name] = address
	}
	return settings
}
