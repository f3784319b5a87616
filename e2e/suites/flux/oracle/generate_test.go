package oracle

import (
	"fmt"
	"math/rand/v2"
	"slices"
)

// fleet is the model of a repository.
type fleet struct {
	random       *rand.Rand
	namespace    string // Of Flux's objects.
	groups       []*group
	tenants      int
	notes        int  // In files that have nothing to do with tenants.
	parentPrunes bool // Of the Kustomization that applies nested owners.

	onlyUnrelated bool
	// racing are the tenants whose deletion depends on the order in which owners are reconciled.
	racing map[string]bool
}

// group is some tenants with their namespace and owner.
type group struct {
	name, owner, folder string
	style               string // inline, in the cluster's own folder; folder; overlay; or release.
	valuesIn            string // Where its version is set: file, owner or configMap.
	deletionPolicy      string
	releaseName         string
	patch               int // Of the Kubernetes version.
	tenants             []*tenant
	dropped             []*tenant
	retargeted          bool

	enabled, nested, prune, spoke, targetNamespace, hasNamespace bool
	// mirrored takes the files from an OCI or Helm repository, and secret takes values from a Secret that is not in Git.
	// The report sees neither.
	mirrored, secret bool
}

type tenant struct {
	name                string
	protected, unlisted bool
}

func pick[T any](f *fleet, options ...T) T { return options[f.random.IntN(len(options))] }

func (f *fleet) oneIn(n int) bool { return f.random.IntN(n) == 0 }

func generate(namespace string, random *rand.Rand) *fleet {
	f := &fleet{random: random, namespace: namespace, racing: map[string]bool{}}
	f.parentPrunes = !f.oneIn(3)
	for _, name := range []string{"a", "b"} {
		g := &group{
			name: name, owner: name, folder: "apps/" + name, style: pick(f, "inline", "folder", "folder", "overlay", "overlay", "release", "release"),
			valuesIn: pick(f, "file", "owner", "configMap"), deletionPolicy: pick(f, "MirrorPrune", "MirrorPrune", "Orphan", "Delete"),
			releaseName: name, enabled: name == "a" || !f.oneIn(4), nested: f.oneIn(2), prune: !f.oneIn(4), spoke: f.oneIn(4),
			targetNamespace: f.oneIn(2), hasNamespace: true, mirrored: f.oneIn(5), secret: f.oneIn(5),
		}
		f.addTenant(g)
		f.addTenant(g)
		f.groups = append(f.groups, g)
	}
	return f
}

func (f *fleet) addTenant(g *group) {
	f.tenants++
	g.tenants = append(g.tenants, &tenant{name: fmt.Sprint("shop-", f.tenants), protected: f.oneIn(4)})
}

func (f *fleet) appliedTenants() (n int) {
	for _, g := range f.groups {
		if g.enabled {
			n += len(g.tenants)
		}
	}
	return n
}

var edits = []struct {
	name  string
	apply func(*fleet, *group)
}{
	{"unrelated", func(f *fleet, _ *group) { f.notes++ }},
	{"add", (*fleet).addTenant},
	{"upgrade", func(_ *fleet, g *group) { g.patch++ }},
	{"remove", func(_ *fleet, g *group) { g.tenants, g.dropped = g.tenants[1:], append(g.dropped, g.tenants[0]) }},
	{"unlist", func(_ *fleet, g *group) { g.tenants[0].unlisted, g.dropped = true, append(g.dropped, g.tenants[0]) }},
	{"toggle owner", func(_ *fleet, g *group) { g.enabled = !g.enabled }},
	{"remove namespace", func(_ *fleet, g *group) { g.hasNamespace = false }},
	{"move folder", func(_ *fleet, g *group) { g.folder += "-moved" }},
	{"retarget", func(_ *fleet, g *group) { g.spoke, g.retargeted = !g.spoke, true }},
	{"rename release", func(_ *fleet, g *group) { g.releaseName += "-renamed" }},
	{"rename owner", func(f *fleet, g *group) { g.owner += "-renamed"; f.race(g.tenants) }},
	{"move owner", func(f *fleet, g *group) { g.nested = !g.nested; f.race(g.tenants) }},
}

func (f *fleet) race(tenants []*tenant) {
	for _, t := range tenants {
		f.racing[t.name] = true
	}
}

// change makes the nth kind of edit, often with another one, and returns their names.
func (f *fleet) change(n int) (names []string) {
	chosen := []int{n % len(edits)}
	if f.oneIn(2) {
		chosen = append(chosen, f.random.IntN(len(edits)))
	}
	f.onlyUnrelated = slices.Max(chosen) == 0
	for _, i := range chosen {
		g := pick(f, f.groups[0], f.groups[0], f.groups[1])
		edits[i].apply(f, g)
		if g.retargeted { // The owner may see the new files before or after its new target.
			f.race(g.dropped)
		}
		names = append(names, fmt.Sprintf("%s (%s %s)", edits[i].name, g.style, g.name))
	}
	return names
}
