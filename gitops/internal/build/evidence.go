package build

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"

	"sigs.k8s.io/yaml"
)

// What an unrendered part holds cannot be known, so these patterns decide whether it may hold Metapilot's objects.
var (
	// mentionsMetapilot is for the manifest and values of something that is installed from elsewhere.
	mentionsMetapilot = regexp.MustCompile(`(?i:metapilot)|` + ownKinds)
	// DefinesMetapilot is for files, in which the name alone may be a command or a comment.
	DefinesMetapilot = regexp.MustCompile(ownType.String() + `|(?m:^[\s{-]*"?(tenants|etcdClusters)"?\s*[:=])`)
	ownType          = regexp.MustCompile(`metapilot\.io/v\d|` + ownKinds)
	tenantKey        = regexp.MustCompile(`\b(tenants|etcdClusters)"?\s*[:=]`)
	documentStart    = regexp.MustCompile(`(?m)^---`)
	tenantName       = regexp.MustCompile(`tenant|(^|/)region$`)
)

const ownKinds = `\b(TenantCluster|ClusterScaler|ScalingPolicy|EtcdRestore)\b`

// signIn returns why the inputs of an unrendered part suggest Metapilot's objects, or the empty string. Text is their JSON.
func signIn(inputs any, text string) string {
	var decoded any
	switch word := mentionsMetapilot.FindString(text); {
	case word != "":
		return "it mentions " + word
	case json.Unmarshal([]byte(text), &decoded) == nil && listsTenants(decoded, true):
		return "its values have tenants or etcdClusters"
	case namesTenants(inputs):
		return "its name, chart, path or URL suggests tenants"
	}
	return ""
}

// HoldsMetapilot is like [DefinesMetapilot], but leaves out the tenants of other products.
func HoldsMetapilot(text []byte) bool {
	return DefinesMetapilot.Match(text) && (ownType.Match(text) || textListsTenants(string(text)))
}

// listsTenants looks for the values of the region chart. Top is true at the top level of a chart's values.
func listsTenants(value any, top bool) bool {
	switch v := value.(type) {
	case string:
		return textListsTenants(v)
	case []any:
		return slices.ContainsFunc(v, func(item any) bool { return listsTenants(item, top) })
	case map[string]any:
		for key, inner := range v {
			if (key == "tenants" || key == "etcdClusters") && (top || describesClusters(inner)) ||
				listsTenants(inner, slices.Contains([]string{"values", "valuesObject", "valuesInline"}, key)) {
				return true
			}
		}
	}
	return false
}

// describesClusters reports whether a nested value is a map, as for a region subchart, or has versions.
func describesClusters(value any) bool {
	_, found := value.(map[string]any)
	VisitStrings("", value, func(field, _ string) { found = found || strings.HasSuffix(strings.ToLower(field), "version") })
	return found
}

// textListsTenants goes by the key alone in a text that is no YAML map.
func textListsTenants(text string) bool {
	return tenantKey.MatchString(text) && slices.ContainsFunc(documentStart.Split(text, -1), func(document string) bool {
		var values map[string]any
		return tenantKey.MatchString(document) && (yaml.Unmarshal([]byte(document), &values) != nil || listsTenants(values, true))
	})
}

// namesTenants reports whether a name, chart, path or URL outside Helm values suggests tenants.
func namesTenants(value any) bool {
	switch v := value.(type) {
	case []any:
		return slices.ContainsFunc(v, namesTenants)
	case map[string]any:
		for key, inner := range v {
			text, _ := inner.(string)
			switch key {
			case "values", "valuesObject", "valuesFrom", "helm", "postBuild", "labels", "secretRef":
			case "name", "chart", "path", "url", "repoURL":
				if tenantName.MatchString(text) {
					return true
				}
				fallthrough
			default:
				if namesTenants(inner) {
					return true
				}
			}
		}
	}
	return false
}
