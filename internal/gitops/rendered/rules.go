package rendered

import (
	"cmp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// rules are the conditions under which an owner (a Kustomization, HelmRelease, Application or ApplicationSet) deletes
// an object that it has applied. A deletion that is only deferred, until an owner is resumed or a prune is confirmed,
// also counts, since no later review would show it.
type rules struct {
	prunes   func(owner, o *Object) bool // When the owner no longer renders it.
	cascades func(owner, o *Object) bool // When the owner is deleted.
}

func rulesOf(owner *Object) rules {
	switch owner.GetKind() {
	case "Kustomization":
		return rules{fluxPrunes, fluxCascades}
	case "HelmRelease":
		return rules{helmPrunes, helmCascades}
	case "ApplicationSet":
		return rules{applicationSetPrunes, applicationSetCascades}
	}
	return rules{argoPrunes, argoCascades}
}

// protectedFrom reports whether one of the tools would not prune the object.
func (o *Object) protectedFrom(tools Tools) bool {
	return tools&Flux != 0 && fluxExcludes(o) || tools&Helm != 0 && !helmPrunes(nil, o) ||
		tools&ArgoCD != 0 && syncOption(nil, o, "Prune") == "false"
}

func (o *Object) spec(path ...string) any {
	value, _, _ := unstructured.NestedFieldNoCopy(o.Object, append([]string{"spec"}, path...)...)
	return value
}

func (o *Object) specString(path ...string) string {
	value, _ := o.spec(path...).(string)
	return value
}

func hasFluxOption(o *Object, key, value string) bool {
	key = "kustomize.toolkit.fluxcd.io/" + key
	return strings.EqualFold(o.GetLabels()[key], value) || strings.EqualFold(o.GetAnnotations()[key], value)
}

func fluxIgnores(o *Object) bool {
	return hasFluxOption(o, "reconcile", "disabled") || hasFluxOption(o, "ssa", "ignore")
}

// fluxExcludes follows the exclusions of kustomize-controller's garbage collection.
func fluxExcludes(o *Object) bool { return fluxIgnores(o) || hasFluxOption(o, "prune", "disabled") }

// ownerAppliesUpdates reports whether an object's owner applies changes to it once it exists.
func ownerAppliesUpdates(o *Object) bool {
	switch o.Owner.GetKind() {
	case "Kustomization":
		return !fluxIgnores(o) && !hasFluxOption(o, "ssa", "IfNotPresent")
	case "ApplicationSet":
		policy := o.Owner.specString("syncPolicy", "applicationsSync")
		return policy != "create-only" && policy != "create-delete"
	}
	return true
}

// fluxPrunes treats a missing spec.prune, which the CRD requires, as true.
func fluxPrunes(owner, o *Object) bool { return owner.spec("prune") != false && !fluxExcludes(o) }

func fluxCascades(owner, o *Object) bool {
	switch policy := owner.specString("deletionPolicy"); {
	case owner.spec("suspend") == true, policy == "Orphan":
		return false
	case policy == "Delete", policy == "WaitForTermination":
		return !fluxExcludes(o)
	}
	return fluxPrunes(owner, o)
}

const helmPolicy = "helm.sh/resource-policy"

func helmPrunes(_, o *Object) bool { return !o.Untracked && o.GetAnnotations()[helmPolicy] != "keep" }

// helmCascades follows helm uninstall, which unlike an upgrade ignores case and spaces in the keep annotation.
func helmCascades(owner, o *Object) bool {
	keep := strings.EqualFold(strings.TrimSpace(o.GetAnnotations()[helmPolicy]), "keep")
	return owner.spec("suspend") != true && !o.Untracked && !keep
}

// reinstalls reports whether helm-controller uninstalls a release before it installs its new spec.
func reinstalls(old, next *Object, oldChart, nextChart string) bool {
	if old.GetKind() != "HelmRelease" {
		return false
	}
	return releaseTarget(old) != releaseTarget(next) ||
		oldChart != nextChart && next.specString("upgrade", "chartNameChangeStrategy") != "InPlaceUpdate"
}

// releaseTarget returns the name, namespace and storage namespace of a HelmRelease's release.
func releaseTarget(o *Object) [3]string {
	target := o.specString("targetNamespace")
	return [3]string{
		cmp.Or(o.specString("releaseName"), strings.TrimPrefix(target+"-"+o.GetName(), "-")),
		cmp.Or(target, o.Namespace), cmp.Or(o.specString("storageNamespace"), o.Namespace),
	}
}

// syncOption returns an option of the object, or else of its Application, which may be nil.
func syncOption(application, o *Object, name string) string {
	for _, option := range append(objectSyncOptions(o), applicationSyncOptions(application)...) {
		if value, found := strings.CutPrefix(option, name+"="); found {
			return value
		}
	}
	return ""
}

func objectSyncOptions(o *Object) []string {
	options := strings.Split(o.GetAnnotations()["argocd.argoproj.io/sync-options"], ",")
	for i := range options {
		options[i] = strings.TrimSpace(options[i])
	}
	return options
}

// applicationSyncOptions returns the sync options of an Application, which may be nil.
func applicationSyncOptions(application *Object) (options []string) {
	if application != nil {
		options, _, _ = unstructured.NestedStringSlice(application.Object, "spec", "syncPolicy", "syncOptions")
	}
	return options
}

// argoPrunes ignores allowEmpty: without it, the last objects of an Application are pruned when it next has one.
func argoPrunes(owner, o *Object) bool {
	return owner.spec("syncPolicy", "automated", "prune") == true && owner.spec("syncPolicy", "automated", "enabled") != false &&
		syncOption(owner, o, "Prune") != "false"
}

// ArgoFinalizer makes Argo CD delete an Application's objects with it. It may have a propagation policy as a suffix.
const ArgoFinalizer = "resources-finalizer.argocd.argoproj.io"

func hasArgoFinalizer(o *Object) bool {
	return slices.ContainsFunc(o.GetFinalizers(), func(name string) bool { return strings.HasPrefix(name, ArgoFinalizer) })
}

func argoCascades(owner, o *Object) bool {
	return hasArgoFinalizer(owner) && o.GetKind() != "CustomResourceDefinition" &&
		syncOption(owner, o, "Delete") != "false" && o.GetAnnotations()[helmPolicy] != "keep"
}

func applicationSetPrunes(owner, _ *Object) bool {
	policy := owner.specString("syncPolicy", "applicationsSync")
	return policy != "create-only" && policy != "create-update"
}

// applicationSetCascades is true unless a finalizer lets the controller orphan the Applications before their deletion.
func applicationSetCascades(owner, o *Object) bool {
	return applicationSetPrunes(owner, o) || !hasArgoFinalizer(owner)
}
