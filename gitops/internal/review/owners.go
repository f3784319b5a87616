package review

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/metapilot/metapilot/gitops/internal/build"
	"github.com/metapilot/metapilot/gitops/internal/source"
	"github.com/metapilot/metapilot/internal/gitops/rendered"
)

// checkOwners fails the review for each change to an owner whose effect on Metapilot's objects cannot be predicted. An
// owner is an object that applies other objects, such as a Flux Kustomization or an Argo CD Application.
func (v *reviewer) checkOwners(comparison *rendered.Comparison, oldObjects []*rendered.Object) {
	for _, o := range oldObjects {
		if o.IsMetapilot() {
			v.checkOwnerChain(comparison, o)
		}
		if reason := v.unsimulatedChange(o, comparison.Successor(o)); reason != "" {
			v.failReview(o, reason, reviewByHand(o.File))
		}
	}
}

// checkOwnerChain checks the owner of an object of the old revision, that owner's owner, and so on.
func (v *reviewer) checkOwnerChain(comparison *rendered.Comparison, o *rendered.Object) {
	for child := o; child.Owner != nil; child = child.Owner {
		if next := comparison.Successor(child); next != nil && next.Owner != nil && next.Branch != child.Branch {
			reason := "its source changes to " + cmp.Or(next.Branch, "the default branch") + ", whose files are not compared"
			v.failReview(next.Owner, reason, reviewByHand(next.Owner.File))
		}
		if reason := comparison.UncertaintyReason(child.Owner); reason != "" {
			v.failReview(child.Owner, reason, reviewByHand(child.Owner.File))
		}
		if comparison.DeletionReason(o) == "" && v.changesAfterOwnerRemoval(comparison, child) {
			v.failReview(child.Owner, "it is removed from Git, but may still apply the changed manifests",
				"remove it from the cluster before you change them")
		}
	}
}

func (v *reviewer) failReview(o *rendered.Object, reason string, remedy rendered.Remedy) {
	v.addFinding(rendered.Finding{Subject: o.String(), File: o.File, FailsReview: true, Reason: reason, Remedy: remedy})
}

// unsimulatedChange describes an effect of an object's change that rendering does not show, if any. next may be nil.
func (v *reviewer) unsimulatedChange(o, next *rendered.Object) string {
	if next == nil {
		next = &rendered.Object{Unstructured: &unstructured.Unstructured{}}
	}
	for _, name := range slices.Sorted(maps.Keys(next.Settings)) {
		if was, known := o.Settings[name]; known && was != next.Settings[name] && v.before.deploysMetapilotObjects(o) {
			return name + " changes"
		}
	}
	if next.GetKind() == "Application" && v.argoChange(next) != "" && v.before.deploysMetapilotObjects(o) {
		return v.argoChange(next)
	}
	if reflect.DeepEqual(o.Object, next.Object) {
		return ""
	}
	if was := v.before.delegatedContent(o); was != nil && !reflect.DeepEqual(was, v.after.delegatedContent(next)) {
		return "it embeds or references tenant manifests, and the review cannot predict what its controller applies"
	}
	return ""
}

func (r Revision) deploysMetapilotObjects(owner *rendered.Object) bool {
	return slices.ContainsFunc(r.objects(), func(o *rendered.Object) bool {
		ancestor := o.Owner
		for ancestor != nil && (ancestor.Key != owner.Key || ancestor.Cluster.Name != owner.Cluster.Name) {
			ancestor = ancestor.Owner
		}
		return ancestor != nil && o.IsMetapilot()
	})
}

var embeddedTenant = regexp.MustCompile(`(?s)kind"?: *"?(TenantCluster|EtcdCluster)\b.*\bspec"?:`)

// delegatedContent returns an object's content if an unknown controller may use it to apply tenants, and otherwise nil.
// Such content embeds tenant manifests, or has this repository's URL and a path that leads to them.
func (r Revision) delegatedContent(o *rendered.Object) any {
	_, isValues := r.repo.ValueSources.Load(o.Unstructured)
	plain := &build.Object{Unstructured: o.Unstructured}
	hasKnownController := o.IsMetapilot() || build.IsDeployer(plain) || build.IsRelease(plain)
	if isValues || hasKnownController || o.GetKind() == "CustomResourceDefinition" {
		return nil
	}
	content := []any{o.Object["spec"], o.Object["data"], o.Object["stringData"], o.Object["objects"]}
	if sync, found, _ := unstructured.NestedFieldNoCopy(o.Object, "spec", "sync"); found { // A FluxInstance also installs Flux.
		content = []any{sync}
	}
	if embeddedTenant.MatchString(fmt.Sprint(content)) || r.IncludesMetapilotObjects(r.pathsInThisRepo(content)...) {
		return content
	}
	return nil
}

// pathsInThisRepo returns the path fields in a value, provided that the value also contains the URL of this repository.
func (r Revision) pathsInThisRepo(content any) (paths []string) {
	hasRepoURL := false
	build.VisitStrings("", content, func(field, value string) {
		hasRepoURL = hasRepoURL || slices.Contains(r.repo.OwnURLs, source.NormalURL(value))
		if (strings.HasSuffix(field, ".path") || strings.HasSuffix(field, ".paths")) && !path.IsAbs(value) && !strings.HasPrefix(field, ".template.") {
			paths = append(paths, r.repo.FromRoot(build.ToPattern(value)))
		}
	})
	if !hasRepoURL {
		return nil
	}
	return paths
}

// changesAfterOwnerRemoval reports whether an object's files change while its owner is removed from Git. The new
// revision does not render them, but the owner stays in the cluster, or may apply them before it is deleted.
func (v *reviewer) changesAfterOwnerRemoval(comparison *rendered.Comparison, o *rendered.Object) bool {
	if comparison.Successor(o.Owner) != nil || comparison.UnrenderedPartHiding(o.Owner) != nil {
		return false
	}
	if next := comparison.Successor(o); next != nil && next.Folder == o.Folder {
		return false
	}
	names := slices.DeleteFunc(append([]string{o.Folder}, o.ChartFiles...), func(name string) bool { return !v.after.repo.Exists(name) })
	return slices.ContainsFunc(v.before.Inputs(names...), func(name string) bool { return v.isChanged(name) && name != o.Owner.File })
}
