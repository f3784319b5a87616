// Package doctest reads tables and examples from the manual, so that tests can execute them.
package doctest

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/metapilot/metapilot/internal/testing/require"
)

var (
	validationRow = regexp.MustCompile("^\\| `([^`]+)` \\| (\\w+) \\| ([^|]+) \\|$")
	yamlBlock     = regexp.MustCompile("(?s)```yaml\n(.*?)```")
)

// Row is one row of docs/reference/validation.md.
type Row struct {
	Input   string // a YAML fragment of the object
	When    string // create, change, stalled or ready
	Message string // a substring of the expected message
}

// docs returns the docs directory of the checkout that contains the working directory.
func docs(t testing.TB) fs.FS {
	t.Helper()
	dir, err := os.Getwd()
	require.NoError(t, err)
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "docs", "reference")); err == nil {
			return os.DirFS(filepath.Join(dir, "docs"))
		}
	}
	t.Fatal("no docs directory above the working directory")
	return nil
}

// Section returns the text between a heading, such as "## kvass", and the next heading. The page is relative to docs/.
func Section(t testing.TB, page, heading string) string {
	t.Helper()
	raw, err := fs.ReadFile(docs(t), page)
	require.NoError(t, err)
	_, text, found := strings.Cut("\n"+string(raw), "\n"+heading+"\n")
	if !found {
		t.Fatalf("docs/%s has no heading %q", page, heading)
	}
	text, _, _ = strings.Cut(text, "\n#")
	return text
}

// ValidationRows returns the validation table of a kind. It fails the test if there are fewer than atLeast rows, or if
// a row is malformed or has a When that the caller does not handle, so that no row is silently skipped.
func ValidationRows(t testing.TB, kind string, atLeast int, handled ...string) []Row {
	t.Helper()
	var rows []Row
	_, body, _ := strings.Cut(Section(t, "reference/validation.md", "## "+kind), "|---|\n")
	for line := range strings.SplitSeq(strings.TrimSpace(body), "\n") {
		cells := validationRow.FindStringSubmatch(line)
		if cells == nil || !slices.Contains(handled, cells[2]) {
			t.Fatalf("cannot execute this row of the %s table in docs/reference/validation.md: %s", kind, line)
		}
		rows = append(rows, Row{Input: cells[1], When: cells[2], Message: strings.TrimSpace(cells[3])})
	}
	if len(rows) < atLeast {
		t.Fatalf("the %s table has %d rows, want at least %d", kind, len(rows), atLeast)
	}
	return rows
}

// Manifests returns every complete manifest of a Metapilot kind in the manual's YAML blocks. It fails the test if
// there is none.
func Manifests(t testing.TB, kind string) []string {
	t.Helper()
	files := docs(t)
	pages, err := fs.Glob(files, "*/*.md")
	require.NoError(t, err)
	var manifests []string
	for _, page := range pages {
		raw, err := fs.ReadFile(files, page)
		require.NoError(t, err)
		for _, block := range yamlBlock.FindAllStringSubmatch(string(raw), -1) {
			for document := range strings.SplitSeq(block[1], "\n---\n") {
				if strings.Contains("\n"+document, "\napiVersion: metapilot.io/v1alpha1\nkind: "+kind+"\n") {
					manifests = append(manifests, document)
				}
			}
		}
	}
	if len(manifests) == 0 {
		t.Fatalf("the manual has no example of a %s", kind)
	}
	return manifests
}
