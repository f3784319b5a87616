package forecast

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/metapilot/metapilot/gitops/report"
	"github.com/metapilot/metapilot/internal/format/render"
)

// compareObjects reports what happens to Metapilot's objects when the Git change is merged.
func (f *comparison) compareObjects() {
	for _, t := range f.transitions {
		switch {
		case t.deletion != "":
			f.addDeletion(t)
		case t.relocatedBy != nil && (t.kind == tenantKind || t.kind == "EtcdCluster"):
			f.addOutcome(t, "moves to another cluster with "+t.relocatedBy.String(),
				outcome{report.Disrupted, "it starts there without its data, and keeps running unmanaged in the old one"})
		case t.kept:
			f.addOutcome(t, "leaves Git", outcome{report.Changed, "it stays in the cluster until it is deleted by hand"})
		case t.old == nil:
			f.addCreation(t)
		default:
			f.addUpdate(t)
		}
	}
	f.warnOfKeptTenants()
}

func specOf(o *unstructured.Unstructured) map[string]any {
	spec, _ := o.Object["spec"].(map[string]any)
	return spec
}

// undeclared is the rule for a kind or field that effectsByKind does not list.
var undeclared = always(report.NotAssessed, "its effect is not known")

// applyRule returns the outcome of r, or of undeclared if r is nil.
func applyRule(r rule, c change) outcome {
	if r == nil {
		r = undeclared
	}
	return r(c)
}

// addOutcome reports what happens to an object. An outcome that is not assessed is also an error (Report.Red).
func (f *comparison) addOutcome(t *transition, what string, o outcome) {
	if o.kind == report.NotAssessed {
		f.report.Red = append(f.report.Red, fmt.Sprintf("not assessed: %s %s: %s: %s", t.kind, t.key, what, o.message))
	}
	f.addEffect(t.key, report.Effect{Kind: o.kind, Says: fmt.Sprintf("%s %s: %s", t.kind, what, o.message)})
}

func (f *comparison) addCreation(t *transition) {
	if t.kind == tenantKind {
		f.addEffect(t.key, f.tenantEffect(t.key, f.after.tenants[t.key], report.Created, 1))
		return
	}
	f.addOutcome(t, "is created", applyRule(effectsByKind[t.kind].created, change{spec: specOf(t.next)}))
}

// addDeletion reports a deleted object. If the new revision creates it again, that is reported too, because a restore
// or a drain then runs again.
func (f *comparison) addDeletion(t *transition) {
	switch o := applyRule(effectsByKind[t.kind].deleted, change{spec: specOf(t.old)}); {
	case t.kind == tenantKind:
		f.addTenantDeletion(t)
	case t.next != nil:
		// A re-created EtcdCluster keeps the outcome of its deletion, which is the riskier one.
		if created := applyRule(effectsByKind[t.kind].created, change{spec: specOf(t.next)}); created.kind == report.Disrupted || t.kind != "EtcdCluster" {
			o = created
		}
		f.addOutcome(t, "is deleted ("+t.deletion+") and created again", o)
		// A deleted ClusterScaler (Abandoned) is not reported if its tenant is deleted with it.
	case o.kind != report.Abandoned || f.before.tenants[t.key] == nil || f.after.tenants[t.key] != nil:
		f.addOutcome(t, "is deleted ("+t.deletion+")", o)
	}
}

func (f *comparison) warnOfKeptTenants() {
	var names []string
	for _, t := range f.transitions {
		if t.kept && t.kind == tenantKind {
			names = append(names, t.key.String())
		}
	}
	if len(names) > 0 {
		f.report.Warnings = append(f.report.Warnings, fmt.Sprintf("%s removed from Git will keep running until deleted with kubectl: %s",
			render.Count(len(names), "tenant"), abbreviate(names)))
	}
}

// addUpdate reports the changed fields of an object, one row for each outcome.
func (f *comparison) addUpdate(t *transition) {
	fields, reported := map[outcome][]string{}, len(f.report.Effects)+len(f.report.Red)
	compareFields(effectsByKind[t.kind].fields, "", change{specOf(t.next), specOf(t.old), specOf(t.next)}, func(field string, o outcome) {
		fields[o] = append(fields[o], "spec."+field)
	})
	if t.kind == tenantKind {
		f.addTenantUpdate(t.key, len(fields) > 0)
	}
	if t.kind == "EtcdBackup" {
		f.addBackupSecretChanges(t)
	}
	explained := len(f.report.Effects)+len(f.report.Red) > reported
	for o, names := range fields {
		if o.message == "" && !explained { // The rule leaves the message to the tenant's plan, which found no effect.
			o.message = "no pod is replaced"
		}
		if o.message != "" {
			f.addOutcome(t, "changes "+strings.Join(names, ", "), o)
		}
	}
}

// compareFields calls visit with the outcome for each field below prefix that differs.
func compareFields(rules map[string]rule, prefix string, c change, visit func(field string, o outcome)) {
	old, _ := c.old.(map[string]any)
	next, _ := c.next.(map[string]any)
	names := slices.Concat(sortedKeys(old), sortedKeys(next))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		field, inner := prefix+name, change{c.spec, old[name], next[name]}
		switch {
		case reflect.DeepEqual(inner.old, inner.next):
		case hasChildren(rules, field) && (rules[field] == nil || inner.old != nil && inner.next != nil):
			compareFields(rules, field+".", inner, visit)
		default:
			visit(field, applyRule(rules[field], inner))
		}
	}
}

func hasChildren(rules map[string]rule, field string) bool {
	return slices.ContainsFunc(sortedKeys(rules), func(other string) bool { return strings.HasPrefix(other, field+".") })
}
