package build

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"

	"sigs.k8s.io/yaml"
)

// These patterns guess whether a part that cannot be rendered contains Metapilot's objects.
var (
	// mentionsMetapilot is matched against the manifest and values of something installed from a remote source.
	mentionsMetapilot = regexp.MustCompile(`(?i:metapilot)|` + metapilotKinds)
	// DefinesMetapilot is matched against files. It is stricter, because a command or comment may name Metapilot.
	DefinesMetapilot = regexp.MustCompile(metapilotType.String() + `|(?m:^[\s{-]*"?(tenants|etcdClusters)"?\s*[:=])`)
	metapilotType    = regexp.MustCompile(`metapilot\.io/v\d|` + metapilotKinds)
	tenantKey        = regexp.MustCompile(`\b(tenants|etcdClusters)"?\s*[:=]`)
	documentStart    = regexp.MustCompile(`(?m)^---`)
	tenantName       = regexp.MustCompile(`tenant|(^|/)region$`)
)

const metapilotKinds = `\b(TenantCluster|ClusterScaler|ScalingPolicy|EtcdRestore)\b`

// metapilotHint returns why an unrendered part's inputs suggest Metapilot's objects, or "". text is the inputs as JSON.
func metapilotHint(inputs any, text string) string {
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

// HoldsMetapilot reports whether a text matches [DefinesMetapilot], ignoring the tenants keys of unrelated software.
func HoldsMetapilot(text []byte) bool {
	return DefinesMetapilot.Match(text) && (metapilotType.Match(text) || textListsTenants(string(text)))
}

// listsTenants reports whether a value has the key tenants or etcdClusters, as the values of Metapilot's region chart
// do. Other charts use these keys too, so a nested key counts only if looksLikeClusters accepts its value.
func listsTenants(value any, isTopLevel bool) bool {
	switch v := value.(type) {
	case string:
		return textListsTenants(v)
	case []any:
		return slices.ContainsFunc(v, func(item any) bool { return listsTenants(item, isTopLevel) })
	case map[string]any:
		for key, inner := range v {
			if (key == "tenants" || key == "etcdClusters") && (isTopLevel || looksLikeClusters(inner)) ||
				listsTenants(inner, slices.Contains([]string{"values", "valuesObject", "valuesInline"}, key)) {
				return true
			}
		}
	}
	return false
}

// looksLikeClusters reports whether a value is a map, as in the region chart, or has a field that ends in "version".
func looksLikeClusters(value any) bool {
	_, found := value.(map[string]any)
	VisitStrings("", value, func(field, _ string) { found = found || strings.HasSuffix(strings.ToLower(field), "version") })
	return found
}

// textListsTenants is listsTenants for YAML text. If a document is not a YAML map, finding the key is enough.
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
			case "values", "valuesObject", "valuesFrom", "helm", "postBuild", "labels", "secretRef": // Not searched.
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
