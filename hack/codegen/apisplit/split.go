package main

import (
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
)

const (
	indexPage  = "api.md"
	pageDir    = "api"
	sharedPage = "shared-types.md"
	pageHeader = "<!-- Generated from api/v1alpha1 by make generate. Do not edit. -->\n\n# %s\n\n" +
		"Part of the [API reference](../" + indexPage + ").\n\n%s\n"
	sharedIntro = "Types that several kinds use."
)

// These match what apidocs/templates/api.tpl renders.
var (
	typeLink   = regexp.MustCompile(`\[(\w+)\]\(#\w+\)`)
	kindItem   = regexp.MustCompile(`(?m)^- \[(\w+)\]\(#\w+\)$`)
	usedInLine = regexp.MustCompile(`(?m)^Used in: .*$`)
)

// reference is the parsed output of crd-ref-docs.
type reference struct {
	preamble string
	kinds    []string
	// types has the names of all types, including the kinds, in the order of the input.
	types    []string
	sections map[string]string
}

func parse(text string) (*reference, error) {
	parts := strings.Split(text, "\n## ")
	r := &reference{preamble: strings.TrimSpace(parts[0]), sections: map[string]string{}}
	for _, item := range kindItem.FindAllStringSubmatch(r.preamble, -1) {
		r.kinds = append(r.kinds, item[1])
	}
	if len(r.kinds) == 0 {
		return nil, errors.New("the input has no list of kinds before its first type")
	}
	for _, part := range parts[1:] {
		name, body, _ := strings.Cut(part, "\n")
		r.types = append(r.types, name)
		r.sections[name] = strings.TrimSpace(body)
	}
	for _, link := range typeLink.FindAllStringSubmatch(text, -1) {
		if _, found := r.sections[link[1]]; !found {
			return nil, fmt.Errorf("the input links to type %s, but has no section for it", link[1])
		}
	}
	return r, nil
}

// kindsUsing returns the kinds that contain a type, directly or through other types. A kind belongs only to itself.
func (r *reference) kindsUsing(name string, visited map[string]bool) []string {
	if visited[name] {
		return nil
	}
	visited[name] = true
	if slices.Contains(r.kinds, name) {
		return []string{name}
	}
	var kinds []string
	for _, parent := range typeLink.FindAllStringSubmatch(usedInLine.FindString(r.sections[name]), -1) {
		kinds = append(kinds, r.kindsUsing(parent[1], visited)...)
	}
	return kinds
}

// pageOf returns the file in pageDir that describes a type.
func (r *reference) pageOf(name string) string {
	if kinds := r.kindsUsing(name, map[string]bool{}); len(kinds) == 1 {
		return strings.ToLower(kinds[0]) + ".md"
	}
	return sharedPage
}

// relink rewrites the links to types for a page. The prefix is the path from that page to pageDir.
func (r *reference) relink(text, page, prefix string) string {
	return typeLink.ReplaceAllStringFunc(text, func(link string) string {
		name := typeLink.FindStringSubmatch(link)[1]
		target := r.pageOf(name)
		switch {
		case target == page:
			return link
		case slices.Contains(r.kinds, name):
			return fmt.Sprintf("[%s](%s)", name, path.Join(prefix, target))
		default:
			return fmt.Sprintf("[%s](%s#%s)", name, path.Join(prefix, target), strings.ToLower(name))
		}
	})
}

// render returns a page with its types. If the title is a kind, its spec and status come first.
func (r *reference) render(page, title, intro string) string {
	var first, rest strings.Builder
	fmt.Fprintf(&first, pageHeader, title, intro)
	for _, name := range r.types {
		if name == title || r.pageOf(name) != page {
			continue
		}
		out := &rest
		if name == title+"Spec" || name == title+"Status" {
			out = &first
		}
		fmt.Fprintf(out, "\n## %s\n\n%s\n", name, r.sections[name])
	}
	return r.relink(first.String()+rest.String(), page, "")
}

// split returns the text of each page by its path in the output directory.
func split(text string) (map[string]string, error) {
	r, err := parse(text)
	if err != nil {
		return nil, err
	}
	sharedPath := path.Join(pageDir, sharedPage)
	pages := map[string]string{
		indexPage: r.relink(r.preamble, indexPage, pageDir) +
			"\n\nTypes that several kinds use are under [shared types](" + sharedPath + ").\n",
		sharedPath: r.render(sharedPage, "Shared types", sharedIntro),
	}
	for _, kind := range r.kinds {
		page := r.pageOf(kind)
		pages[path.Join(pageDir, page)] = r.render(page, kind, r.sections[kind])
	}
	return pages, nil
}
