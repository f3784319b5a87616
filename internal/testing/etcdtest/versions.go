package etcdtest

import (
	"os"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
)

// Versions are the releases that make assets builds. The first is the default.
var Versions = []string{etcdnames.Release36, etcdnames.Release37}

// Release35 is the oldest release that a standalone cluster can run. Only make test-etcd-3.5 builds it.
const Release35 = "v3.5.32"

// Version returns the release for tests that name none. METAPILOT_ETCD selects it by its minor version, such as 3.7.
func Version(t testing.TB) string {
	t.Helper()
	selected := os.Getenv("METAPILOT_ETCD")
	all := slices.Concat(Versions, []string{Release35})
	for _, version := range all {
		if selected == "" || selected == Series(version) {
			return version
		}
	}
	t.Fatalf("METAPILOT_ETCD is %q; use the minor version of one of %v", selected, all)
	return ""
}

// Series returns 3.6 for v3.6.14.
func Series(version string) string { return strings.TrimSuffix(version[1:], path.Ext(version)) }

// Etcd returns the path of the binary of one of Versions.
func Etcd(t testing.TB, version string) string {
	t.Helper()
	if version == Versions[0] {
		return Binary(t, "etcd")
	}
	return Binary(t, "etcd-"+Series(version))
}

// EachVersion runs a parallel subtest for each of Versions.
func EachVersion(t *testing.T, test func(t *testing.T, version string)) {
	for _, version := range Versions {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			test(t, version)
		})
	}
}
