package rendered

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// Deletion returns why the change deletes an object of the old revision from its cluster, or the empty string. An
// object may be deleted although the new revision has it; it is then created again.
func (c *Comparison) Deletion(o *Object) string {
	reason, known := c.deletions[o]
	if !known {
		c.deletions[o] = "" // Owners may apply each other, or their own Namespace.
		reason = cmp.Or(c.deletionByOwner(o), c.deletionByAnnotation(o), c.deletionWithContainer(o))
		c.deletions[o] = reason
	}
	return reason
}

func (c *Comparison) deletionByOwner(o *Object) string {
	next, owner := c.Successor(o), c.ownerOf(o)
	if owner == nil {
		if next != nil || c.HiddenBy(o) != nil || o.protectedFrom(o.Tools) {
			return ""
		}
		return "it is removed from Git, and what applies it is assumed to prune"
	}
	rules := rulesOf(owner)
	if c.Deletion(owner) != "" {
		return when(rules.cascades(owner, o), "%s is deleted with its objects", owner)
	}
	nextOwner := c.Successor(owner)
	switch {
	case nextOwner == nil:
		return when(c.leavesOrphan(o) && rules.prunes(owner, o), "%s stays in the cluster and prunes it", owner)
	case next != nil && reinstalls(owner, nextOwner, o.Chart, next.Chart):
		return when(rules.cascades(owner, o), "%s gets another release name, namespace or chart, so it is uninstalled first", owner)
	}
	return c.pruning(o, next, owner, nextOwner)
}

// pruning decides about an object whose owner stays. The owner may see the new files before its own new spec, so the
// object is safe only if neither spec prunes it.
func (c *Comparison) pruning(o, next, owner, nextOwner *Object) string {
	rules := rulesOf(owner)
	prunes := rules.prunes(owner, o) || rules.prunes(nextOwner, o)
	switch {
	case next == nil && (c.HiddenBy(o) != nil || c.takesAlong(o, owner, nextOwner)):
		return ""
	case next == nil:
		return when(prunes, "%s prunes it", owner)
	case sameOwner(o, next):
		return ""
	}
	return when(prunes, "%s may prune it before its new owner applies it", owner)
}

// Uncertainty returns why the repository does not show whether the change to an owner reaches the cluster, or the empty
// string. An owner that keeps its old spec applies other files than those that are rendered for it.
func (c *Comparison) Uncertainty(o *Object) string {
	next, owner := c.Successor(o), c.ownerOf(o)
	switch {
	case owner == nil || c.Deletion(o) != "":
		return ""
	case next == nil:
		return when(owner.GetKind() == "ApplicationSet" && !setPrunes(owner, o) && c.HiddenBy(o) == nil,
			"%s keeps it only if Argo CD honors applicationsSync, which its controller's --policy overrides", owner)
	}
	same := reflect.DeepEqual(o.spec(), next.spec()) && slices.Equal(o.GetFinalizers(), next.GetFinalizers())
	return when(!same && next.Owner != nil && !updates(next), "%s is set not to update it, so it may keep its old spec", next.Owner)
}

// retargets reports whether an owner is pointed at another cluster. It cannot delete anything in the old one then.
func retargets(old, next *Object) bool { return old.Target != next.Target }

// takesAlong reports whether an owner applies an object to its new cluster. It may still prune any other in the old one.
func (c *Comparison) takesAlong(o, owner, nextOwner *Object) bool {
	return retargets(owner, nextOwner) && slices.ContainsFunc(c.next.byKey[o.Key], func(other *Object) bool { return sameOwner(o, other) })
}

// Relocation returns the owner that leaves an object of the old revision behind for another cluster, or nil.
func (c *Comparison) Relocation(o *Object) *Object {
	if c.Successor(o) != nil {
		return nil
	}
	for owner := o.Owner; owner != nil; owner = owner.Owner {
		if next := c.Successor(owner); next != nil && slices.ContainsFunc(c.old.copies(owner), func(old *Object) bool { return retargets(old, next) }) {
			return owner
		}
	}
	return nil
}

// leavesOrphan reports whether an object leaves the folder of an owner that is no longer in Git but keeps running.
func (c *Comparison) leavesOrphan(o *Object) bool {
	exists := c.next.exists
	return exists != nil && o.Folder != "" && exists(o.Folder) && !exists(o.File) && c.HiddenBy(o) == nil
}

// ownerOf returns the owner as the old revision finally applies it. It is nil for an object that applies itself.
func (c *Comparison) ownerOf(o *Object) *Object {
	if o.Owner == nil || o.Owner.Key == o.Key {
		return nil
	}
	if copies := c.old.copies(o.Owner); len(copies) == 1 {
		return copies[0]
	}
	return o.Owner
}

// deletionWithContainer covers what Kubernetes deletes whatever the annotations are: the content of a Namespace, and
// the objects of a CRD.
func (c *Comparison) deletionWithContainer(o *Object) string {
	keys := []string{"Namespace /" + o.Namespace}
	if o.IsMetapilot() {
		keys = append(keys, crdKey(o.GetKind()))
	}
	cluster := o.Cluster
	if o.Owner != nil && o.Owner.Target != "" && !cluster.Named { // Its owner is known, but not rendered.
		cluster = Cluster{Name: o.Owner.Target, Named: true}
	}
	for _, key := range keys {
		for _, container := range c.containers(key, cluster) {
			if reason := c.Deletion(container); reason != "" && container != o {
				return fmt.Sprintf("its %s %s is deleted: %s", container.GetKind(), container.GetName(), reason)
			}
		}
	}
	return ""
}

// containers returns the definitions in a cluster. If it has none, those of other folders may be meant for it.
func (c *Comparison) containers(key string, cluster Cluster) []*Object {
	if own := c.old.copies(&Object{Key: key, Cluster: cluster}); len(own) > 0 {
		return own
	}
	others := slices.DeleteFunc(slices.Clone(c.old.byKey[key]), func(o *Object) bool {
		return (cluster.Named || o.Cluster.Named) && !cluster.Shared && !o.Cluster.Shared
	})
	if slices.ContainsFunc(others, func(o *Object) bool { return c.Deletion(o) == "" }) { // That one may be the tenant's.
		return nil
	}
	return others
}

func crdKey(kind string) string {
	plural := strings.ToLower(kind) + "s"
	if stem, found := strings.CutSuffix(plural, "ys"); found {
		plural = stem + "ies"
	}
	return "CustomResourceDefinition.apiextensions.k8s.io /" + plural + "." + v1alpha1.GroupVersion.Group
}

func when(condition bool, format string, args ...any) string {
	if !condition {
		return ""
	}
	return fmt.Sprintf(format, args...)
}

// Cascades reports whether the gap's objects are deleted with its owner, unless they are protected.
func (g *Gap) Cascades() bool {
	return g.Owner == nil || rulesOf(g.Owner).cascades(g.Owner, &Object{Unstructured: &unstructured.Unstructured{}})
}
