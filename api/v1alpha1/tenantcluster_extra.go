package v1alpha1

import "k8s.io/apimachinery/pkg/api/resource"

// ExtraComponent is a container of the user's that runs with the control plane, such as a cloud controller manager or a
// KMS plugin. It runs without root, on a read-only file system with a writable /tmp.
//
// +kubebuilder:validation:XValidation:rule="!self.?sidecar.orValue(false) || !has(self.replicas)",message="a sidecar runs once beside each API server; remove replicas"
type ExtraComponent struct {
	// Name identifies the component. Its container, and its entry in status.sizes, are called extra-NAME, or
	// sidecar-NAME for a sidecar.
	//
	// +kubebuilder:validation:MaxLength=30
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-z]([a-z0-9-]*[a-z0-9])?$')",message="must be lowercase letters, digits and dashes, such as cloud-controller"
	// +kubebuilder:validation:XValidation:rule="!self.matches('(^|-)backup$')",message="must not end in backup, which is reserved for backup agents"
	Name string `json:"name"`
	// Sidecar runs it in the pods of the API servers, with which it shares the directory /run/metapilot. While it fails,
	// its API server is not ready. If unset, the component has a Deployment of its own.
	//
	// +optional
	Sidecar bool `json:"sidecar,omitempty"`
	// Image is the container's image.
	//
	// +kubebuilder:validation:MaxLength=512
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-zA-Z0-9._:/@-]+$') && !self.contains('//')",message="must be an image reference without scheme or spaces, such as registry.example.org/name:tag"
	Image string `json:"image"`
	// Command replaces the image's entrypoint.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=8
	// +kubebuilder:validation:items:MaxLength=4096
	// +listType=atomic
	Command []string `json:"command,omitempty"`
	// Args are the command's arguments. $(NAME) is replaced by an environment variable.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=64
	// +kubebuilder:validation:items:MaxLength=4096
	// +listType=atomic
	Args []string `json:"args,omitempty"`
	// Env are environment variables.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=16
	// +listType=map
	// +listMapKey=name
	Env []EnvVar `json:"env,omitempty"`
	// Files are mounted into this container only, such as the credentials for a cloud.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=8
	// +listType=map
	// +listMapKey=path
	Files []File `json:"files,omitempty"`
	// Kubeconfig mounts a kubeconfig for the tenant, whose path is in the variable KUBECONFIG. Its user,
	// metapilot:component:NAME, has only the roles that are bound to it in the tenant, for example by workers.addons.
	//
	// +optional
	Kubeconfig bool `json:"kubeconfig,omitempty"`
	// Ports are TCP ports. They get a Service with the container's name.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=8
	// +kubebuilder:validation:items:Minimum=1024
	// +kubebuilder:validation:items:Maximum=65535
	// +listType=set
	Ports []int32 `json:"ports,omitempty"`
	// HealthCheck decides whether the container is ready, and restarts it after five minutes of failure. If unset, it
	// is ready while it runs.
	//
	// +optional
	HealthCheck *HealthCheck `json:"healthCheck,omitempty"`
	// Replicas is the number of pods, from 1 to 9. If unset, there is one.
	//
	// +optional
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=9
	Replicas int32 `json:"replicas,omitempty"`
	// MemoryLimit is the initial memory limit, which the ClusterScaler may raise. If unset, it is 256Mi.
	//
	// +optional
	MemoryLimit *resource.Quantity `json:"memoryLimit,omitempty"`
}

// HealthCheck is an HTTP GET request by the kubelet.
type HealthCheck struct {
	// Port is the container's port.
	//
	// +kubebuilder:validation:Minimum=1024
	// +kubebuilder:validation:Maximum=65535
	Port int32 `json:"port"`
	// Path is the path of the URL. If unset, it is /healthz.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=200
	// +kubebuilder:validation:Pattern=`^/`
	Path string `json:"path,omitempty"`
	// Scheme is HTTP or HTTPS. If unset, it is HTTP.
	//
	// +optional
	// +kubebuilder:validation:Enum=HTTP;HTTPS
	Scheme string `json:"scheme,omitempty"`
}

// KMS selects a KMS v2 plugin.
type KMS struct {
	// Component is the name of a sidecar in extraComponents that listens on /run/metapilot/NAME.sock. Naming another
	// one rewrites all objects; the previous one has to stay until that rotation has completed.
	//
	// +kubebuilder:validation:MaxLength=30
	Component string `json:"component"`
}

// Conditions of a TenantCluster that has extra components, or has had them.
const (
	// ExtraComponentsReadyCondition is true while all extra components are up to date and ready.
	ExtraComponentsReadyCondition = "ExtraComponentsReady"
	// KMSReadyCondition is false while a KMS plugin that the API servers need is missing or fails.
	KMSReadyCondition = "KMSReady"
)
