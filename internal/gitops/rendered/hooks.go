package rendered

import (
	"cmp"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"
)

// deletionByAnnotation returns why an object that stays in Git is deleted because of its annotations, or "".
func (c *Comparison) deletionByAnnotation(o *Object) string {
	next := c.Successor(o)
	switch {
	case next == nil: // deletionByOwner handles objects that leave Git.
	case next.Owner == nil && next.Tools&ArgoCD != 0:
		return c.deletionByArgo(o, next, "Argo CD, if it applies it,")
	case next.Owner == nil: // Argo CD does not apply the object, and no HelmRelease is known to.
	case next.Owner.GetKind() == "Application":
		return c.deletionByArgo(o, next, next.Owner.String())
	case next.Owner.GetKind() == "HelmRelease" && next.Untracked && sameOwner(o, next): // It is now a Helm hook.
		return reasonIf(helmPrunes(nil, o), "%s prunes it, because a hook is not part of the release", next.Owner)
	}
	return ""
}

// deletionByArgo returns why Argo CD deletes an object that stays in Git, or "". A deletion that happens at every sync
// counts only if the change introduces it or causes a sync.
func (c *Comparison) deletionByArgo(o, next *Object, owner string) string {
	if cause := deletedAtSync(next); cause != "" && (deletedAtSync(o) == "" || c.isOutOfSync(next)) {
		return fmt.Sprintf("%s deletes it at every sync, because %s", owner, cause)
	}
	if isForceReplaced(o, next) && c.isOutOfSync(next) {
		return owner + " deletes it at the next sync, because the sync options Force=true and Replace=true in the cluster still count"
	}
	if argoHook(o) != "" || argoHook(next) == "" {
		return ""
	}
	prunes := next.Owner == nil && !o.protectedFrom(ArgoCD) ||
		next.Owner != nil && (argoPrunes(next.Owner, o) || argoPrunes(cmp.Or(o.Owner, next.Owner), o))
	return reasonIf(prunes, "%s prunes it, because it becomes a hook", owner)
}

// argoHook returns the phases in which Argo CD runs an object as a hook, or the empty string.
func argoHook(o *Object) string {
	annotations := o.GetAnnotations()
	phases := strings.TrimSpace(cmp.Or(annotations["argocd.argoproj.io/hook"], annotations["helm.sh/hook"]))
	if phases == "Skip" || phases == "crd-install" {
		return ""
	}
	return phases
}

var syncPhase = regexp.MustCompile(`Sync|(pre|post)-(install|upgrade)`)

// deletedAtSync returns why a sync deletes an object, or the empty string.
func deletedAtSync(o *Object) string {
	if syncPhase.MatchString(argoHook(o)) {
		return "it is a hook"
	}
	return reasonIf(isForceReplaced(o, o), "it has the sync options Force=true and Replace=true")
}

// isForceReplaced reports whether Force=true and Replace=true both apply, taking each from either object. Only Replace
// can also be set on the Application. Argo CD never replaces a Namespace or a CRD.
func isForceReplaced(live, desired *Object) bool {
	options := slices.Concat(objectSyncOptions(live), objectSyncOptions(desired))
	return slices.Contains(options, "Force=true") && live.GetKind() != "Namespace" && live.GetKind() != "CustomResourceDefinition" &&
		slices.Contains(append(options, applicationSyncOptions(desired.Owner)...), "Replace=true")
}

// isOutOfSync reports whether the change adds, alters or removes an object of o's owner, or o itself if it has none.
func (c *Comparison) isOutOfSync(o *Object) bool {
	syncGroupOf := func(o *Object) string { return fmt.Sprint(o.Owner == nil, o.Cluster.Name, cmp.Or(o.Owner, o).Key) }
	if c.outOfSync == nil {
		c.outOfSync = map[string]bool{}
		for from, to := range map[*revision]*revision{c.old: c.next, c.next: c.old} {
			for _, definitions := range from.byKey {
				for _, object := range definitions {
					if other := to.counterpart(object, from); other == nil || !reflect.DeepEqual(object.Object, other.Object) {
						c.outOfSync[syncGroupOf(object)] = true
					}
				}
			}
		}
	}
	return c.outOfSync[syncGroupOf(o)]
}
