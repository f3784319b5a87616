package v1alpha1

// HibernationStatus is the progress of hibernating or waking.
type HibernationStatus struct{}
