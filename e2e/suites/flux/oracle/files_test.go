package oracle

import (
	"fmt"
	"path"
)

type object = map[string]any

// files have a text, or a value that is written as YAML.
type files = map[string]any

const (
	clusterFolder = "clusters/hub"
	gitURL        = "https://git.example.org/fleet.git"
	sourceAPI     = "source.toolkit.fluxcd.io/v1"
	kustomizeAPI  = "kustomize.toolkit.fluxcd.io/v1"
	helmAPI       = "helm.toolkit.fluxcd.io/v2"

	chartTemplate = `{{- range .Values.shops }}
---
apiVersion: metapilot.io/v1alpha1
kind: TenantCluster
metadata:
  name: {{ .name }}
  {{- if .protected }}
  annotations: {helm.sh/resource-policy: keep}
  {{- end }}
spec:
  version: {{ $.Values.version }}
{{- end }}
`
)

func ref(kind, name string) object { return object{"kind": kind, "name": name} }

func namespaceObject(name string) object {
	return object{"apiVersion": "v1", "kind": "Namespace", "metadata": object{"name": name}}
}

func (f *fleet) object(apiVersion, kind, name, field string, content object) object {
	return object{"apiVersion": apiVersion, "kind": kind, "metadata": object{"name": name, "namespace": f.namespace}, field: content}
}

func (f *fleet) gitRepository() object {
	return f.object(sourceAPI, "GitRepository", "flux-system", "spec", object{"interval": "1h", "url": gitURL})
}

func (f *fleet) kustomization(name, folder string, prune bool) object {
	return f.object(kustomizeAPI, "Kustomization", name, "spec",
		object{"interval": "1h", "path": "./" + folder, "prune": prune, "sourceRef": ref("GitRepository", "flux-system")})
}

func (f *fleet) namespaceOf(g *group) string { return f.namespace + "-" + g.name }

func (g *group) version() string { return fmt.Sprint("v1.36.", g.patch) }

func (f *fleet) files() files {
	all := files{
		"README.md":         fmt.Sprint(f.notes),
		"renovate.json":     fmt.Sprintf(`{"prHourlyLimit": %d}`, f.notes),
		"owners/notes.yaml": f.object("v1", "ConfigMap", "notes", "data", object{"notes": fmt.Sprint(f.notes)}),
		clusterFolder + "/flux-system/kustomization.yaml": object{"resources": []string{"source.yaml", "gotk-sync.yaml"}},
		clusterFolder + "/flux-system/source.yaml":        f.gitRepository(),
		clusterFolder + "/flux-system/gotk-sync.yaml":     f.kustomization("flux-system", clusterFolder, true),
		clusterFolder + "/more/owners.yaml":               f.kustomization("owners", "owners", f.parentPrunes),
	}
	for _, g := range f.groups {
		if g.hasNamespace {
			all[clusterFolder+"/namespace-"+g.name+".yaml"] = namespaceObject(f.namespaceOf(g))
		}
		switch {
		case g.style == "release":
			f.addOwner(all, g, f.addRelease(all, g))
		case g.style != "inline":
			f.addOwner(all, g, f.addKustomization(all, g))
		case g.enabled:
			f.addTenants(all, g, path.Join(clusterFolder, g.folder), g.version())
		}
	}
	return all
}

func (f *fleet) addOwner(all files, g *group, owner object) {
	if g.spoke {
		owner["spec"].(object)["kubeConfig"] = object{"secretRef": object{"name": "spoke"}}
	}
	folder := clusterFolder
	if g.nested {
		folder = "owners"
	}
	if g.enabled {
		all[path.Join(folder, g.name+".yaml")] = owner
	}
}

// addTenants returns the files that a kustomization lists. Without one, the others are in .sourceignore.
func (f *fleet) addTenants(all files, g *group, folder, version string) (listed []string) {
	ignored := ""
	for _, t := range g.tenants {
		metadata := object{"name": t.name}
		if !g.targetNamespace || g.style == "inline" {
			metadata["namespace"] = f.namespaceOf(g)
		}
		if t.protected {
			metadata["annotations"] = object{"kustomize.toolkit.fluxcd.io/prune": "disabled"}
		}
		all[path.Join(folder, t.name+".yaml")] = object{
			"apiVersion": "metapilot.io/v1alpha1", "kind": "TenantCluster", "metadata": metadata, "spec": object{"version": version},
		}
		if t.unlisted {
			ignored += t.name + ".yaml\n"
		} else {
			listed = append(listed, t.name+".yaml")
		}
	}
	if g.style != "overlay" {
		all[path.Join(folder, ".sourceignore")] = ignored
	}
	return listed
}

func (f *fleet) addKustomization(all files, g *group) object {
	owner, version, postBuild := f.kustomization(g.owner, g.folder, g.prune), "${version}", object{}
	spec := owner["spec"].(object)
	spec["deletionPolicy"] = g.deletionPolicy
	if from := f.addValues(all, g, object{"version": g.version()}); len(from) > 0 {
		postBuild["substituteFrom"] = from
	}
	switch g.valuesIn {
	case "file":
		version = g.version()
	case "owner":
		postBuild["substitute"] = object{"version": g.version()}
	}
	if len(postBuild) > 0 {
		spec["postBuild"] = postBuild
	}
	if g.targetNamespace {
		spec["targetNamespace"] = f.namespaceOf(g)
	}
	if g.mirrored {
		spec["sourceRef"] = ref("OCIRepository", "mirror")
	}
	if g.style == "folder" {
		f.addTenants(all, g, g.folder, version)
		return owner
	}
	base := "bases/" + g.name
	all[base+"/kustomization.yaml"] = object{"resources": append([]string{}, f.addTenants(all, g, base, "v1.35.0")...)}
	all[g.folder+"/version.yaml"] = []object{{"op": "replace", "path": "/spec/version", "value": version}}
	all[g.folder+"/kustomization.yaml"] = object{
		"resources": []string{"../../" + base}, "patches": []object{{"path": "version.yaml", "target": object{"kind": "TenantCluster"}}},
	}
	return owner
}

// addValues returns the ConfigMap and the Secret that the owner refers to, if any.
func (f *fleet) addValues(all files, g *group, data object) []object {
	from := []object{}
	if g.valuesIn == "configMap" {
		all[clusterFolder+"/values-"+g.name+".yaml"] = f.object("v1", "ConfigMap", g.name, "data", data)
		from = append(from, ref("ConfigMap", g.name))
	}
	if g.secret {
		secret := ref("Secret", "outside")
		if g.style == "release" {
			secret["valuesKey"] = "values"
		}
		from = append(from, secret)
	}
	return from
}

func (f *fleet) addRelease(all files, g *group) object {
	all[g.folder+"/Chart.yaml"] = object{"apiVersion": "v2", "name": g.name, "version": "0.1.0"}
	all[g.folder+"/templates/shops.yaml"] = chartTemplate
	shops := []object{}
	for _, t := range g.tenants {
		if !t.unlisted {
			shops = append(shops, object{"name": t.name, "protected": t.protected})
		}
	}
	values, noWait := object{"version": g.version(), "shops": shops}, object{"disableWait": true}
	chart := object{"chart": g.folder, "reconcileStrategy": "Revision", "sourceRef": ref("GitRepository", "flux-system")}
	spec := object{
		"interval": "1h", "chart": object{"spec": chart}, "targetNamespace": f.namespaceOf(g), "releaseName": g.releaseName,
		"install": noWait, "upgrade": noWait, "uninstall": noWait, "valuesFrom": f.addValues(all, g, object{"values.yaml": text(values)}),
	}
	switch g.valuesIn {
	case "file":
		file := "values/" + g.name + ".yaml"
		all[file], chart["valuesFiles"] = values, []string{file}
	case "owner":
		spec["values"] = values
	}
	if g.mirrored && g.valuesIn != "file" {
		chart["sourceRef"] = ref("HelmRepository", "mirror")
	}
	return f.object(helmAPI, "HelmRelease", g.owner, "spec", spec)
}
