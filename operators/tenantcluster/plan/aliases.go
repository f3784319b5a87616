package plan

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/internal/etcdflags"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/config"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/controlplane"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/credential"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/datastore"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/expose"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/extra"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/finalbackup"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/gatewayrules"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/hibernation"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/locate"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/netpol"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/podstate"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/render"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/rotation"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/sizing"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/upgrade"
)

// Released names that have moved to the packages of ../internal, where they are documented.

const (
	HashAnnotation            = etcdset.HashAnnotation
	APIGatewayRulesAnnotation = gatewayrules.Annotation
	APIGatewayReader          = credential.ScalerIdentity
	CoreDNS                   = render.CoreDNS
	ManagedEndpointAnnotation = render.ManagedEndpointAnnotation
	PullSecretLabel           = render.PullSecretLabel
	VersionAnnotation         = render.VersionAnnotation
	UpgradeCheckLabel         = upgrade.CheckLabel
	PreflightLabel            = etcdset.PreflightLabel
	FilesLabel                = config.FilesLabel
	FilesVolume               = config.FilesVolume
	CA                        = credential.CA
	EtcdClientCA              = credential.EtcdClientCA
	EtcdPeerCA                = credential.EtcdPeerCA
	FrontProxyCA              = credential.FrontProxyCA
	ServiceAccount            = credential.ServiceAccount
	Admin                     = credential.Admin
	AdminGroup                = credential.AdminGroup
	AdminUser                 = credential.AdminUser
	KubeletUser               = credential.KubeletUser
	AuthorityValidity         = credential.AuthorityValidity
	OutdatedFault             = credential.OutdatedFault
	Authority                 = credential.Authority
	Keyring                   = credential.Keyring
	Leaf                      = credential.Leaf
	SigningKey                = credential.SigningKey
	SourceBundle              = credential.SourceBundle
	SourceKept                = credential.SourceKept
	SourceKeyring             = credential.SourceKeyring
	SourceRestored            = credential.SourceRestored
	NamespaceForeign          = locate.NamespaceForeign
	NamespaceMissing          = locate.NamespaceMissing
	NamespaceOwned            = locate.NamespaceOwned
	APIServer                 = tenant.APIServer
	ControllerManager         = tenant.ControllerManager
	Etcd                      = tenant.Etcd
	KubeProxy                 = tenant.KubeProxy
	Scheduler                 = tenant.Scheduler
	MountedLabel              = rotation.MountedLabel
	RotationAnnotationPrefix  = rotation.RotationAnnotationPrefix
	SizingConfigMap           = sizing.SizingConfigMap
	SizeCheckAnnotation       = sizing.SizeCheckAnnotation
	TunnelAgent               = expose.TunnelAgent
	TunnelServer              = expose.TunnelServer
	TunnelService             = expose.TunnelService
	TunnelUser                = expose.TunnelUser
)

var Components = tenant.Components

type (
	CreateFailure       = controlplane.CreateFailure
	Deployment          = controlplane.Deployment
	ExtraState          = extra.State
	APIGatewayPod       = gatewayrules.Pod
	APIGatewayState     = gatewayrules.State
	APIGatewaySteps     = gatewayrules.Steps
	HibernationSteps    = hibernation.Steps
	Config              = render.Config
	Images              = render.Images
	KMSPlugins          = render.KMSPlugins
	PullSecret          = render.PullSecret
	UpgradeRequirements = upgrade.Requirements
	UpgradeState        = upgrade.State
	ConfigurationState  = config.ConfigurationState
	ConfiguredPod       = config.ConfiguredPod
	ObservedEtcdGateway = datastore.Gateway
	FileObject          = config.FileObject
	FileData            = config.FileData
	FileCopy            = config.FileCopy
	Kind                = credential.Kind
	Request             = credential.Request
	ServiceState        = expose.ServiceState
	Route               = expose.Route
	RouteState          = expose.RouteState
	CredentialCopy      = credential.Copy
	Record              = credential.Record
	Evidence            = locate.Evidence
	NamespaceState      = locate.NamespaceState
	Location            = locate.Location
	MetaNetwork         = netpol.MetaNetwork
	NetworkPolicyState  = netpol.NetworkPolicyState
	Credential          = credential.Credential
	Pod                 = podstate.Pod
	Exit                = podstate.Exit
	RotationState       = rotation.State
	RotationPod         = rotation.Pod
	RotationSteps       = rotation.Steps
	Size                = sizing.Size
	Amounts             = sizing.Amounts
	StoredSizes         = sizing.StoredSizes
	StoredSize          = sizing.StoredSize
	SizeProblem         = sizing.SizeProblem
	SizingState         = sizing.State
	VersionedPod        = upgrade.VersionedPod
	WorkersState        = expose.WorkersState
	WorkersSteps        = expose.WorkersSteps
)

func FileObjects(t *v1alpha1.TenantCluster) (all []FileObject) { return config.FileObjects(t) }
func IsEtcd(component string) bool                             { return tenant.IsEtcd(component) }
func IsComponent(name string) bool                             { return tenant.IsComponent(name) }
func ReadService(s *corev1.Service) ServiceState               { return expose.ReadService(s) }
func IsExposed(t *v1alpha1.TenantCluster) bool                 { return expose.IsExposed(t) }
func UsesRoute(t *v1alpha1.TenantCluster) bool                 { return expose.UsesRoute(t) }
func AuthorityNames() []string                                 { return credential.AuthorityNames() }
func HasHadData(t *v1alpha1.TenantCluster) bool                { return tenant.HasHadData(t) }
func UsesKeyring(t *v1alpha1.TenantCluster) bool               { return credential.UsesKeyring(t) }
func IsNamespaceName(t *v1alpha1.TenantCluster, name string) bool {
	return locate.IsNamespaceName(t, name)
}
func OwnsNamespace(t *v1alpha1.TenantCluster, name string, labels map[string]string) bool {
	return locate.OwnsNamespace(t, name, labels)
}
func Candidate(t *v1alpha1.TenantCluster, e Evidence) string { return locate.Candidate(t, e) }
func Locate(t *v1alpha1.TenantCluster, e Evidence, state NamespaceState) Location {
	return locate.Locate(t, e, state)
}
func Namespace(t *v1alpha1.TenantCluster) string                   { return tenant.Namespace(t) }
func IsAdopted(t *v1alpha1.TenantCluster) bool                     { return tenant.IsAdopted(t) }
func KubeconfigSecret(name string) string                          { return tenant.KubeconfigSecret(name) }
func Labels(t *v1alpha1.TenantCluster) map[string]string           { return tenant.Labels(t) }
func ServiceEndpoint(t *v1alpha1.TenantCluster) *v1alpha1.Endpoint { return tenant.ServiceEndpoint(t) }
func KeepAnnotations() map[string]string                           { return tenant.KeepAnnotations() }
func PodCount(t *v1alpha1.TenantCluster, component string) int32 {
	return tenant.PodCount(t, component)
}
func InitialSize(t *v1alpha1.TenantCluster, component string) Size {
	return sizing.InitialSize(t, component)
}
func DedicatedResources(p v1alpha1.Preset) []string { return sizing.DedicatedResources(p) }
func EffectiveSize(t *v1alpha1.TenantCluster, component string) Size {
	return sizing.EffectiveSize(t, component)
}
func PresetSize(component string) Size { return sizing.PresetSize(component) }
func SizeFromConfigMap(data map[string]string, component string) (size Size, ok bool) {
	return sizing.SizeFromConfigMap(data, component)
}
func UnknownEtcdFlag(version, name string) string { return etcdflags.Unknown(version, name) }
func ReadStoredSizes(annotations map[string]string) StoredSizes {
	return sizing.ReadStoredSizes(annotations)
}
func SupportedVersion(version string) bool     { return config.SupportedVersion(version) }
func HasTunnel(t *v1alpha1.TenantCluster) bool { return expose.HasTunnel(t) }
func TunnelEndpoint(t *v1alpha1.TenantCluster, service ServiceState) *v1alpha1.Endpoint {
	return expose.TunnelEndpoint(t, service)
}
func StartDigest(spec corev1.PodSpec) string     { return etcdset.StartDigest(spec) }
func EtcdGatewayName(c etcdnames.Cluster) string { return datastore.GatewayName(c) }
func EtcdGatewayHost(c etcdnames.Cluster) string { return datastore.GatewayHost(c) }
func EtcdGatewayURL(c etcdnames.Cluster) string  { return datastore.GatewayURL(c) }
func MayBootstrap(t *v1alpha1.TenantCluster, resource v1alpha1.DedicatedResource) bool {
	return datastore.MayBootstrap(t, resource)
}

func Serving(conditions []metav1.Condition) bool                   { return tenant.Serving(conditions) }
func AwaitsFinalBackup(t *v1alpha1.TenantCluster) bool             { return tenant.AwaitsFinalBackup(t) }
func FinalBackupRequest(t *v1alpha1.TenantCluster) string          { return finalbackup.Request(t) }
func APIGatewayRules(t *v1alpha1.TenantCluster) (string, error)    { return gatewayrules.Rules(t) }
func HasIPv6Services(t *v1alpha1.TenantCluster) bool               { return render.HasIPv6Services(t) }
func PullSecrets(t *v1alpha1.TenantCluster, c Config) []PullSecret { return render.PullSecrets(t, c) }
func ActiveBackups(t *v1alpha1.TenantCluster, all []v1alpha1.EtcdBackup) []v1alpha1.EtcdBackup {
	return finalbackup.Active(t, all)
}
func FinalBackupStored(t *v1alpha1.TenantCluster, active []v1alpha1.EtcdBackup) bool {
	return finalbackup.Stored(t, active)
}
func AddonImage(t *v1alpha1.TenantCluster, images Images, name string, override v1alpha1.ImageReference) (string, error) {
	return render.AddonImage(t, images, name, override)
}
func RenderKMSPlugins(t *v1alpha1.TenantCluster, pullSecrets []types.NamespacedName, sources map[string]FileData, names []string) KMSPlugins {
	return render.Plugins(t, pullSecrets, sources, names)
}
