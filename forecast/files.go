package forecast

import (
	"fmt"
	"reflect"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/gitops"
	"github.com/metapilot/metapilot/gitops/report"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	tenantplan "github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// componentsByField maps each field of a tenant's spec that can mount ConfigMap and Secret keys to its component.
var componentsByField = map[string]string{
	"apiServer": tenantplan.APIServer, "audit": tenantplan.APIServer, "authentication": tenantplan.APIServer,
	"controllerManager": tenantplan.ControllerManager, "scheduler": tenantplan.Scheduler, "etcd": tenantplan.Etcd,
}

// fileRef is a key of a ConfigMap or Secret.
type fileRef struct{ kind, name, key string }

// fileRefs returns the ConfigMap and Secret references anywhere in a part of a spec.
func fileRefs(value any) (refs []fileRef) {
	switch v := value.(type) {
	case []any:
		for _, item := range v {
			refs = append(refs, fileRefs(item)...)
		}
	case map[string]any:
		for _, field := range sortedKeys(v) {
			selector, _ := v[field].(map[string]any)
			if kind := map[string]string{"configMap": "ConfigMap", "secret": "Secret"}[field]; kind != "" && selector != nil {
				refs = append(refs, fileRef{kind, fmt.Sprint(selector["name"]), fmt.Sprint(selector["key"])})
			} else {
				refs = append(refs, fileRefs(v[field])...)
			}
		}
	}
	return refs
}

// fileRefsByWorkload returns the files that each workload of the old tenant t mounts according to its new spec.
func fileRefsByWorkload(t *v1alpha1.TenantCluster, spec map[string]any) map[string][]fileRef {
	refs := map[string][]fileRef{}
	for field, component := range componentsByField {
		refs[component] = append(refs[component], fileRefs(spec[field])...)
	}
	extras, _ := spec["extraComponents"].([]any)
	for _, existing := range t.Spec.ExtraComponents {
		workload := auxiliary.Extra(existing).Deployment
		for _, extra := range extras {
			if fields, _ := extra.(map[string]any); fields["name"] == existing.Name {
				refs[workload] = append(refs[workload], fileRefs(extra)...)
			}
		}
	}
	return refs
}

// content returns the key's value in a revision, or nil if the revision does not render it.
func (r fileRef) content(cells []gitops.Cell, namespace string) any {
	for i := range cells {
		for j := 0; cells[i].Namespace == namespace && j < len(cells[i].Objects); j++ {
			o := cells[i].Objects[j]
			for _, field := range []string{"stringData", "data", "binaryData"} {
				if data, _ := o.Object[field].(map[string]any); data[r.key] != nil && o.GetKind() == r.kind && o.GetName() == r.name {
					return data[r.key]
				}
			}
		}
	}
	return nil
}

// addFileChanges reports the pods that are replaced because the content of a file that they mount changes.
func (f *comparison) addFileChanges(key objectKey, t *v1alpha1.TenantCluster) {
	spec := specOf(f.after.objects[tenantKind+" "+key.String()])
	for component, refs := range fileRefsByWorkload(t, spec) {
		for _, ref := range refs {
			old, next := ref.content(f.oldCells, key.namespace), ref.content(f.newCells, key.namespace)
			if old == nil || reflect.DeepEqual(old, next) {
				continue
			}
			e := report.Effect{
				Kind: report.Restarted, Component: component, Pods: f.currentSize(key, t, component).pods,
				Says: fmt.Sprintf("key %s of %s %s changes", ref.key, ref.kind, ref.name),
			}
			if next == nil {
				e = report.Effect{Kind: report.Disrupted, Says: fmt.Sprintf("TenantCluster needs key %s of %s %s, which leaves Git", ref.key, ref.kind, ref.name)}
			}
			f.addEffect(key, e)
		}
	}
}
