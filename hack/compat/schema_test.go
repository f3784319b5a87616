package compat

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

// schemaBreaks compares two OpenAPI or JSON schemas. It reports where the current one may reject, prune or default a
// value differently from the released one. Optional new properties are allowed.
func schemaBreaks(path string, released, current any) (findings []string) {
	if released == false {
		return nil
	}
	if current == false {
		return []string{path + ": no longer allowed"}
	}
	before, after := object(released), object(current)
	keywords := slices.AppendSeq(slices.Collect(maps.Keys(before)), maps.Keys(after))
	slices.Sort(keywords)
	for _, keyword := range slices.Compact(keywords) {
		findings = append(findings, keywordBreaks(path, keyword, before[keyword], after[keyword])...)
	}
	return findings
}

func keywordBreaks(path, keyword string, before, after any) (findings []string) {
	switch keyword {
	case "description", "title", "examples", "$comment":
		return nil
	case "properties", "$defs":
		return propertyBreaks(path, object(before), object(after))
	case "items", "additionalProperties", "propertyNames":
		if after == nil && len(object(before)) > 0 {
			return []string{fmt.Sprintf("%s: %s removed", path, keyword)}
		}
		return schemaBreaks(path+".*", before, after)
	case "required":
		return describe(path+": new required field ", without(list(after), list(before)))
	case "x-kubernetes-validations":
		return describe(path+": new validation rule ", without(celRules(after), celRules(before)))
	}
	if compact(before) == compact(after) || loosened(keyword, before, after) {
		return nil
	}
	return []string{fmt.Sprintf("%s: %s changed from %s to %s", path, keyword, compact(before), compact(after))}
}

func propertyBreaks(path string, before, after map[string]any) (findings []string) {
	for name, released := range before {
		if current, kept := after[name]; kept {
			findings = append(findings, schemaBreaks(path+"."+name, released, current)...)
		} else {
			findings = append(findings, path+"."+name+": field removed")
		}
	}
	return findings
}

// loosened reports whether a changed constraint allows everything that it allowed before.
func loosened(keyword string, before, after any) bool {
	upper, lower := strings.HasPrefix(keyword, "max"), strings.HasPrefix(keyword, "min")
	if after == nil {
		return upper || lower || keyword == "enum" || keyword == "pattern"
	}
	if before == nil {
		return false
	}
	if keyword == "enum" {
		return len(without(list(before), list(after))) == 0
	}
	from, _ := before.(float64)
	to, _ := after.(float64)
	return upper && to > from || lower && to < from
}

func celRules(validations any) (rules []any) {
	for _, validation := range list(validations) {
		rules = append(rules, object(validation)["rule"])
	}
	return rules
}

func without(all, others []any) []any {
	return slices.DeleteFunc(slices.Clone(all), func(value any) bool { return slices.Contains(others, value) })
}

func describe(prefix string, values []any) (findings []string) {
	for _, value := range values {
		findings = append(findings, prefix+compact(value))
	}
	return findings
}

func object(value any) map[string]any {
	o, _ := value.(map[string]any)
	return o
}

func list(value any) []any {
	l, _ := value.([]any)
	return l
}

func parseYAML(t *testing.T, text []byte) (parsed map[string]any) {
	t.Helper()
	must(t, yaml.Unmarshal(text, &parsed))
	return parsed
}

func TestSchemaBreaksAreReported(t *testing.T) {
	released := []byte(`
type: object
required: [mode]
properties:
  mode: {type: string, enum: [Auto, DryRun], default: Auto}
  count: {type: integer, minimum: 1, maximum: 5}
  names: {type: array, items: {type: string, maxLength: 63}}
  labels: {type: object, additionalProperties: {type: string}}
x-kubernetes-validations: [{rule: self.count < 5, message: too many}]
`)
	for _, tc := range []struct{ old, with, want string }{
		{"  count:", "  more: {type: object, required: [a]}\n  count:", ""},
		{"Auto, DryRun", "Auto, DryRun, Manual", ""},
		{"minimum: 1, maximum: 5", "maximum: 9", ""},
		{"required: [mode]", "description: optional", ""},
		{"too many", "reworded", ""},
		{"  count:", "  number:", "spec.count: field removed"},
		{"Auto, DryRun", "Auto", "spec.mode: enum changed"},
		{"[mode]", "[mode, count]", `new required field "count"`},
		{"type: integer", "type: string", "spec.count: type changed"},
		{"default: Auto", "default: DryRun", "default changed"},
		{"maximum: 5", "maximum: 5, default: 2", "default changed from null to 2"},
		{"maximum: 5", "maximum: 4", "maximum changed"},
		{"minimum: 1", "minimum: 2", "minimum changed"},
		{"maxLength: 63", "maxLength: 63, pattern: ^a", "spec.names.*: pattern changed"},
		{"maxLength: 63", "maxLength: 63, enum: [a]", "enum changed from null"},
		{"type: array", "type: array, maxItems: 3", "maxItems changed from null"},
		{"type: array", "type: array, x-kubernetes-list-type: set", "x-kubernetes-list-type changed"},
		{"additionalProperties: {type: string}", "additionalProperties: false", "spec.labels.*: no longer allowed"},
		{", additionalProperties: {type: string}", "", "additionalProperties removed"},
		{"count < 5", "count < 4", `new validation rule "self.count < 4"`},
	} {
		mustReport(t, schemaBreaks("spec", parseYAML(t, released), parseYAML(t, replaced(t, released, tc.old, tc.with))), tc.want)
	}
}
