package plan

import (
	"fmt"
	"slices"
)

// Etcd returns the image of an etcd version.
func (i Images) Etcd(version string) (string, error) { return i.find(Etcd, version) }

// UnknownEtcdFlag describes a flag that an etcd version does not have. It returns "" if the flag exists, or if the
// flags of that version are not known.
func UnknownEtcdFlag(version, name string) string {
	flags, err := knownFlags(Etcd, version)
	if err != nil || slices.Contains(flags, name) {
		return ""
	}
	return fmt.Sprintf("etcd %s has no flag --%s%s", version, name, didYouMean(name, flags))
}
