package doctor

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
)

// list reads all pages of a list whose items have the type T.
func list[T any](ctx context.Context, c *cluster, empty client.ObjectList, options ...client.ListOption) ([]T, error) {
	var items []T
	for next := ""; ; {
		page := empty.DeepCopyObject().(client.ObjectList)
		if err := c.client.List(ctx, page, append(options, client.Limit(cli.PageSize), client.Continue(next))...); err != nil {
			return nil, err
		}
		err := apimeta.EachListItem(page, func(item runtime.Object) error {
			items = append(items, *any(item).(*T))
			return nil
		})
		next = page.GetContinue()
		if err != nil || next == "" {
			return items, err
		}
	}
}

func (c *cluster) getJSON(ctx context.Context, path string, into any) error {
	result := c.discovery.RESTClient().Get().AbsPath(path).Do(ctx)
	if err := result.Error(); err != nil { // Unlike the error of Raw, this one has the server's message.
		return err
	}
	raw, _ := result.Raw()
	if err := json.Unmarshal(raw, into); err != nil {
		return fmt.Errorf("the response for %s is not from a Kubernetes API server: %w", path, err)
	}
	return nil
}

// serves reports whether the API at the path, such as /api/v1, has the resource.
func (c *cluster) serves(ctx context.Context, path, resource string) (bool, error) {
	var served metav1.APIResourceList
	if err := c.getJSON(ctx, path, &served); client.IgnoreNotFound(err) != nil {
		return false, err
	}
	return slices.ContainsFunc(served.APIResources, func(r metav1.APIResource) bool { return r.Name == resource }), nil
}
