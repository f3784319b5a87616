// Package rendered describes a rendered revision of a GitOps repository: its objects, the owner that applies each, and
// the gaps that could not be rendered. From two revisions it derives what Flux, Helm and Argo CD would delete.
package rendered

import (
	"cmp"
	"io/fs"
	"strings"
	"sync"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// Cell is what one region of the repository puts into one namespace: its objects, even invalid ones, and its gaps.
type Cell struct {
	Objects []*Object
	Gaps    []*Gap
	// Exists reports whether the revision has a file or folder. It may be nil.
	Exists func(name string) bool
	// MayHold reports whether one of its gaps may hold Metapilot's objects. It is nil if Exists is.
	MayHold func(*Gap) bool
}

// Cluster is a meta cluster as far as the repository shows it.
type Cluster struct {
	Name string
	// Shared is true for a folder whose objects may go to any cluster.
	Shared bool
	// Named is true if Name is a deployment destination. Otherwise it is a folder's name, which may change.
	Named bool
}

// Object is a rendered object.
type Object struct {
	*unstructured.Unstructured
	Origin
	// Key identifies it within its cluster.
	Key       string
	Namespace string
	Cluster   Cluster
	File      string
	// Scope is the name by which gaps refer to this object and to the objects that it applies.
	Scope string
	// Scopes are the folders, owners and cells that it belongs to. A gap in one of them may hide it.
	Scopes []string
	// Invalid is true if it fails validation, so that its spec cannot be assessed.
	Invalid bool
}

// Origin describes how an object gets into its cluster.
type Origin struct {
	// Owner is a Flux Kustomization, a HelmRelease, an Application or an ApplicationSet. It is nil if what applies the
	// object is not in the repository; Tools then has the candidates.
	Owner *Object
	Tools Tools
	// Folder and Branch are the owner's source. Branch is empty for the default branch.
	Folder, Branch string
	// Chart is the name of the chart that has produced the object.
	Chart string
	// ChartFiles are its folder and the files with its values.
	ChartFiles []string
	// Untracked is true for a chart's hooks and for the files in its crds folder, which are not part of a Helm release.
	Untracked bool
	// For an object that is itself an owner, Target is the cluster that it deploys to, or empty for its own.
	Target string
	// Settings, by description, are the unrendered inputs that decide which files an owner applies, and where.
	Settings map[string]string
	// ReleaseInputs are the spec and the values of a HelmRelease. They may be secret, and are only compared.
	ReleaseInputs map[string]any
}

// Tools is a set of deployment tools.
type Tools int

// The members of Tools.
const (
	Flux Tools = 1 << iota
	Helm
	ArgoCD
)

// String returns the kind, namespace and name.
func (o *Object) String() string {
	return o.GetKind() + " " + strings.TrimPrefix(o.Namespace+"/", "/") + o.GetName()
}

// IsMetapilot reports whether the object has one of Metapilot's kinds.
func (o *Object) IsMetapilot() bool {
	return strings.HasPrefix(o.GetAPIVersion(), v1alpha1.GroupVersion.Group+"/")
}

// Class is the reason for a gap.
type Class int

// The values of Class.
const (
	Mistake Class = iota // The files are wrong.
	Opaque               // It needs something that is not in the repository, such as a remote chart.
	Skipped              // The user has left it out.
)

// Gap is a part of a revision that could not be rendered, so that its objects are unknown.
type Gap struct {
	// Key is the same for the same gap in another revision.
	Key    string
	Class  Class
	Err    error
	Remedy Remedy
	// Subject is the object or file that cannot be rendered, and File is where it is written.
	Subject, File string
	// Owner is the object that would apply the gap's objects, or nil if that is unknown.
	Owner *Object
	// Cell names the cell that fails to render, if Class is Mistake.
	Cell string
	// Scopes name the objects that the gap may hide; see Object.Scopes.
	Scopes []string
	// Namespace is where its objects go, if that is known.
	Namespace string

	// Inputs and the content of Paths determine the gap's objects. In any path of a Gap, * is a wildcard.
	Inputs string
	Paths  []string
	// Deploys are the folders that it applies. Transforms is true if it passes values, patches or variables to them.
	Deploys    []string
	Transforms bool
	// Evidence lists the files and folders that indicate what the gap may contain.
	Evidence []string
	// Suspect is true if the gap's manifest suggests that it contains Metapilot's objects.
	Suspect bool
	// Sign explains why Suspect is set. It is empty if that is obvious.
	Sign string
	// Partial is true if the object was rendered, and only the values of some fields are unknown.
	Partial bool
}

// CellScope is the scope of a cell, or of all cells of a region.
func CellScope(name string) string { return "cell " + name }

// CellScopes returns the scopes of the objects in a cell.
func CellScopes(name string) []string {
	region, _, _ := strings.Cut(name, "/")
	return []string{CellScope(name), CellScope(region)}
}

// Plain describes a cell that was not rendered from a repository, so that nothing is known about its owners.
func Plain(name, region, namespace string, objects []*unstructured.Unstructured, err error) *Cell {
	c := &Cell{}
	for _, u := range objects {
		o := &Object{
			Unstructured: u, Origin: Origin{Tools: Flux | Helm | ArgoCD}, Namespace: cmp.Or(u.GetNamespace(), namespace),
			Cluster: Cluster{Name: region, Shared: true}, Scopes: CellScopes(name),
		}
		o.Key = u.GroupVersionKind().GroupKind().String() + " " + o.Namespace + "/" + u.GetName()
		c.Objects = append(c.Objects, o)
	}
	if err != nil {
		c.Gaps = []*Gap{{Key: name, Err: err, Subject: CellScope(name), Scopes: []string{CellScope(name)}}}
	}
	return c
}

// Finding is a part of a change whose effect could not be assessed.
type Finding struct {
	Subject, Reason string
	Remedy          Remedy
	// File is the path by which it can be excluded.
	File string
	// Suspect is true if it may hold Metapilot's objects.
	Suspect bool
	// Sign explains why Suspect is set. It is empty if that is obvious.
	Sign string
	// Inert is true if it is known to define no tenant, whatever else is missing from the repository.
	Inert bool
	// Namespace is where its objects go, if that is known.
	Namespace string
}

// Review is what a forecast needs to know about the parts of a change that are not rendered.
type Review struct {
	Findings []Finding
	// Incomplete reports whether the repository may have tenants that are not rendered. It may be nil.
	Incomplete func() bool
}

// Remote supplies what is outside the repository. Its methods must be safe for concurrent use.
type Remote interface {
	// Chart returns the archive of a chart in an HTTP or OCI repository. The version may be a range.
	Chart(repository, name, version string) ([]byte, error)
	// Repository returns the files of a Git repository. An empty ref means its default branch.
	Repository(url, ref string) (fs.FS, error)
	// File returns the content of an HTTP URL.
	File(url string) ([]byte, error)
}

// Remedy tells the user, in the imperative, how to make an unrendered part reviewable.
type Remedy string

// Options are shared by the revisions that one command renders.
type Options struct {
	// Remote is nil unless remote charts and bases are rendered.
	Remote Remote
	// Builds caches results by a digest of all their inputs. It may be nil.
	Builds *sync.Map
}

// Objects returns the objects of all cells.
func Objects(cells []*Cell) (all []*Object) {
	for _, c := range cells {
		all = append(all, c.Objects...)
	}
	return all
}

// AppliesTo reports whether a namespace is the default namespace of the gap's objects.
func (g *Gap) AppliesTo(namespace string) bool {
	return g.Namespace == namespace || g.Owner != nil && namespace == cmp.Or(g.Owner.specString("targetNamespace"),
		g.Owner.specString("destination", "namespace"), g.Owner.specString("template", "spec", "destination", "namespace"))
}
