package argocd

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/gitops/internal/build"
)

const secretTypeLabel = "argocd.argoproj.io/secret-type" //nolint:gosec // It is the name of a label.

// Config is the part of Argo CD's own configuration that a repository shows: clusters and plugins.
type Config struct {
	clusters []cluster
	// plugins has all config management plugin definitions. discovering has those with a discover rule.
	plugins, discovering []string
}

// cluster has what generators and destinations see of a cluster Secret, which excludes its credentials.
type cluster struct {
	Name, Server, Project string
	Labels, Annotations   map[string]string
	nameUnknown           bool // The name is not in Git, and Server is only a fingerprint of the cluster.
}

// Add collects the configuration in a manifest or in Helm values.
func (c *Config) Add(document map[string]any) {
	o := &build.Object{Unstructured: &unstructured.Unstructured{Object: document}}
	if build.IsMetapilot(o) || o.GetKind() == "CustomResourceDefinition" {
		return
	}
	visitMaps(document, func(fields map[string]any) {
		c.addCluster(o, &unstructured.Unstructured{Object: fields})
		c.addChartClusters(fields["clusterCredentials"])
		if generate, _ := fields["generate"].(map[string]any); generate["command"] != nil { // A plugin definition.
			definition := fmt.Sprint(fields, document["data"]) // Its ConfigMap may also have its scripts.
			c.plugins = append(c.plugins, definition)
			if fields["discover"] != nil {
				c.discovering = append(c.discovering, definition)
			}
		}
	})
}

// addCluster records a cluster Secret. The secret is the document itself, or a template in it, as in a SealedSecret.
func (c *Config) addCluster(document *build.Object, secret *unstructured.Unstructured) {
	if secret.GetLabels()[secretTypeLabel] != "cluster" {
		return
	}
	data, _ := build.DataOf(&build.Object{Unstructured: secret}) // Invalid data names no cluster.
	found := cluster{
		Name: data["name"], Server: strings.TrimRight(data["server"], "/"), Project: data["project"],
		Labels: secret.GetLabels(), Annotations: secret.GetAnnotations(),
	}
	if address := found.Name + found.Server; found.Name == "" || found.Server == "" || hasPlaceholder(found.Name) ||
		strings.Contains(address, "{{") {
		found.nameUnknown = true
		found.Server = fmt.Sprint(address, document.Object["spec"])
	}
	c.clusters = append(c.clusters, found)
}

// addChartClusters records the clusterCredentials in the values of Argo CD's chart, which are a list or a map.
func (c *Config) addChartClusters(value any) {
	if value == nil {
		return
	}
	var list []cluster
	var byName map[string]cluster
	_, _ = build.Convert(value, &list), build.Convert(value, &byName) // Only one conversion succeeds.
	for name, one := range byName {
		one.Name = name
		list = append(list, one)
	}
	for _, one := range list {
		one.Labels = build.Merged(one.Labels, map[string]string{secretTypeLabel: "cluster"})
		c.clusters = append(c.clusters, one)
	}
}

// visitMaps visits the maps in a value, also those in embedded YAML that may configure Argo CD.
func visitMaps(value any, visit func(map[string]any)) {
	switch v := value.(type) {
	case map[string]any:
		visit(v)
		for _, inner := range v {
			visitMaps(inner, visit)
		}
	case []any:
		for _, inner := range v {
			visitMaps(inner, visit)
		}
	case string:
		var embedded any
		if (strings.Contains(v, "generate") || strings.Contains(v, "clusterCredentials")) && yaml.Unmarshal([]byte(v), &embedded) == nil {
			if _, isText := embedded.(string); !isText {
				visitMaps(embedded, visit)
			}
		}
	}
}

// Server returns the address of an Application's destination, or the empty string if it is unknown or ambiguous.
func (c *Config) Server(o *build.Object) string {
	name := build.StringAt(o, "spec", "destination", "name")
	if servers := c.serversNamed(name); len(servers) == 1 {
		return servers[0]
	}
	return strings.TrimRight(build.StringAt(o, "spec", "destination", "server"), "/")
}

// serversNamed returns the addresses of the clusters that a destination name, which may have placeholders, may mean.
func (c *Config) serversNamed(name string) []string {
	if name == "" || name == "in-cluster" || len(c.clusters) == 0 {
		return nil
	}
	var named, unnamed []string
	pattern := build.CompilePattern(build.ToPattern(name))
	for _, one := range c.clusters {
		if one.nameUnknown {
			unnamed = append(unnamed, one.Server)
		} else if pattern.MatchString(one.Name) {
			named = append(named, one.Server)
		}
	}
	if len(named) == 0 || hasPlaceholder(name) {
		named = append(named, unnamed...)
	}
	return sortedSet(named)
}

var metadataParameter = regexp.MustCompile(`\.metadata\b|\bmetadata\.|"metadata"`)

// clusterGeneratorParams returns the parameters from an ApplicationSet's cluster generators, and whether it has any.
func (c *Config) clusterGeneratorParams(spec map[string]any) (parameters []string, found bool) {
	visitMaps(spec["generators"], func(generator map[string]any) {
		if generator["clusters"] == nil && generator["clusterDecisionResource"] == nil {
			return
		}
		found = true
		selector, usesMetadata := selectorOf(generator["clusters"]), metadataParameter.MatchString(fmt.Sprint(spec))
		for _, one := range c.clusters {
			if selector != nil && !selector.Matches(labels.Set(one.Labels)) {
				continue
			}
			if selector != nil && !usesMetadata { // A change of labels then matters only if it changes the selection.
				one.Labels, one.Annotations = nil, nil
			}
			parameters = append(parameters, fmt.Sprint(generator, one))
		}
	})
	return sortedSet(parameters), found
}

// selectorOf returns nil if the selector is invalid, for example because it has placeholders.
func selectorOf(generator any) labels.Selector {
	var fields struct{ Selector metav1.LabelSelector }
	decodeErr := build.Convert(generator, &fields)
	if selector, err := metav1.LabelSelectorAsSelector(&fields.Selector); cmp.Or(decodeErr, err) == nil {
		return selector
	}
	return nil
}

// pluginsOf returns the definitions that may render an Application.
func (c *Config) pluginsOf(spec *application) (definitions []string) {
	for _, s := range spec.sources() {
		if s.Plugin != nil {
			definitions = append(definitions, c.plugins...)
		} else if unlessEmpty(s.Helm) == nil && unlessEmpty(s.Kustomize) == nil && unlessEmpty(s.Directory) == nil {
			definitions = append(definitions, c.discovering...)
		}
	}
	return sortedSet(definitions)
}

// DescribeChange returns how the next configuration affects an Application or ApplicationSet, or the empty string.
func (c *Config) DescribeChange(o *build.Object, next *Config) string {
	fields, _ := o.Object["spec"].(map[string]any)
	before, hasClusterGenerator := c.clusterGeneratorParams(fields)
	if after, _ := next.clusterGeneratorParams(fields); !slices.Equal(before, after) {
		return "a cluster Secret that its generator selects changes"
	}
	if build.IsApplicationSet(o) {
		fields, _, _ = unstructured.NestedMap(fields, "template", "spec")
	}
	var spec application
	_ = build.Convert(fields, &spec) // A placeholder may have the wrong type. The other fields are still decoded.
	if !slices.Equal(c.pluginsOf(&spec), next.pluginsOf(&spec)) {
		return "the definition of a plugin that may render it changes"
	}
	name := spec.Destination.Name
	if hasClusterGenerator && hasPlaceholder(name) { // The generator supplies the name, and was compared above.
		return ""
	}
	remaining := next.serversNamed(name)
	if slices.ContainsFunc(c.serversNamed(name), func(server string) bool { return !slices.Contains(remaining, server) }) {
		return "the cluster Secret of its destination " + name + " changes"
	}
	return ""
}

func hasPlaceholder(text string) bool { return build.ToPattern(text) != text }

func sortedSet(values []string) []string { return slices.Compact(slices.Sorted(slices.Values(values))) }
