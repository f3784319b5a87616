package charts

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

const begins = "<!-- generated from values.yaml by go test ./charts -rewrite in e2e -->\n"

// TestReadmeHasEveryValue: the table in a chart's README is made of values.yaml and its comments.
func TestReadmeHasEveryValue(t *testing.T) {
	for _, name := range []string{Metapilot, Region} {
		t.Run(name, func(t *testing.T) { readmeHasEveryValue(t, "../../charts/"+name) })
	}
}

func readmeHasEveryValue(t *testing.T, chart string) {
	readme := chart + "/README.md"
	raw, err := os.ReadFile(chart + "/values.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var document yaml.Node
	if err := yaml.Unmarshal(raw, &document); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(readme)
	if err != nil {
		t.Fatal(err)
	}
	above, _, found := strings.Cut(string(text), begins)
	if !found {
		t.Fatalf("%s has no line %q", readme, begins)
	}
	table := &strings.Builder{}
	table.WriteString("| Value | Default | Description |\n|---|---|---|\n")
	rows(t, table, document.Content[0], "")
	mustBe(t, readme, above+begins+table.String())
}

// rows of a map's entries: one for each value, and one for each map that says something.
func rows(t *testing.T, table *strings.Builder, m *yaml.Node, path string) {
	t.Helper()
	for i := 0; i < len(m.Content); i += 2 {
		key, value := m.Content[i], m.Content[i+1]
		says := strings.ReplaceAll(strings.ReplaceAll(key.HeadComment, "# ", ""), "\n", " ")
		name, inner := path+key.Value, value.Kind == yaml.MappingNode && value.Style&yaml.FlowStyle == 0 && key.Value != "resources"
		if !inner {
			fmt.Fprintf(table, "| `%s` | `%s` | %s |\n", name, asJSON(t, value), says)
			continue
		}
		if says != "" {
			fmt.Fprintf(table, "| **`%s`** | | %s |\n", name, says)
		}
		rows(t, table, value, name+".")
	}
}

func asJSON(t *testing.T, n *yaml.Node) string {
	t.Helper()
	var v any
	if err := n.Decode(&v); err != nil {
		t.Fatal(err)
	}
	raw, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return string(raw)
}

// TestSchemaKnowsNoMoreThanValues: a property that values.yaml does not have is one that nobody can find. Rendering tells of the other way round.
func TestSchemaKnowsNoMoreThanValues(t *testing.T) {
	for _, name := range []string{Metapilot, Region} {
		t.Run(name, func(t *testing.T) { schemaKnowsNoMore(t, name) })
	}
}

func schemaKnowsNoMore(t *testing.T, name string) {
	c, err := Load(name)
	if err != nil {
		t.Fatal(err)
	}
	var s part
	if err := json.Unmarshal(c.Schema, &s); err != nil {
		t.Fatal(err)
	}
	delete(s.Properties, "global") // of charts that have this one as a part
	s.mustBeIn(t, "", c.Values)
}

type part struct{ Properties map[string]json.RawMessage }

func (p part) mustBeIn(t *testing.T, path string, values map[string]any) {
	t.Helper()
	for name, raw := range p.Properties {
		value, there := values[name]
		if !there {
			t.Errorf("the schema knows %s%s, and values.yaml does not", path, name)
		}
		var inner part
		if m, ok := value.(map[string]any); ok && json.Unmarshal(raw, &inner) == nil { // true, of what is said elsewhere, has no parts
			inner.mustBeIn(t, path+name+".", m)
		}
	}
}
