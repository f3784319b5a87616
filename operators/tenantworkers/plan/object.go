package plan

import (
	"maps"
	"strings"
)

const (
	// AddonLabel marks an object in a tenant as managed by Metapilot. Its value is the add-on's name.
	AddonLabel = "metapilot.io/addon"
	// UnmanagedAnnotation stops Metapilot from updating and deleting such an object, if it is "true".
	UnmanagedAnnotation = "metapilot.io/unmanaged"
)

// Object is a Kubernetes object of any kind, as JSON decodes it.
type Object map[string]any

func (o Object) field(path ...string) any {
	var value any = map[string]any(o)
	for _, key := range path {
		parent, _ := value.(map[string]any)
		value = parent[key]
	}
	return value
}

func (o Object) text(path ...string) string {
	s, _ := o.field(path...).(string)
	return s
}

func (o Object) number(path ...string) int64 {
	switch n := o.field(path...).(type) {
	case int64:
		return n
	case float64:
		return int64(n)
	}
	return 0
}

// Kind returns the object's kind.
func (o Object) Kind() string { return o.text("kind") }

// Addon returns the add-on that the object is labeled with.
func (o Object) Addon() string { return o.text("metadata", "labels", AddonLabel) }

// Unmanaged reports whether a user has taken over the object.
func (o Object) Unmanaged() bool {
	return o.text("metadata", "annotations", UnmanagedAnnotation) == "true"
}

// String names the object for messages.
func (o Object) String() string {
	return o.Kind() + " " + strings.TrimPrefix(o.text("metadata", "namespace")+"/"+o.text("metadata", "name"), "/")
}

func (o Object) condition(conditionType string) Object {
	all, _ := o.field("status", "conditions").([]any)
	for _, c := range all {
		if c, _ := c.(map[string]any); c["type"] == conditionType {
			return c
		}
	}
	return nil
}

// withoutServerFields returns a copy without the fields that the API server sets, which an exported manifest may have.
func (o Object) withoutServerFields() Object {
	o = maps.Clone(o)
	delete(o, "status")
	if o.Kind() == "ClusterRole" && o["aggregationRule"] != nil {
		delete(o, "rules")
	}
	if metadata, ok := o["metadata"].(map[string]any); ok {
		metadata = maps.Clone(metadata)
		for _, key := range []string{"uid", "resourceVersion", "generation", "creationTimestamp", "managedFields"} {
			delete(metadata, key)
		}
		o["metadata"] = metadata
	}
	return o
}
