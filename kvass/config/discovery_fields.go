package config

import (
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// position identifies a YAML field by line and name, as the YAML library's errors do.
type position struct {
	line int
	name string
}

// rejectUnknownDiscoveryFields rejects unknown fields in relabel_configs and service discovery. The coordinator
// evaluates those sections and removes them from the shards' configuration, so ignoring an unknown field could change
// which targets are scraped.
func rejectUnknownDiscoveryFields(path string, d *document, unknownFields []position) error {
	if d.root == nil || len(unknownFields) == 0 {
		return nil
	}
	sections := discoveryFields(d.root)
	for _, field := range unknownFields {
		if section, found := sections[field]; found {
			return fmt.Errorf("%s:%d: unsupported field %s in %s: kvass evaluates this section itself, and ignoring "+
				"the field could change the targets; correct or remove it (vmagent's extensions are not supported)",
				path, field.line, field.name, section)
		}
	}
	return nil
}

// discoveryFields maps each field that the coordinator evaluates to the name of its section.
func discoveryFields(root *yaml.Node) map[position]string {
	fields, visited := map[position]string{}, map[*yaml.Node]bool{}
	var collect func(n *yaml.Node, section string)
	collect = func(n *yaml.Node, section string) {
		n = resolve(n)
		if visited[n] {
			return
		}
		visited[n] = true
		for i, child := range n.Content {
			if n.Kind == yaml.MappingNode && i%2 == 0 { // Keys and values alternate in a mapping's Content.
				fields[position{child.Line, child.Value}] = section
			}
			collect(child, section)
		}
	}
	for _, section := range entries(root, nil) {
		switch section.key.Value {
		case "global": // vmagent prepends global relabel_configs to those of each job.
			for _, e := range entries(section.value, nil) {
				if isDiscoveryField(e.key.Value) {
					fields[position{e.key.Line, e.key.Value}] = "global"
				}
			}
		case "scrape_configs":
			for _, e := range entries(section.value, nil) {
				if isDiscoveryField(e.key.Value) {
					collect(e.value, e.key.Value)
				}
			}
		}
	}
	return fields
}

// unsupportedJobs returns the names of the jobs with a service discovery among unknownFields.
func unsupportedJobs(d *document, unknownFields []position) (names []string) {
	if d.root == nil {
		return nil
	}
	for _, section := range entries(d.root, nil) {
		if section.key.Value != "scrape_configs" {
			continue
		}
		for _, job := range resolve(section.value).Content {
			var named struct {
				Name string `yaml:"job_name"`
			}
			affected := slices.ContainsFunc(entries(job, nil), func(e entry) bool {
				field := position{e.key.Line, e.key.Value}
				return strings.HasSuffix(field.name, "_sd_configs") && slices.Contains(unknownFields, field)
			})
			if affected && job.Decode(&named) == nil {
				names = append(names, named.Name)
			}
		}
	}
	return names
}

type entry struct{ key, value *yaml.Node }

// entries returns the entries of a mapping or of a list of mappings, including merged ones. parents breaks cycles.
func entries(n *yaml.Node, parents []*yaml.Node) (all []entry) {
	n = resolve(n)
	if slices.Contains(parents, n) {
		return nil
	}
	parents = append(parents, n)
	for i, child := range n.Content {
		switch {
		case n.Kind == yaml.SequenceNode, i%2 == 1 && n.Content[i-1].ShortTag() == "!!merge":
			all = append(all, entries(child, parents)...)
		case i%2 == 1:
			all = append(all, entry{n.Content[i-1], child})
		}
	}
	return all
}

func resolve(n *yaml.Node) *yaml.Node {
	if n.Kind == yaml.AliasNode {
		return n.Alias
	}
	return n
}
