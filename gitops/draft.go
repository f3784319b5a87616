package gitops

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/metapilot/metapilot/gitops/internal/build"
	"github.com/metapilot/metapilot/gitops/internal/flux"
	"github.com/metapilot/metapilot/gitops/internal/review"
	"github.com/metapilot/metapilot/internal/gitops/rendered"
)

// draft is a cell that is still being built for one meta cluster. It starts with the objects as written in Git.
type draft struct {
	Cell
	cluster  *build.Cluster
	layered  bool // The cell follows the fleet layout's rules for layers of Helm values.
	written  []build.Object
	releases []*flux.Release
	details  rendered.Cell
	invalid  map[int]bool // Indexes of the origins that the cluster would reject.
}

// fail records a mistake in the cell as a whole.
func (d *draft) fail(err error) {
	f := build.NewFailure(err)
	f.Key, f.Subject, f.Suspect = d.Name+" "+lineNumber.ReplaceAllString(err.Error(), ""), "cell "+d.Name, true
	f.Scopes = []string{rendered.CellScope(d.Name)}
	for i := range d.written {
		f.Paths = append(f.Paths, d.written[i].File)
	}
	d.addGap(f)
}

var lineNumber = regexp.MustCompile(`:\d+`)

func (d *draft) addGap(f build.Failure) {
	if f.IsMistake() {
		f.Cell, d.Err = d.Name, errors.Join(d.Err, f.Err)
	}
	d.details.Gaps = append(d.details.Gaps, &f.Gap)
}

// draftsOf groups a cluster's objects and failures by cell.
func (r *renderer) draftsOf(c *build.Cluster) (all []*draft) {
	byName := map[string]*draft{}
	draftOf := func(cell Cell) *draft {
		if byName[cell.Name] == nil {
			cell.files = &r.Files
			byName[cell.Name] = &draft{Cell: cell, cluster: c, invalid: map[int]bool{}}
			all = append(all, byName[cell.Name])
		}
		return byName[cell.Name]
	}
	for _, o := range c.Objects {
		o.Cluster = cmp.Or(o.Cluster, c)
		cell, layered := r.cellOf(c, &o)
		d := draftOf(cell)
		d.written, d.layered = append(d.written, o), layered
		for _, scope := range o.Via {
			if !slices.Contains(d.scopes, scope) {
				d.scopes = append(d.scopes, scope)
			}
		}
	}
	for _, f := range c.Failures {
		review.TraceFailure(r.Repository, &f)
		for _, cell := range r.failedCells(c, f) {
			d := draftOf(cell)
			d.addGap(f)
			if f.IsMistake() {
				d.failedScopes = append(d.failedScopes, cell.failedScopes...)
			}
		}
	}
	if base := byName[baseFolder]; base != nil && base.Err != nil && r.FleetLayout {
		failWithoutBase(all)
	}
	return all
}

// cellOf returns the cell that an object belongs to, and whether that cell is part of the fleet layout.
func (r *renderer) cellOf(c *build.Cluster, o *build.Object) (cell Cell, layered bool) {
	namespace := o.GetNamespace()
	if build.IsRelease(o) {
		namespace = cmp.Or(build.StringAt(o, "spec", "targetNamespace"), namespace)
	} else if o.GetKind() == "Namespace" {
		namespace = o.GetName()
	}
	if r.FleetLayout {
		cell = fleetCell(o, namespace)
		if cell.Name != "" {
			return cell, true
		}
	}
	namespace = cmp.Or(namespace, build.DefaultNamespace)
	return Cell{Name: c.Name + "/" + namespace, Region: c.Name, Namespace: namespace, placement: c.Placement}, false
}

func (r *renderer) failedCells(c *build.Cluster, f build.Failure) []Cell {
	if r.FleetLayout {
		if cells := r.failedFleetCells(f); len(cells) > 0 {
			return cells
		}
	}
	cell := Cell{Name: c.Name, Region: c.Name, failedScopes: f.Scopes}
	if f.Name != "" {
		cell.Name += "/" + f.Name
	}
	return []Cell{cell}
}

// render installs the draft's releases and validates all objects.
func (d *draft) render(r *renderer) {
	if d.layered {
		d.identifyLayers()
	}
	for i := range d.written {
		switch o := &d.written[i]; {
		case build.IsRelease(o):
			d.install(r, o)
		case !d.layered || !isLayer(o):
			d.origins = append(d.origins, *o)
		}
	}
	for i := range d.origins {
		d.check(r, i)
		d.origins[i].Origin.Settings = flux.HiddenSettings(r.Repository, &d.origins[i])
	}
}

// check validates an object. If some of its values are unknown, a failure is recorded as a gap, not as a mistake.
func (d *draft) check(r *renderer, index int) {
	o := &d.origins[index]
	err := r.Check(o)
	o.Unknown = cmp.Or(o.Unknown, unknownAsWritten(o, err))
	if err == nil && (o.Unknown == nil || !build.IsMetapilot(o)) {
		return
	}
	f := build.ObjectFailure(o, err)
	if o.Unknown != nil {
		f.Err, f.Class, f.Partial = o.OpaqueAt(build.CommitValues, "", "%s", o.Unknown.Reason), rendered.Opaque, err == nil
		f.Remedy = build.CommitValues
		f.Inputs += o.Unknown.Inputs
		if f.Partial {
			f.Inputs = o.Unknown.Inputs
		}
	}
	f.SetScope(o.Scope())
	d.invalid[index] = err != nil
	d.addGap(f)
}

// unknownAsWritten returns why an object's values are unknown if a tool outside Git decrypts or fills them in.
func unknownAsWritten(o *build.Object, invalid error) *build.UnknownValues {
	switch {
	case build.IsEncrypted(o):
		return &build.UnknownValues{Reason: "it is encrypted"}
	case invalid != nil && o.Origin.Owner == nil && strings.Contains(invalid.Error(), "${"):
		return &build.UnknownValues{Reason: "nothing in this repository substitutes its variables"}
	}
	return nil
}

// install adds a HelmRelease and its chart's objects. A rendered release is shown without its values.
func (d *draft) install(r *renderer, o *build.Object) {
	built, err := d.buildRelease(r, o)
	if err != nil {
		built = build.Result{Failures: []build.Failure{build.NewFailure(err)}}
	}
	for i := range built.Objects {
		inner := &built.Objects[i]
		inner.Cluster = cmp.Or(o.Target, o.Cluster)
		if build.IsDeployer(inner) || build.IsRelease(inner) {
			f := build.ObjectFailure(inner, cmp.Or(r.skipError(inner), inner.OpaqueAt(build.CommitOutput, "", "it is part of the chart of HelmRelease %s", o.GetName())))
			f.Owner, f.Inputs = inner, ""
			built.Failures = append(built.Failures, f)
		}
	}
	o.Cluster.SetOwner(o, built.Objects)
	built.SetFailureOwner(o)
	for _, f := range built.Failures {
		f.SetScope(o.Scope())
		review.TraceFailure(r.Repository, &f)
		d.addGap(f)
	}
	shown := *o
	shown.Origin.ReleaseInputs = flux.InputsOf(r.Repository, o)
	if !slices.ContainsFunc(built.Failures, func(f build.Failure) bool { return !f.IsMistake() }) {
		shown.Unstructured = o.DeepCopy()
		unstructured.RemoveNestedField(shown.Object, "spec", "values")
	}
	d.origins = append(append(d.origins, shown), built.Objects...)
}

func (d *draft) buildRelease(r *renderer, o *build.Object) (build.Result, error) {
	if err := r.skipError(o); err != nil {
		return build.Result{}, err
	}
	hr, err := flux.DecodeRelease(*o)
	if err != nil {
		return build.Result{}, err
	}
	d.releases = append(d.releases, &flux.Release{HelmRelease: hr, Origin: o})
	return flux.Install(r.Repository, o.Cluster, &flux.Release{HelmRelease: hr, Origin: o})
}

// collectObjects adds the rendered objects to the cells of one cluster, and reports objects that are defined twice.
// They would overwrite each other, which is harmless only for equal copies of a non-Metapilot kind, such as a
// Namespace.
func collectObjects(drafts []*draft) {
	type claim struct {
		*build.Object
		cell string
	}
	claims := map[string]claim{}
	for _, d := range drafts {
		for i := range d.origins {
			o := &d.origins[i]
			key := build.Identity(o.Unstructured, d.Namespace)
			inCluster, inRegion := "cluster "+o.Cluster.Name+" "+key, "region "+d.Region+" "+key
			first, taken := claims[inCluster]
			if !taken && build.IsMetapilot(o) { // A region is forecast as one cluster.
				first, taken = claims[inRegion]
			}
			switch {
			case d.invalid[i] && o.Unknown == nil:
			case !taken:
				claims[inCluster], claims[inRegion] = claim{o, d.Name}, claim{o, d.Name}
				d.Objects = append(d.Objects, o.Unstructured)
			case build.IsMetapilot(o) || !reflect.DeepEqual(first.Unstructured, o.Unstructured):
				where, _ := first.At()
				f := build.ObjectFailure(o, o.ErrorAt("", "%s %s/%s is also defined at %s, in cell %s; remove one definition",
					o.GetKind(), cmp.Or(o.GetNamespace(), d.Namespace), o.GetName(), where, first.cell))
				f.SetScope(o.Scope())
				d.addGap(f)
			}
			d.describe(i)
		}
	}
}

func (d *draft) describe(index int) {
	o := &d.origins[index]
	described := o.Cluster.Describe(o, d.Namespace)
	described.Scopes, described.Invalid = append(described.Scopes, rendered.CellScopes(d.Name)...), d.invalid[index]
	d.details.Objects = append(d.details.Objects, described)
}

// checkReleaseConflicts reports HelmReleases of one cluster that share a Helm release name and storage namespace. Each
// would repeatedly remove what the other has installed.
func checkReleaseConflicts(drafts []*draft) {
	claims := map[string]*flux.Release{}
	for _, d := range drafts {
		for _, r := range d.releases {
			key := r.GetStorageNamespace() + "/" + r.GetReleaseName()
			if r.Origin.Target != nil {
				key += " in " + r.Origin.Target.Name
			}
			if claims[key] == nil {
				claims[key] = r
				continue
			}
			where, _ := r.Origin.At("spec", "releaseName")
			d.fail(fmt.Errorf("%s: HelmReleases %s and %s both use the Helm release %s and would overwrite each other; "+
				"set storageNamespace: %s", where, claims[key].Name, r.Name, key, r.GetReleaseNamespace()))
		}
	}
}
