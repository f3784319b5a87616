package main

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

var rewrite = flag.Bool("rewrite", false, "regenerate the flag tables in docs/reference/kvass.md")

func TestReferenceListsEveryFlag(t *testing.T) {
	const (
		path   = "../../docs/reference/kvass.md"
		marker = "<!-- The rest of this page is generated: go test ./cmd/kvass -rewrite -->\n"
	)
	page, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	want, _, found := strings.Cut(string(page), marker)
	if !found {
		t.Fatalf("%s lacks the line %s", path, marker)
	}
	want += marker
	for _, command := range rootCommand().Commands() {
		want += flagTable(command)
	}
	if *rewrite {
		if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	if string(page) != want {
		t.Errorf("%s is out of date; run go test ./cmd/kvass -rewrite", path)
	}
}

func flagTable(command *cobra.Command) string {
	aliases := map[string]string{}
	command.Flags().VisitAll(func(f *pflag.Flag) {
		for _, target := range f.Annotations[aliasOf] {
			aliases[target] += fmt.Sprintf(" Alias: `--%s`.", f.Name)
		}
	})
	var b strings.Builder
	fmt.Fprintf(&b, "\n### kvass %s\n\n%s.\n\n", command.Name(), command.Short)
	b.WriteString("| Flag | Default | Description |\n|---|---|---|\n")
	escape := strings.NewReplacer("<", "&lt;", ">", "&gt;", "|", `\|`)
	command.Flags().VisitAll(func(f *pflag.Flag) {
		if f.Annotations[aliasOf] != nil {
			return
		}
		value := "`" + f.DefValue + "`"
		if f.DefValue == "" || f.DefValue == "[]" || f.Name == "name" { // The default of --name depends on the host.
			value = ""
		}
		fmt.Fprintf(&b, "| `--%s` | %s | %s%s |\n", f.Name, value, escape.Replace(f.Usage), aliases[f.Name])
	})
	return b.String()
}

func TestAliasSetsItsFlag(t *testing.T) {
	samples := map[string]string{"string": "other", "duration": "7s", "float64": "0.25", "int": "7", "int64": "7"}
	checked := 0
	for _, command := range rootCommand().Commands() {
		flags := command.Flags()
		flags.VisitAll(func(alias *pflag.Flag) {
			for _, target := range alias.Annotations[aliasOf] {
				want := samples[alias.Value.Type()]
				if err := flags.Parse([]string{"--" + alias.Name, want}); err != nil {
					t.Fatal(err)
				}
				if got := flags.Lookup(target).Value.String(); got != want {
					t.Errorf("%s --%s=%s: --%s is %s", command.Name(), alias.Name, want, target, got)
				}
				checked++
			}
		})
	}
	if checked == 0 {
		t.Error("no flag has an alias")
	}
}
