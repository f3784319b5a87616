// Package render builds the pod templates of a tenant as each release of Metapilot has built them, and the objects around
// them. It also checks the parts of the spec that they are built from.
package render

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/internal/podspec"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/config"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/controlplane"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/credential"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/expose"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/sizing"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// Config holds the operator's flags.
type Config struct {
	Images Images
	// SizeInTemplate is set where the meta cluster serves no MutatingAdmissionPolicy v1: then a size reaches pods through their template.
	SizeInTemplate bool
	// PullSecrets are image pull secrets for every tenant.
	PullSecrets []types.NamespacedName
	// OmitUserIDs leaves runAsUser, runAsGroup and fsGroup to the platform, as OpenShift requires.
	OmitUserIDs bool
	// APIGatewayImage is the image of the API gateway.
	APIGatewayImage string
	// GuardSinglePods gives a single API server and a single etcd member a PodDisruptionBudget at all times.
	GuardSinglePods bool
	// NamespaceLabels and NamespaceQuota are the template of every tenant's namespace.
	NamespaceLabels map[string]string
	NamespaceQuota  corev1.ResourceList

	tunnelImage string // replaces the default image of the konnectivity server
}

// Input is what the pod templates of a tenant depend on.
type Input struct {
	controlplane.State
	Config   Config
	Keys     credential.Input
	Exposure expose.Input
	Files    config.ConfigurationState
	// ControllersVersion overrides the version of the controller manager and the scheduler.
	ControllersVersion string
	// Latest are the components that must not keep the template of an older revision.
	Latest []string
	// DeployedTunnelImage is that of the konnectivity server in the API servers' template.
	DeployedTunnelImage string
	// MissingPlugin keeps the API servers' template while the spec lacks a KMS plugin that stored objects need.
	MissingPlugin tenant.Fault
}

// Revision identifies how a release of Metapilot renders pod templates. Upgrading Metapilot must restart no healthy
// tenant, so a change of the rendered template needs a new revision, and older revisions must render the same bytes
// for good (plan/testdata/released).
type Revision int

const (
	// RevisionInitial is that of the first release.
	RevisionInitial Revision = iota + 1
	// RevisionPlatforms adds NET_BIND_SERVICE for kube-apiserver, longer probe timeouts, termination messages from
	// logs, and the operator's per-component images, pull secrets and user ID switch.
	RevisionPlatforms
	// RevisionEtcdFleet spreads etcd over zones, and has no member list in etcd's template.
	RevisionEtcdFleet
	// RevisionWorkers allows privileged pods, and leaves the endpoint of an exposed tenant to the operator. It
	// merges list flags, escapes variables in users' flags, and keeps etcd members apart on nodes without a zone.
	RevisionWorkers
	// RevisionIntegrity mounts the cluster CA and the service account key from Secrets that are named after their
	// content also without a rotation. etcd compares its members at each compaction, and is alive while it defragments.
	RevisionIntegrity
	// RevisionEviction lets cluster-autoscaler evict stateless pods, and derives an API server's grace period from its flags.
	RevisionEviction
	// RevisionIdle has slower probes, Leases and progress notifications, serving certificates for the controllers, Go
	// runtime settings by size, and stateless pods that leave a lost node soon. The API gateway gets all values of
	// repeated list flags.
	RevisionIdle

	// LatestRevision is that of this release.
	LatestRevision = RevisionIdle
)

// Template returns the pod template that a component should have. If an older Revision still renders the deployed hash,
// that template is kept, so that no pod restarts. A change that replaces the pods anyway gets LatestRevision.
func (in Input) Template(component string) (corev1.PodTemplateSpec, error) {
	latest, err := in.TemplateAt(component, LatestRevision)
	if !slices.Contains(in.Latest, tenant.KindOf(component)) {
		if kept, found := in.keptTemplate(component, latest); found {
			return kept, nil
		}
	}
	return latest, err
}

// Outdated lists the components whose deployed template is that of an older revision, and differs.
func (in Input) Outdated() (outdated []string) {
	for _, component := range tenant.Components {
		if in.DeployedHash(component) == "" {
			continue
		}
		if latest, err := in.TemplateAt(component, LatestRevision); err == nil {
			if _, found := in.keptTemplate(component, latest); found {
				outdated = append(outdated, component)
			}
		}
	}
	return outdated
}

// keptTemplate finds the older revision that renders the deployed template, unless that template cannot start.
func (in Input) keptTemplate(component string, latest corev1.PodTemplateSpec) (_ corev1.PodTemplateSpec, found bool) {
	deployed := in.DeployedHash(component)
	if deployed != "" && deployed != latest.Annotations[etcdset.HashAnnotation] && !in.CannotStart(component) {
		kept, last := in.withDeployedSidecars(component)
		for r := RevisionInitial; r <= last; r++ {
			if t, found := kept.releasedTemplate(component, r, deployed); found {
				return t, true
			}
		}
	}
	return corev1.PodTemplateSpec{}, false
}

// withDeployedSidecars returns the input with the deployed sidecar images, so that new default images alone cause no
// rollout. last is the highest revision whose template can then differ from the latest one.
func (in Input) withDeployedSidecars(component string) (_ Input, last Revision) {
	last = LatestRevision - 1
	if image := in.Deployments[component].GatewayImage; image != "" && image != in.Config.APIGatewayImage {
		in.Config.APIGatewayImage, last = image, LatestRevision
	}
	if component == tenant.APIServer && expose.HasTunnel(in.Tenant) && in.Tenant.Spec.Workers.Konnectivity.ServerImage == "" {
		deployed := in.DeployedTunnelImage
		if image, err := in.tunnelImage(); err == nil && podspec.DifferOnlyInVersion(deployed, image) {
			in.Config.tunnelImage, last = deployed, LatestRevision
		}
	}
	return in, last
}

// releasedTemplate renders an older revision, and reports whether it has the given hash. Before RevisionEtcdFleet,
// etcd's hash covered the initial number of members, so both 1 and 3 are tried. Such a template gets forbidEmptyStart
// after hashing: running pods are not replaced, but no new pod can bootstrap an empty cluster.
func (in Input) releasedTemplate(component string, r Revision, hash string) (corev1.PodTemplateSpec, bool) {
	if !tenant.IsEtcd(component) || r >= RevisionEtcdFleet {
		t, err := in.TemplateAt(component, r)
		return t, err == nil && t.Annotations[etcdset.HashAnnotation] == hash
	}
	copied := *in.Tenant
	in.Tenant = &copied
	for _, members := range []int32{1, 3} {
		copied.Spec.Etcd.Members = members
		if t, err := in.TemplateAt(component, r); err == nil && t.Annotations[etcdset.HashAnnotation] == hash {
			forbidEmptyStart(&copied, component, &t)
			return t, true
		}
	}
	return corev1.PodTemplateSpec{}, false
}

// TemplateAt is the pod template of a component in a revision, with its hash. A dedicated etcd has the hash that it
// would have under the main one's name.
func (in Input) TemplateAt(component string, r Revision) (corev1.PodTemplateSpec, error) {
	if r < RevisionPlatforms { // RevisionInitial ignores these settings, so setting them restarts no pod.
		in.Config.PullSecrets, in.Config.OmitUserIDs, in.Config.Images.sharedOnly = nil, false, true
	}
	kind := tenant.KindOf(component)
	size := sizing.InitialSize(in.Tenant, kind)
	if in.Config.SizeInTemplate {
		size = sizing.TemplateSize(in.Sizing, in.Tenant, component)
	}
	t, err := in.unhashedTemplate(component, size, r)
	hashed := t
	if err == nil && component != kind {
		hashed, err = in.unhashedTemplate(kind, size, r)
	}
	if err == nil {
		t.Annotations[etcdset.HashAnnotation] = in.hashTemplate(hashed, podSettingsOf[kind].secrets)
	}
	return t, err
}

// hashTemplate also covers the CAs and keys behind the given Secrets.
func (in Input) hashTemplate(t corev1.PodTemplateSpec, secrets []string) string {
	raw, _ := json.Marshal(t) // A pod template always encodes.
	sum := sha256.Sum256(append(raw, credential.StartupDigests(in.Keys, secrets)...))
	return hex.EncodeToString(sum[:8])
}

// SignersKnown reports whether all CAs and keys of a component are known. Its template's hash depends on them.
func (in Input) SignersKnown(component string) bool {
	return credential.SignersKnown(in.Keys, podSettingsOf[tenant.KindOf(component)].secrets)
}

// Version returns the version that a component is to run. The controller manager and the scheduler must not be newer
// than any API server, so they are upgraded last.
func (in Input) Version(component string) string {
	switch {
	case tenant.IsEtcd(component):
		return in.Tenant.Spec.Etcd.Version
	case component == tenant.APIServer:
		return in.Tenant.Spec.Version
	case in.ControllersVersion == "" && in.Rolled(tenant.APIServer):
		return in.DeployedVersion(tenant.APIServer)
	}
	return cmp.Or(in.ControllersVersion, in.DeployedVersion(tenant.ControllerManager), in.Tenant.Spec.Version)
}

// Images resolves a component's image. An entry in Exact for its name and version overrides the repository.
type Images struct {
	Repository string // such as registry.k8s.io; empty if only exact images may be used
	// Exact maps "<component>@<version>" or "kubernetes@<version>" (all components but etcd) to an image.
	Exact map[string]string

	sharedOnly bool // ignore the entries of single Kubernetes components
}

// Image returns the image of etcd or a Kubernetes component. The spec takes precedence over the operator's configuration.
func (in Input) Image(component string) (string, error) {
	if image := tenant.ComponentSpec(in.Tenant, component).Image; image != "" {
		return image, nil
	}
	return in.Config.Images.forTenant(in.Tenant).find(component, in.Version(component))
}

func (i Images) forTenant(t *v1alpha1.TenantCluster) Images {
	if t.Spec.ImageRepository != "" {
		return Images{Repository: t.Spec.ImageRepository}
	}
	return i
}

// Etcd returns the image of an etcd version.
func (i Images) Etcd(version string) (string, error) { return i.find(tenant.Etcd, version) }

func (i Images) find(component, version string) (string, error) {
	source := "kubernetes"
	if component == tenant.Etcd {
		source = tenant.Etcd
	}
	if image, ok := i.Exact[component+"@"+version]; ok && !i.sharedOnly {
		return image, nil
	}
	if image, ok := i.Exact[source+"@"+version]; ok {
		return image, nil
	}
	if i.Repository == "" {
		return "", fmt.Errorf("no image is configured for %s %s; start master-operator with --image %s@%s=<image> "+
			"or --image-repository", component, version, source, version)
	}
	if component == tenant.Etcd {
		version = strings.TrimPrefix(version, "v") + "-0" // as registry.k8s.io tags it
	}
	return i.Repository + "/" + component + ":" + version, nil
}

// InitialEtcdVersion is that of a new tenant. It prefers the newest etcd for which the operator was given an image.
func InitialEtcdVersion(t *v1alpha1.TenantCluster, images Images) string {
	const series = "v3.6."
	newest := -1
	for key := range images.Exact {
		patch, ok := strings.CutPrefix(key, tenant.Etcd+"@"+series)
		if n, err := strconv.Atoi(patch); ok && err == nil {
			newest = max(newest, n)
		}
	}
	if newest < 0 || t.Spec.ImageRepository != "" {
		return etcdnames.Release36
	}
	return series + strconv.Itoa(newest)
}

// CoreDNS is the name of an image that runs on workers.
const CoreDNS = "coredns"

// addonImages are the paths and default versions in registry.k8s.io. CoreDNS is what kubeadm 1.36.3 installs.
var addonImages = map[string]struct{ path, version string }{
	CoreDNS:             {"coredns/coredns", "v1.14.2"},
	expose.TunnelServer: {"kas-network-proxy/proxy-server", "v0.36.0"},
	expose.TunnelAgent:  {"kas-network-proxy/proxy-agent", "v0.36.0"},
}

// AddonImage returns the image of CoreDNS, KubeProxy, TunnelServer or TunnelAgent. kube-proxy has the version that all
// API servers run. For the others, the newest version that the operator has an exact image of replaces the default.
func AddonImage(t *v1alpha1.TenantCluster, images Images, name string, override v1alpha1.ImageReference) (string, error) {
	if override != "" {
		return string(override), nil
	}
	images = images.forTenant(t)
	if name == tenant.KubeProxy {
		return images.find(name, t.Status.Version)
	}
	exact := slices.DeleteFunc(tenant.SortedKeys(images.Exact), func(key string) bool { return !strings.HasPrefix(key, name+"@") })
	if len(exact) > 0 {
		return images.Exact[slices.MaxFunc(exact, config.CompareVersions)], nil
	}
	upstream := addonImages[name]
	if images.Repository == "" {
		return "", fmt.Errorf("no image is configured for %s; start master-operator with --image %s@%s=<image> "+
			"or --image-repository", name, name, upstream.version)
	}
	return images.Repository + "/" + upstream.path + ":" + upstream.version, nil
}
