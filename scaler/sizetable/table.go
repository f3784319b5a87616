package sizetable

import (
	"cmp"
	_ "embed"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/scaler/model"
)

//go:embed default.yaml
var defaultTable []byte

// Table lists the rows of each component, from small to large.
type Table struct {
	Version    int              `json:"version"`
	Components map[string][]Row `json:"components"`
}

// Row is the minimum size for clusters up to a scale.
type Row struct {
	UpTo   *MaxScale `json:"upTo,omitempty"` // nil in the last row
	Floor  Amount    `json:"floor"`
	Source string    `json:"source"` // where the numbers come from
}

// MaxScale is the largest scale that a row applies to. Unset fields are unlimited.
type MaxScale struct {
	Nodes    *int64             `json:"nodes,omitempty"`
	Pods     *int64             `json:"pods,omitempty"`
	Objects  *int64             `json:"objects,omitempty"`
	Bytes    *resource.Quantity `json:"bytes,omitempty"`
	Requests *int64             `json:"requests,omitempty"` // per second
}

// Amount is a container's CPU request and memory limit.
type Amount struct {
	CPU    resource.Quantity `json:"cpu"`
	Memory resource.Quantity `json:"memory"`
}

// Default returns the built-in table.
func Default() (Table, error) { return Parse(defaultTable) }

// version is the only supported format version.
const version = 1

// Parse decodes and validates a table.
func Parse(text []byte) (Table, error) {
	var t Table
	if err := yaml.UnmarshalStrict(text, &t); err != nil {
		return Table{}, fmt.Errorf("parsing the size table: %w", cmp.Or(invalidQuantities(text), err))
	}
	if err := checkSingleDocument(text); err != nil {
		return Table{}, err
	}
	if t.Version != version {
		return Table{}, fmt.Errorf("unsupported size table version %d: set version: %d", t.Version, version)
	}
	if len(t.Components) == 0 {
		return Table{}, errors.New("the size table has no components: add rows for at least one, such as kube-apiserver")
	}
	for _, name := range slices.Sorted(maps.Keys(t.Components)) {
		if err := checkComponent(name); err != nil {
			return Table{}, err
		}
		if err := validateRows(t.Components[name]); err != nil {
			return Table{}, fmt.Errorf("components.%s%w", name, err)
		}
	}
	return t, nil
}

// validateRows checks that every scale matches a row, and that scales and floors increase.
func validateRows(rows []Row) error {
	for i := range rows {
		row := &rows[i]
		if err := validateRow(row, i == len(rows)-1); err != nil {
			return fmt.Errorf("[%d]%w", i, err)
		}
		if i > 0 {
			if err := validateOrder(&rows[i-1], row); err != nil {
				return fmt.Errorf("[%d].%w", i, err)
			}
		}
	}
	if len(rows) == 0 {
		return errors.New(" has no rows: add at least one, or remove the component")
	}
	return nil
}

func validateRow(row *Row, last bool) error {
	switch {
	case strings.TrimSpace(row.Source) == "":
		return errors.New(".source is empty: state where the numbers come from")
	case row.UpTo == nil && !last:
		return errors.New(" has no upTo, so later rows are unreachable: move it to the end")
	case row.UpTo != nil && last:
		return errors.New(" is the last row but has upTo, so larger clusters match no row: remove upTo")
	case row.UpTo != nil && *row.UpTo == MaxScale{}:
		return errors.New(".upTo is empty: set nodes, pods, objects, bytes or requests")
	case row.Floor.CPU.Cmp(minFloor.CPU) < 0 || row.Floor.CPU.Cmp(maxFloor.CPU) > 0:
		return fmt.Errorf(".floor.cpu is %s: must be between 10m and 1k", &row.Floor.CPU)
	case row.Floor.Memory.Cmp(minFloor.Memory) < 0 || row.Floor.Memory.Cmp(maxFloor.Memory) > 0:
		return fmt.Errorf(".floor.memory is %s: must be between 32Mi and 4Ti", &row.Floor.Memory)
	}
	return nil
}

// Floors outside this range are rejected as probable typos.
var (
	minFloor = Amount{CPU: resource.MustParse("10m"), Memory: resource.MustParse("32Mi")}
	maxFloor = Amount{CPU: resource.MustParse("1k"), Memory: resource.MustParse("4Ti")}
)

// validateOrder compares a row with the previous one.
func validateOrder(before, row *Row) error {
	if before.Floor.CPU.Cmp(row.Floor.CPU) > 0 || before.Floor.Memory.Cmp(row.Floor.Memory) > 0 {
		return errors.New("floor is below that of the previous row: floors must not decrease")
	}
	if row.UpTo == nil {
		return nil
	}
	return validateScaleGrows(before, row)
}

// validateScaleGrows requires a larger scale in at least one dimension, and a smaller one in none.
func validateScaleGrows(before, row *Row) error {
	larger, limits := false, row.UpTo.limits()
	for i, previous := range before.UpTo.limits() {
		switch name, current := dimensions[i], limits[i]; {
		case current == nil:
			larger = larger || previous != nil
		case previous == nil:
			return fmt.Errorf("upTo.%s is missing from the previous row: add it there, or remove it here", name)
		case *current < *previous:
			return fmt.Errorf("upTo.%s is below that of the previous row: order rows from small to large", name)
		case *current > *previous:
			larger = true
		}
	}
	if !larger {
		return errors.New("upTo equals that of the previous row: order rows from small to large")
	}
	return nil
}

// dimensions are the fields of a MaxScale.
var dimensions = [...]string{"nodes", "pods", "objects", "bytes", "requests"}

// limits returns the limit of each of the dimensions; nil is unlimited.
func (m *MaxScale) limits() [len(dimensions)]*int64 {
	var bytes *int64
	if m.Bytes != nil {
		bytes = new(m.Bytes.Value())
	}
	return [...]*int64{m.Nodes, m.Pods, m.Objects, bytes, m.Requests}
}

// Floor returns a component's minimum size at a scale, or zero if it is not listed, and describes the matching row.
func (t *Table) Floor(component string, s *model.Scale) (model.Amounts, string) {
	rows := t.Components[component]
	if rows == nil && component == "etcd-pods" { // The rows of etcd were measured mostly with Pod objects.
		rows = t.Components["etcd"]
	}
	reason := ""
	for i := range rows {
		row := &rows[i]
		exceeded := exceededLimit(row.UpTo, s)
		if exceeded == "" {
			return model.Amounts{CPU: row.Floor.CPU.MilliValue(), Memory: row.Floor.Memory.Value()}, fmt.Sprintf("row %d of %d%s", i+1, len(rows), reason)
		}
		reason = ", because it has " + exceeded
	}
	return model.Amounts{}, ""
}

// exceededLimit describes the first limit that a scale exceeds, or returns the empty string.
func exceededLimit(m *MaxScale, s *model.Scale) string {
	if m == nil {
		return ""
	}
	actual := [len(dimensions)]int64{s.Nodes, s.Pods, s.Objects, s.Bytes, s.Requests}
	for i, limit := range m.limits() {
		if limit != nil && actual[i] > *limit {
			return "more than " + describeLimit(dimensions[i], *limit)
		}
	}
	return ""
}

func describeLimit(dimension string, limit int64) string {
	switch dimension {
	case "bytes":
		return model.FormatAmount(model.Memory, limit) + " in etcd"
	case "requests":
		return fmt.Sprintf("%d requests/s", limit)
	}
	return fmt.Sprintf("%d %s", limit, dimension)
}
