package gitops

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/gitops"
	"github.com/metapilot/metapilot/internal/format/render"
)

// objectFilter holds the flags that select rendered objects and the output format.
type objectFilter struct {
	format, selector string
	allNamespaces    bool

	namespace string
	labels    labels.Selector
}

func (f *objectFilter) addFlags(cmd *cobra.Command, format, usage string) {
	cmd.Flags().StringVarP(&f.format, "output", "o", format, usage)
	f.addSelectionFlags(cmd)
}

func (f *objectFilter) addSelectionFlags(cmd *cobra.Command) {
	cmd.Flags().StringVarP(&f.selector, "selector", "l", "", "Label selector for the objects, such as tier=gold.")
	cmd.Flags().BoolVarP(&f.allNamespaces, "all-namespaces", "A", true, "Include all namespaces. Set it to false to select that of -n.")
}

func (f *objectFilter) parse(cmd *cobra.Command) (err error) {
	if flag := cmd.Flag("namespace"); flag != nil && !f.allNamespaces {
		f.namespace = flag.Value.String()
	} else if flag != nil && flag.Changed && !cmd.Flags().Changed("all-namespaces") {
		fmt.Fprintln(cmd.ErrOrStderr(), "Warning: all namespaces are included; add -A=false to select only that of -n")
	}
	if f.labels, err = labels.Parse(f.selector); err != nil {
		return fmt.Errorf("invalid --selector %q: %w", f.selector, err)
	}
	return nil
}

func (f *objectFilter) matches(o *unstructured.Unstructured, namespace string) bool {
	return o != nil && (f.namespace == "" || f.namespace == namespace) && f.labels.Matches(labels.Set(o.GetLabels()))
}

// renderedObject is an object of a cell, which is what one region or overlay puts into one namespace.
type renderedObject struct {
	*unstructured.Unstructured
	cell      *gitops.Cell
	namespace string
}

var renderFormats = map[string]func(io.Writer, []renderedObject) error{
	"yaml": writeManifests, "json": writeObjectList,
	"table": func(out io.Writer, all []renderedObject) error { return writeObjectTable(out, all, false) },
	"wide":  func(out io.Writer, all []renderedObject) error { return writeObjectTable(out, all, true) },
}

func renderCommand(ro *repositoryOptions) *cobra.Command {
	var name string
	var filter objectFilter
	cmd := &cobra.Command{
		Use:     "render [CELL]",
		Short:   "Print the rendered manifests of all cells, or of one",
		Example: "  metapilot gitops render eu-1/general\n  metapilot gitops render -l tier=gold -o wide",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := cmp.Or(cli.CheckFormat(filter.format, renderFormats), filter.parse(cmd)); err != nil {
				return err
			}
			r, err := ro.render(cmd.Context(), name)
			if err != nil {
				return err
			}
			return writeFleet(cmd, r.Fleet, &filter, strings.Join(args, ""))
		},
	}
	cmd.Flags().StringVar(&name, "revision", "", "Git revision to render. Defaults to the working tree.")
	filter.addFlags(cmd, "yaml", "Output format: yaml, json, table, or wide for the file of each object too.")
	return cmd
}

// writeFleet prints all cells or one. It fails if any of them does not render.
func writeFleet(cmd *cobra.Command, f *gitops.Fleet, filter *objectFilter, cellName string) error {
	cells := f.Cells
	if cellName != "" {
		i := slices.IndexFunc(cells, func(c gitops.Cell) bool { return c.Name == cellName })
		if i < 0 {
			return errors.Join(fmt.Errorf("cell %s not found; available: %s", cellName, cellNames(cells)), f.Err())
		}
		cells = cells[i : i+1]
	}
	var objects []renderedObject
	for i := range cells {
		for _, o := range cells[i].Objects {
			if namespace := cmp.Or(o.GetNamespace(), cells[i].Namespace); filter.matches(o, namespace) {
				objects = append(objects, renderedObject{o, &cells[i], namespace})
			}
		}
	}
	if len(objects) == 0 && filter.namespace != "" {
		fmt.Fprintf(cmd.ErrOrStderr(), "Warning: no object is selected in namespace %q\n", filter.namespace)
	}
	if err := renderFormats[filter.format](cmd.OutOrStdout(), objects); err != nil {
		return err
	}
	if cellName != "" {
		return gitops.UnknownCells(f.Cells)[cellName] // The cell's rendering error, if any.
	}
	writeNotes(cmd.ErrOrStderr(), f)
	return checkAllRendered(cmd.ErrOrStderr(), f, "")
}

func cellNames(cells []gitops.Cell) string {
	names := make([]string, len(cells))
	for i := range cells {
		names[i] = cells[i].Name
	}
	return strings.Join(names, ", ")
}

func writeManifests(out io.Writer, all []renderedObject) error {
	for _, o := range all {
		fmt.Fprintf(out, "---\n# %s\n", strings.Join(strings.Fields(o.cell.Name), " "))
		if err := render.YAML(out, o.Object); err != nil {
			return fmt.Errorf("%s %s of cell %s: %w", o.GetKind(), o.GetName(), o.cell.Name, err)
		}
	}
	return nil
}

func writeObjectList(out io.Writer, all []renderedObject) error {
	items := make([]any, len(all))
	for i, o := range all {
		items[i] = o.Object
	}
	return render.JSON(out, map[string]any{"apiVersion": "v1", "kind": "List", "items": items})
}

func writeObjectTable(out io.Writer, all []renderedObject, wide bool) error {
	t := render.Table{Columns: []render.Column{{Name: "Cell"}, {Name: "Kind"}, {Name: "Namespace"}, {Name: "Name"}}}
	if wide {
		t.Columns = append(t.Columns, render.Column{Name: "Source"})
	}
	for _, o := range all {
		row := []string{o.cell.Name, o.GetKind(), o.namespace, o.GetName()}
		if wide {
			row = append(row, o.cell.Locate(o.Unstructured, ""))
		}
		t.Rows = append(t.Rows, row)
	}
	return render.WriteText(out, &render.Document{Tables: []render.Table{t}}, wide)
}

// writeNotes prints the warnings, and a summary of the files that were skipped because they hold no Kubernetes objects.
func writeNotes(info io.Writer, f *gitops.Fleet, more ...string) {
	for _, warning := range slices.Concat(more, f.Warnings) {
		fmt.Fprintln(info, "Warning:", render.Sanitize(warning))
	}
	if n := len(f.OtherFiles); n > 0 {
		fmt.Fprintf(info, "Skipped %s without Kubernetes objects, such as %s\n", render.Count(n, "file"), render.Sanitize(f.OtherFiles[0]))
	}
}

// checkAllRendered prints how many cells were rendered, and returns an error if any cell failed to render.
func checkAllRendered(info io.Writer, f *gitops.Fleet, suffix string) error {
	fmt.Fprintf(info, "%d of %d cells rendered%s\n", f.Rendered(), len(f.Cells), suffix)
	return f.Err()
}

// changedObject is a change in the JSON and YAML output of diff.
type changedObject struct {
	Cell      string                     `json:"cell"`
	Kind      string                     `json:"kind"`
	Namespace string                     `json:"namespace"`
	Name      string                     `json:"name"`
	Old       *unstructured.Unstructured `json:"old,omitempty"`
	New       *unstructured.Unstructured `json:"new,omitempty"`
	Diff      string                     `json:"diff"`
}

var diffFormats = map[string]func(io.Writer, []changedObject) error{
	"json": func(out io.Writer, all []changedObject) error { return render.JSON(out, map[string]any{"items": all}) },
	"yaml": func(out io.Writer, all []changedObject) error { return render.YAML(out, map[string]any{"items": all}) },
	"diff": func(out io.Writer, all []changedObject) error { return writeDiffs(out, all, false) },
	"wide": func(out io.Writer, all []changedObject) error { return writeDiffs(out, all, true) },
}

func writeDiffs(out io.Writer, all []changedObject, withCells bool) error {
	for _, c := range all {
		if withCells {
			fmt.Fprintln(out, "#", render.Sanitize(c.Cell))
		}
		if _, err := io.WriteString(out, c.Diff); err != nil {
			return err
		}
	}
	return nil
}

func diffCommand(ro *repositoryOptions) *cobra.Command {
	var filter objectFilter
	cmd := &cobra.Command{
		Use:   "diff [FROM [TO]]",
		Short: "Show the difference in rendered manifests between two Git revisions",
		Long: `Show the difference in rendered manifests between two Git revisions. Secret values are masked.

` + rangeHelp,
		Example: "  metapilot gitops diff\n  metapilot gitops diff origin/main HEAD",
		Args:    cobra.MaximumNArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := cmp.Or(cli.CheckFormat(filter.format, diffFormats), filter.parse(cmd)); err != nil {
				return err
			}
			before, after, warnings, err := ro.renderBoth(cmd, args)
			if err != nil {
				return err
			}
			comparison := after.CompareWith(before.Fleet)
			before.Fleet, after.Fleet = comparison.Before, comparison.After
			changes := []changedObject{}
			for _, c := range gitops.Diff(before.Fleet, after.Fleet) {
				if filter.matches(c.Old, c.Namespace) || filter.matches(c.New, c.Namespace) {
					changes = append(changes, changedObject{c.Cell, c.Kind, c.Namespace, c.Name, c.Old, c.New, c.String()})
				}
			}
			info := cmd.ErrOrStderr()
			err = diffFormats[filter.format](cmd.OutOrStdout(), changes)
			writeNotes(info, after.Fleet, warnings...)
			if err = errors.Join(err, checkAllRendered(info, before.Fleet, " before"), checkAllRendered(info, after.Fleet, " after")); err == nil {
				return nil
			}
			review, reviewErr := comparison.Review(cmd.Context())
			if reviewErr != nil {
				return reviewErr
			}
			return errors.New(review.Mask(err.Error()))
		},
	}
	filter.addFlags(cmd, "diff", "Output format: diff, wide to name each object's cell, json or yaml.")
	return cmd
}
