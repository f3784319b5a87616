package main

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/internal/format/render"
)

const (
	referencePage    = "../../docs/reference/cli.md"
	referenceCommand = "go test ./cmd/metapilot -run TestReference -rewrite"
)

// TestReference fails if the CLI reference differs from the command tree.
func TestReference(t *testing.T) {
	want := reference(command())
	if flag.Lookup("rewrite").Value.String() == "true" { // Defined by package datadriven.
		must(t, os.WriteFile(referencePage, []byte(want), 0o644))
	}
	got, err := os.ReadFile(referencePage)
	if err != nil || string(got) != want {
		t.Errorf("%s is outdated (%v); run %s", referencePage, err, referenceCommand)
	}
}

func TestHelpHasExamplesAndFitsATerminal(t *testing.T) {
	for _, cmd := range documentedCommands(command()) {
		if cmd.Example == "" {
			t.Errorf("%s has no example", cmd.CommandPath())
		}
		checkWidth(t, cmd.CommandPath(), cmd.Short+"\n"+cmd.Long+"\n"+cmd.Example)
	}
}

// documentedCommands returns a command and its descendants, without aliases.
func documentedCommands(cmd *cobra.Command) []*cobra.Command {
	commands := []*cobra.Command{cmd}
	for _, child := range cmd.Commands() {
		if child.Annotations[cli.AliasOf] == "" {
			commands = append(commands, documentedCommands(child)...)
		}
	}
	return commands
}

func reference(root *cobra.Command) string {
	var b strings.Builder
	fmt.Fprintf(&b, "# CLI reference\n\n<!-- Generated; do not edit. Run: %s -->\n\n", referenceCommand)
	b.WriteString("| Command | Description |\n| --- | --- |\n")
	commands := documentedCommands(root)
	for _, cmd := range commands[1:] {
		path := cmd.CommandPath()
		fmt.Fprintf(&b, "| [`%s`](#%s) | %s |\n", path, strings.ReplaceAll(path, " ", "-"), render.EscapeMarkdown(cmd.Short))
	}
	for _, cmd := range commands {
		b.WriteString(commandSection(cmd))
	}
	return b.String()
}

func commandSection(cmd *cobra.Command) string {
	description := cmd.Long
	if description == "" {
		description = cmd.Short + "."
	}
	section := "\n## " + cmd.CommandPath() + "\n\n"
	for line := range strings.Lines(description) {
		section += render.EscapeMarkdown(strings.TrimSpace(line)) + "\n"
	}
	if cmd.Runnable() && (!cmd.HasSubCommands() || cmd.Use != cmd.Name()) {
		section += "\nUsage: `" + cmd.UseLine() + "`\n"
	}
	for _, other := range cmd.Root().Commands() {
		if other.Annotations[cli.AliasOf] == cmd.Name() {
			section += "\nAlias: `" + other.CommandPath() + "`\n"
		}
	}
	examples := strings.ReplaceAll("\n"+cmd.Example, "\n  ", "\n")[1:]
	section += "\n" + render.MarkdownCode("sh", examples+"\n")
	if cmd.HasAvailablePersistentFlags() {
		section += "\nThese flags also apply to all subcommands.\n"
	}
	if cmd.HasAvailableLocalFlags() {
		section += "\n" + flagTable(cmd.LocalFlags())
	}
	return section
}

func flagTable(flags *pflag.FlagSet) string {
	aliases := map[string]string{}
	flags.VisitAll(func(f *pflag.Flag) {
		for _, name := range f.Annotations[cli.AliasOf] {
			aliases[name] += " Alias: `--" + f.Name + "`."
		}
	})
	table := "| Flag | Default | Description |\n| --- | --- | --- |\n"
	flags.VisitAll(func(f *pflag.Flag) {
		if f.Annotations[cli.AliasOf] != nil {
			return
		}
		valueType, usage := pflag.UnquoteUsage(f)
		name, defaultValue := strings.TrimSpace("--"+f.Name+" "+valueType), ""
		if f.Shorthand != "" {
			name = "-" + f.Shorthand + ", " + name
		}
		if !slices.Contains([]string{"", "false", "0", "0s", "[]"}, f.DefValue) {
			defaultValue = "`" + strings.Trim(f.DefValue, "[]") + "`"
		}
		table += fmt.Sprintf("| `%s` | %s | %s |\n", name, defaultValue, render.EscapeMarkdown(usage)+aliases[f.Name])
	})
	return table
}
