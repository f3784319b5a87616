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

	"github.com/metapilot/metapilot/internal/rendered"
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
	details  rendered.Cell
	invalid  map[int]bool // Indexes of the origins that the cluster would reject.
}

// fail records a mistake in the cell as a whole.
func (d *draft) fail(err error) {
	f := newFailure(err)
	f.Key, f.Subject, f.Suspect = d.Name+" "+lineNumber.ReplaceAllString(err.Error(), ""), "cell "+d.Name, true
	f.Scopes = []string{rendered.CellScope(d.Name)}
	for i := range d.written {
		f.Paths = append(f.Paths, d.written[i].file)
	}
	d.addGap(f)
}

var lineNumber = regexp.MustCompile(`:\d+`)

func (d *draft) addGap(f failure) {
	if f.isMistake() {
		f.Cell, d.Err = d.Name, errors.Join(d.Err, f.Err)
	}
	d.details.Gaps = append(d.details.Gaps, &f.Gap)
}

// draftsOf groups a cluster's objects and failures by cell.
func (r *repository) draftsOf(c *cluster) (all []*draft) {
	byName := map[string]*draft{}
	draftOf := func(cell Cell) *draft {
		if byName[cell.Name] == nil {
			cell.files = &r.source
			byName[cell.Name] = &draft{Cell: cell, cluster: c, invalid: map[int]bool{}}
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
			if d.addGap(f); f.isMistake() {
				d.failedScopes = append(d.failedScopes, cell.failedScopes...)
			}
		}
	}
	if base := byName[baseFolder]; base != nil && base.Err != nil && r.fleetLayout {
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
	cell := Cell{Name: c.name, Region: c.name, failedScopes: f.Scopes}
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
		d.check(r, i)
	}
}

// check validates an object. One with unknown values is not at fault, but may be impossible to assess.
func (d *draft) check(r *repository, index int) {
	o := &d.origins[index]
	err := r.validate(o)
	o.unknown = cmp.Or(o.unknown, unknownAsWritten(o, err))
	if err == nil && (o.unknown == nil || !isOurs(o)) {
		return
	}
	f := objectFailure(o, err)
	if o.unknown != nil {
		f.Err, f.Class, f.Partial = o.opaqueAt("", "%s", o.unknown.reason), rendered.Opaque, err == nil
		if f.Inputs += o.unknown.inputs; f.Partial {
			f.Inputs = o.unknown.inputs
		}
	}
	f.assign(o.scope())
	d.invalid[index] = err != nil
	d.addGap(f)
}

// unknownAsWritten is for an object that a tool outside the repository decrypts or fills in.
func unknownAsWritten(o *object, invalid error) *unknownValues {
	switch {
	case isEncrypted(o):
		return &unknownValues{reason: "it is encrypted"}
	case invalid != nil && o.origin.Owner == nil && strings.Contains(invalid.Error(), "${"):
		return &unknownValues{reason: "nothing in this repository substitutes its variables"}
	}
	return nil
}

// install adds a release and its objects. A release that is rendered is shown without its values, which show in those.
func (d *draft) install(r *repository, o *object) {
	built, err := d.buildRelease(r, o)
	if err != nil {
		built = result{failures: []failure{newFailure(err)}}
	}
	for i := range built.objects {
		if inner := &built.objects[i]; isDeployer(inner) || isRelease(inner) {
			f := objectFailure(inner, cmp.Or(r.skipError(inner), inner.opaqueAt("", "it is part of the chart of HelmRelease %s", o.GetName())))
			f.Evidence = r.evidenceOf(inner)
			built.failures = append(built.failures, f)
		}
	}
	d.cluster.adopt(o, built.objects)
	r.attribute(d.cluster, o, built.failures)
	for _, f := range built.failures {
		f.assign(o.scope())
		d.addGap(f)
	}
	shown := *o
	if !slices.ContainsFunc(built.failures, func(f failure) bool { return !f.isMistake() }) {
		shown.Unstructured = o.DeepCopy()
		unstructured.RemoveNestedField(shown.Object, "spec", "values")
	}
	d.origins = append(append(d.origins, shown), built.objects...)
}

func (d *draft) buildRelease(r *repository, o *object) (result, error) {
	if err := r.skipError(o); err != nil {
		return result{}, err
	}
	hr, err := decode(*o)
	if err != nil {
		return result{}, err
	}
	d.releases = append(d.releases, &release{hr, o})
	return r.install(d.cluster, &release{hr, o})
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
		for i := range d.origins {
			o := &d.origins[i]
			key := identity(o.Unstructured, d.Namespace)
			first, taken := claims[key]
			switch {
			case d.invalid[i] && o.unknown == nil:
			case !taken:
				claims[key], d.Objects = claim{o, d.Name}, append(d.Objects, o.Unstructured)
			case isOurs(o) || !reflect.DeepEqual(first.Object, o.Object):
				where, _ := first.at()
				f := objectFailure(o, o.errorAt("", "%s %s/%s is also defined at %s, in cell %s; remove one definition",
					o.GetKind(), cmp.Or(o.GetNamespace(), d.Namespace), o.GetName(), where, first.cell))
				f.assign(o.scope())
				d.addGap(f)
			}
			d.describe(i)
		}
	}
}

func (d *draft) describe(index int) {
	described := d.cluster.describe(&d.origins[index], d.Namespace)
	described.Scopes, described.Invalid = append(described.Scopes, rendered.CellScopes(d.Name)...), d.invalid[index]
	d.details.Objects = append(d.details.Objects, described)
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
