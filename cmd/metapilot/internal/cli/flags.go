package cli

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/internal/format/units"
)

// AliasOf is the annotation on a command or flag that names the preferred spelling.
const AliasOf = "metapilot.io/alias-of"

// AliasCommand turns a separate instance of a command into an alias of it. Unlike cobra's aliases it is listed in help.
func AliasCommand(alias string, cmd *cobra.Command) *cobra.Command {
	cmd.Annotations = map[string]string{AliasOf: cmd.Name()}
	cmd.Use, cmd.Short, cmd.Long = alias, "Alias of "+cmd.Name(), ""
	return cmd
}

// AliasFlag adds another name for a flag. Both set the same value.
func AliasFlag(flags *pflag.FlagSet, alias, name string) {
	flags.Var(flags.Lookup(name).Value, alias, "Alias of --"+name+".")
	flags.Lookup(alias).Annotations = map[string][]string{AliasOf: {name}}
}

// FlagGiven reports whether the command line has the flag under any of its names.
func FlagGiven(flags *pflag.FlagSet, name string) (given bool) {
	flags.Visit(func(f *pflag.Flag) {
		given = given || f.Name == name || slices.Contains(f.Annotations[AliasOf], name)
	})
	return given
}

// AddLimitFlag adds --limit and its alias --top.
func AddLimitFlag(flags *pflag.FlagSet, limit *int, defaultLimit int, usage string) {
	flags.IntVar(limit, "limit", defaultLimit, usage)
	AliasFlag(flags, "top", "limit")
}

// CheckLimit validates --limit.
func CheckLimit(limit int) error {
	if limit < 1 || limit > 1000 {
		return fmt.Errorf("invalid --limit %d: must be between 1 and 1000", limit)
	}
	return nil
}

// ExactArgs requires one argument for each of the names.
func ExactArgs(names ...string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) != len(names) {
			return fmt.Errorf("expected %s, got %s; usage: %s",
				strings.Join(names, " and "), render.Count(len(args), "argument"), cmd.UseLine())
		}
		return nil
	}
}

// FormatNames lists the values of --output.
func FormatNames[T any](formats map[string]T) string {
	return strings.Join(slices.Sorted(maps.Keys(formats)), ", ")
}

// CheckFormat validates --output.
func CheckFormat[T any](format string, formats map[string]T) error {
	if _, known := formats[format]; !known {
		return fmt.Errorf("invalid --output %q: must be one of %s", format, FormatNames(formats))
	}
	return nil
}

// DurationVar adds a duration flag that also accepts days and weeks, as in 7d.
func DurationVar(flags *pflag.FlagSet, d *time.Duration, name string, value time.Duration, usage string) {
	*d = value
	flags.Var((*durationValue)(d), name, usage)
}

type durationValue time.Duration

func (d *durationValue) Type() string { return "duration" }

// String returns 0 for the zero value, so that help omits it as a default.
func (d *durationValue) String() string {
	if *d == 0 {
		return "0"
	}
	return time.Duration(*d).String()
}

func (d *durationValue) Set(text string) error {
	parsed, err := units.ParseDuration(text)
	*d = durationValue(parsed)
	return err
}

// WaitOptions are the flags of the commands that start an operation in the cluster.
type WaitOptions struct {
	Wait    bool
	Timeout time.Duration
}

// Register adds --wait and --timeout.
func (w *WaitOptions) Register(flags *pflag.FlagSet, timeout time.Duration) {
	flags.BoolVar(&w.Wait, "wait", true, "Wait for the result and print the progress.")
	DurationVar(flags, &w.Timeout, "timeout", timeout, "How long to wait; 0s means forever. The operation continues afterwards.")
}

// Context returns the command's context, limited by --timeout.
func (w *WaitOptions) Context(cmd *cobra.Command) (context.Context, context.CancelFunc) {
	if w.Timeout <= 0 {
		return context.WithCancel(cmd.Context())
	}
	return context.WithTimeout(cmd.Context(), w.Timeout)
}
