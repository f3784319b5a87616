package console

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
	authorizationv1 "k8s.io/api/authorization/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

const (
	// allowedTTL bounds how long a revoked permission keeps working.
	allowedTTL        = 10 * time.Second
	concurrentReviews = 16
)

// viewer is a user of a shared console. Whatever the console reads with its own credentials, such as its caches and
// Prometheus, must pass one of the checks in this file before it reaches a response.
type viewer struct {
	name      string
	config    *rest.Config
	client    client.Client
	decisions sync.Map // From authorizationv1.ResourceAttributes to decision.
}

type decision struct {
	allowed bool
	at      time.Time
}

// can asks the API server whether the viewer may make a request for one of Metapilot's resources.
func (v *viewer) can(ctx context.Context, attributes authorizationv1.ResourceAttributes) (bool, error) {
	attributes.Group = v1alpha1.GroupVersion.Group
	if cached, found := v.decisions.Load(attributes); found {
		if d := cached.(decision); !d.allowed || time.Since(d.at) < allowedTTL {
			return d.allowed, nil
		}
	}
	review := &authorizationv1.SelfSubjectAccessReview{}
	review.Spec.ResourceAttributes = attributes.DeepCopy()
	switch err := v.client.Create(ctx, review); {
	case apierrors.IsUnauthorized(err):
		return false, errTokenRejected
	case err != nil:
		return false, fmt.Errorf("checking your permissions: %w", err)
	}
	v.decisions.Store(attributes, decision{review.Status.Allowed, time.Now()})
	return review.Status.Allowed, nil
}

// canList reports whether the viewer may list the objects of all stores. An empty namespace means the whole cluster.
func (v *viewer) canList(ctx context.Context, namespace string, stores []*store) (bool, error) {
	for _, s := range stores {
		attributes := authorizationv1.ResourceAttributes{Verb: "list", Namespace: namespace, Resource: s.resource}
		if allowed, err := v.can(ctx, attributes); !allowed {
			return false, err
		}
	}
	return true, nil
}

func resourceNames(stores []*store) string {
	var names []string
	for _, s := range stores {
		names = append(names, s.resource)
	}
	return strings.Join(names, ", ")
}

// authorizeList fails unless the viewer may list the objects of the stores in the request's namespace. Call it before
// any lookup, so that the response does not reveal what exists.
func (r *request) authorizeList(stores ...*store) error {
	if r.viewer == nil {
		return nil
	}
	allowed, err := r.viewer.canList(r.ctx, r.key.Namespace, stores)
	if err == nil && !allowed {
		return forbidden("%s needs permission to list %s in namespace %s.",
			r.viewer.name, resourceNames(stores), r.key.Namespace)
	}
	return err
}

// authorizeKeys checks the key browser's own permission. The subresource exists only in RBAC rules.
func (r *request) authorizeKeys() error {
	if r.viewer == nil {
		return nil
	}
	allowed, err := r.viewer.can(r.ctx, authorizationv1.ResourceAttributes{
		Verb: "get", Namespace: r.key.Namespace, Name: r.key.Name, Resource: "etcdclusters", Subresource: "keys",
	})
	if err == nil && !allowed {
		return forbidden("%s needs permission to get etcdclusters/keys in namespace %s.", r.viewer.name, r.key.Namespace)
	}
	return err
}

// visibleNamespaces returns a predicate for the namespaces in which the viewer may list the objects of all stores.
// It fails if there is none.
func (r *request) visibleNamespaces(stores ...*store) (func(string) bool, error) {
	everywhere := func(string) bool { return true }
	if r.viewer == nil {
		return everywhere, nil
	}
	if allowed, err := r.viewer.canList(r.ctx, "", stores); allowed || err != nil {
		return everywhere, err
	}
	var mu sync.Mutex
	visible := map[string]bool{}
	group, ctx := errgroup.WithContext(r.ctx)
	group.SetLimit(concurrentReviews)
	for namespace := range namespacesOf(stores) {
		group.Go(func() error {
			allowed, err := r.viewer.canList(ctx, namespace, stores)
			if allowed {
				mu.Lock()
				defer mu.Unlock()
				visible[namespace] = true
			}
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	if len(visible) == 0 {
		return nil, forbidden("%s may not list %s in any namespace that has some.", r.viewer.name, resourceNames(stores))
	}
	return func(namespace string) bool { return visible[namespace] }, nil
}
