package oracle

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"
)

// repository is a Git repository that Flux applies in namespaces of its own.
type repository struct {
	*testing.T
	*flux
	model            *fleet
	folder, revision string
	files            files
}

func (f *flux) newRepository(t *testing.T, model *fleet) *repository {
	r := &repository{T: t, flux: f, model: model, folder: t.TempDir()}
	r.git("init", "--quiet", "--initial-branch=main")
	r.git("remote", "add", "origin", gitURL)
	return r
}

func (r *repository) git(args ...string) string {
	return run(r, r.folder, "git", append([]string{"-c", "user.name=test", "-c", "user.email=test@example.org"}, args...)...)
}

func text(content any) string {
	if plain, isText := content.(string); isText {
		return plain
	}
	raw, _ := yaml.Marshal(content) // It has only maps, lists and scalars.
	return string(raw)
}

func (r *repository) commit(all files) {
	r.git("rm", "-rq", "--ignore-unmatch", ".")
	for name, content := range all {
		file := filepath.Join(r.folder, name)
		must(r, os.MkdirAll(filepath.Dir(file), 0o755))
		must(r, os.WriteFile(file, []byte(text(content)), 0o644))
	}
	r.git("add", "--all")
	r.git("commit", "--quiet", "--allow-empty", "--message", "Change")
	r.files, r.revision = all, r.git("rev-parse", "HEAD")
}

// bootstrap creates what flux bootstrap does, and what is not in Git.
func (r *repository) bootstrap() {
	f := r.model
	create := func(c client.Client, o object) { must(r, c.Create(r.Context(), &unstructured.Unstructured{Object: o})) }
	for _, c := range []client.Client{r.hub, r.spoke} {
		create(c, namespaceObject(f.namespace))
		for _, g := range f.groups {
			create(c, namespaceObject(f.namespaceOf(g)))
		}
	}
	create(r.hub, f.object("v1", "Secret", "spoke", "stringData", object{"value": r.spokeKubeconfig}))
	create(r.hub, f.object("v1", "Secret", "outside", "stringData", object{"values": "unused: true"}))
	create(r.hub, f.object(sourceAPI, "OCIRepository", "mirror", "spec", object{"interval": "1h", "url": "oci://example.org/fleet"}))
	create(r.hub, f.gitRepository())
	create(r.hub, f.kustomization("flux-system", clusterFolder, true))
}

func (r *repository) list(c client.Client, namespace, apiVersion string, kinds ...string) (all []unstructured.Unstructured) {
	for _, kind := range kinds {
		list := &unstructured.UnstructuredList{Object: object{"apiVersion": apiVersion, "kind": kind + "List"}}
		must(r, c.List(r.Context(), list, client.InNamespace(namespace)))
		all = append(all, list.Items...)
	}
	return all
}

func (r *repository) owners() []unstructured.Unstructured {
	return append(r.list(r.hub, r.model.namespace, kustomizeAPI, "Kustomization"), r.list(r.hub, r.model.namespace, helmAPI, "HelmRelease")...)
}

func field(o *unstructured.Unstructured, path ...string) string {
	value, _, _ := unstructured.NestedString(o.Object, path...)
	return value
}

func (r *repository) mergePatch(content object) client.Patch {
	raw, err := json.Marshal(content)
	must(r, err)
	return client.RawPatch(types.MergePatchType, raw)
}

type tenantKey struct {
	spoke bool
	name  string
}

type tenantState struct {
	uid     types.UID
	version string
}

func (r *repository) tenants() map[tenantKey]tenantState {
	all := map[tenantKey]tenantState{}
	for spoke, c := range map[bool]client.Client{false: r.hub, true: r.spoke} {
		for _, g := range r.model.groups {
			for _, o := range r.list(c, r.model.namespaceOf(g), "metapilot.io/v1alpha1", "TenantCluster") {
				all[tenantKey{spoke, o.GetName()}] = tenantState{o.GetUID(), field(&o, "spec", "version")}
			}
		}
	}
	return all
}

// settle has all owners reconciled until a whole round changes nothing, and returns the tenants.
func (r *repository) settle() map[tenantKey]tenantState {
	deadline, last := time.Now().Add(3*time.Minute), ""
	for round := 0; ; round++ {
		for !r.reconciled(fmt.Sprint(r.revision, round)) || r.deletesNamespace() {
			if time.Now().After(deadline) {
				r.Fatalf("Flux does not settle: %s", r.status())
			}
			time.Sleep(500 * time.Millisecond)
		}
		tenants := r.tenants()
		state := fmt.Sprint(tenants)
		for _, o := range r.owners() {
			state += fmt.Sprint(o.GetUID(), o.GetGeneration(), field(&o, "status", "lastAttemptedRevision"))
		}
		if state == last {
			return tenants
		}
		last = state
	}
}

// reconciled requests a reconciliation as flux reconcile does, and reports whether all owners have finished it.
func (r *repository) reconciled(token string) bool {
	const requestedAt = "reconcile.fluxcd.io/requestedAt"
	r.publish()
	done := true
	for _, o := range r.owners() {
		done = done && o.GetDeletionTimestamp() == nil && field(&o, "status", "lastHandledReconcileAt") == token && ready(&o)["status"] != "Unknown"
		if o.GetAnnotations()[requestedAt] != token {
			patch := r.mergePatch(object{"metadata": object{"annotations": object{requestedAt: token}}})
			must(r, client.IgnoreNotFound(r.hub.Patch(r.Context(), &o, patch)))
		}
	}
	return done
}

func (r *repository) deletesNamespace() bool {
	for _, g := range r.model.groups {
		namespace := &unstructured.Unstructured{Object: namespaceObject(r.model.namespaceOf(g))}
		must(r, client.IgnoreNotFound(r.hub.Get(r.Context(), client.ObjectKeyFromObject(namespace), namespace)))
		if namespace.GetDeletionTimestamp() != nil {
			return true
		}
	}
	return false
}

func ready(o *unstructured.Unstructured) object {
	conditions, _, _ := unstructured.NestedSlice(o.Object, "status", "conditions")
	for _, c := range conditions {
		if c.(object)["type"] == "Ready" {
			return c.(object)
		}
	}
	return nil
}

func (r *repository) status() (all string) {
	for _, o := range r.owners() {
		all += fmt.Sprintf("\n%s %s: %s", o.GetKind(), o.GetName(), ready(&o)["message"])
	}
	return all
}
