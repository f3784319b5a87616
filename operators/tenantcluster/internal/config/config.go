// Package config merges and checks the flags and files that a user gives a component.
package config

import (
	"github.com/metapilot/metapilot/api/v1alpha1"
)

// ConfigurationState is the observed state of the components' flags and mounted files.
type ConfigurationState struct {
	// Sources has the content of each Secret and ConfigMap that FileObjects lists, keyed by FileObject.String.
	Sources map[string]FileData
	// Copies are the Secrets with FilesLabel.
	Copies []FileCopy
	// APIServerArgs are the arguments in the Deployment's template; nil if there is none.
	APIServerArgs []string
	// Pods are the components' pods that may still serve.
	Pods []ConfiguredPod
}

// Component is the input for computing one component's flags and files, apart from Metapilot's own flags.
type Component struct {
	Tenant        *v1alpha1.TenantCluster
	Name, Version string
	State         ConfigurationState
}

// ConfiguredPod holds the flags and mounted files of an existing pod.
type ConfiguredPod struct {
	Component string
	Ready     bool
	Args      []string
	Files     []string // the paths that are mounted from FilesVolume
}
