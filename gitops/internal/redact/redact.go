// Package redact masks the data of Secrets in the objects and messages of a change, and shows whether it has changed.
package redact

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/gitops/internal/build"
)

// Placeholders for a secret value that is in both revisions, only in the old one, and only in the new one.
const (
	unchanged = "(secret)"
	before    = "(secret before)"
	after     = "(secret after)"
)

// Shorter values are not searched for outside their Secret, because they would match ordinary text.
const (
	minLength     = 8
	minLengthUsed = 4 // For a Secret that rendering has copied values from.
)

// Secrets collects the secret values of one revision.
type Secrets map[string]bool

// Add collects the values of a Secret. Used is true if rendering has copied them into other objects.
func (s Secrets) Add(secret *unstructured.Unstructured, used bool) {
	shortest := minLength
	if used {
		shortest = minLengthUsed
	}
	for _, field := range []string{"data", "stringData"} {
		data, _ := secret.Object[field].(map[string]any)
		for _, value := range data {
			text := fmt.Sprint(value)
			if decoded, err := base64.StdEncoding.DecodeString(text); err == nil && field == "data" {
				text = string(decoded)
			}
			s.addValue(text, shortest)
			var values map[string]any
			if used && yaml.Unmarshal([]byte(text), &values) == nil {
				s.addValue(values, shortest)
			}
		}
	}
}

func (s Secrets) addValue(value any, shortest int) {
	build.VisitStrings("", value, func(_, v string) {
		if len(strings.TrimSpace(v)) >= shortest && v != "true" && v != "false" {
			s[strings.TrimSpace(v)], s[strings.ReplaceAll(v, "\n", "")] = true, true // Flux drops a variable's line ends.
			s[base64.StdEncoding.EncodeToString([]byte(v))] = true
		}
	})
}

// Mask hides the secrets of two revisions.
type Mask struct{ replacer *strings.Replacer }

// New returns the mask for two revisions.
func New(old, next Secrets) Mask {
	all := slices.Concat(slices.Collect(maps.Keys(old)), slices.Collect(maps.Keys(next)))
	slices.SortFunc(all, func(a, b string) int { return cmp.Or(len(b)-len(a), cmp.Compare(a, b)) })
	var pairs []string
	for _, value := range slices.Compact(all) {
		switch {
		case !next[value]:
			pairs = append(pairs, value, before)
		case !old[value]:
			pairs = append(pairs, value, after)
		default:
			pairs = append(pairs, value, unchanged)
		}
	}
	return Mask{strings.NewReplacer(pairs...)}
}

// Text masks the known values in a message.
func (m Mask) Text(text string) string { return m.replacer.Replace(text) }

var (
	quotedPatch = regexp.MustCompile("(?s)with config: `.*`|\\[patch: \".*\"\\]")
	aboutSecret = regexp.MustCompile(`Secret|stringData|/data/`)
)

// Patches removes the patches that an error of kustomize quotes, if they may be those of a Secret.
func Patches(message string) string {
	if !aboutSecret.MatchString(message) {
		return message
	}
	return quotedPatch.ReplaceAllString(message, unchanged)
}

// Objects returns masked copies of an object's two revisions. Either may be nil.
func (m Mask) Objects(old, next *unstructured.Unstructured) (a, b *unstructured.Unstructured) {
	return m.object(old, next, before), m.object(next, old, after)
}

func (m Mask) object(o, other *unstructured.Unstructured, placeholder string) *unstructured.Unstructured {
	if o == nil {
		return nil
	}
	var counterpart any
	if other != nil {
		counterpart = other.Object
	}
	masked := &unstructured.Unstructured{Object: walker{m, placeholder}.fields(o.Object, counterpart, plain)}
	masked.SetGroupVersionKind(o.GroupVersionKind())
	return masked
}

// maskingMode says which part of an object a value is in, which decides how the value is masked.
type maskingMode int

const (
	plain      maskingMode = iota
	helmValues             // Keys that name a credential are masked.
	annotation             // A Secret's metadata, where tools store copies of the object.
	secretData             // Everything is masked.
)

var (
	// embeddedSecret matches a manifest or a patch of a Secret inside a string.
	embeddedSecret = regexp.MustCompile(`(?s)stringData|kind[\\"']*\s*:\s*[\\"']*Secret\b.*\bdata[\\"']*\s*:|\bdata[\\"']*\s*:.*kind[\\"']*\s*:\s*[\\"']*Secret\b`)
	credentialKey  = regexp.MustCompile(`(?i)(password|passwd|token|api_?key|secret_?(access_?)?key|private_?key|client_?secret)$`)
)

// walker masks one revision of an object. changed is the placeholder for values that differ in the other revision.
type walker struct {
	Mask
	changed string
}

// value masks a value. Other is what the other revision has in its place.
func (w walker) value(value, other any, mode maskingMode) any {
	switch v := value.(type) {
	case nil:
		return nil
	case map[string]any:
		return w.fields(v, other, mode)
	case []any:
		others, _ := other.([]any)
		others = append(slices.Clone(others), make([]any, len(v))...) // Pad it, because it may be shorter.
		masked := make([]any, len(v))
		for i := range v {
			masked[i] = w.value(v[i], others[i], mode)
		}
		return masked
	case string:
		mayBeCopyOfSecret := mode == annotation && strings.ContainsAny(v, "{\n")
		if mode != secretData && !mayBeCopyOfSecret && !embeddedSecret.MatchString(v) {
			return w.Text(v)
		}
	default:
		if mode != secretData {
			return v
		}
	}
	if reflect.DeepEqual(value, other) {
		return unchanged
	}
	return w.changed
}

func (w walker) fields(fields map[string]any, other any, mode maskingMode) map[string]any {
	others, _ := other.(map[string]any)
	masked := make(map[string]any, len(fields))
	for key, value := range fields {
		masked[key] = w.value(value, others[key], maskingModeOf(fields, key, mode))
	}
	return masked
}

func maskingModeOf(fields map[string]any, key string, mode maskingMode) maskingMode {
	target, _ := fields["target"].(map[string]any)
	_, isText := fields[key].(string)
	switch isSecret := fields["kind"] == "Secret"; {
	case mode == secretData, key == "stringData", isSecret && key == "data", key == "patch" && target["kind"] == "Secret",
		mode == helmValues && isText && credentialKey.MatchString(key):
		return secretData
	case isSecret && key == "metadata":
		return annotation
	case key == "values" || key == "valuesObject":
		return helmValues
	}
	return mode
}
