package etcdset

import (
	"fmt"

	"k8s.io/apimachinery/pkg/util/version"
)

// oldestBefore37 is the oldest release that can run beside etcd 3.7, according to etcd's upgrade guide.
var oldestBefore37 = version.MustParseGeneric("3.6.11")

// CheckVersionChange returns why members cannot go from one version to another, and what to do. It returns "" if they
// can, or if either version is unknown.
func CheckVersionChange(current, desired string) string {
	from, fromErr := version.ParseGeneric(current)
	to, toErr := version.ParseGeneric(desired)
	switch {
	case fromErr != nil || toErr != nil:
	case to.Minor() < from.Minor() || to.Minor() > from.Minor()+1:
		return fmt.Sprintf("the cluster runs etcd 3.%[1]d and cannot change to %[2]s, because only patch releases and the "+
			"next minor version are supported, even with a restore; set a 3.%[1]d release", from.Minor(), desired)
	case to.Minor() == 7 && from.LessThan(oldestBefore37):
		return fmt.Sprintf("the cluster runs etcd %s and cannot change to %s, because a rolling upgrade to 3.7 needs %s or "+
			"later; upgrade to such a 3.6 release first", from, desired, oldestBefore37)
	}
	return ""
}
