package keyring

import (
	"encoding/json"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// ProgressConfigMap is in the tenant's namespace. It has a Progress for each rotation that has needed work inside the tenant.
const ProgressConfigMap = "rotation-progress"

// Progress is how far the phase Rewriting or WaitingForClients is.
type Progress struct {
	// Step is the Rotation.Step that this is about.
	Step string `json:"step"`
	Done bool   `json:"done,omitempty"`
	// Message is what remains to be done.
	Message string `json:"message,omitempty"`

	// Resources is the number of resources that have been rewritten, and Continue is the next page of the next one.
	Resources int    `json:"resources,omitempty"`
	Continue  string `json:"continue,omitempty"`
	Objects   int    `json:"objects,omitempty"`
	// Unserved are the resources that the tenant does not serve.
	Unserved []string `json:"unserved,omitempty"`
}

// Progress reads the progress of a rotation's current phase from the data of ProgressConfigMap. Without a valid entry
// the phase starts over.
func (k *Keyring) Progress(name v1alpha1.Credential, data map[string]string) Progress {
	var p Progress
	step := k.Rotation(name).Step()
	if err := json.Unmarshal([]byte(data[string(name)]), &p); err != nil || p.Step != step || p.Resources < 0 {
		return Progress{Step: step}
	}
	return p
}
