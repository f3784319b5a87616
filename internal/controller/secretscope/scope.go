// Package secretscope limits the master-operator's access to Secrets to fleet namespaces and tenant namespaces
// (ADR 50).
//
// It wraps a manager, so that controllers use its ordinary client and cache. The first access to a namespace creates a
// RoleBinding there and starts a watch; both are removed when the namespace no longer needs them. The boundary itself is
// the chart's RBAC and admission policy, whose rules Scope mirrors.
package secretscope

import (
	"errors"
	"fmt"
	"regexp"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// ErrNotAllowed is wrapped by the error of every access to Secrets in a namespace outside the scope.
var ErrNotAllowed = errors.New("the master-operator may not access Secrets")

var tenantNamespace = regexp.MustCompile(`^tc-.+-[0-9a-f]{8}$`)

// Scope names the fleet namespaces. The zero value allows all namespaces.
type Scope struct {
	// Namespaces are fleet namespaces by name.
	Namespaces []string
	// Labeled adds the namespaces with v1alpha1.FleetNamespaceLabel.
	Labeled bool
	// Account is the operator's ServiceAccount.
	Account types.NamespacedName
}

// Narrowed reports whether access is limited at all.
func (s Scope) Narrowed() bool { return s.Labeled || len(s.Namespaces) > 0 }

// Check returns an error with the remedy unless the namespace is in the scope.
func (s Scope) Check(ns *corev1.Namespace) error {
	if !s.Narrowed() || tenantNamespace.MatchString(ns.Name) || s.isFleet(ns) {
		return nil
	}
	remedy := "add it to masterOperator.fleetNamespaces in the values of the metapilot chart"
	if s.Labeled {
		remedy = "label it with " + v1alpha1.FleetNamespaceLabel + "=true"
	}
	return fmt.Errorf("%w in namespace %s, because it is not a fleet namespace; %s", ErrNotAllowed, ns.Name, remedy)
}

func (s Scope) isFleet(ns *corev1.Namespace) bool {
	return slices.Contains(s.Namespaces, ns.Name) || s.Labeled && ns.Labels[v1alpha1.FleetNamespaceLabel] == "true"
}
