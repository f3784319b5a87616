// Package component builds the programs that a meta cluster consists of from Go modules, or takes them from Debian, and makes images of them.
//
// Each component has a small module of its own below e2e/components. Those that the demo needs share their library versions
// (hack/align-modules) and use the Makefile's compiler flags, so that common packages compile once. What has been built
// is kept in a store outside the checkout under a hash of everything that went into it; nothing is built twice, by any checkout.
package component

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
)

// Component is one static binary.
type Component struct {
	Name     string
	Version  string
	Folder   string   // below e2e/components; of our own programs the checkout
	Sources  []string // files and folders below Folder that the program is made of; all of Folder if there are none
	ModFile  string   // "" for go.mod
	Package  string   // what to build, seen from the folder
	Tags     []string // build tags
	Vars     []string // -X variables of the linker
	Packages []string // of Debian that it comes from, instead of a Go module
	Programs []string // the names under which it is started, apart from its own
	Test     bool     // the program is the package's test binary
	Root     *Root    // what its image has beside the program
	Usually  string   // how long a first build takes on two cores
}

// Names of the components.
const (
	Kubernetes          = "kubernetes"
	Etcd                = "etcd"
	CoreDNS             = "coredns"
	MetricsServer       = "metrics-server"
	VolumeProvisioner   = "volume-provisioner"
	Workload            = "workload"
	Pause               = "pause"
	MasterOperator      = "master-operator"
	ClusterScaler       = "cluster-scaler"
	WorkloadRecommender = "workload-recommender"
	Kvass               = "kvass"
	EtcdAgent           = "etcd-agent"
	APIGateway          = "api-gateway"
	EtcdGateway         = "etcd-gateway"
	Console             = "console"
	ClusterAPI          = "cluster-api"
	KubeadmBootstrap    = "cluster-api-kubeadm"
	Karpenter           = "karpenter"
	Kwok                = "kwok"
	CloudController     = "cloud-controller"
	KMSPlugin           = "kms-plugin"
	NetworkPolicies     = "network-policies"
	VPARecommender      = "vpa-recommender"
	VPAUpdater          = "vpa-updater"
	VPAAdmission        = "vpa-admission-controller"
	Prometheus          = "prometheus"
	Promtool            = "promtool"
	VMAgent             = "vmagent"
	Thanos              = "thanos"
	Helm                = "helm"
	KustomizeController = "kustomize-controller"
	HelmController      = "helm-controller"
)

// VPA is the folder of the Vertical Pod Autoscaler's three programs, below e2e/components.
const VPA = "vpa"

// Flux is the folder of Flux's controllers, below e2e/components.
const Flux = "flux"

const fluxcd = "github.com/fluxcd/"

// DefaultVersion is the Kubernetes version of the meta cluster itself.
const DefaultVersion = "v1.36.3"

// Versions after the default ones. Only suites that are not part of CI build them.
const (
	NextVersion = "v1.37.3"
	// NewestVersion is built from its release candidate.
	NewestVersion     = "v1.38.0"
	NewestEtcdVersion = "v3.7.1"
)

// SelectedVersion is DefaultVersion, unless METAPILOT_KUBERNETES names another for the meta cluster and its tenants.
func SelectedVersion() string { return cmp.Or(os.Getenv("METAPILOT_KUBERNETES"), DefaultVersion) }

// All lists every component that can be built, the longest builds first.
func All() []Component {
	return append([]Component{
		kubernetes("v1.36.3", "", []string{"node"}, "kubelet", "kube-proxy"),
		kubernetes("v1.35.4", "v1.35.mod", nil),
		kubernetes(NextVersion, "v1.37.mod", []string{"node"}, "kubelet", "kube-proxy"),
		kubernetes(NewestVersion, "v1.38.mod", []string{"node"}, "kubelet", "kube-proxy"),
		{Name: CoreDNS, Version: "v1.14.6", Folder: CoreDNS, Package: ".", Usually: "2 min"},
		{
			Name: MetricsServer, Version: "v0.9.0", Folder: MetricsServer,
			Package: "sigs.k8s.io/metrics-server/cmd/metrics-server", Usually: "2 min",
		},
		{Name: Etcd, Version: "v3.6.14", Folder: Etcd, Package: ".", Programs: []string{"etcdctl"}, Usually: "1 min"},
		{Name: Etcd, Version: NewestEtcdVersion, Folder: Etcd, ModFile: "v3.7.mod", Package: ".", Programs: []string{"etcdctl"}, Usually: "1 min"},
		{Name: VolumeProvisioner, Version: "v1", Folder: VolumeProvisioner, Package: ".", Usually: "1 min"},
		{Name: Workload, Version: "v1", Folder: Workload, Package: ".", Usually: "10 s"},
		{Name: Pause, Version: "v1", Folder: Pause, Package: ".", Usually: "5 s"},
		{Name: Helm, Version: "v4.3.3", Folder: Helm, Package: "helm.sh/helm/v4/cmd/helm", Usually: "2 min"},
		own(MasterOperator, "operators"),
		own(ClusterScaler, "scaler"),
		own(WorkloadRecommender, "recommender"),
		kvass(),
		own(EtcdAgent, "etcdagent"),
		own(APIGateway, "gateway"),
		own(EtcdGateway, "gateway"),
		own(Console, "console", "scaler"),
		rival(VPARecommender, "recommender"),
		rival(VPAUpdater, "updater"),
		rival(VPAAdmission, "admission-controller"),
		{Name: Prometheus, Version: "debian", Packages: []string{"prometheus", "libc6"}, Usually: "10 s"}, // 2.42 in Debian 12
		{Name: Promtool, Version: "debian", Packages: []string{"prometheus", "libc6"}, Usually: "10 s"},
		{Name: VMAgent, Version: "debian", Packages: []string{"victoria-metrics", "libc6"}, Usually: "10 s"}, // 1.79 in Debian 12
		{Name: HelmController, Version: "v1.6.0", Folder: Flux, Package: fluxcd + HelmController, Usually: "3 min"},
		{Name: KustomizeController, Version: "v1.9.5", Folder: Flux, Package: fluxcd + KustomizeController, Usually: "4 min"},
		prometheus(Prometheus, "v3.16.0"),
		prometheus(Promtool, "v3.16.0"),
		{
			Name: Thanos, Version: "v0.42.0", Folder: Thanos, Package: "github.com/thanos-io/thanos/cmd/thanos",
			Tags: []string{"netgo", "slicelabels"}, Usually: "10 min",
		},
		{Name: ClusterAPI, Version: "v1.14.2", Folder: ClusterAPI, Package: "sigs.k8s.io/cluster-api/core", Usually: "4 min"},
		{Name: KubeadmBootstrap, Version: "v1.14.2", Folder: ClusterAPI, Package: "sigs.k8s.io/cluster-api/bootstrap/kubeadm", Usually: "1 min"},
		{Name: Karpenter, Version: "v1.14.1", Folder: Karpenter, Package: "sigs.k8s.io/karpenter/kwok", Usually: "4 min"},
		{Name: Kwok, Version: "v0.8.0", Folder: Kwok, Package: "sigs.k8s.io/kwok/cmd/kwok", Usually: "1 min"},
		{Name: CloudController, Version: "v1", Folder: CloudController, Package: ".", Usually: "10 s"},
		{
			Name: KMSPlugin, Version: "v1", Folder: "../..", Package: "./internal/testing/kmstest/plugin", Usually: "5 s",
			Sources: []string{"go.mod", "go.sum", "internal/testing/kmstest"},
		},
		{Name: NetworkPolicies, Version: "v0.7.0", Folder: NetworkPolicies, Package: ".", Usually: "30 s"},
	}, slices.Concat(workerComponents(), conformanceComponents())...)
}

// prometheus is a program of Prometheus without the web pages, and with the discoveries that kvass's tests have: the others would triple its build. The
// version is that of the releases; the Go module's is v0.316.0.
func prometheus(program, version string) Component {
	return Component{
		Name: program, Version: version, Folder: Prometheus, Package: "github.com/prometheus/prometheus/cmd/" + program,
		Tags:    []string{"netgo", "remove_all_sd", "enable_consul_sd", "enable_dns_sd", "enable_kubernetes_sd"},
		Vars:    []string{"github.com/prometheus/common/version.Version=" + strings.TrimPrefix(version, "v")},
		Usually: "6 min",
	}
}

// kvass omits the cloud SDKs, which take minutes to compile. Released images have them.
func kvass() Component {
	c := own(Kvass, "kvass")
	c.Tags = []string{"remove_all_sd"}
	return c
}

// own is a program of this repository.
func own(name string, rooms ...string) Component {
	return Component{
		Name: name, Version: "dev", Folder: "../..", Package: "./cmd/" + name, Usually: "1 min",
		Sources: append([]string{"go.mod", "go.sum", "api", "internal", "cmd/" + name}, rooms...),
	}
}

// rival is a program of Kubernetes' Vertical Pod Autoscaler, which benches compare us with. Only they build it.
func rival(name, program string) Component {
	const programs = "k8s.io/autoscaler/vertical-pod-autoscaler/pkg/"
	return Component{Name: name, Version: "v1.8.1", Folder: VPA, Package: programs + program, Usually: "3 min"}
}

func kubernetes(version, modFile string, tags []string, nodePrograms ...string) Component {
	major, minor, _ := strings.Cut(strings.TrimPrefix(version, "v"), ".")
	minor, _, _ = strings.Cut(minor, ".")
	const build = "k8s.io/component-base/version."
	return Component{
		Name: Kubernetes, Version: version, Folder: Kubernetes, ModFile: modFile, Package: ".",
		Tags: append([]string{"providerless"}, tags...),
		Vars: []string{build + "gitVersion=" + version, build + "gitMajor=" + major, build + "gitMinor=" + minor},
		Programs: append([]string{
			"kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubectl",
		}, nodePrograms...),
		Usually: "9 min",
	}
}

// Find returns the component with the name and, if one is given, the version. Programs of Kubernetes default to SelectedVersion.
func Find(name, version string) (Component, error) {
	if version == "" && slices.ContainsFunc(All(), func(c Component) bool { return c.Name == name && c.Version == DefaultVersion }) {
		version = SelectedVersion()
	}
	var known []string
	for _, c := range All() {
		if c.Name == name && (version == "" || c.Version == version) {
			return c, nil
		}
		known = append(known, c.Name+"@"+c.Version)
	}
	asked := name
	if version != "" {
		asked += "@" + version
	}
	slices.Sort(known)
	return Component{}, fmt.Errorf("unknown component %s; known components: %s", asked, strings.Join(known, ", "))
}
