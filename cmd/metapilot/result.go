package main

import (
	"io"
	"reflect"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/render"
)

// result is the output of a command in both of its forms.
type result struct {
	data any                // For json and yaml.
	text func(*render.Text) // For table and wide.
}

var resultFormats = map[string]func(io.Writer, result) error{
	"table": func(out io.Writer, r result) error { return r.writeText(out, false) },
	"wide":  func(out io.Writer, r result) error { return r.writeText(out, true) },
	"json":  func(out io.Writer, r result) error { return render.JSON(out, r.data) },
	"yaml":  func(out io.Writer, r result) error { return render.YAML(out, r.data) },
}

func (r result) writeText(out io.Writer, wide bool) error {
	text := render.NewText(out, wide)
	r.text(text)
	return text.Err()
}

// runWithOutput adds --output to a command, and makes it print the result of run in that format.
func runWithOutput(cmd *cobra.Command, run func(cmd *cobra.Command, args []string) (result, error)) *cobra.Command {
	format := cmd.Flags().StringP("output", "o", "table", "Output format: "+formatNames(resultFormats)+".")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := checkFormat(*format, resultFormats); err != nil {
			return err
		}
		r, err := run(cmd, args)
		if err != nil {
			return err
		}
		return resultFormats[*format](cmd.OutOrStdout(), r)
	}
	return cmd
}

// objectList is the List that kubectl get prints.
type objectList[T any] struct {
	APIVersion string `json:"apiVersion"`
	Kind       string `json:"kind"`
	Items      []T    `json:"items"`
}

// newList wraps items in a List, and sets the kind of those that are API objects.
func newList[T any](items []T) objectList[T] {
	list := objectList[T]{APIVersion: "v1", Kind: "List", Items: append([]T{}, items...)}
	for i := range list.Items {
		if object, ok := any(&list.Items[i]).(runtime.Object); ok {
			withKind(object)
		}
	}
	return list
}

// withKind sets the apiVersion and kind of one of Metapilot's objects, which typed clients leave empty. It also removes
// the managed fields, as kubectl get does.
func withKind[T runtime.Object](object T) T {
	object.GetObjectKind().SetGroupVersionKind(v1alpha1.GroupVersion.WithKind(reflect.TypeOf(object).Elem().Name()))
	if meta, ok := any(object).(metav1.Object); ok {
		meta.SetManagedFields(nil)
	}
	return object
}
