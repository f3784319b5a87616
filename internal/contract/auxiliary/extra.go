package auxiliary

import (
	"strings"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// Name prefixes of extra components. sidecarPrefix must match the chart's sizing admission policy.
const extraPrefix, sidecarPrefix = "extra-", "sidecar-"

// MinExtraMemory is the lowest memory limit of an extra component, in bytes.
const MinExtraMemory = 32 << 20

// Extra returns the component for one of a tenant's spec.extraComponents.
func Extra(spec v1alpha1.ExtraComponent) Component {
	if spec.Sidecar {
		return ExtraSidecar(spec.Name)
	}
	name := extraPrefix + spec.Name
	return Component{Name: name, Deployment: name, Container: name, Extra: true}
}

// ExtraSidecar returns the component for a sidecar, by its name in the spec.
func ExtraSidecar(name string) Component {
	c := Sidecar(sidecarPrefix + name)
	c.Extra = true
	return c
}

// IsExtra reports whether a name is that of an extra component.
func IsExtra(name string) bool {
	c, _ := Parse(name)
	return c.Extra
}

// PossiblePlugins returns the names in the spec of the sidecars that can be KMS plugins: those that start before the
// API server.
func PossiblePlugins(t *v1alpha1.TenantCluster) (names []string) {
	for _, spec := range t.Spec.ExtraComponents {
		if spec.Sidecar && !spec.Kubeconfig {
			names = append(names, spec.Name)
		}
	}
	return names
}

// SizedByAdmission reports whether the sizing admission policy sets the resources, rather than the pod template.
func (c Component) SizedByAdmission() bool { return c.Sidecar || c.Extra }

func parseExtra(name string) (Component, bool) {
	for _, prefix := range []string{extraPrefix, sidecarPrefix} {
		if rest, found := strings.CutPrefix(name, prefix); found && rest != "" {
			return Extra(v1alpha1.ExtraComponent{Name: rest, Sidecar: prefix == sidecarPrefix}), true
		}
	}
	return Component{}, false
}
