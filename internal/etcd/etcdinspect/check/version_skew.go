package check

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

type version struct{ major, minor, patch int }

func checkVersionSkew(d *Data, o *outcome) {
	versions, minors := map[string]version{}, map[version]bool{}
	var listed []string
	for _, m := range d.responding(o) {
		var v version
		if _, err := fmt.Sscanf(m.Version, "%d.%d.%d", &v.major, &v.minor, &v.patch); err != nil {
			o.addMissingData(fmt.Sprintf("%s reports the version %q", m.Name, m.Version))
			continue
		}
		versions[m.Version], minors[version{v.major, v.minor, 0}] = v, true
		listed = append(listed, m.Name+" runs "+m.Version)
	}
	const remedy = "finish or roll back the upgrade"
	switch {
	case len(minors) > 1:
		o.addFinding(warning, "", "the members run different minor versions: "+strings.Join(listed, ", "), remedy)
	case len(versions) > 1:
		o.addFinding(info, "", "the members run different patch versions: "+strings.Join(listed, ", "), remedy)
	}
	for _, name := range slices.Sorted(maps.Keys(versions)) {
		checkVersion(o, name, versions[name])
		o.summary = "all members run " + name
	}
}

func checkVersion(o *outcome, name string, v version) {
	switch {
	case v.major < 3 || v.major == 3 && v.minor < 4:
		o.addFinding(warning, name, "versions before 3.4 are not supported", "upgrade etcd, one minor version at a time")
	case v.major == 3 && v.minor == 5 && v.patch < 3:
		o.addFinding(warning, name, "etcd 3.5.0 to 3.5.2 can lose writes on a member that crashes under load",
			"upgrade to the latest patch release of 3.5")
	case v.major == 3 && v.minor == 6:
		checkPatchOf36(o, name, v.patch)
	}
}

func checkPatchOf36(o *outcome, name string, patch int) {
	const remedy = "upgrade to the latest patch release of 3.6"
	switch {
	case patch < 5:
		o.addFinding(warning, name, "etcd 3.6.0 to 3.6.4 can corrupt data if a member receives a snapshot while it defragments", remedy)
	case patch < 9:
		o.addFinding(info, name, "etcd before 3.6.9 can answer a linearizable read with stale data", remedy)
	}
}
