package gitops

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// clusters are what Flux is told to apply, a cell for each meta cluster: another path there takes regions away. Flux's own files, in folders below, are no matter of ours.
func (r *repository) clusters() (all []*draft) {
	files, _ := fs.Glob(r.tree, clusterFolder+"/*/*.yaml") // the pattern is a good one
	for _, file := range files {
		name := path.Dir(file)
		if len(all) == 0 || all[len(all)-1].Name != name {
			all = append(all, &draft{Cell: Cell{Name: name, Namespace: name}, on: []string{name}})
		}
		d := all[len(all)-1]
		objects, err := r.file(file)
		d.written, d.Err = append(d.written, objects...), errors.Join(d.Err, err)
		for _, o := range objects {
			if o.GetKind() == "Kustomization" && strings.HasPrefix(o.GetAPIVersion(), "kustomize.toolkit.fluxcd.io/") {
				d.follow(o)
			}
		}
	}
	return all
}

// asWritten are the fields of a Kustomization that leave what it applies as its files have it.
var asWritten = []string{
	"decryption", "deletionPolicy", "dependsOn", "force", "healthCheckExprs", "healthChecks", "interval", "path", "prune", "retryInterval", "serviceAccountName", "sourceRef", "suspend", "timeout", "wait",
}

// follow a Kustomization to the folder that it applies. Of one with cells nothing else is followed; others may do what they like.
func (d *draft) follow(o object) {
	folder, _, _ := unstructured.NestedString(o.Object, "spec", "path")
	folder = strings.TrimPrefix(path.Clean("/"+folder), "/")
	d.applies = append(d.applies, folder)
	if !slices.ContainsFunc([]string{baseFolder, regionsFolder}, func(ours string) bool { return within(ours, folder) || within(folder, ours) }) {
		return
	}
	spec, _, _ := unstructured.NestedMap(o.Object, "spec")
	for _, field := range slices.Sorted(maps.Keys(spec)) {
		if !slices.Contains(asWritten, field) {
			where, _ := o.at("spec", field)
			d.wrong(fmt.Errorf("%s: spec.%s of Kustomization %s is not supported, so its effect cannot be reviewed; "+
				"make the change in the files under ./%s", where, field, o.GetName(), folder))
		}
	}
}

// within a folder, or the folder itself; the whole repository has no name.
func within(name, folder string) bool {
	return folder == "" || strings.HasPrefix(name+"/", folder+"/")
}

// spread what a folder has over the meta clusters whose Flux applies it. A repository need not say which; where it does, Flux takes away what is left out.
func spread(drafts []*draft, folder string, clusters []*draft) {
	var on []string
	told := len(clusters) > 0
	for _, c := range clusters {
		told = told && c.Err == nil
		if slices.ContainsFunc(c.applies, func(applied string) bool { return within(folder, applied) }) {
			on = append(on, c.Name)
		}
	}
	for _, d := range drafts {
		d.on = on
		if len(on) > 0 {
			continue
		}
		if d.on = []string{""}; told && !d.bare() {
			d.wrong(fmt.Errorf("no Kustomization in %s/*/*.yaml applies %s, so Flux would prune its objects; add one with path: ./%s",
				clusterFolder, folder, folder))
		}
	}
}
