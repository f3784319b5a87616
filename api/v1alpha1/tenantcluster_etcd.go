package v1alpha1

import (
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Etcd configures a tenant's etcd cluster.
type Etcd struct {
	// Version is an etcd 3.6 or 3.7 version, such as v3.6.14. If unset, an existing tenant keeps its version, and a new
	// one gets the newest 3.6 version for which the master-operator has an image configured, or else v3.6.14. An upgrade
	// to 3.7 needs v3.6.11 or later, and cannot be taken back.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^v3[.][67][.][0-9]+$')",message="must be an etcd 3.6 or 3.7 version with a leading v, such as v3.6.14"
	Version string `json:"version,omitempty"`
	// Image overrides the etcd image. It must contain the specified version, with etcd on its PATH.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=512
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-zA-Z0-9._:/@-]*$') && !self.contains('//')",message="must be an image reference without scheme or spaces, such as registry.example.org/name:tag"
	Image string `json:"image,omitempty"`
	// Members is the number of members: 1, 3 to tolerate the loss of one, or 5 to tolerate the loss of two. Defaults
	// to 1. A change restarts no member.
	//
	// +kubebuilder:default=1
	// +kubebuilder:validation:XValidation:rule="self in [1, 3, 5]",message="must be 1, or 3 to tolerate the loss of one member, or 5 to tolerate the loss of two"
	Members int32 `json:"members,omitempty"`
	// Storage configures the volume of each member. The size can grow if the StorageClass allows volume expansion. The
	// class is immutable.
	//
	// +kubebuilder:default={}
	// +kubebuilder:validation:XValidation:rule="has(self.class) == has(oldSelf.class) && (!has(self.class) || self.class == oldSelf.class)",message="etcd.storage.class is immutable; restore the previous value, and move the data to another class with an EtcdMigration"
	// +kubebuilder:validation:XValidation:rule="!has(self.size) || !has(oldSelf.size) || type(self.size) != string || !isQuantity(self.size) || quantity(self.size).compareTo(quantity(oldSelf.size)) >= 0",message="etcd.storage.size cannot be lowered, because volumes cannot shrink"
	Storage EtcdStorage `json:"storage,omitempty"`
	// ExtraArgs are additional command-line flags for etcd.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=64
	// +listType=map
	// +listMapKey=name
	ExtraArgs []Arg `json:"extraArgs,omitempty"`
	// Files are mounted into the members' containers, for flags that name a file.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=16
	// +listType=map
	// +listMapKey=path
	Files []File `json:"files,omitempty"`
	// Env are additional environment variables. They replace the preset's GOGC and GOMAXPROCS.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=32
	// +listType=map
	// +listMapKey=name
	Env []EnvVar `json:"env,omitempty"`
	// Probes overrides the timing of the kubelet's probes.
	//
	// +optional
	Probes *ContainerProbes `json:"probes,omitempty"`
	// Dedicated lists the resources that get an etcd cluster of their own, such as events, leases or pods. All other
	// fields of spec.etcd apply to each of them. If unset, the preset decides when the tenant is created; an empty list
	// means none. Adding a resource splits it from the running main etcd. Removing it before the soak has ended rolls
	// that back.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=8
	// +listType=set
	Dedicated []DedicatedResource `json:"dedicated,omitzero"`
	// SplitSoak is how long the main etcd keeps a resource that was split from it, for a rollback. Defaults to 1h.
	// A change also applies to splits that are under way.
	//
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('0s')",message="must be a duration such as 0s or 24h"
	// +optional
	SplitSoak *metav1.Duration `json:"splitSoak,omitempty"`
}

// EtcdStorage configures the volume of an etcd member.
type EtcdStorage struct {
	// Class is the name of the StorageClass. If unset, the meta cluster's default is used.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=253
	Class string `json:"class,omitempty"`
	// Size is the capacity of the volume, at least 1Gi. Allow more than twice the database quota of 2Gi. Defaults to
	// 8Gi.
	//
	// +kubebuilder:default="8Gi"
	// +kubebuilder:validation:XValidation:rule="type(self) == string && isQuantity(self) && quantity(self).compareTo(quantity('1Gi')) >= 0",message="must be a quantity string of at least 1Gi, such as 8Gi"
	Size resource.Quantity `json:"size,omitempty"`
}
