// Package config merges and checks the flags and files that a user gives a component.
package config

import (
	"github.com/metapilot/metapilot/api/v1alpha1"
)

// ConfigurationState is what the configuration feature has observed.
type ConfigurationState struct {
	// Sources has an entry for each of FileObjects, by its String.
	Sources map[string]FileData
	// Copies are the Secrets with FilesLabel.
	Copies []FileCopy
	// APIServerArgs are the arguments in the Deployment's template; nil if there is none.
	APIServerArgs []string
	// Pods are the components' pods that may still serve.
	Pods []ConfiguredPod
}

// Component is what decides the flags and files of a component, besides Metapilot's own flags.
type Component struct {
	Tenant        *v1alpha1.TenantCluster
	Name, Version string
	State         ConfigurationState
}

// ConfiguredPod is how a pod runs.
type ConfiguredPod struct {
	Component string
	Ready     bool
	Args      []string
	Files     []string // the paths that are mounted from FilesVolume
}
