package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const sample = `# API reference

- [Backup](#backup)
- [Cluster](#cluster)

## Arg

Used in: [Arg](#arg), [ClusterSpec](#clusterspec).

## Backup

Has a [Ref](#ref).

## Cluster

Has a [ClusterSpec](#clusterspec).

## ClusterSpec

Has an [Arg](#arg) and a [Ref](#ref).

Used in: [Cluster](#cluster).

## Name

Used in: [Ref](#ref).

## Ref

Has a [Name](#name).

Used in: [Backup](#backup), [ClusterSpec](#clusterspec).

## Unused
`

func TestSplitPlacesTypesAndRewritesLinks(t *testing.T) {
	pages, err := split(sample)
	if err != nil {
		t.Fatal(err)
	}
	heading := regexp.MustCompile(`(?m)^#.*$`)
	for name, want := range map[string]struct{ headings, links []string }{
		"api.md":        {[]string{"# API reference"}, []string{"(api/backup.md)", "(api/shared-types.md)"}},
		"api/backup.md": {[]string{"# Backup"}, []string{"(shared-types.md#ref)", "(../api.md)"}},
		"api/cluster.md": {
			[]string{"# Cluster", "## ClusterSpec", "## Arg"},
			[]string{"(#arg)", "(#cluster)", "(shared-types.md#ref)"},
		},
		"api/shared-types.md": {
			[]string{"# Shared types", "## Name", "## Ref", "## Unused"},
			[]string{"(#name)", "(backup.md)", "(cluster.md#clusterspec)"},
		},
	} {
		if got := heading.FindAllString(pages[name], -1); !slices.Equal(got, want.headings) {
			t.Errorf("%s has the headings %q, want %q", name, got, want.headings)
		}
		for _, link := range want.links {
			if !strings.Contains(pages[name], link) {
				t.Errorf("%s lacks the link %s:\n%s", name, link, pages[name])
			}
		}
	}
}

func TestSplitRejectsIncompleteInput(t *testing.T) {
	for _, input := range []string{"", "# API reference\n\n## Arg\n", sample + "\nHas a [Missing](#missing).\n"} {
		if _, err := split(input); err == nil {
			t.Errorf("no error for %q", input)
		}
	}
}

func TestRunRemovesStalePages(t *testing.T) {
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, pageDir), 0o755); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"input.md", "api/removedkind.md", "api/diagram.svg"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(sample), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if err := run(filepath.Join(dir, "input.md"), dir); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]bool{
		"api.md": true, "api/cluster.md": true, "input.md": true, "api/diagram.svg": true, "api/removedkind.md": false,
	} {
		if _, err := os.Stat(filepath.Join(dir, name)); (err == nil) != want {
			t.Errorf("%s: got error %v, want exists=%t", name, err, want)
		}
	}
}
