package doccheck

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

const keysPage = "docs/reference/labels-and-annotations.md"

var (
	// metadataKey matches a key, or the fixed start of one. A leading slash makes it an etcd key or a URL instead.
	metadataKey = regexp.MustCompile(`(?:^|[^\w/.-])((?:[a-z0-9-]+\.)*metapilot\.io/[\w.-]*)`)
	// notKeys matches strings that only look like keys of objects.
	notKeys = regexp.MustCompile(`^metapilot\.io/(` + strings.Join([]string{
		`v|v\d\w*`,                  // API versions
		`|resize`,                   // prefixes with which the code looks for other keys
		`backup|issue|shard|target`, // cache indexes
		`alias-of`,                  // an annotation of command-line flags
		`etcd-cas`,                  // a file format
		`render-index`,              // exists only in memory, while gitops runs kustomize
	}, "|") + `)$`)
	testOnly = regexp.MustCompile(`^(e2e|hack|internal/testing)/|/testdata/|_test\.go$`)
)

// keysIn returns the keys in a text. A key with a variable part, such as <container>, is cut off before it.
func keysIn(text string) []string {
	var keys []string
	for _, match := range metadataKey.FindAllStringSubmatch(text, -1) {
		if key := strings.TrimRight(match[1], "."); !notKeys.MatchString(key) {
			keys = append(keys, key)
		}
	}
	return keys
}

func TestKeyScanning(t *testing.T) {
	const text = `a = "metapilot.io/a-b", b = "x.metapilot.io/" + name, c = "/metapilot.io/etcd/key"
		apiVersion: metapilot.io/v1alpha1
		labels: {metapilot.io/version: "1"} # see metapilot.io/c.<container>`
	want := []string{"metapilot.io/a-b", "x.metapilot.io/", "metapilot.io/version", "metapilot.io/c"}
	if got := keysIn(text); !slices.Equal(got, want) {
		t.Errorf("keys are %q, want %q", got, want)
	}
}

func TestEveryLabelAndAnnotationIsDocumented(t *testing.T) {
	documented := keysIn(strings.Join(firstCell.FindAllString(read(t, keysPage), -1), "\n"))
	used := map[string]bool{}
	for _, file := range filesWith(t, ".go", ".yaml", ".tpl", ".tmpl") {
		if testOnly.MatchString(file) {
			continue
		}
		for _, key := range keysIn(read(t, file)) {
			if !used[key] && !slices.Contains(documented, key) {
				t.Errorf("%s uses %s: add a row to %s, or add it to notKeys if no object has it", file, key, keysPage)
			}
			used[key] = true
		}
	}
	for _, key := range documented {
		if !used[key] {
			t.Errorf("%s has a row for %s, which is not in the code", keysPage, key)
		}
	}
}
