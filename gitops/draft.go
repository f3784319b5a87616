package gitops

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// draft is a cell with what is written of it.
type draft struct {
	Cell
	written  []object
	releases []*release
	on       []string // meta clusters that it comes to; one without a name if nobody says which
	applies  []string // folders, where it is what Flux of a meta cluster applies
}

// bare: it has layers alone, which are no cell.
func (d *draft) bare() bool {
	return d.Err == nil && !slices.ContainsFunc(d.written, func(o object) bool { return !isLayer(o) })
}

// draftsOf a region, one for each namespace that something comes to.
func draftsOf(region string, objects []object) (all []*draft) {
	byNamespace := map[string]*draft{}
	for _, o := range objects {
		namespace, _, _ := unstructured.NestedString(o.Object, "spec", "targetNamespace")
		if namespace == "" || !isRelease(o) {
			namespace = o.GetNamespace()
		}
		d := byNamespace[namespace]
		if d == nil {
			name := cmp.Or(region, baseFolder) + "/" + strings.TrimPrefix(namespace, region+"-")
			d = &draft{Cell: Cell{Name: name, Region: region, Namespace: namespace}}
			all, byNamespace[namespace] = append(all, d), d
		}
		d.written = append(d.written, o)
	}
	for _, d := range all {
		d.know()
	}
	return all
}

func isRelease(o object) bool {
	return o.GetKind() == "HelmRelease" && strings.HasPrefix(o.GetAPIVersion(), "helm.toolkit.fluxcd.io/")
}

// isLayer: it has values, and is nothing by itself.
func isLayer(o object) bool { return o.GetKind() == "ConfigMap" && layerKind(o.GetName()) >= 0 }

func layerKind(name string) int {
	kind, _, _ := strings.Cut(name, "-")
	return slices.Index(layerKinds, kind)
}

// layerKinds in their order: what a later one says goes before what an earlier one says.
var layerKinds = []string{"product", "version", "environment", "region"}

// know what the cell is of, by the layers that its releases name.
func (d *draft) know() {
	region := d.Region
	is := []*string{&d.Product, &d.Version, &d.Environment, &region}
	for _, o := range d.written {
		refs, _, _ := unstructured.NestedSlice(o.Object, "spec", "valuesFrom")
		last := 0
		for i, ref := range refs {
			m, _ := ref.(map[string]any)
			name, _ := m["name"].(string)
			kind := layerKind(name)
			if kind < 0 {
				continue
			}
			_, says, _ := strings.Cut(name, "-")
			where, _ := o.at("spec", "valuesFrom", strconv.Itoa(i))
			switch {
			case kind < last:
				d.wrong(fmt.Errorf("%s: %s would override the %s layer; list layers in the order %s",
					where, name, layerKinds[last], strings.Join(layerKinds, ", ")))
			case *is[kind] != "" && *is[kind] != says:
				d.wrong(fmt.Errorf("%s: %s does not match the cell's %s, which is %s", where, name, layerKinds[kind], *is[kind]))
			}
			last, *is[kind] = kind, says
		}
	}
}

func (d *draft) wrong(err error) { d.Err = errors.Join(d.Err, err) }

// render all that is written of the cell.
func (d *draft) render(r *repository, shared map[string]object) {
	for _, o := range d.written {
		switch {
		case isRelease(o):
			d.install(r, o, shared)
		case !isLayer(o):
			if err := judge(o.Unstructured, []layer{{place: o.place}}); err != nil {
				d.wrong(err)
			}
			d.Objects = append(d.Objects, o.Unstructured)
		}
	}
	if d.Err != nil {
		d.Objects = nil
	}
}

// install what a release brings, and the release itself: its gates are of interest, too. Its values are seen by what they do.
func (d *draft) install(r *repository, o object, shared map[string]object) {
	release, err := releaseOf(o)
	if err != nil {
		d.wrong(err)
		return
	}
	d.releases = append(d.releases, release)
	objects, err := r.render(release, shared)
	if err != nil {
		d.wrong(err)
		return
	}
	shown := o.DeepCopy()
	unstructured.RemoveNestedField(shown.Object, "spec", "values")
	d.Objects = append(append(d.Objects, shown), objects...)
}

// claim objects for cells: what two of them bring to one meta cluster, both would write over and over.
func claim(drafts []*draft) {
	owner := map[string]*draft{}
	for _, d := range drafts {
		for _, o := range d.Objects {
			namespace := cmp.Or(o.GetNamespace(), d.Namespace)
			if unnamespaced[o.GetKind()] {
				namespace = ""
			}
			if first := taken(owner, d.on, fmt.Sprintf("%s %s/%s", o.GroupVersionKind().GroupKind(), namespace, o.GetName()), d); first != nil {
				d.wrong(fmt.Errorf("%s %s/%s is defined in both cell %s and cell %s; remove one definition",
					o.GetKind(), o.GetNamespace(), o.GetName(), first.Name, d.Name))
			}
		}
		if d.Err != nil {
			d.Objects = nil
		}
	}
}

// taken by whom on one of the meta clusters, or nil: then it is whose it is said to be.
func taken[T any](by map[string]*T, on []string, what string, whose *T) (first *T) {
	for _, cluster := range on {
		key := cluster + " " + what
		if by[key] == nil {
			by[key] = whose
		} else {
			first = cmp.Or(first, by[key])
		}
	}
	return first
}

// apart has each HelmRelease keep a Helm release of its own. Two that keep the same one replace by turns what the other has installed, tenants and all.
func apart(drafts []*draft) {
	kept := map[string]*release{}
	for _, d := range drafts {
		for _, r := range d.releases {
			key := r.GetStorageNamespace() + "/" + r.GetReleaseName()
			if other := taken(kept, d.on, key, r); other != nil {
				where, _ := r.at("spec", "releaseName")
				d.wrong(fmt.Errorf("%s: HelmReleases %s and %s both use the Helm release %s and would overwrite each other; "+
					"set storageNamespace: %s", where, other.Name, r.Name, key, r.GetReleaseNamespace()))
			}
		}
	}
}

// unnamespaced kinds that charts bring: an object of theirs is one for the whole meta cluster.
var unnamespaced = map[string]bool{
	"Namespace": true, "ClusterRole": true, "ClusterRoleBinding": true, "CustomResourceDefinition": true, "PriorityClass": true, "StorageClass": true, "APIService": true,
	"MutatingAdmissionPolicy": true, "MutatingAdmissionPolicyBinding": true, "ValidatingAdmissionPolicy": true, "ValidatingAdmissionPolicyBinding": true,
	"MutatingWebhookConfiguration": true, "ValidatingWebhookConfiguration": true,
}
