// Package tenant has the names, labels and metadata of a tenant's objects, and the faults that stall it.
package tenant

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
)

// Finalizer blocks the deletion of a TenantCluster until its tenant has been cleaned up.
const Finalizer = "metapilot.io/tenantcluster"

// Folders inside the containers.
const (
	PKIFolder  = "/etc/metapilot/pki"  // has a subfolder for each mounted Secret
	ConfFolder = "/etc/metapilot/conf" // kubeconfig of the controller manager and the scheduler
	TmpFolder  = "/tmp"
)

// CertFile is the path of a mounted certificate.
func CertFile(secret string) string { return path.Join(PKIFolder, secret, "tls.crt") }

// KeyFile is the path of its key.
func KeyFile(secret string) string { return path.Join(PKIFolder, secret, "tls.key") }

// CAFile is the path of its CA bundle.
func CAFile(secret string) string { return path.Join(PKIFolder, secret, "ca.crt") }

// IsEtcd reports whether a component is the main etcd or a dedicated one.
func IsEtcd(component string) bool { return etcdnames.IsEtcd(component) }

// KindOf returns Etcd for a dedicated etcd, which shares the main etcd's settings and initial size. It returns any
// other component unchanged.
func KindOf(component string) string {
	if IsEtcd(component) {
		return Etcd
	}
	return component
}

// IsComponent reports whether a tenant can have a component of this name.
func IsComponent(name string) bool { return IsEtcd(name) || slices.Contains(Components, name) }

// SpecField is the name of a component's part of the spec.
var SpecField = map[string]string{Etcd: "etcd", APIServer: "apiServer", ControllerManager: "controllerManager", Scheduler: "scheduler"}

// HasHadData reports whether the TenantCluster itself shows that the tenant must never start empty.
func HasHadData(t *v1alpha1.TenantCluster) bool {
	return t.Spec.Identity != nil || t.Status.Identity != nil || t.Status.Etcd.Identity != nil ||
		t.Status.Initialization.ControlPlaneInitialized || t.Spec.InitialData == v1alpha1.InitialDataRestore || IsAdopted(t)
}

// AwaitsFirstRestore reports whether the tenant was created to be restored, and has not served yet.
func AwaitsFirstRestore(t *v1alpha1.TenantCluster) bool {
	return t.Spec.InitialData == v1alpha1.InitialDataRestore && !t.Status.Initialization.ControlPlaneInitialized
}

// RecordedDigests returns a new map of the identity's CA and key digests. The spec is written first, so it wins.
func RecordedDigests(t *v1alpha1.TenantCluster) map[string]string {
	digests := map[string]string{}
	for _, identity := range []*v1alpha1.TenantIdentity{t.Status.Identity, t.Spec.Identity} {
		if identity != nil && identity.Namespace == Namespace(t) {
			maps.Copy(digests, identity.Credentials)
		}
	}
	return digests
}

// ComponentSpec is the part of the spec that configures etcd or a Kubernetes component. It is empty for other names.
func ComponentSpec(t *v1alpha1.TenantCluster, component string) v1alpha1.Component {
	switch component {
	case Etcd:
		etcd := &t.Spec.Etcd
		return v1alpha1.Component{Image: etcd.Image, ExtraArgs: etcd.ExtraArgs, Files: etcd.Files, Env: etcd.Env, Probes: etcd.Probes}
	case APIServer:
		return t.Spec.APIServer
	case ControllerManager:
		return t.Spec.ControllerManager
	case Scheduler:
		return t.Spec.Scheduler
	}
	return v1alpha1.Component{}
}

// RecordedNamespace is the namespace that the TenantCluster itself names. The status, which users do not write, wins.
func RecordedNamespace(t *v1alpha1.TenantCluster) string {
	name := t.Status.Namespace
	for _, identity := range []*v1alpha1.TenantIdentity{t.Status.Identity, t.Spec.Identity} {
		if name == "" && identity != nil {
			name = identity.Namespace
		}
	}
	return name
}

// Names of the components: values of the component label, names of their workloads and containers.
const (
	Etcd              = "etcd"
	APIServer         = "kube-apiserver"
	ControllerManager = "kube-controller-manager"
	Scheduler         = "kube-scheduler"
	// KubeProxy runs on the workers.
	KubeProxy = "kube-proxy"
)

// Components are all components in starting order.
var Components = []string{Etcd, APIServer, ControllerManager, Scheduler}

// Stateless are the Components that run as Deployments: all but etcd.
var Stateless = Components[1:]

// Ports of the components.
const (
	APIPort        = 6443
	ClientPort     = 2379
	PeerPort       = 2380
	MetricsPort    = 2381
	ControllerPort = 10257
	SchedulerPort  = 10259
	UIDInName      = 8 // characters of the UID in a namespace's name, so that a recreated tenant gets a new one
	managedBy      = "metapilot"
	partOf         = "metapilot-tenant"
)

// Namespace returns the namespace in which the tenant runs or is to run. Users can write the spec, so the caller must
// check locate.OwnsNamespace before it touches an existing namespace.
func Namespace(t *v1alpha1.TenantCluster) string {
	return cmp.Or(RecordedNamespace(t), DerivedNamespace(t))
}

// IsAdopted reports whether the tenant's namespace was created for an earlier TenantCluster.
func IsAdopted(t *v1alpha1.TenantCluster) bool { return Namespace(t) != DerivedNamespace(t) }

// DerivedNamespace is the namespace of a new tenant.
func DerivedNamespace(t *v1alpha1.TenantCluster) string {
	uid := strings.ReplaceAll(string(t.UID), "-", "")
	return "tc-" + t.Name + "-" + uid[:min(UIDInName, len(uid))]
}

// KubeconfigSecret is the name of the Secret with the administrator's kubeconfig, as Cluster API names it.
func KubeconfigSecret(tenant string) string { return tenant + "-kubeconfig" }

// ComponentLabels returns the labels of a tenant's objects. component is empty for objects that belong to none.
func ComponentLabels(t *v1alpha1.TenantCluster, component string) map[string]string {
	l := map[string]string{
		"app.kubernetes.io/instance": t.Name, "app.kubernetes.io/managed-by": managedBy, "app.kubernetes.io/part-of": partOf,
		v1alpha1.TenantLabel: t.Name, v1alpha1.FleetLabel: t.Namespace,
	}
	if component != "" {
		l["app.kubernetes.io/name"], l["app.kubernetes.io/component"], l[v1alpha1.ComponentLabel] = component, component, component
	}
	return l
}

// Labels returns the labels of a tenant's objects that belong to no component.
func Labels(t *v1alpha1.TenantCluster) map[string]string { return ComponentLabels(t, "") }

// Selector are the labels by which workloads and Services find pods; the namespace holds one tenant.
func Selector(component string) map[string]string {
	return map[string]string{v1alpha1.ComponentLabel: component}
}

// ServiceHost is the name of a Service inside the meta cluster.
func ServiceHost(t *v1alpha1.TenantCluster, service string) string {
	return service + "." + Namespace(t) + ".svc"
}

// APIURL is where components of the tenant reach its API.
func APIURL(t *v1alpha1.TenantCluster) string {
	return fmt.Sprintf("https://%s:%d", ServiceHost(t, APIServer), APIPort)
}

// ServiceEndpoint is where pods of the meta cluster reach the tenant's API, however it is exposed to other clients.
func ServiceEndpoint(t *v1alpha1.TenantCluster) *v1alpha1.Endpoint {
	return &v1alpha1.Endpoint{Host: ServiceHost(t, APIServer), Port: APIPort}
}

// KeepAnnotations keep Argo CD from pruning an object. Its label-based tracking takes every object with the label
// app.kubernetes.io/instance for part of the Application of that name.
func KeepAnnotations() map[string]string {
	return map[string]string{
		"argocd.argoproj.io/sync-options":    "Prune=false,Delete=false",
		"argocd.argoproj.io/compare-options": "IgnoreExtraneous",
	}
}

// RequestedAtAnnotation requests a reconcile, a retry or a snapshot.
const RequestedAtAnnotation = "reconcile.fluxcd.io/requestedAt"

// Meta returns the metadata of an object in the tenant's namespace.
func Meta(t *v1alpha1.TenantCluster, name, component string) metav1.ObjectMeta {
	return metav1.ObjectMeta{Name: name, Namespace: Namespace(t), Labels: ComponentLabels(t, component), Annotations: KeepAnnotations()}
}

// PodCount is how many pods a component has when nothing is missing.
func PodCount(t *v1alpha1.TenantCluster, component string) int32 {
	if IsEtcd(component) {
		return t.Spec.Etcd.Members
	}
	return Replicas(t, component)
}

// TypeMeta returns an object's API version and kind.
func TypeMeta(version, kind string) metav1.TypeMeta {
	return metav1.TypeMeta{APIVersion: version, Kind: kind}
}

// TimeOf truncates a time as the API server does.
func TimeOf(t time.Time) metav1.Time { return metav1.NewTime(t.Truncate(time.Second)) }

// Find returns the first element that matches, or the zero value and false.
func Find[T any](all []T, matches func(T) bool) (first T, found bool) {
	if i := slices.IndexFunc(all, matches); i >= 0 {
		return all[i], true
	}
	return first, false
}

// SortedKeys returns the keys of a map in order.
func SortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

// DecidedSizing returns a stateless component's entry in spec.sizing; nil if there is none.
func DecidedSizing(t *v1alpha1.TenantCluster, component string) *v1alpha1.ComponentSizing {
	return map[string]*v1alpha1.ComponentSizing{
		APIServer: t.Spec.Sizing.APIServer, ControllerManager: t.Spec.Sizing.ControllerManager, Scheduler: t.Spec.Sizing.Scheduler,
	}[component]
}

// Replicas returns the number of pods of a stateless component: that of spec.sizing, but at least what spec.replicas or
// spec.standbyControllers asks for.
func Replicas(t *v1alpha1.TenantCluster, component string) int32 {
	if component == APIServer {
		return t.APIServers()
	}
	extra, _ := ExtraComponent(t, component)
	replicas := max(1, extra.Replicas)
	if s := DecidedSizing(t, component); s != nil && s.Replicas != nil {
		replicas = *s.Replicas
	}
	if t.Spec.StandbyControllers && (component == ControllerManager || component == Scheduler) {
		return max(replicas, 2)
	}
	return replicas
}

// ExtraComponent returns the entry of spec.extraComponents for a component such as extra-NAME or sidecar-NAME.
func ExtraComponent(t *v1alpha1.TenantCluster, component string) (v1alpha1.ExtraComponent, bool) {
	return Find(t.Spec.ExtraComponents, func(spec v1alpha1.ExtraComponent) bool {
		return auxiliary.Extra(spec).Name == component
	})
}

// RestoreCommand is the quoted command that restores one of the tenant's EtcdClusters from its EtcdBackup.
func RestoreCommand(t *v1alpha1.TenantCluster, cluster string) string {
	return fmt.Sprintf(`"metapilot etcd restore %s --namespace %s"`, cluster, t.Namespace)
}
