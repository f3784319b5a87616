package v1alpha1

// Workers configures what worker nodes need.
type Workers struct{}

// WorkersStatus is the state of nodes and add-ons.
type WorkersStatus struct{}
