// Package rendered describes a rendered revision of a GitOps repository: its objects, the owner that applies each, and
// the parts that could not be rendered. From two revisions it derives what Flux, Helm and Argo CD would delete.
//
// Released packages expose the fields and methods of Cell, Review, Options and the types in them, so their names stay.
package rendered

import (
	"cmp"
	"io/fs"
	"strings"
	"sync"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// Cell is what one region puts into one namespace: its objects, even invalid ones, and its unrendered parts (Gaps).
type Cell struct {
	Objects []*Object
	Gaps    []*UnrenderedPart
	// Exists reports whether the revision has a file or folder. It may be nil.
	Exists func(name string) bool
	// MayHold reports whether an entry of Gaps may hold Metapilot's objects. It is nil if Exists is nil.
	MayHold func(*UnrenderedPart) bool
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
	// Scope is the ID of this object. It also appears in the Scopes of every object that this object applies.
	Scope string
	// Scopes are the IDs of all that the object depends on: its root folder, its owners, itself and its cell. If an
	// UnrenderedPart of another revision names one of them, the object may be missing there for that reason alone.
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

// FailureClass is the reason why a part is not rendered. Only InvalidFiles is an error; the others are warnings.
type FailureClass int

// The values of FailureClass.
const (
	InvalidFiles  FailureClass = iota // The files are wrong, as with a syntax error.
	NotRenderable                     // The part needs more than the repository, such as a remote chart.
	Skipped                           // The user has excluded the part with an annotation.
)

// UnrenderedPart is a file, folder or object that could not be rendered, so that its objects are unknown.
type UnrenderedPart struct {
	// Key identifies the part across revisions.
	Key    string
	Class  FailureClass
	Err    error
	Remedy Remedy
	// Subject is the object or file that cannot be rendered, and File is where it is written.
	Subject, File string
	// Owner is the object that would apply the part's objects, or nil if that is unknown.
	Owner *Object
	// Cell names the cell that fails to render, if Class is InvalidFiles.
	Cell string
	// Scopes are the IDs of the folders, owners or cells whose objects may be missing; see Object.Scopes.
	Scopes []string
	// Namespace is where its objects go, if that is known.
	Namespace string

	// Inputs and the content of Paths determine the part's objects. In all paths below, * is a wildcard.
	Inputs string
	Paths  []string
	// Deploys are the folders that it applies. Transforms is true if it passes values, patches or variables to them.
	Deploys    []string
	Transforms bool
	// Evidence lists the files and folders that indicate what the part may contain.
	Evidence []string
	// FailsReview is true if the part seems to contain Metapilot's objects, so that changing it fails the review.
	FailsReview bool
	// FailureHint explains why FailsReview is set. It is empty if that is obvious.
	FailureHint string
	// Partial is true if the object was rendered, and only the values of some fields are unknown. Adding or removing
	// such an object shows in the diff, so the review only reports changes to the unknown values.
	Partial bool
}

// CellScope returns the ID that stands for a cell, or for all cells of a region, in Scopes.
func CellScope(name string) string { return "cell " + name }

// CellScopes returns the IDs of a cell and of its region.
func CellScopes(name string) []string {
	region, _, _ := strings.Cut(name, "/")
	return []string{CellScope(name), CellScope(region)}
}

// CellWithoutOwners describes a cell that was not rendered from a repository, so that its owners are unknown.
func CellWithoutOwners(name, region, namespace string, objects []*unstructured.Unstructured, err error) *Cell {
	c := &Cell{}
	for _, u := range objects {
		o := &Object{
			Unstructured: u, Tools: Flux | Helm | ArgoCD, Namespace: cmp.Or(u.GetNamespace(), namespace),
			Cluster: Cluster{Name: region, Shared: true}, Scopes: CellScopes(name),
		}
		o.Key = u.GroupVersionKind().GroupKind().String() + " " + o.Namespace + "/" + u.GetName()
		c.Objects = append(c.Objects, o)
	}
	if err != nil {
		c.Gaps = []*UnrenderedPart{{Key: name, Err: err, Subject: CellScope(name), Scopes: []string{CellScope(name)}}}
	}
	return c
}

// Finding is a part of a change whose effect could not be assessed.
type Finding struct {
	Subject, Reason string
	Remedy          Remedy
	// File is the path by which it can be excluded.
	File string
	// FailsReview is true if the part may hold Metapilot's objects, which makes the finding an error of the report.
	FailsReview bool
	// FailureHint explains why FailsReview is set. It is empty if that is obvious.
	FailureHint string
	// Inert is true if the part defines no tenant, so that it passes even if a running tenant is rendered nowhere.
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

// AppliesTo reports whether a namespace is the default namespace of the part's objects.
func (part *UnrenderedPart) AppliesTo(namespace string) bool {
	return part.Namespace == namespace || part.Owner != nil && namespace == cmp.Or(part.Owner.specString("targetNamespace"),
		part.Owner.specString("destination", "namespace"), part.Owner.specString("template", "spec", "destination", "namespace"))
}
