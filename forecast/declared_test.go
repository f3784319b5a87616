package forecast

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/gitops/report"
)

const ruleChoices = "planned (the operator's plan shows it), replayed (sizing settings), harmless(\"what happens\") or disrupts(\"what happens\")"

func TestEveryKindAndSpecFieldHasADeclaredEffect(t *testing.T) {
	files, err := filepath.Glob("../internal/manifest/kinds/*.yaml")
	must(t, err)
	if len(files) < len(effectsByKind) {
		t.Errorf("there are %d CRDs for %d kinds; remove the obsolete kinds from declared in forecast/declared.go", len(files), len(effectsByKind))
	}
	for _, file := range files {
		var crd apiextensionsv1.CustomResourceDefinition
		text, err := os.ReadFile(file)
		must(t, err)
		must(t, yaml.Unmarshal(text, &crd))
		kind := crd.Spec.Names.Kind
		effects := effectsByKind[kind]
		if effects.created == nil || effects.deleted == nil {
			t.Errorf("add the kind %q to declared in forecast/declared.go, with rules for its creation, its deletion and its fields: %s", kind, ruleChoices)
		}
		fields := declarableFields(effects.fields, "", crd.Spec.Versions[0].Schema.OpenAPIV3Schema.Properties["spec"])
		for _, field := range fields {
			if effects.fields[field] == nil && !hasChildren(effects.fields, field) {
				t.Errorf("add the field %q to declared[%q] in forecast/declared.go, with one of the rules %s", field, kind, ruleChoices)
			}
		}
		for field := range effects.fields {
			if !slices.Contains(fields, field) {
				t.Errorf("remove the field %q from declared[%q] in forecast/declared.go: the CRD does not have it", field, kind)
			}
		}
	}
}

// declarableFields returns the fields of a schema, and those below the ones that are declared field by field.
func declarableFields(rules map[string]rule, prefix string, schema apiextensionsv1.JSONSchemaProps) (fields []string) {
	for _, name := range sortedKeys(schema.Properties) {
		if fields = append(fields, prefix+name); hasChildren(rules, prefix+name) {
			fields = append(fields, declarableFields(rules, prefix+name+".", schema.Properties[name])...)
		}
	}
	return fields
}

func TestUndeclaredFieldIsNotAssessed(t *testing.T) {
	var got []string
	next := map[string]any{"future": true, "etcd": map[string]any{"future": 1, "members": 3}}
	compareFields(effectsByKind[tenantKind].fields, "", change{spec: next, next: next}, func(field string, o outcome) {
		if o.kind == report.NotAssessed {
			got = append(got, field)
		}
	})
	if strings.Join(got, " ") != "etcd.future future" {
		t.Errorf("the fields that are not assessed are %q", got)
	}
}

func TestLosingAProtectionIsARisk(t *testing.T) {
	for _, c := range []struct {
		kind, old, next string
		risk            bool
	}{
		{tenantKind, "{deletionPolicy: BackupAndDelete}", "{deletionPolicy: Delete}", true},
		{tenantKind, "{deletionPolicy: Retain}", "{}", true},
		{tenantKind, "{deletionPolicy: Retain}", "{deletionPolicy: BackupAndDelete}", false},
		{tenantKind, "{}", "{deletionPolicy: Delete}", false},
		{tenantKind, "{upgrade: {requireBackup: true}}", "{}", true},
		{tenantKind, "{}", "{upgrade: {requireBackup: true}}", false},
		{"EtcdMirror", "{}", "{promote: {}}", true},
		{"EtcdMirror", "{}", "{promote: {force: true}}", true},
		{"EtcdCluster", "{managed: {}}", "{managed: {deletionPolicy: Delete}}", true},
		{"EtcdCluster", "{managed: {deletionPolicy: Delete}}", "{managed: {}}", false},
	} {
		var old, next map[string]any
		must(t, yaml.Unmarshal([]byte(c.old), &old))
		must(t, yaml.Unmarshal([]byte(c.next), &next))
		var got []outcome
		compareFields(effectsByKind[c.kind].fields, "", change{spec: next, old: old, next: next}, func(_ string, o outcome) { got = append(got, o) })
		if len(got) != 1 || (got[0].kind == report.Disrupted) != c.risk {
			t.Errorf("%s from %s to %s gives %v; want one effect, with risk %t", c.kind, c.old, c.next, got, c.risk)
		}
	}
}
