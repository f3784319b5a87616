package rendered

import "slices"

// revision indexes one Git revision: its rendered objects, and the parts that could not be rendered (Cell.Gaps).
type revision struct {
	byKey      map[string][]*Object       // by Object.Key, for all clusters
	clusters   map[string]bool            // the names of the clusters that have objects
	unrendered map[string]*UnrenderedPart // By key.
	exists     func(name string) bool     // whether the revision has a file or folder
	// exclusiveParts are the unrendered parts that the other revision does not have, by the ID of the folder, owner or
	// cell that they affect. A part that is unrendered in both revisions cannot explain why only one has an object.
	exclusiveParts map[string]*UnrenderedPart
}

func newRevision(cells []*Cell) *revision {
	r := &revision{byKey: map[string][]*Object{}, clusters: map[string]bool{}, unrendered: map[string]*UnrenderedPart{}, exclusiveParts: map[string]*UnrenderedPart{}}
	for _, c := range cells {
		for _, o := range c.Objects {
			r.byKey[o.Key] = append(r.byKey[o.Key], o)
			r.clusters[o.Cluster.Name] = true
		}
		for _, part := range c.Gaps {
			r.unrendered[part.Key] = part
		}
		if c.Exists != nil {
			r.exists = c.Exists
		}
	}
	for _, c := range cells {
		for _, o := range c.Objects {
			// Also index owners that no cell has under this key, such as an Application that applies itself.
			for owner := o.Owner; owner != nil && len(r.copies(owner)) == 0; owner = owner.Owner {
				r.byKey[owner.Key] = append(r.byKey[owner.Key], owner)
				r.clusters[owner.Cluster.Name] = true
			}
		}
	}
	return r
}

func (r *revision) findExclusiveParts(cells []*Cell, other *revision) {
	for _, c := range cells {
		for _, part := range c.Gaps {
			for _, scope := range part.Scopes {
				if other.unrendered[part.Key] == nil && r.exclusiveParts[scope] == nil {
					r.exclusiveParts[scope] = part
				}
			}
		}
	}
}

// copies returns every definition of an object for the same cluster. Several owners may apply one object.
func (r *revision) copies(o *Object) []*Object {
	return slices.DeleteFunc(slices.Clone(r.byKey[o.Key]), func(other *Object) bool { return other.Cluster.Name != o.Cluster.Name })
}

// counterpart returns this revision's version of an object of the other revision: in the same cluster, or else in a
// folder that it has moved to. Among several definitions it prefers the one with the same owner.
func (r *revision) counterpart(o *Object, from *revision) *Object {
	found := r.copies(o)
	if len(found) == 0 {
		found = slices.DeleteFunc(slices.Clone(r.byKey[o.Key]), func(other *Object) bool {
			a, b := o.Cluster, other.Cluster
			renamed := !a.Named && !b.Named && !r.clusters[a.Name] && !from.clusters[b.Name]
			mayBeSameCluster := a.Shared || b.Shared || renamed
			return !mayBeSameCluster || len(from.copies(other)) > 0 // An object that was already there has not moved.
		})
	}
	if len(found) == 0 {
		return nil
	}
	return found[max(0, slices.IndexFunc(found, func(other *Object) bool { return sameOwner(o, other) }))] // or the first
}

func sameOwner(a, b *Object) bool {
	return a.Owner == b.Owner || a.Owner != nil && b.Owner != nil && a.Owner.Key == b.Owner.Key
}

// partHiding returns the unrendered part that may contain an object which only the other revision renders, or nil.
func (r *revision) partHiding(o *Object, from *revision) *UnrenderedPart {
	for _, scope := range o.Scopes {
		if part := r.exclusiveParts[scope]; part != nil && r.counterpart(o, from) == nil {
			return part
		}
	}
	return nil
}

// Comparison relates the objects of two revisions.
type Comparison struct {
	old, next *revision
	deletions map[*Object]string // Caches DeletionReason.
	outOfSync map[string]bool    // See isOutOfSync.
}

// Compare indexes two revisions.
func Compare(old, next []*Cell) *Comparison {
	c := &Comparison{old: newRevision(old), next: newRevision(next), deletions: map[*Object]string{}}
	c.old.findExclusiveParts(old, c.next)
	c.next.findExclusiveParts(next, c.old)
	return c
}

// Successor returns the new revision's version of an object of the old revision, or nil.
func (c *Comparison) Successor(o *Object) *Object { return c.next.counterpart(o, c.old) }

// UnrenderedPartHiding returns the newly unrendered part that may explain why an object of the old revision is missing, or nil.
func (c *Comparison) UnrenderedPartHiding(o *Object) *UnrenderedPart {
	return c.next.partHiding(o, c.old)
}

// RevealedBy returns the formerly unrendered part that may have contained an object of the new revision, or nil.
func (c *Comparison) RevealedBy(o *Object) *UnrenderedPart { return c.old.partHiding(o, c.next) }

// PartsByKey returns the unrendered part with a key in each revision. Either may be nil.
func (c *Comparison) PartsByKey(key string) (old, next *UnrenderedPart) {
	return c.old.unrendered[key], c.next.unrendered[key]
}

// Predecessor returns the old revision's version of an object of the new revision, or nil.
func (c *Comparison) Predecessor(o *Object) *Object { return c.old.counterpart(o, c.next) }
