package doccheck

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

var repository = os.DirFS("../..")

// skipped are directories with build output, or with files of the last release.
var skipped = []string{"console/ui/node_modules", ".git", "bin", "dist", "e2e/artifacts", "hack/compat/testdata"}

// filesWith lists the repository's files that have one of the extensions.
func filesWith(t *testing.T, extensions ...string) []string {
	t.Helper()
	var files []string
	err := fs.WalkDir(repository, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && slices.Contains(skipped, name):
			return fs.SkipDir
		case !entry.IsDir() && slices.Contains(extensions, path.Ext(name)):
			files = append(files, name)
		}
		return nil
	})
	if err != nil || len(files) == 0 {
		t.Fatalf("found %d files with %q: %v", len(files), extensions, err)
	}
	return files
}

func read(t *testing.T, name string) string {
	t.Helper()
	text, err := fs.ReadFile(repository, name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// resolve checks that a file exists and, if it is Markdown, that it has the anchor.
func resolve(files fs.FS, name, anchor string) error {
	if _, err := fs.Stat(files, name); err != nil || anchor == "" || path.Ext(name) != ".md" {
		return err
	}
	text, err := fs.ReadFile(files, name)
	if err != nil {
		return err
	}
	if !slices.Contains(anchors(string(text)), anchor) {
		return fmt.Errorf("%s has no anchor #%s", name, anchor)
	}
	return nil
}

// destination returns the file and the anchor that a link on the page points to.
func destination(page, link string) (name, anchor string) {
	name, anchor, _ = strings.Cut(link, "#")
	if name == "" {
		return page, anchor
	}
	return path.Join(path.Dir(page), name), anchor
}

func TestBrokenLinksAreDetected(t *testing.T) {
	files := fstest.MapFS{"a/one.md": {Data: []byte("# One\n")}, "two.md": {Data: []byte("# Two\n")}}
	for link, valid := range map[string]bool{
		"#one": true, "../two.md#two": true, "../a": true,
		"#two": false, "two.md": false, "../two.md#one": false, "../../two.md": false,
	} {
		name, anchor := destination("a/one.md", link)
		if err := resolve(files, name, anchor); (err == nil) != valid {
			t.Errorf("%s: got error %v, want valid=%t", link, err, valid)
		}
	}
}

func TestLinksResolve(t *testing.T) {
	for _, page := range filesWith(t, ".md") {
		for _, link := range relativeLinks(read(t, page)) {
			name, anchor := destination(page, link)
			if err := resolve(repository, name, anchor); err != nil {
				t.Errorf("%s: link to %s: %v", page, link, err)
			}
		}
	}
}

// pageMention matches a page of this manual: a plain or relative path, or a URL in this repository.
var pageMention = regexp.MustCompile(
	`(?:[^\w/]|\.\./|metapilot/metapilot/blob/main/)(docs/[\w/.-]+\.md)(?:#([\w-]+))?`)

func TestPagesNamedInSourceExist(t *testing.T) {
	for _, file := range filesWith(t, ".go", ".yaml", ".json", ".tpl", ".tmpl") {
		for _, mention := range pageMention.FindAllStringSubmatch(read(t, file), -1) {
			if err := resolve(repository, mention[1], mention[2]); err != nil {
				t.Errorf("%s: %v", file, err)
			}
		}
	}
}

func TestEveryPageIsIndexed(t *testing.T) {
	const index = "docs/README.md"
	// The old location of the runbooks exists only for the links in alerts that are already installed.
	indexed := map[string]bool{index: true, "docs/runbooks.md": true}
	for _, page := range []string{index, "docs/adr/README.md", "docs/reference/api.md"} {
		for _, link := range relativeLinks(read(t, page)) {
			name, _ := destination(page, link)
			indexed[name] = true
		}
	}
	for _, page := range filesWith(t, ".md") {
		if strings.HasPrefix(page, "docs/") && !indexed[page] {
			t.Errorf("%s is not linked from %s, the ADR index or the API index", page, index)
		}
	}
}

// The alerts of release 0.1.0 have a runbook_url in docs/runbooks.md. Later ones link to the runbooks directly.
func TestOldRunbookURLsRedirect(t *testing.T) {
	page := read(t, "docs/runbooks.md")
	for _, alert := range []string{
		"KvassNoLeader", "KvassShardsLost", "KvassTargetsNotConfirmed",
		"KvassTargetsUncovered", "MetapilotFleetDownsStopped", "MetapilotFleetStopped",
		"MetapilotGrowthHeld", "MetapilotOOMKillsRepeat", "MetapilotOperatorDown",
		"MetapilotOperatorFailing", "MetapilotRecommenderBlind", "MetapilotRecommenderSilent",
		"MetapilotScalerDown", "MetapilotTenantCertificateEnds", "MetapilotTenantNotReady",
	} {
		anchor := strings.ToLower(alert)
		if !slices.Contains(anchors(page), anchor) || !slices.Contains(relativeLinks(page), "operations/runbooks.md#"+anchor) {
			t.Errorf("docs/runbooks.md does not redirect %s", alert)
		}
	}
}
