package manifest

import (
	"testing"

	yamlv3 "go.yaml.in/yaml/v3"
)

func TestDescendFollowsAliasesAndMergeKeys(t *testing.T) {
	const document = `base: &base
  cpu: 1
  memory: 2
merged:
  <<: *base
  memory: 3
list:
- *base
`
	var root yamlv3.Node
	if err := yamlv3.Unmarshal([]byte(document), &root); err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]struct {
		value       string
		line, found int
	}{
		"merged.cpu":     {"1", 2, 2},
		"merged.memory":  {"3", 6, 2},
		"merged.storage": {"", 4, 1},
		"list[0].memory": {"2", 3, 3},
		"list[1].memory": {"", 7, 1},
	} {
		at, line, found := Descend(&root, SplitPath(path)...)
		if at.Value != want.value || line != want.line || found != want.found {
			t.Errorf("%s: got %q in line %d after %d steps, want %+v", path, at.Value, line, found, want)
		}
	}
}
