package v1alpha1

// DedicatedEtcdStatus is the state of one dedicated etcd cluster.
type DedicatedEtcdStatus struct {
	// Name identifies the entry.
	Name string `json:"name"`
}
