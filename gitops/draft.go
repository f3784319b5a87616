package gitops

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// defaultNamespace is where kubectl puts an object that has none.
const defaultNamespace = "default"

// draft is a cell of one meta cluster, before its HelmReleases are rendered.
type draft struct {
	Cell
	cluster  *cluster
	layered  bool // It follows the fleet layout's rules for layers of values.
	written  []object
	releases []*release
	warnings []string
}

func (d *draft) fail(err error) {
	if err != nil {
		d.Err = errors.Join(d.Err, err)
	}
}

// draftsOf groups a cluster's objects and failures by cell.
func (r *repository) draftsOf(c *cluster) (all []*draft) {
	byName := map[string]*draft{}
	draftOf := func(cell Cell) *draft {
		if byName[cell.Name] == nil {
			cell.files = &r.source
			byName[cell.Name] = &draft{Cell: cell, cluster: c}
			all = append(all, byName[cell.Name])
		}
		return byName[cell.Name]
	}
	for _, o := range c.objects {
		cell, layered := r.cellOf(c, &o)
		d := draftOf(cell)
		d.written, d.layered = append(d.written, o), layered
		for _, scope := range o.via {
			if !slices.Contains(d.scopes, scope) {
				d.scopes = append(d.scopes, scope)
			}
		}
	}
	for _, f := range c.failures {
		for _, cell := range r.failedCells(c, f) {
			d := draftOf(cell)
			d.failedScopes = append(d.failedScopes, cell.failedScopes...)
			d.fail(f.err)
		}
	}
	if byName[baseFolder] != nil && r.fleetLayout {
		withoutBase(all)
	}
	return all
}

func (r *repository) cellOf(c *cluster, o *object) (cell Cell, layered bool) {
	namespace := o.GetNamespace()
	if isRelease(o) {
		namespace = cmp.Or(stringAt(o, "spec", "targetNamespace"), namespace)
	} else if o.GetKind() == "Namespace" {
		namespace = o.GetName()
	}
	if r.fleetLayout {
		if cell = fleetCell(o, namespace); cell.Name != "" {
			return cell, true
		}
	}
	namespace = cmp.Or(namespace, defaultNamespace)
	return Cell{Name: c.name + "/" + namespace, Region: c.name, Namespace: namespace, placement: c.placement}, false
}

func (r *repository) failedCells(c *cluster, f failure) []Cell {
	if r.fleetLayout {
		if cells := r.failedFleetCells(f); len(cells) > 0 {
			return cells
		}
	}
	cell := Cell{Name: c.name, Region: c.name, failedScopes: []string{f.scope}}
	if f.name != "" {
		cell.Name += "/" + f.name
	}
	return []Cell{cell}
}

// render installs the draft's releases and validates all objects.
func (d *draft) render(r *repository) {
	if d.layered {
		d.identifyLayers()
	}
	for i := range d.written {
		switch o := &d.written[i]; {
		case isRelease(o):
			d.install(r, o)
		case !d.layered || !isLayer(o):
			d.origins = append(d.origins, *o)
		}
	}
	for i := range d.origins {
		d.fail(r.validate(&d.origins[i]))
	}
}

// install adds a release and its objects. The release is shown without its values, which show in those objects.
func (d *draft) install(r *repository, o *object) {
	shown := *o
	shown.Unstructured = o.DeepCopy()
	if note := skipNote(o); note != "" {
		d.warnings, d.origins = append(d.warnings, note), append(d.origins, shown)
		return
	}
	unstructured.RemoveNestedField(shown.Object, "spec", "values")
	hr, err := decode(*o)
	if err != nil {
		d.fail(err)
		return
	}
	d.releases = append(d.releases, &release{hr, o})
	objects, err := r.install(d.cluster, &release{hr, o})
	d.fail(err)
	for i := range objects {
		if inner := &objects[i]; (isDeployer(inner) || isRelease(inner)) && skipNote(inner) == "" {
			d.fail(o.errorAt("", "the chart of HelmRelease %s contains the %s %s, which is not rendered; move it into a file, %s",
				o.GetName(), inner.GetKind(), inner.GetName(), skipRemedy))
		}
	}
	d.origins = append(append(d.origins, shown), objects...)
}

// identity distinguishes the objects of one cluster. The namespace is for an object that has none.
func identity(o *unstructured.Unstructured, namespace string) string {
	if namespace = cmp.Or(o.GetNamespace(), namespace); unnamespaced[o.GetKind()] {
		namespace = ""
	}
	return o.GroupVersionKind().GroupKind().String() + " " + namespace + "/" + nameOf(o)
}

// nameOf returns the name of an object, or the prefix of a hook whose name is generated.
func nameOf(o *unstructured.Unstructured) string { return cmp.Or(o.GetName(), o.GetGenerateName()) }

// claimObjects fills in the cells of one cluster. Two definitions of an object would overwrite each other, which is
// harmless only for equal copies of a foreign kind, such as a Namespace.
func claimObjects(drafts []*draft) {
	type claim struct {
		*object
		cell string
	}
	claims := map[string]claim{}
	for _, d := range drafts {
		if d.Err != nil {
			continue
		}
		for i := range d.origins {
			o := &d.origins[i]
			key := identity(o.Unstructured, d.Namespace)
			first, taken := claims[key]
			switch {
			case !taken:
				claims[key], d.Objects = claim{o, d.Name}, append(d.Objects, o.Unstructured)
			case isOurs(o) || !reflect.DeepEqual(first.Object, o.Object):
				where, _ := first.at()
				d.fail(o.errorAt("", "%s %s/%s is also defined at %s, in cell %s; remove one definition",
					o.GetKind(), cmp.Or(o.GetNamespace(), d.Namespace), o.GetName(), where, first.cell))
			}
		}
		if d.Err != nil {
			d.Objects = nil
		}
	}
}

// claimReleases requires a Helm release for each HelmRelease of one cluster. Two that share one would take turns in
// removing what the other has installed.
func claimReleases(drafts []*draft) {
	claims := map[string]*release{}
	for _, d := range drafts {
		for _, r := range d.releases {
			key := r.GetStorageNamespace() + "/" + r.GetReleaseName()
			if claims[key] == nil {
				claims[key] = r
				continue
			}
			where, _ := r.origin.at("spec", "releaseName")
			d.fail(fmt.Errorf("%s: HelmReleases %s and %s both use the Helm release %s and would overwrite each other; "+
				"set storageNamespace: %s", where, claims[key].Name, r.Name, key, r.GetReleaseNamespace()))
		}
	}
}

// unnamespaced kinds that charts bring: an object of theirs is one for the whole meta cluster.
var unnamespaced = map[string]bool{
	"Namespace": true, "ClusterRole": true, "ClusterRoleBinding": true, "CustomResourceDefinition": true, "PriorityClass": true, "StorageClass": true, "APIService": true,
	"MutatingAdmissionPolicy": true, "MutatingAdmissionPolicyBinding": true, "ValidatingAdmissionPolicy": true, "ValidatingAdmissionPolicyBinding": true,
	"MutatingWebhookConfiguration": true, "ValidatingWebhookConfiguration": true,
	"PersistentVolume": true, "IngressClass": true, "RuntimeClass": true, "CSIDriver": true, "ClusterIssuer": true,
}
