package gitops

import (
	"os"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"
)

func TestExampleNodeGroupsRenderWhenEnabled(t *testing.T) {
	const entry, groups = "clusters/main/fleet.yaml", "nodes/main/groups.yaml"
	text, err := os.ReadFile("fleet/" + groups)
	if err != nil {
		t.Fatal(err)
	}
	tree := example(t)
	tree[groups] = &fstest.MapFile{Data: text}
	before, after, _ := strings.Cut(string(tree[entry].Data), "\n## ")
	tree[entry].Data = []byte(before + "\n## " + regexp.MustCompile(`(?m)^# `).ReplaceAllString(after, ""))
	if out := written(t, render(t, tree), ""); !strings.Contains(out, "kind: NodeGroup") {
		t.Error("the example renders no NodeGroup")
	}
}
