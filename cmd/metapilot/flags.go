package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/metapilot/metapilot/internal/render"
	"github.com/metapilot/metapilot/internal/units"
)

// aliasOf is the annotation on a command or flag that names the preferred spelling.
const aliasOf = "metapilot.io/alias-of"

// aliasCommand turns a separate instance of a command into an alias of it. Unlike cobra's aliases it is listed in help.
func aliasCommand(alias string, cmd *cobra.Command) *cobra.Command {
	cmd.Annotations = map[string]string{aliasOf: cmd.Name()}
	cmd.Use, cmd.Short, cmd.Long = alias, "Alias of "+cmd.Name(), ""
	return cmd
}

// aliasFlag adds another name for a flag. Both set the same value.
func aliasFlag(flags *pflag.FlagSet, alias, name string) {
	flags.Var(flags.Lookup(name).Value, alias, "Alias of --"+name+".")
	flags.Lookup(alias).Annotations = map[string][]string{aliasOf: {name}}
}

// flagGiven reports whether the command line has the flag under any of its names.
func flagGiven(flags *pflag.FlagSet, name string) (given bool) {
	flags.Visit(func(f *pflag.Flag) {
		given = given || f.Name == name || slices.Contains(f.Annotations[aliasOf], name)
	})
	return given
}

func addLimitFlag(flags *pflag.FlagSet, limit *int, defaultLimit int, usage string) {
	flags.IntVar(limit, "limit", defaultLimit, usage)
	aliasFlag(flags, "top", "limit")
}

func checkLimit(limit int) error {
	if limit < 1 || limit > 1000 {
		return fmt.Errorf("invalid --limit %d: must be between 1 and 1000", limit)
	}
	return nil
}

func (o *options) addAllNamespacesFlag(flags *pflag.FlagSet, usage string) {
	flags.BoolVarP(&o.allNamespaces, "all-namespaces", "A", false, usage)
}

// allNamespacesByDefault is the usage of -A for commands that cover the whole fleet.
const allNamespacesByDefault = "Include all namespaces. This is the default without -n."

// exactArgs requires one argument for each of the names.
func exactArgs(names ...string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) != len(names) {
			return fmt.Errorf("expected %s, got %s; usage: %s",
				strings.Join(names, " and "), render.Count(len(args), "argument"), cmd.UseLine())
		}
		return nil
	}
}

func formatNames[T any](formats map[string]T) string {
	return strings.Join(slices.Sorted(maps.Keys(formats)), ", ")
}

func checkFormat[T any](format string, formats map[string]T) error {
	if _, known := formats[format]; !known {
		return fmt.Errorf("invalid --output %q: must be one of %s", format, formatNames(formats))
	}
	return nil
}

// durationVar adds a duration flag that also accepts days and weeks, as in 7d.
func durationVar(flags *pflag.FlagSet, d *time.Duration, name string, value time.Duration, usage string) {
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
