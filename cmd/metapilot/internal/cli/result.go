package cli

import (
	"io"
	"reflect"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/render"
)

// Result is the output of a command in both of its forms.
type Result struct {
	Data any                // For json and yaml.
	Text func(*render.Text) // For table and wide.
}

// ResultFormats maps the values of --output to their writers.
var ResultFormats = map[string]func(io.Writer, Result) error{
	"table": func(out io.Writer, r Result) error { return r.writeText(out, false) },
	"wide":  func(out io.Writer, r Result) error { return r.writeText(out, true) },
	"json":  func(out io.Writer, r Result) error { return render.JSON(out, r.Data) },
	"yaml":  func(out io.Writer, r Result) error { return render.YAML(out, r.Data) },
}

func (r Result) writeText(out io.Writer, wide bool) error {
	text := render.NewText(out, wide)
	r.Text(text)
	return text.Err()
}

// RunWithOutput adds --output to a command, and makes it print the result of run in that format.
func RunWithOutput(cmd *cobra.Command, run func(cmd *cobra.Command, args []string) (Result, error)) *cobra.Command {
	format := cmd.Flags().StringP("output", "o", "table", "Output format: "+FormatNames(ResultFormats)+".")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := CheckFormat(*format, ResultFormats); err != nil {
			return err
		}
		r, err := run(cmd, args)
		if err != nil {
			return err
		}
		return ResultFormats[*format](cmd.OutOrStdout(), r)
	}
	return cmd
}

// List is a list of objects in the format that kubectl get prints.
type List[T any] struct {
	APIVersion string `json:"apiVersion"`
	Kind       string `json:"kind"`
	Items      []T    `json:"items"`
}

// NewList wraps items in a List, and sets the kind of those that are API objects.
func NewList[T any](items []T) List[T] {
	list := List[T]{APIVersion: "v1", Kind: "List", Items: append([]T{}, items...)}
	for i := range list.Items {
		if object, ok := any(&list.Items[i]).(runtime.Object); ok {
			WithKind(object)
		}
	}
	return list
}

// WithKind sets the apiVersion and kind of one of Metapilot's objects, which typed clients leave empty. It also removes
// the managed fields, as kubectl get does.
func WithKind[T runtime.Object](object T) T {
	object.GetObjectKind().SetGroupVersionKind(v1alpha1.GroupVersion.WithKind(reflect.TypeOf(object).Elem().Name()))
	if meta, ok := any(object).(metav1.Object); ok {
		meta.SetManagedFields(nil)
	}
	return object
}

// RunWithClient is like RunWithOutput for a command whose only argument names an object in the meta cluster.
func (o *Options) RunWithClient(
	cmd *cobra.Command, run func(*cobra.Command, client.Client, client.ObjectKey) (Result, error),
) *cobra.Command {
	return RunWithOutput(cmd, func(cmd *cobra.Command, args []string) (Result, error) {
		c, namespace, err := o.Connect()
		if err != nil {
			return Result{}, err
		}
		return run(cmd, c, client.ObjectKey{Namespace: namespace, Name: args[0]})
	})
}

// WrappedColumn returns a column whose text wraps to the terminal's width.
func WrappedColumn(name string) render.Column {
	return render.Column{Name: name, Layout: render.Wrapped}
}

// BelowColumn returns a column that is printed below its row.
func BelowColumn(name string) render.Column { return render.Column{Name: name, Layout: render.Below} }

// WideColumn returns a column that only -o wide prints.
func WideColumn(name string) render.Column { return render.Column{Name: name, Layout: render.WideOnly} }

// Field returns a named value for render.Text.Fields.
func Field(name, value string) render.Field { return render.Field{Name: name, Value: value} }
