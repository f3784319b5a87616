package compat

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// lastReleaseWithoutConventions has the fields that keep their names, whatever docs/development/api-conventions.md says.
const lastReleaseWithoutConventions release = "56b5755"

// namingExceptions maps a finding to the reason why the field stays as it is.
var namingExceptions = map[string]string{
	"ClusterScaler.status.components.*.idle.memoryRequest.seen: end the name of a time in Time":    reusesIdleResource,
	"ClusterScaler.status.components.*.idle.memoryRequest.since: end the name of a time in Time":   reusesIdleResource,
	"ClusterScaler.status.components.*.idle.memoryRequest.unknown: end the name of a time in Time": reusesIdleResource,
}

const reusesIdleResource = "It has the released type IdleResource, like the fields beside it."

// crdField is a property in the schema of a CRD.
type crdField struct {
	name, valueType string
	defaultValue    any
}

var (
	pauseName      = regexp.MustCompile(`(?i)^(suspend|suspended|pause|paused)$`)
	dryRunName     = regexp.MustCompile(`(?i)^(dryRun|(observe|report|audit)Only|simulate|preview)$`)
	switchName     = regexp.MustCompile(`^(en|dis)abled?($|[A-Z])|(En|Dis)abled$`)
	unitName       = regexp.MustCompile(`^bytes$|(Bytes|[KMGT]i?B|[KMGT]i)$`)
	sizeName       = regexp.MustCompile(`^(size|memory)$|(Size|Memory)$`)
	rateName       = regexp.MustCompile(`(^per|Per)(Second|Minute|Hour)$|^rps$|RPS$`)
	concurrentName = regexp.MustCompile(`(?i)concurren|inFlight|parallel`)
)

// namingRules are the conventions that one field can break by itself.
var namingRules = []struct {
	remedy string
	broken func(f crdField) bool
}{
	{"use the boolean paused", func(f crdField) bool {
		return pauseName.MatchString(f.name) && (f.name != "paused" || f.valueType != "boolean")
	}},
	{"use the boolean dryRun, or a mode", func(f crdField) bool {
		return dryRunName.MatchString(f.name) && (f.name != "dryRun" || f.valueType != "boolean")
	}},
	{"switch a feature on by the presence of an object", func(f crdField) bool {
		return f.valueType == "boolean" && (switchName.MatchString(f.name) || f.defaultValue == true)
	}},
	{"end the name of a time in Time", func(f crdField) bool {
		return f.valueType == "time" && f.name != "time" && !strings.HasSuffix(f.name, "Time")
	}},
	{"make a size a quantity, with no unit in its name", func(f crdField) bool {
		return unitName.MatchString(f.name) || sizeName.MatchString(f.name) && f.valueType == "integer"
	}},
	{"call a rate qps", func(f crdField) bool { return rateName.MatchString(f.name) }},
	{"call a concurrency limit maxConcurrent", func(f crdField) bool {
		return concurrentName.MatchString(f.name) && !strings.HasPrefix(f.name, "maxConcurrent")
	}},
}

func TestNewFieldsFollowTheNamingConventions(t *testing.T) {
	findings := namingFindings(crdFields(t, lastReleaseWithoutConventions.files(t)), crdFields(t, os.DirFS(root)))
	for _, finding := range findings {
		if namingExceptions[finding] == "" {
			t.Errorf("%s; see docs/development/api-conventions.md", finding)
		}
	}
	for finding := range namingExceptions {
		if !slices.Contains(findings, finding) {
			t.Errorf("remove the stale exception %q", finding)
		}
	}
}

// namingFindings checks the current fields that are not among the released ones. Both are keyed by their path.
func namingFindings(released, current map[string]crdField) (findings []string) {
	releasedTypes, currentTypes := typesByName(released), typesByName(current)
	for _, at := range slices.Sorted(maps.Keys(current)) {
		if _, old := released[at]; old {
			continue
		}
		f := current[at]
		for _, rule := range namingRules {
			if rule.broken(f) {
				findings = append(findings, at+": "+rule.remedy)
			}
		}
		// A released name may have several types already. It gains no other.
		if !slices.Contains(releasedTypes[f.name], f.valueType) && len(currentTypes[f.name]) > 1 {
			findings = append(findings, fmt.Sprintf("%s: give one name one type, not %s", at, strings.Join(currentTypes[f.name], " and ")))
		}
	}
	return findings
}

func typesByName(fields map[string]crdField) map[string][]string {
	types := map[string][]string{}
	for _, f := range fields {
		if !slices.Contains(types[f.name], f.valueType) {
			types[f.name] = append(types[f.name], f.valueType)
			slices.Sort(types[f.name])
		}
	}
	return types
}

// crdFields returns the fields of all CRDs, by paths such as EtcdBackup.spec.storage.
func crdFields(t *testing.T, files fs.FS) map[string]crdField {
	t.Helper()
	names, err := fs.Glob(files, "charts/metapilot-crds/templates/*.yaml")
	must(t, err)
	fields := map[string]crdField{}
	for _, name := range names {
		text, err := fs.ReadFile(files, name)
		must(t, err)
		_, schemas := crdParts(t, parseYAML(t, text))
		for version, schema := range schemas {
			addFields(fields, path.Dir(version), object(schema))
		}
	}
	if len(fields) == 0 {
		t.Fatal("found no CRD")
	}
	return fields
}

func addFields(fields map[string]crdField, at string, schema map[string]any) {
	for name, property := range object(schema["properties"]) {
		fields[at+"."+name] = crdField{name, valueType(object(property)), object(property)["default"]}
		addFields(fields, at+"."+name, object(property))
	}
	for _, keyword := range []string{"items", "additionalProperties"} {
		if element := object(schema[keyword]); element != nil {
			addFields(fields, at+".*", element)
		}
	}
}

func valueType(schema map[string]any) string {
	switch {
	case schema["x-kubernetes-int-or-string"] == true:
		return "quantity"
	case schema["format"] == "date-time":
		return "time"
	case schema["type"] == "array":
		return "list of " + valueType(object(schema["items"]))
	}
	return fmt.Sprint(schema["type"])
}

func TestNamingViolationsAreReported(t *testing.T) {
	const (
		released = "suspend: {type: boolean}, canaries: {type: integer}, old: {properties: {canaries: {type: object}}}, "
		quantity = "{x-kubernetes-int-or-string: true}"
		dateTime = "{type: string, format: date-time}"
	)
	fieldsOf := func(properties string) map[string]crdField {
		fields := map[string]crdField{}
		addFields(fields, "spec", parseYAML(t, []byte("properties: {"+properties+"}")))
		return fields
	}
	for added, want := range map[string]string{
		"paused: {type: boolean}, dryRun: {type: boolean}, monitoring: {type: object}, force: {type: boolean}": "",
		"qps: {type: integer}, maxConcurrent: {type: integer}":                                                 "",

		"startTime: " + dateTime + ", maxSize: " + quantity:                   "",
		"a: {properties: {canaries: {type: object}}}":                         "",
		"a: {properties: {suspend: {type: boolean}}}":                         "spec.a.suspend: use the boolean paused",
		"paused: {type: object}":                                              "use the boolean paused",
		"a: {items: {properties: {observeOnly: {type: boolean}}}}":            "spec.a.*.observeOnly: use the boolean dryRun",
		"a: {additionalProperties: {properties: {enabled: {type: boolean}}}}": "spec.a.*.enabled: switch a feature on",
		"disableTLS: {type: boolean}":                                         "switch a feature on",
		"monitoring: {type: boolean, default: true}":                          "switch a feature on",
		"startedAt: " + dateTime:                                              "end the name of a time in Time",
		"maxResponseMiB: {type: integer}":                                     "make a size a quantity",
		"objectBytes: " + quantity:                                            "make a size a quantity",
		"maxSize: {type: integer}":                                            "make a size a quantity",
		"requestsPerMinute: {type: integer}":                                  "call a rate qps",
		"concurrent: {type: integer}":                                         "call a concurrency limit maxConcurrent",
		"maxInFlight: {type: integer}":                                        "call a concurrency limit maxConcurrent",
		"a: {properties: {canaries: {type: string}}}":                         "spec.a.canaries: give one name one type",
		"b: {type: string}, a: {properties: {b: {type: object}}}":             "spec.b: give one name one type, not object and string",
	} {
		t.Run(added, func(t *testing.T) {
			mustReport(t, namingFindings(fieldsOf(released), fieldsOf(released+added)), want)
		})
	}
}
