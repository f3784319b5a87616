// Package inspect finds what a tenant's admin may have broken without making the API unavailable: default permissions,
// admission of pods and Leases, and OIDC issuers. It also removes retired CAs from what the tenant publishes.
package inspect

import (
	"context"
	"sync"
	"time"

	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/metadata"

	"github.com/metapilot/metapilot/operators/tenantcluster/internal/finding"
)

// timeout exceeds the longest timeout of an admission webhook, so that the API server gets to name it.
const timeout = 40 * time.Second

// Tenant is what to inspect.
type Tenant struct {
	// API has every permission, whatever the tenant's RBAC.
	API kubernetes.Interface
	// Metadata is a client of the same API, with the same permissions.
	Metadata metadata.Interface
	// Reviews is the history of earlier inspections, which Run updates. If it is nil, all permissions are reviewed.
	Reviews *ReviewHistory
	// Previous is the last result. Its findings about permissions, issuers and pods stand while the API does not answer.
	Previous finding.Inspection
	// Own are the permissions that Metapilot's own bindings grant, and RepairOwn restores those bindings.
	Own       []Permission
	RepairOwn func(context.Context) error
	// StaleLease is the name of a leader Lease in kube-system that is not being renewed, if there is one.
	StaleLease string
	// Issuers are the OIDC issuers.
	Issuers []string
	// ClientCAs and FrontProxyCAs are the bundles that API servers are to trust.
	ClientCAs, FrontProxyCAs []byte
}

// Run runs all checks at once. It leaves Started to the caller.
func Run(ctx context.Context, t Tenant) (found finding.Inspection) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var checks sync.WaitGroup
	checks.Go(func() { found.Denied, found.DeniedUnconfirmed = t.deniedComponents(ctx) })
	checks.Go(func() { found.PodsBlocked = t.podsBlocked(ctx) })
	checks.Go(func() { found.LeasesBlocked = t.leasesBlocked(ctx) })
	checks.Go(func() { found.UnreachableIssuers = t.unreachableIssuers(ctx) })
	checks.Go(func() { found.TrustCurrent, found.TrustError = t.removeRetiredCAs(ctx) })
	checks.Wait()
	return found
}
