package appset

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"text/template"

	"github.com/Masterminds/sprig/v3"
	"sigs.k8s.io/yaml"
)

// functions are Argo CD's template functions, without the nondeterministic ones.
var functions = func() template.FuncMap {
	f := sprig.HermeticTxtFuncMap()
	f["normalize"] = normalize
	f["toYaml"] = func(value any) (string, error) {
		text, err := yaml.Marshal(value)
		return strings.TrimSuffix(string(text), "\n"), err
	}
	f["fromYaml"] = func(text string) (m map[string]any, err error) { err = yaml.Unmarshal([]byte(text), &m); return m, err }
	f["fromYamlArray"] = func(text string) (l []any, err error) { err = yaml.Unmarshal([]byte(text), &l); return l, err }
	return f
}()

var (
	notInDNSName = regexp.MustCompile(`[^-a-z0-9.]`)
	placeholder  = regexp.MustCompile(`{{(.*?)}}`)
	goOptions    = []string{"missingkey=default", "missingkey=invalid", "missingkey=zero", "missingkey=error"}
)

func normalize(name string) string {
	name = notInDNSName.ReplaceAllString(strings.ToLower(name), "-")
	return strings.Trim(name[:min(len(name), 253)], "-.")
}

// render fills in one string. Without goTemplate, an unknown parameter stays as it is written.
func (e *expansion) render(text string, p params) (string, error) {
	if !strings.Contains(text, "{{") {
		return text, nil
	}
	if !e.GoTemplate {
		flat := flatten(p)
		return placeholder.ReplaceAllStringFunc(text, func(tag string) string {
			if value, known := flat[strings.TrimSpace(tag[2:len(tag)-2])]; known {
				return value
			}
			return tag
		}), nil
	}
	t := template.New("").Funcs(functions)
	for _, option := range e.GoTemplateOptions {
		if !slices.Contains(goOptions, option) {
			return "", fmt.Errorf("unknown goTemplateOptions %q; valid options: %s", option, strings.Join(goOptions, ", "))
		}
		t.Option(option)
	}
	var out strings.Builder
	t, err := t.Parse(text)
	if err == nil {
		err = t.Execute(&out, p)
	}
	return out.String(), err
}

// renderFields fills in the keys and strings of a map, into a new one.
func (e *expansion) renderFields(fields map[string]any, p params) (map[string]any, error) {
	all := make(map[string]any, len(fields))
	for _, template := range slices.Sorted(maps.Keys(fields)) {
		key, err := e.render(template, p)
		if err == nil {
			all[key], err = e.renderValue(fields[template], p)
		}
		if err != nil {
			return nil, err
		}
	}
	return all, nil
}

func (e *expansion) renderValue(value any, p params) (_ any, err error) {
	switch v := value.(type) {
	case string:
		return e.render(v, p)
	case map[string]any:
		return e.renderFields(v, p)
	case []any:
		items := make([]any, len(v))
		for i := 0; err == nil && i < len(v); i++ {
			items[i], err = e.renderValue(v[i], p)
		}
		return items, err
	}
	return value, nil
}

// flatten joins nested keys with dots.
func flatten(p params) map[string]string {
	flat := map[string]string{}
	var add func(key string, value any)
	add = func(key string, value any) {
		switch v := value.(type) {
		case map[string]any:
			for name, inner := range v {
				add(key+"."+name, inner)
			}
		case []any:
			for i, inner := range v {
				add(key+"."+strconv.Itoa(i), inner)
			}
		default:
			flat[key] = fmt.Sprint(v)
		}
	}
	for key, value := range p {
		add(key, value)
	}
	return flat
}
