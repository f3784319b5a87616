package rendered

import "slices"

// revision indexes the objects and gaps of one Git revision.
type revision struct {
	byKey    map[string][]*Object
	clusters map[string]bool
	gaps     map[string]*Gap // By key.
	exists   func(name string) bool
	// ownGaps are the gaps that the other revision does not have, by scope. A gap that both revisions have cannot
	// explain why an object is rendered in only one of them.
	ownGaps map[string]*Gap
}

func newRevision(cells []*Cell) *revision {
	r := &revision{byKey: map[string][]*Object{}, clusters: map[string]bool{}, gaps: map[string]*Gap{}, ownGaps: map[string]*Gap{}}
	for _, c := range cells {
		for _, o := range c.Objects {
			r.byKey[o.Key], r.clusters[o.Cluster.Name] = append(r.byKey[o.Key], o), true
		}
		for _, g := range c.Gaps {
			r.gaps[g.Key] = g
		}
		if c.Exists != nil {
			r.exists = c.Exists
		}
	}
	for _, c := range cells {
		for _, o := range c.Objects {
			// Also index owners that no cell has under this key, such as an Application that applies itself.
			for owner := o.Owner; owner != nil && len(r.copies(owner)) == 0; owner = owner.Owner {
				r.byKey[owner.Key], r.clusters[owner.Cluster.Name] = append(r.byKey[owner.Key], owner), true
			}
		}
	}
	return r
}

func (r *revision) findOwnGaps(cells []*Cell, other *revision) {
	for _, c := range cells {
		for _, g := range c.Gaps {
			for _, scope := range g.Scopes {
				if other.gaps[g.Key] == nil && r.ownGaps[scope] == nil {
					r.ownGaps[scope] = g
				}
			}
		}
	}
}

// copies returns the definitions of an object in its own cluster.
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
			return !a.Shared && !b.Shared && !renamed || len(from.copies(other)) > 0
		})
	}
	if len(found) == 0 {
		return nil
	}
	return found[max(0, slices.IndexFunc(found, func(other *Object) bool { return sameOwner(o, other) }))]
}

func sameOwner(a, b *Object) bool {
	return a.Owner == b.Owner || a.Owner != nil && b.Owner != nil && a.Owner.Key == b.Owner.Key
}

// gapFor returns the gap that may hide an object which only the other revision renders, or nil.
func (r *revision) gapFor(o *Object, from *revision) *Gap {
	for _, scope := range o.Scopes {
		if g := r.ownGaps[scope]; g != nil && r.counterpart(o, from) == nil {
			return g
		}
	}
	return nil
}

// Comparison relates the objects of two revisions.
type Comparison struct {
	old, next *revision
	deletions map[*Object]string
	outOfSync map[string]bool // See isOutOfSync.
}

// Compare indexes two revisions.
func Compare(old, next []*Cell) *Comparison {
	c := &Comparison{old: newRevision(old), next: newRevision(next), deletions: map[*Object]string{}}
	c.old.findOwnGaps(old, c.next)
	c.next.findOwnGaps(next, c.old)
	return c
}

// Successor returns the new revision's version of an object of the old revision, or nil.
func (c *Comparison) Successor(o *Object) *Object { return c.next.counterpart(o, c.old) }

// HiddenBy returns the new gap that may explain why an object of the old revision is missing, or nil.
func (c *Comparison) HiddenBy(o *Object) *Gap { return c.next.gapFor(o, c.old) }

// RevealedBy returns the old revision's gap that may have hidden an object of the new revision, or nil.
func (c *Comparison) RevealedBy(o *Object) *Gap { return c.old.gapFor(o, c.next) }

// Gaps returns the gap with a key in each revision. Either may be nil.
func (c *Comparison) Gaps(key string) (old, next *Gap) { return c.old.gaps[key], c.next.gaps[key] }

// Predecessor returns the old revision's version of an object of the new revision, or nil.
func (c *Comparison) Predecessor(o *Object) *Object { return c.old.counterpart(o, c.next) }
