package tenantaccess

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
)

const defaultPageSize = 250

// List is a page of objects.
type List interface {
	runtime.Object
	GetContinue() string
}

// Page returns one page of a list. It lowers options.Limit until the response fits the connection's bounds.
func Page[L List](
	ctx context.Context, list func(context.Context, metav1.ListOptions) (L, error), options *metav1.ListOptions,
) (L, error) {
	options.Limit = cmp.Or(options.Limit, defaultPageSize)
	for {
		page, err := list(ctx, *options)
		if !errors.Is(err, errResponseTooLarge) || options.Limit == 1 {
			return page, err
		}
		options.Limit = max(1, options.Limit/4)
	}
}

// Each visits the objects of a list, and holds one page at a time. The caller bounds what it keeps of them.
func Each[L List, Item runtime.Object](
	ctx context.Context, list func(context.Context, metav1.ListOptions) (L, error), options metav1.ListOptions,
	visit func(Item) error,
) error {
	for {
		page, err := Page(ctx, list, &options)
		if err != nil {
			return err
		}
		err = apimeta.EachListItem(page, func(o runtime.Object) error {
			item, ok := o.(Item)
			if !ok {
				return fmt.Errorf("the list has an item of type %T", o)
			}
			return visit(item)
		})
		options.Continue = page.GetContinue()
		if err != nil || options.Continue == "" {
			return err
		}
		options.ResourceVersion, options.ResourceVersionMatch = "", ""
	}
}
