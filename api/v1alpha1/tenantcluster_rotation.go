package v1alpha1

// Encryption configures encryption at rest.
type Encryption struct{}

// Rotation requests rotations.
type Rotation struct{}

// RotationStatus is the progress of one rotation.
type RotationStatus struct {
	// Name identifies the entry.
	Name string `json:"name"`
}
