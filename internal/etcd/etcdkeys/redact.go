package etcdkeys

import (
	"regexp"
	"strings"
)

// Hidden replaces the value of a Secret.
const Hidden = "(hidden)"

// secretKind matches the kind of a Secret in JSON (also if escaped), YAML, CBOR and Kubernetes' protobuf envelope.
var secretKind = regexp.MustCompile(`kind[\\"']*\s*:\s*[\\"']*Secret(List)?\b|kind[Ff]Secret|\x12\x06Secret`)

// publicAnnotations are the annotations of a Secret that are shown. All others are hidden, because kubectl, kapp,
// Rancher and OpenShift each copy a Secret's values into an annotation of their own.
var publicAnnotations = map[string]bool{
	"kubernetes.io/service-account.name": true,
	"kubernetes.io/service-account.uid":  true,
}

// mayBeSecret reports whether a value that is not a Kubernetes object has to be hidden as a whole.
func mayBeSecret(key string, raw []byte, value any) bool {
	object, structured := value.(map[string]any)
	if object["kind"] != nil && object["apiVersion"] != nil {
		return false
	}
	return strings.Contains("/"+key, "/secrets/") || !structured && secretKind.Match(raw)
}

// redactor hides Secrets by their kind, at any depth, so that neither the key's prefix nor an enclosing object matters.
type redactor struct{ changed bool }

func (r *redactor) redact(value any) any {
	switch v := value.(type) {
	case map[string]any:
		r.redactObject(v)
	case []any:
		for i := range v {
			v[i] = r.redact(v[i])
		}
	case string:
		if secretKind.MatchString(v) { // An embedded manifest, such as in a last-applied annotation.
			r.changed = true
			return Hidden
		}
	}
	return value
}

func (r *redactor) redactObject(object map[string]any) {
	switch object["kind"] {
	case "Secret":
		r.redactSecret(object)
	case "SecretList": // Its items need not have a kind.
		items, _ := object["items"].([]any)
		for _, item := range items {
			secret, _ := item.(map[string]any)
			r.redactSecret(secret)
		}
	}
	for name, child := range object {
		object[name] = r.redact(child)
	}
}

func (r *redactor) redactSecret(secret map[string]any) {
	r.hideField(secret, "data", nil)
	r.hideField(secret, "stringData", nil)
	metadata, _ := secret["metadata"].(map[string]any)
	r.hideField(metadata, "annotations", publicAnnotations)
}

// hideField hides the values in a field that is a map, and any other field as a whole.
func (r *redactor) hideField(parent map[string]any, field string, public map[string]bool) {
	if parent[field] == nil {
		return
	}
	values, isMap := parent[field].(map[string]any)
	if !isMap {
		parent[field], r.changed = Hidden, true
	}
	for name := range values {
		if !public[name] {
			values[name], r.changed = Hidden, true
		}
	}
}
