// Package versions parses the versions of etcd and Kubernetes.
package versions

import "k8s.io/apimachinery/pkg/util/version"

// Minor returns the minor version of a release such as "3.6.8" or "v1.36.3-eks", or 0 if it has none.
func Minor(release string) int {
	if v, err := version.ParseGeneric(release); err == nil {
		return int(v.Minor())
	}
	return 0
}
