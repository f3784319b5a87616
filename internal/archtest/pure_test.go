package archtest

import (
	"fmt"
	"path"
	"slices"
)

// purePackages, and the packages below them, must be deterministic: no I/O, clock or randomness.
var purePackages = []string{
	"operators/*/plan", "operators/*/*/plan", "operators/internal/cmdline", "operators/internal/etcdflags",
	"operators/internal/etcdset", "operators/internal/agentpod", "operators/internal/phase",
	"operators/internal/podspec", "operators/internal/restorefit", "operators/internal/versions",
	"operators/tenantcluster/internal/config", "operators/tenantcluster/internal/credential", "operators/tenantcluster/internal/expose",
	"operators/tenantcluster/internal/datastore", "operators/tenantcluster/internal/finding",
	"operators/tenantcluster/internal/locate", "operators/tenantcluster/internal/netpol",
	"operators/tenantcluster/internal/podstate", "operators/tenantcluster/internal/rotation", "operators/tenantcluster/internal/sizing",
	"operators/tenantcluster/internal/tenant", "operators/tenantcluster/internal/upgrade", "operators/tenantcluster/internal/metadata",
	"operators/tenantcluster/internal/controlplane", "operators/tenantcluster/internal/extra",
	"operators/tenantcluster/internal/finalbackup", "operators/tenantcluster/internal/gatewayrules",
	"operators/tenantcluster/internal/render", "operators/tenantcluster/internal/rollout", "operators/tenantcluster/internal/split",
	"recommender/model", "recommender/estimator",
	"scaler/model", "scaler/plan", "scaler/estimator", "scaler/cause", "scaler/fleet", "scaler/report", "scaler/sizetable", "scaler/fit", "scaler/replay", "scaler/policy", "scaler/record",
	"scaler/internal/boost", "scaler/internal/convert",
	"kvass/assign", "gitops/report", "internal/format/render", "internal/format/timeutil",
	"internal/contract/auxiliary", "internal/controller/disruption", "internal/format/units", "internal/etcd/etcdnames", "internal/etcd/etcdinspect/check",
	"internal/contract/drainapi", "internal/node/nodefit", "internal/node/nodeplan", "internal/node/nodeusage",
	"internal/contract/kmsplugin", "internal/node/nodepack", "internal/sizing/savings",
	"internal/format/cronspec", "operators/tenantcluster/internal/hibernation",
	"e2e/metacluster/supervisor/plan",
}

// valueLibraries are the other packages that pure packages may import: types and arithmetic only.
var valueLibraries = []string{
	module + "/api/v1alpha1",
	"k8s.io/api/apps/v1", "k8s.io/api/core/v1", "k8s.io/api/policy/v1", // what a plan renders
	"k8s.io/apimachinery/pkg/api/meta", // conditions, given their time
	"k8s.io/api/networking/v1", "k8s.io/api/storage/v1",
	"github.com/robfig/cron/v3", // parsing and arithmetic of schedules
	"k8s.io/apimachinery/pkg/api/resource",
	"k8s.io/apimachinery/pkg/apis/meta/v1/validation",
	"k8s.io/apimachinery/pkg/util/validation", "k8s.io/apimachinery/pkg/util/validation/field",
	"k8s.io/apimachinery/pkg/util/version",
	"k8s.io/apimachinery/pkg/labels",
	"k8s.io/component-helpers/resource", "k8s.io/component-helpers/storage/volume", // the scheduler's predicates
	"k8s.io/component-helpers/scheduling/corev1", "k8s.io/component-helpers/scheduling/corev1/nodeaffinity",
	"k8s.io/klog/v2", // the zero Logger that those take
	"k8s.io/apimachinery/pkg/apis/meta/v1",
	"k8s.io/apimachinery/pkg/types",
	"k8s.io/apimachinery/pkg/util/intstr",
	"sigs.k8s.io/yaml", // embedded tables
	"k8s.io/autoscaler/vertical-pod-autoscaler/pkg/apis/autoscaling.k8s.io/v1", // histogram checkpoints
	"k8s.io/autoscaler/vertical-pod-autoscaler/pkg/recommender/util",           // decaying histograms
}

// impure lists the forbidden parts of the standard library, including subpackages, with advice.
var impure = []struct{ path, instead string }{
	{"context", "nothing waits here, so leave cancelling to the caller"},
	{"net", "do the I/O in the caller, and pass the result as a value (net/netip is one)"},
	{"os", "do the I/O in the caller, and pass the result as a value"},
	{"syscall", "do the I/O in the caller, and pass the result as a value"},
	{"log", "return a reason and message in the plan, for the caller to log"},
	{"sync", "arguments are read-only and results new, so there is nothing to lock"},
	{"math/rand", "pass the random numbers, or their generator, as an argument"},
	{"crypto/rand", "pass the random numbers, or their generator, as an argument"},
}

func pure(folder string) bool {
	for ; folder != "."; folder = path.Dir(folder) {
		if slices.ContainsFunc(purePackages, func(pattern string) bool {
			matched, _ := path.Match(pattern, folder) // the patterns are ours and well-formed
			return matched
		}) {
			return true
		}
	}
	return false
}

// pureFiles leaves out tests: they may read scenario files and draw random input.
func pureFiles(t tree) tree {
	return slices.DeleteFunc(t.production(), func(f file) bool { return !pure(f.folder()) })
}

func checkPureImports(t tree) []problem {
	var found []problem
	for _, f := range pureFiles(t) {
		for _, i := range f.imports {
			if instead := pureImportAdvice(i.name); instead != "" {
				found = append(found, problem{f.path, i.line, fmt.Sprintf("pure package %s imports %s", f.folder(), shown(i.name)), instead})
			}
		}
	}
	return found
}

// pureImportAdvice returns what a pure package should do instead of an import, or "" if the import is allowed.
func pureImportAdvice(imported string) string {
	folder, own := ours(imported)
	switch {
	case own && pure(folder), imported == "net/netip", slices.Contains(valueLibraries, imported):
		return ""
	case own:
		return "pure packages import only each other, so take the value as an argument, or move its type into a pure package"
	case !standard(imported):
		return "only the value libraries that archtest names may be imported, so take a value of our own as an argument"
	}
	for _, i := range impure {
		if within(imported, i.path) {
			return i.instead
		}
	}
	return ""
}

func checkClock(t tree) []problem {
	var found []problem
	for _, f := range pureFiles(t) {
		for _, c := range f.clock {
			found = append(found, problem{f.path, c.line, fmt.Sprintf("pure package %s uses %s", f.folder(), c.name),
				"use the field Now of the observed state, and return how long to wait as Recheck"})
		}
	}
	return found
}
