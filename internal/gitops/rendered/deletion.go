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

// DeletionReason returns why the change deletes an object of the old revision from its cluster, or the empty string. An
// object may be deleted although the new revision has it; it is then created again.
func (c *Comparison) DeletionReason(o *Object) string {
	reason, known := c.deletions[o]
	if !known {
		c.deletions[o] = "" // Break cycles: owners may apply each other, or their own Namespace.
		reason = cmp.Or(c.deletionByOwner(o), c.deletionByAnnotation(o), c.deletionWithParent(o))
		c.deletions[o] = reason
	}
	return reason
}

// deletionByOwner returns why the Kustomization, HelmRelease or Application that applies an object deletes it, or "".
func (c *Comparison) deletionByOwner(o *Object) string {
	next, owner := c.Successor(o), c.ownerOf(o)
	if owner == nil {
		if next != nil || c.UnrenderedPartHiding(o) != nil || o.protectedFrom(o.Tools) {
			return ""
		}
		return "it is removed from Git, and what applies it is assumed to prune"
	}
	rules := rulesOf(owner)
	if c.DeletionReason(owner) != "" {
		return reasonIf(rules.cascades(owner, o), "%s is deleted with its objects", owner)
	}
	nextOwner := c.Successor(owner)
	switch {
	case nextOwner == nil: // The owner has left Git, but keeps running in the cluster.
		return reasonIf(c.removedFromOwnersFolder(o) && rules.prunes(owner, o), "%s stays in the cluster and prunes it", owner)
	case next != nil && reinstalls(owner, nextOwner, o.Chart, next.Chart):
		return reasonIf(rules.cascades(owner, o), "%s gets another release name, namespace or chart, so it is uninstalled first", owner)
	}
	return c.deletionByPruning(o, next, owner, nextOwner)
}

// deletionByPruning returns why an owner in both revisions prunes an object, or "". The owner may see the new files
// before its own new spec, so the object is safe only if neither spec prunes it.
func (c *Comparison) deletionByPruning(o, next, owner, nextOwner *Object) string {
	rules := rulesOf(owner)
	prunes := rules.prunes(owner, o) || rules.prunes(nextOwner, o)
	switch {
	case next == nil && (c.UnrenderedPartHiding(o) != nil || c.movesWithOwner(o, owner, nextOwner)):
		return ""
	case next == nil:
		return reasonIf(prunes, "%s prunes it", owner)
	case sameOwner(o, next):
		return ""
	}
	return reasonIf(prunes, "%s may prune it before its new owner applies it", owner)
}

// UncertaintyReason returns why the repository does not show whether a change to an object reaches the cluster, or "".
// This matters for an object that applies others: with its old spec, it applies different files than were rendered.
func (c *Comparison) UncertaintyReason(o *Object) string {
	next, owner := c.Successor(o), c.ownerOf(o)
	switch {
	case owner == nil || c.DeletionReason(o) != "":
		return ""
	case next == nil:
		return reasonIf(owner.GetKind() == "ApplicationSet" && !applicationSetPrunes(owner, o) && c.UnrenderedPartHiding(o) == nil,
			"%s keeps it only if Argo CD honors applicationsSync, which its controller's --policy overrides", owner)
	}
	same := reflect.DeepEqual(o.spec(), next.spec()) && slices.Equal(o.GetFinalizers(), next.GetFinalizers())
	return reasonIf(!same && next.Owner != nil && !ownerAppliesUpdates(next), "%s is set not to update it, so it may keep its old spec", next.Owner)
}

// retargets reports whether an owner now points at another cluster, so that it cannot delete anything in the old one.
func retargets(old, next *Object) bool { return old.Target != next.Target }

// movesWithOwner reports whether a retargeted owner applies the object to its new cluster. It may still prune others.
func (c *Comparison) movesWithOwner(o, owner, nextOwner *Object) bool {
	return retargets(owner, nextOwner) && slices.ContainsFunc(c.next.byKey[o.Key], func(other *Object) bool { return sameOwner(o, other) })
}

// Relocation returns the owner that moves to another cluster and leaves this object of the old revision behind, or nil.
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

// removedFromOwnersFolder reports whether the change deletes an object's file, but keeps the folder that its owner
// applies.
func (c *Comparison) removedFromOwnersFolder(o *Object) bool {
	exists := c.next.exists
	return exists != nil && o.Folder != "" && exists(o.Folder) && !exists(o.File) && c.UnrenderedPartHiding(o) == nil
}

// ownerOf returns an object's owner as the old revision defines it, or nil if it has none or applies itself.
func (c *Comparison) ownerOf(o *Object) *Object {
	if o.Owner == nil || o.Owner.Key == o.Key {
		return nil
	}
	if copies := c.old.copies(o.Owner); len(copies) == 1 {
		return copies[0]
	}
	return o.Owner
}

// deletionWithParent returns why an object is deleted with its Namespace or its CRD, or "". Kubernetes does that
// regardless of the annotations that prevent pruning.
func (c *Comparison) deletionWithParent(o *Object) string {
	keys := []string{"Namespace /" + o.Namespace} // Keys have the form "Kind.group namespace/name".
	if o.IsMetapilot() {
		keys = append(keys, crdKey(o.GetKind()))
	}
	cluster := o.Cluster
	if o.Owner != nil && o.Owner.Target != "" && !cluster.Named { // The owner names the target cluster.
		cluster = Cluster{Name: o.Owner.Target, Named: true}
	}
	for _, key := range keys {
		for _, parent := range c.parentsIn(key, cluster) {
			if reason := c.DeletionReason(parent); reason != "" && parent != o {
				return fmt.Sprintf("its %s %s is deleted: %s", parent.GetKind(), parent.GetName(), reason)
			}
		}
	}
	return ""
}

// parentsIn returns a cluster's definitions of a Namespace or CRD, or else those in other folders that may apply.
func (c *Comparison) parentsIn(key string, cluster Cluster) []*Object {
	if own := c.old.copies(&Object{Key: key, Cluster: cluster}); len(own) > 0 {
		return own
	}
	others := slices.DeleteFunc(slices.Clone(c.old.byKey[key]), func(o *Object) bool {
		return (cluster.Named || o.Cluster.Named) && !cluster.Shared && !o.Cluster.Shared
	})
	if slices.ContainsFunc(others, func(o *Object) bool { return c.DeletionReason(o) == "" }) { // The surviving one may be in use.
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

func reasonIf(condition bool, format string, args ...any) string {
	if !condition {
		return ""
	}
	return fmt.Sprintf(format, args...)
}

// Cascades reports whether the part's objects are deleted with its owner, unless they are protected.
func (part *UnrenderedPart) Cascades() bool {
	return part.Owner == nil || rulesOf(part.Owner).cascades(part.Owner, &Object{Unstructured: &unstructured.Unstructured{}})
}
