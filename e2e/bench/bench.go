// Package bench reports the results of benchmarks, as a table and as JSON.
package bench

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"text/tabwriter"
	"time"

	"github.com/metapilot/metapilot/internal/process"
)

// Main runs a benchmark with a context that ends on SIGINT or SIGTERM, and exits if it fails.
func Main(name string, run func(context.Context) error) { process.Main("bench-"+name, run) }

// ParseSizes reads the comma-separated value of a -sizes flag.
func ParseSizes(text string, least, most int) (sizes []int, _ error) {
	for field := range strings.SplitSeq(text, ",") {
		n, err := strconv.Atoi(strings.TrimSpace(field))
		if err != nil || n < least || n > most {
			return nil, fmt.Errorf("invalid -sizes: %q is not a number from %d to %d", field, least, most)
		}
		sizes = append(sizes, n)
	}
	return sizes, nil
}

// CPUTime returns the CPU time of this process, which other load on the machine does not inflate.
func CPUTime() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage) // It fails only for an unknown first argument.
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// Row is the result for one metric: Metapilot's value (Ours), those of competitors (Rivals), and the target (Aim).
type Row struct {
	Metric string              `json:"metric"`
	Unit   string              `json:"unit"`
	Ours   *float64            `json:"ours"` // nil if it could not be measured; How says why
	Rivals map[string]*float64 `json:"rivals"`
	Aim    string              `json:"aim"`
	Holds  *bool               `json:"holds"` // whether the target in Aim is met; nil without a target or a measurement
	How    string              `json:"how"`   // how the value was measured
}

// AtMost returns a row that passes if our result is at most bound.
func AtMost(metric, unit string, ours, bound float64, description string) Row {
	passed := ours <= bound
	return Row{Metric: metric, Unit: unit, Ours: &ours, Aim: fmt.Sprintf("<= %g", bound), Holds: &passed, How: description}
}

// AtLeast returns a row that passes if our result is at least bound.
func AtLeast(metric, unit string, ours, bound float64, description string) Row {
	passed := ours >= bound
	return Row{Metric: metric, Unit: unit, Ours: &ours, Aim: fmt.Sprintf(">= %g", bound), Holds: &passed, How: description}
}

// Less returns a row that passes if our result is below the competitor's.
func Less(metric, unit string, ours float64, competitor string, theirs float64, description string) Row {
	passed := ours < theirs
	return Row{Metric: metric, Unit: unit, Ours: &ours, Aim: "< " + competitor, Holds: &passed, How: description}.Beside(competitor, theirs)
}

// Plain returns an informational row, which has no target.
func Plain(metric, unit string, ours float64, description string) Row {
	return Row{Metric: metric, Unit: unit, Ours: &ours, Aim: "-", How: description}
}

// Beside adds a competitor's result from the same run.
func (r Row) Beside(competitor string, value float64) Row {
	r.Rivals = maps.Clone(r.Rivals)
	if r.Rivals == nil {
		r.Rivals = map[string]*float64{}
	}
	r.Rivals[competitor] = &value
	return r
}

// Percentile returns the nearest-rank percentile.
func Percentile(values []float64, percent int) float64 {
	sorted := slices.Sorted(slices.Values(values))
	rank := (len(sorted)*percent + 99) / 100
	return sorted[max(rank, 1)-1]
}

// Median returns the median of the values, of which there has to be at least one.
func Median(values []float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	middle := len(sorted) / 2
	if len(sorted)%2 == 1 {
		return sorted[middle]
	}
	return (sorted[middle-1] + sorted[middle]) / 2
}

// Read returns the rows of a benchmark's last run, if any.
func Read(folder, name string) (rows []Row, err error) {
	raw, err := os.ReadFile(filepath.Join(folder, name+".json"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err == nil {
		err = json.Unmarshal(raw, &rows)
	}
	if err != nil {
		return nil, fmt.Errorf("reading the last results of bench %s: %w", name, err)
	}
	return rows, nil
}

// Write prints the table and writes the rows to <folder>/<name>.json.
func Write(out io.Writer, folder, name string, rows []Row) error {
	writeTable(out, rows)
	for i := range rows {
		if rows[i].Rivals == nil {
			rows[i].Rivals = map[string]*float64{}
		}
	}
	raw, err := json.MarshalIndent(rows, "", "  ")
	if err != nil {
		return fmt.Errorf("encoding bench %s: %w", name, err)
	}
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(folder, name+".json"), append(raw, '\n'), 0o644)
}

func writeTable(out io.Writer, rows []Row) {
	names := rivals(rows)
	w := tabwriter.NewWriter(out, 0, 4, 2, ' ', 0)
	header := slices.Concat([]string{"metric", "unit", "ours"}, names, []string{"aim", "holds", "how"})
	fmt.Fprintln(w, strings.ToUpper(strings.Join(header, "\t")))
	for _, r := range rows {
		cells := []string{r.Metric, r.Unit, number(r.Ours)}
		for _, name := range names {
			cells = append(cells, number(r.Rivals[name]))
		}
		fmt.Fprintln(w, strings.Join(append(cells, r.Aim, verdict(r.Holds), r.How), "\t"))
	}
	w.Flush()
}

// rivals returns the names of all competitors.
func rivals(rows []Row) []string {
	all := map[string]*float64{}
	for _, r := range rows {
		maps.Copy(all, r.Rivals)
	}
	return slices.Sorted(maps.Keys(all))
}

func number(v *float64) string {
	if v == nil {
		return "-"
	}
	if *v > 0 && *v < 1 { // so that 0.34 does not seem to meet a target of 0.3
		return fmt.Sprintf("%.2f", *v)
	}
	return fmt.Sprintf("%.1f", *v)
}

func verdict(passed *bool) string {
	switch {
	case passed == nil:
		return "-"
	case *passed:
		return "yes"
	}
	return "NO"
}
