// Package programtest keeps docs/reference/flags.md equal to the controllers' flags.
package programtest

import (
	"flag"
	"fmt"
	"io"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/spf13/pflag"

	"github.com/metapilot/metapilot/internal/controller/program"
	"github.com/metapilot/metapilot/internal/testing/require"
)

var rewrite = flag.Bool("rewrite", false, "update docs/reference/flags.md")

// page is relative to a package in cmd.
const page = "../../docs/reference/flags.md"

// CheckFlagReference compares the section named after the flag set, and the section of common flags, with the flags.
// With -rewrite it updates them instead.
func CheckFlagReference(t *testing.T, flags *pflag.FlagSet) {
	t.Helper()
	common := pflag.NewFlagSet("", pflag.ContinueOnError)
	new(program.Options).Register(common, "objects")
	own := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.VisitAll(func(f *pflag.Flag) {
		if common.Lookup(f.Name) == nil {
			own.AddFlag(f)
		}
	})

	file, err := os.Open(page)
	require.NoError(t, err)
	defer file.Close()
	require.NoError(t, syscall.Flock(int(file.Fd()), syscall.LOCK_EX)) // Packages are tested in parallel.
	content, err := io.ReadAll(file)
	require.NoError(t, err)
	want := withSection(withSection(string(content), "All controllers", table(common)), flags.Name(), table(own))
	if *rewrite {
		require.NoError(t, os.WriteFile(page, []byte(want), 0o644))
	} else if diff := cmp.Diff(string(content), want); diff != "" {
		t.Errorf("%s is out of date; run this test with -rewrite:\n%s", page, diff)
	}
}

// withSection replaces the body of a second-level section, or appends the section.
func withSection(text, title, body string) string {
	heading := "\n## " + title + "\n"
	before, rest, _ := strings.Cut(text, heading)
	if _, after, found := strings.Cut(rest, "\n## "); found {
		body += "\n## " + after
	}
	return before + heading + "\n" + body
}

func table(flags *pflag.FlagSet) string {
	aliases := map[string]string{}
	flags.VisitAll(func(f *pflag.Flag) {
		for _, name := range f.Annotations[program.AliasOf] {
			aliases[name] += " Alias: `--" + f.Name + "`."
		}
	})
	escape := strings.NewReplacer("|", `\|`, "<", "&lt;", ">", "&gt;", "*", `\*`)
	var out strings.Builder
	out.WriteString("| Flag | Default | Description |\n|---|---|---|\n")
	flags.VisitAll(func(f *pflag.Flag) {
		if f.Annotations[program.AliasOf] != nil {
			return
		}
		value := strings.Trim(f.DefValue, "[]")
		if value != "" {
			value = "`" + value + "`"
		}
		fmt.Fprintf(&out, "| `--%s` | %s | %s%s |\n", f.Name, value, escape.Replace(f.Usage), aliases[f.Name])
	})
	return out.String()
}
