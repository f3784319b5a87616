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

// checkOwners checks the rendered owners, which are the Flux and Argo CD objects that apply other objects. It reports
// an error (a Suspect finding) for each change whose effect on Metapilot's objects is not simulated.
func (v *reviewer) checkOwners(comparison *rendered.Comparison, cells [2][]*rendered.Cell) {
	report := func(o *rendered.Object, reason string) {
		v.addFinding(rendered.Finding{Subject: o.String(), File: o.File, Suspect: true, Reason: reason, Remedy: reviewByHand(o.File)})
	}
	for _, o := range rendered.Objects(cells[0]) {
		for at := o; o.IsMetapilot() && at.Owner != nil; at = at.Owner {
			if next := comparison.Successor(at); next != nil && next.Owner != nil && next.Branch != at.Branch {
				report(next.Owner, "its source changes to "+cmp.Or(next.Branch, "the default branch")+", whose files are not compared")
			}
			if reason := comparison.UncertaintyReason(at.Owner); reason != "" {
				report(at.Owner, reason)
			}
			if comparison.Deletion(o) == "" && v.changesAfterOwnerRemoval(comparison, at) {
				v.addFinding(rendered.Finding{
					Subject: at.Owner.String(), File: at.Owner.File, Suspect: true, Remedy: "change them after it is gone from the cluster",
					Reason: "it leaves Git, but may still apply this change to its files",
				})
			}
		}
		if reason := v.unsimulatedChange(o, comparison.Successor(o)); reason != "" {
			report(o, reason)
		}
	}
}

// unsimulatedChange describes an effect of an object's change that rendering does not show, if any. next may be nil.
func (v *reviewer) unsimulatedChange(o, next *rendered.Object) string {
	if next == nil {
		next = &rendered.Object{Unstructured: &unstructured.Unstructured{}}
	}
	for _, name := range slices.Sorted(maps.Keys(next.Settings)) {
		if was, known := o.Settings[name]; known && was != next.Settings[name] && v.before.ownsMetapilot(o) {
			return name + " changes"
		}
	}
	if next.GetKind() == "Application" && v.argoChange(next) != "" && v.before.ownsMetapilot(o) {
		return v.argoChange(next)
	}
	if reflect.DeepEqual(o.Object, next.Object) {
		return ""
	}
	if was := v.before.delegatedContent(o); was != nil && !reflect.DeepEqual(was, v.after.delegatedContent(next)) {
		return "its controller may apply the manifests that it contains or names, and is not simulated"
	}
	return ""
}

func (r Revision) ownsMetapilot(owner *rendered.Object) bool {
	return slices.ContainsFunc(r.objects(), func(o *rendered.Object) bool {
		at := o.Owner
		for at != nil && (at.Key != owner.Key || at.Cluster.Name != owner.Cluster.Name) {
			at = at.Owner
		}
		return at != nil && o.IsMetapilot()
	})
}

var embeddedTenant = regexp.MustCompile(`(?s)kind"?: *"?(TenantCluster|EtcdCluster)\b.*\bspec"?:`)

// delegatedContent returns an object's content if an unknown controller may use it to apply tenants, and otherwise nil.
// Such content embeds tenant manifests, or has this repository's URL and a path that leads to them.
func (r Revision) delegatedContent(o *rendered.Object) any {
	_, isValues := r.repo.UsedSecrets.Load(o.Unstructured)
	plain := &build.Object{Unstructured: o.Unstructured}
	hasKnownController := o.IsMetapilot() || build.IsDeployer(plain) || build.IsRelease(plain)
	if isValues || hasKnownController || o.GetKind() == "CustomResourceDefinition" {
		return nil
	}
	content := []any{o.Object["spec"], o.Object["data"], o.Object["stringData"], o.Object["objects"]}
	if sync, found, _ := unstructured.NestedFieldNoCopy(o.Object, "spec", "sync"); found { // A FluxInstance also installs Flux.
		content = []any{sync}
	}
	if embeddedTenant.MatchString(fmt.Sprint(content)) || r.LeadsToMetapilot(r.ownPaths(content)...) {
		return content
	}
	return nil
}

// ownPaths returns the path fields in a value, provided that the value also contains the URL of this repository.
func (r Revision) ownPaths(content any) (paths []string) {
	own := false
	build.VisitStrings("", content, func(field, value string) {
		own = own || slices.Contains(r.repo.OwnURLs, source.NormalURL(value))
		if (strings.HasSuffix(field, ".path") || strings.HasSuffix(field, ".paths")) && !path.IsAbs(value) && !strings.HasPrefix(field, ".template.") {
			paths = append(paths, r.repo.FromRoot(build.ToPattern(value)))
		}
	})
	if !own {
		return nil
	}
	return paths
}

// changesAfterOwnerRemoval reports whether an object's files change while its owner is removed from Git. The new
// revision does not render them, but the owner stays in the cluster, or may apply them before it is deleted.
func (v *reviewer) changesAfterOwnerRemoval(comparison *rendered.Comparison, o *rendered.Object) bool {
	if comparison.Successor(o.Owner) != nil || comparison.HiddenBy(o.Owner) != nil {
		return false
	}
	if next := comparison.Successor(o); next != nil && next.Folder == o.Folder {
		return false
	}
	names := slices.DeleteFunc(append([]string{o.Folder}, o.ChartFiles...), func(name string) bool { return !v.after.repo.Exists(name) })
	return slices.ContainsFunc(v.before.Inputs(names...), func(name string) bool { return v.isChanged(name) && name != o.Owner.File })
}
