package helm

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/santhosh-tekuri/jsonschema/v6/kind"
	"golang.org/x/text/language"
	"golang.org/x/text/message"
	"helm.sh/helm/v4/pkg/chart/common"

	"github.com/metapilot/metapilot/gitops/internal/build"
)

// schemaName only identifies the schema; it is never loaded.
const schemaName = "file:///values.schema.json"

type offlineLoader struct{}

func (offlineLoader) Load(url string) (any, error) {
	return nil, fmt.Errorf("external schema reference %s is not supported; move it into the $defs of the chart's schema", url)
}

func compile(text []byte) (*jsonschema.Schema, any, error) {
	parsed, err := jsonschema.UnmarshalJSON(bytes.NewReader(text))
	if err != nil {
		return nil, nil, err
	}
	c := jsonschema.NewCompiler()
	c.UseLoader(offlineLoader{})
	if err := c.AddResource(schemaName, parsed); err != nil {
		return nil, nil, err
	}
	s, err := c.Compile(schemaName)
	return s, parsed, err
}

// check validates values against the chart's schema. Each error has the file and line that set the value.
func (c *Chart) check(values any, layers []build.Layer) error {
	all, _ := values.(common.Values)
	if c.schema == nil {
		return nil
	}
	var invalid *jsonschema.ValidationError
	if err := c.schema.Validate(all.AsMap()); !errors.As(err, &invalid) {
		return err
	}
	var errs []error
	for _, leaf := range leaves(invalid) {
		errs = append(errs, c.describe(leaf, layers)...)
	}
	slices.SortFunc(errs, func(a, b error) int { return strings.Compare(a.Error(), b.Error()) })
	return errors.Join(slices.CompactFunc(errs, func(a, b error) bool { return a.Error() == b.Error() })...)
}

func leaves(e *jsonschema.ValidationError) (all []*jsonschema.ValidationError) {
	if len(e.Causes) == 0 {
		return []*jsonschema.ValidationError{e}
	}
	for _, cause := range e.Causes {
		all = append(all, leaves(cause)...)
	}
	return all
}

// describe converts a schema violation to errors that name the file and line of the value.
func (c *Chart) describe(e *jsonschema.ValidationError, layers []build.Layer) (errs []error) {
	path := e.InstanceLocation
	unknown, ok := e.ErrorKind.(*kind.AdditionalProperties)
	if !ok {
		detail := e.ErrorKind.LocalizedString(message.NewPrinter(language.English))
		if isUnquotedString(e.ErrorKind) {
			detail += "; quote the value, because YAML reads on, off, yes and no as booleans"
		}
		return []error{fmt.Errorf("%s: %s: %s", locateInLayers(layers, path...), strings.Join(path, "."), detail)}
	}
	for _, name := range unknown.Properties {
		full := append(slices.Clone(path), name)
		errs = append(errs, fmt.Errorf("%s: unknown value %s; valid keys: %s",
			locateInLayers(layers, full...), strings.Join(full, "."), strings.Join(c.allowed(e.SchemaURL), ", ")))
	}
	return errs
}

// isUnquotedString reports whether a boolean was found where a string is expected.
func isUnquotedString(errorKind jsonschema.ErrorKind) bool {
	switch k := errorKind.(type) {
	case *kind.Type:
		return k.Got == "boolean" && slices.Contains(k.Want, "string")
	case *kind.Enum:
		_, isBool := k.Got.(bool)
		return isBool
	}
	return false
}

// allowed returns the property names of the subschema at a URL.
func (c *Chart) allowed(url string) []string {
	subschema := c.rawSchema
	_, pointer, _ := strings.Cut(url, "#")
	for _, step := range strings.FieldsFunc(pointer, func(r rune) bool { return r == '/' }) {
		m, _ := subschema.(map[string]any)
		subschema = m[strings.NewReplacer("~1", "/", "~0", "~").Replace(step)]
	}
	m, _ := subschema.(map[string]any)
	properties, _ := m["properties"].(map[string]any)
	return slices.Sorted(maps.Keys(properties))
}
