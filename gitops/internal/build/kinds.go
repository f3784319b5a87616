package build

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/manifest"
)

// IsMetapilot reports whether an object is in Metapilot's API group.
func IsMetapilot(o *Object) bool {
	return strings.HasPrefix(o.GetAPIVersion(), v1alpha1.GroupVersion.Group+"/")
}

// IsFluxKustomization distinguishes Flux's kind from kustomize's.
func IsFluxKustomization(o *Object) bool { return o.is("kustomize.toolkit.fluxcd.io", "Kustomization") }

// IsRelease reports whether an object is a Flux HelmRelease.
func IsRelease(o *Object) bool { return o.is("helm.toolkit.fluxcd.io", "HelmRelease") }

// IsGitRepository reports whether an object is a Flux GitRepository.
func IsGitRepository(o *Object) bool { return o.is("source.toolkit.fluxcd.io", "GitRepository") }

// IsApplication reports whether an object is an Argo CD Application.
func IsApplication(o *Object) bool { return o.is("argoproj.io", "Application") }

// IsApplicationSet reports whether an object is an Argo CD ApplicationSet.
func IsApplicationSet(o *Object) bool { return o.is("argoproj.io", "ApplicationSet") }

// IsDeployer reports whether an object makes Flux or Argo CD apply files. HelmReleases are rendered separately.
func IsDeployer(o *Object) bool {
	return IsFluxKustomization(o) || IsApplication(o) || IsApplicationSet(o) || o.is("fluxcd.controlplane.io", "ResourceSet")
}

// SkipAnnotation set to "true" on a Kustomization, HelmRelease or Application stops its objects from being rendered.
const SkipAnnotation = "metapilot.io/skip-render"

// IsEncrypted reports whether SOPS has encrypted an object.
func IsEncrypted(o *Object) bool { return o.Object["sops"] != nil }

// deployerKinds are the kinds that apply objects, by API group. Argo has other kinds in its group too.
var deployerKinds = map[string][]string{
	"kustomize.toolkit.fluxcd.io": {"Kustomization"}, "helm.toolkit.fluxcd.io": {"HelmRelease"}, "argoproj.io": {"Application", "ApplicationSet"},
}

// checkDeployerKind rejects a misspelt Flux or Argo CD kind, which would otherwise pass as an unrelated object.
func checkDeployerKind(o *Object) error {
	group := o.GroupVersionKind().Group
	kinds := deployerKinds[group]
	spec, _ := o.Object["spec"].(map[string]any)
	isOtherArgoKind := group == "argoproj.io" && spec["destination"] == nil && spec["generators"] == nil
	if kinds == nil || slices.Contains(kinds, o.GetKind()) || isOtherArgoKind {
		return nil
	}
	return o.ErrorAt("kind", "%s has no kind %s; write %s", group, o.GetKind(), strings.Join(kinds, " or "))
}

// DefaultNamespace is where kubectl puts an object that has none.
const DefaultNamespace = "default"

// Identity returns a key that is unique within a cluster. namespace is the default for an object that has none.
func Identity(o *unstructured.Unstructured, namespace string) string {
	namespace = cmp.Or(o.GetNamespace(), namespace)
	if ClusterScoped[o.GetKind()] {
		namespace = ""
	}
	return o.GroupVersionKind().GroupKind().String() + " " + namespace + "/" + NameOf(o)
}

// NameOf returns the name of an object, or the prefix of a hook whose name is generated.
func NameOf(o *unstructured.Unstructured) string { return cmp.Or(o.GetName(), o.GetGenerateName()) }

// ClusterScoped has the cluster-scoped kinds that charts commonly contain.
var ClusterScoped = map[string]bool{
	"Namespace": true, "ClusterRole": true, "ClusterRoleBinding": true, "CustomResourceDefinition": true, "PriorityClass": true, "StorageClass": true, "APIService": true,
	"MutatingAdmissionPolicy": true, "MutatingAdmissionPolicyBinding": true, "ValidatingAdmissionPolicy": true, "ValidatingAdmissionPolicyBinding": true,
	"MutatingWebhookConfiguration": true, "ValidatingWebhookConfiguration": true,
	"PersistentVolume": true, "IngressClass": true, "RuntimeClass": true, "CSIDriver": true, "ClusterIssuer": true,
}

const (
	objectFields = "apiVersion kind metadata spec status sops"
	sourceFields = "accessFrom interval provider secretRef suspend timeout "
)

// ownerFields lists the valid fields by kind and path, for the paths where a wrongly indented block tends to end up.
var ownerFields = map[string]map[string]string{
	"Kustomization":  {"": objectFields, "spec.sourceRef": "apiVersion kind name namespace", "spec.postBuild": "substitute substituteFrom substituteStrategy"},
	"ApplicationSet": {"": objectFields},
	"GitRepository": {
		"": objectFields, "spec.ref": "branch commit name semver tag",
		"spec": sourceFields + "gitImplementation ignore include proxySecretRef recurseSubmodules ref serviceAccountName sparseCheckout url verify",
	},
	"OCIRepository": {
		"": objectFields, "spec.ref": "digest semver semverFilter tag",
		"spec": sourceFields + "certSecretRef ignore insecure layerSelector proxySecretRef ref serviceAccountName url verify",
	},
	"HelmRepository": {"": objectFields, "spec": sourceFields + "certSecretRef insecure passCredentials type url"},
	"Bucket": {
		"":     objectFields,
		"spec": sourceFields + "bucketName certSecretRef endpoint ignore insecure prefix proxySecretRef region serviceAccountName sts",
	},
	"HelmChart": {
		"": objectFields, "spec.sourceRef": "apiVersion kind name",
		"spec": "accessFrom chart ignoreMissingValuesFiles interval reconcileStrategy sourceRef suspend valuesFile valuesFiles verify version",
	},
	"Application": {
		"":                 objectFields + " operation",
		"spec":             "destination ignoreDifferences info project revisionHistoryLimit source sourceHydrator sources syncPolicy",
		"spec.destination": "name namespace server",
		"spec.source":      "chart directory helm kustomize name path plugin ref repoURL tagPrefix targetRevision",
		"spec.syncPolicy":  "automated managedNamespaceMetadata retry syncOptions",
	},
}

// checkOwnerFields refuses the fields that the API server would reject or drop.
func checkOwnerFields(o *Object) (err error) {
	if !IsDeployer(o) && !o.is("source.toolkit.fluxcd.io", o.GetKind()) {
		return nil
	}
	valid := ownerFields[o.GetKind()]
	for _, parent := range slices.Sorted(maps.Keys(valid)) {
		value, _, _ := unstructured.NestedFieldNoCopy(o.Object, manifest.SplitPath(parent)...)
		fields, _ := value.(map[string]any)
		for _, name := range slices.Sorted(maps.Keys(fields)) {
			if field := strings.TrimPrefix(parent+"."+name, "."); !slices.Contains(strings.Fields(valid[parent]), name) {
				err = errors.Join(err, o.ErrorAt(field, "unknown %s field %s; check its spelling and indentation", o.GetKind(), field))
			}
		}
	}
	return err
}
