package build

import (
	"regexp"
	"slices"
)

// What an unrendered part holds cannot be known, so these patterns decide whether it may hold Metapilot's objects.
var (
	// mentionsMetapilot is for the manifest and values of something that is installed from elsewhere.
	mentionsMetapilot = regexp.MustCompile(`(?i:metapilot)|` + ownKinds + `|(\\n|\W)(tenants|etcdClusters)\\?"?:`)
	// DefinesMetapilot is for files, in which the name alone may be a command or a comment.
	DefinesMetapilot = regexp.MustCompile(`metapilot\.io/v\d|` + ownKinds + `|(?m:^[\s{-]*"?(tenants|etcdClusters)"?\s*[:=])`)
	tenantName       = regexp.MustCompile(`tenant|(^|/)region$`)
)

const ownKinds = `\b(TenantCluster|ClusterScaler|ScalingPolicy|EtcdRestore)\b`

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
