package flux

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

// removal is a change to an object that an owner of its own applies. The object is a ScalingPolicy, because the rules
// are the same for a tenant, and it needs no pods.
type removal struct {
	name     string
	helm     bool
	spec     object // Of the owner.
	metadata object // Of the object.
	change   string // "object", "owner" or "namespace" is removed; or "rename", or "releaseName".
	deleted  bool
	racy     bool // Flux may or may not delete it.
}

func annotated(key, value string) object { return object{"annotations": object{key: value}} }

const fluxPrefix = "kustomize.toolkit.fluxcd.io/"

var removals = []removal{
	{name: "pruned", change: "object", deleted: true},
	{name: "prune-false", change: "object", spec: object{"prune": false}},
	{name: "prune-disabled", change: "object", metadata: annotated(fluxPrefix+"prune", "disabled")},
	{name: "prune-label", change: "object", metadata: object{"labels": object{fluxPrefix + "prune": "Disabled"}}},
	{name: "helm-annotation", change: "object", metadata: annotated("helm.sh/resource-policy", "keep"), deleted: true},
	{name: "argo-annotation", change: "object", metadata: annotated("argocd.argoproj.io/sync-options", "Prune=false"), deleted: true},
	{name: "owner", change: "owner", deleted: true},
	{name: "owner-prune-false", change: "owner", spec: object{"prune": false}},
	{name: "owner-orphan", change: "owner", spec: object{"deletionPolicy": "Orphan"}},
	{name: "owner-delete", change: "owner", spec: object{"prune": false, "deletionPolicy": "Delete"}, deleted: true},
	{name: "owner-prune-disabled", change: "owner", metadata: annotated(fluxPrefix+"prune", "disabled")},
	{name: "owner-suspended", change: "owner", spec: object{"suspend": true}},
	{name: "owner-renamed", change: "rename", deleted: true, racy: true},
	{name: "orphan-renamed", change: "rename", spec: object{"deletionPolicy": "Orphan"}},
	{name: "namespace", change: "namespace", metadata: annotated(fluxPrefix+"prune", "disabled"), deleted: true},
	{name: "upgrade", helm: true, change: "object", deleted: true},
	{name: "upgrade-keep", helm: true, change: "object", metadata: annotated("helm.sh/resource-policy", "keep")},
	{name: "upgrade-flux-annotation", helm: true, change: "object", metadata: annotated(fluxPrefix+"prune", "disabled"), deleted: true},
	{name: "uninstall", helm: true, change: "owner", deleted: true},
	{name: "uninstall-keep", helm: true, change: "owner", metadata: annotated("helm.sh/resource-policy", "keep")},
	{name: "uninstall-suspended", helm: true, change: "owner", spec: object{"suspend": true}},
	{name: "release-renamed", helm: true, change: "releaseName", deleted: true},
}

// The commits of the test.
const (
	created = iota
	suspended
	changed
)

// The report predicts a deletion exactly where Flux's controllers delete.
func TestReportPredictsDeletions(t *testing.T) {
	s := scenario.NewOwn(t)
	t.Cleanup(func() { removeOwners(s) })
	installFlux(s)
	r := newRepository(s, t.TempDir(), "policy")
	r.write("charts/policy/Chart.yaml", object{"apiVersion": "v2", "name": "policy", "version": "0.1.0"})
	r.write("charts/policy/templates/policy.yaml", "{{ with .Values.policy }}{{ toYaml . }}{{ end }}")
	r.commitRemovals(created)
	s.ApplyIn(home, rootWith(patch("Kustomization", ".*", artifactSource), fromArtifact(".*", "policy")))
	r.awaitApplied()
	r.commitRemovals(suspended)
	r.awaitApplied()
	before := policyUIDs(s.Context(), s)
	r.commitRemovals(changed)
	predicted := r.predictedDeletions()
	r.awaitApplied()
	for _, c := range removals {
		if before[c.name] == "" || predicted[c.name] != c.deleted {
			t.Errorf("%s: Flux has created the UID %q; the report predicts a deletion: %t", c.name, before[c.name], predicted[c.name])
		}
		if c.deleted && !c.racy {
			s.Eventually("Flux has deleted "+c.name, applied, func(ctx context.Context) (bool, string) {
				now := policyUIDs(ctx, s)
				return len(now) > 0 && now[c.name] != before[c.name], fmt.Sprint(now)
			})
		}
	}
	after := policyUIDs(s.Context(), s)
	for _, c := range removals {
		if !c.deleted && after[c.name] != before[c.name] {
			t.Errorf("%s: Flux has deleted it", c.name)
		}
	}
}

func (r *repository) write(name string, content any) {
	r.Helper()
	text, isText := content.(string)
	if !isText {
		raw, err := json.Marshal(content)
		if err != nil {
			r.Fatal(err)
		}
		text = string(raw)
	}
	file := filepath.Join(r.folder, name)
	if err := cmp.Or(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, []byte(text), 0o644)); err != nil {
		r.Fatal(err)
	}
}

func (r *repository) commitRemovals(commit int) {
	r.Helper()
	r.git("rm", "-rq", "--ignore-unmatch", "clusters", "objects")
	for _, c := range removals {
		c.writeTo(r, commit)
	}
	r.push(fmt.Sprint("Commit ", commit))
}

func (c removal) writeTo(r *repository, commit int) {
	change, name, namespace := "", c.name, r.Namespace
	if commit == changed {
		change = c.change
	}
	if c.change == "namespace" {
		namespace += "-pruned"
	}
	if c.change == "namespace" && change == "" {
		r.write("objects/"+name+"/namespace.yaml", object{"apiVersion": "v1", "kind": "Namespace", "metadata": object{"name": namespace}})
	}
	var policy any = object{
		"apiVersion": "metapilot.io/v1alpha1", "kind": "ScalingPolicy", "spec": object{"priority": 1},
		"metadata": with(c.metadata, object{"name": name, "namespace": namespace}),
	}
	if change == "object" {
		policy = false
	}
	owner := c.owner(r, policy, with(c.spec, object{"interval": "1h", "suspend": c.spec["suspend"] == true && commit != created}))
	switch change {
	case "owner":
		return
	case "rename":
		name += "-again"
	case "releaseName":
		owner["spec"].(object)["releaseName"] = name + "-again"
	}
	r.write("clusters/main/"+c.name+".yaml", with(owner, object{"metadata": object{"name": name, "namespace": home}}))
}

// owner returns the HelmRelease or Kustomization that applies the policy, which is false if there is none.
func (c removal) owner(r *repository, policy any, spec object) object {
	source := object{"kind": "GitRepository", "name": home}
	if c.helm {
		return object{"apiVersion": "helm.toolkit.fluxcd.io/v2", "kind": "HelmRelease", "spec": with(object{
			"chart": object{"spec": object{"chart": "./charts/policy", "sourceRef": source}}, "values": object{"policy": policy},
			"install": object{"disableWait": true}, "upgrade": object{"disableWait": true},
		}, spec)}
	}
	folder := "objects/" + c.name
	r.write(folder+"/other.yaml", object{"apiVersion": "v1", "kind": "ConfigMap", "metadata": object{"name": c.name, "namespace": r.Namespace}})
	if policy != false {
		r.write(folder+"/policy.yaml", policy)
	}
	return object{
		"apiVersion": "kustomize.toolkit.fluxcd.io/v1", "kind": "Kustomization",
		"spec": with(object{"path": "./" + folder, "prune": true, "sourceRef": source}, spec),
	}
}

func with(base, more object) object {
	all := object{}
	maps.Copy(all, base)
	maps.Copy(all, more)
	return all
}

// awaitApplied waits until each owner has acted on the newest commit, and those that it removes are gone.
func (r *repository) awaitApplied() {
	r.Helper()
	commit := strings.TrimSpace(r.git("rev-parse", "HEAD"))
	r.Eventually("Flux has applied "+commit, applied, func(ctx context.Context) (bool, string) {
		out, err := r.TryKubectl(ctx, "--namespace", home, "get", ownerKinds, "-o", `jsonpath={range .items[*]}{.metadata.name},{.metadata.deletionTimestamp},`+
			`{.spec.suspend},{.metadata.generation},{.status.observedGeneration},{.status.lastAttemptedRevision},{.status.conditions[?(@.type=="Ready")].status},{.kind} {end}`)
		for line := range strings.FieldsSeq(out) {
			f := strings.Split(line, ",")
			current := f[3] == f[4] && (f[6] == "True" || f[0] == "namespace") && (f[7] == "HelmRelease" || strings.HasSuffix(f[5], commit))
			if f[1] != "" || f[2] != "true" && !current {
				return false, line
			}
		}
		return err == nil && strings.Count(out, " ") > 1, fmt.Sprint(out, err)
	})
}

func policyUIDs(ctx context.Context, s *scenario.Scenario) map[string]string {
	uids := map[string]string{}
	out, err := s.TryKubectl(ctx, "get", "scalingpolicies", "--all-namespaces", "-o", `jsonpath={range .items[*]}{.metadata.name}={.metadata.uid} {end}`)
	for pair := range strings.FieldsSeq(out) {
		if name, uid, _ := strings.Cut(pair, "="); err == nil {
			uids[name] = uid
		}
	}
	return uids
}

func (r *repository) predictedDeletions() map[string]bool {
	r.Helper()
	file := filepath.Join(r.TempDir(), "report.json")
	out, err := hosted.Metapilot(r.Context(), r.Scenario, "gitops", "report", "--repository", r.folder, "HEAD~1", "HEAD", "-o", "json="+file)
	if err != nil {
		r.Fatalf("metapilot gitops report: %v: %s", err, out)
	}
	var report struct{ Effects []struct{ Name, Says string } }
	text, err := os.ReadFile(file)
	if err = cmp.Or(err, json.Unmarshal(text, &report)); err != nil {
		r.Fatal(err)
	}
	deleted := map[string]bool{}
	for _, e := range report.Effects {
		deleted[e.Name] = strings.HasPrefix(e.Says, "ScalingPolicy is deleted")
	}
	return deleted
}

func removeOwners(s *scenario.Scenario) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(s.Context()), 5*time.Minute)
	defer cancel()
	if err := removeFlux(ctx, s); err != nil {
		s.Error(err)
	}
}
