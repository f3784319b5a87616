package compat

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

var (
	flagLine    = regexp.MustCompile(`(?m)^ {2,6}(?:(-\w), )?(--[\w.-]+)(?:\[=true\|false\])?( \S+)? {3,}(.*)$`)
	flagDefault = regexp.MustCompile(`\(default (.*)\)$`)
	commandList = regexp.MustCompile(`(?m)^[\w ]*Commands:\n((?:  .*\n)+)`)
	commandName = regexp.MustCompile(`(?m)^  (\S+)`)
)

// cliFacts builds every binary and reads its commands and flags from --help.
func cliFacts(t *testing.T) (facts []string) {
	folder := t.TempDir()
	build := exec.CommandContext(t.Context(), "go", "build", "-ldflags=-s -w", "-o", folder, "./cmd/...")
	build.Dir = root
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("building the binaries: %v\n%s", err, out)
	}
	binaries, err := os.ReadDir(folder)
	must(t, err)
	hostname, err := os.Hostname()
	must(t, err)
	portable := strings.NewReplacer(`--name string (default "`+hostname+`")`, "--name string (default: the host name)")
	for _, binary := range binaries {
		facts = append(facts, helpFacts([]string{binary.Name()}, func(command []string) string {
			help := exec.CommandContext(t.Context(), filepath.Join(folder, command[0]), command[1:]...)
			help.Args, help.Env = append(help.Args, "--help"), []string{}
			out, err := help.CombinedOutput()
			if !flagLine.Match(out) { // the exit code of --help is not always 0
				t.Fatalf("%s --help lists no flags: %v\n%s", command, err, out)
			}
			return string(out)
		})...)
	}
	for i, fact := range facts {
		facts[i] = portable.Replace(fact)
	}
	return facts
}

// helpFacts describes a command and its subcommands: each flag with its type, default and shorthand.
func helpFacts(command []string, help func(command []string) string) []string {
	name, text := strings.Join(command, " "), help(command)
	facts := []string{name}
	for _, match := range flagLine.FindAllStringSubmatch(text, -1) {
		shorthand, flag, kind, usage := match[1], match[2], match[3], match[4]
		facts = append(facts, strings.TrimSpace(name+" "+flag+kind+" "+flagDefault.FindString(usage)))
		if shorthand != "" {
			facts = append(facts, name+" "+shorthand+" is "+flag)
		}
	}
	for _, section := range commandList.FindAllStringSubmatch(text, -1) {
		for _, sub := range commandName.FindAllStringSubmatch(section[1], -1) {
			if sub[1] != "help" && sub[1] != "completion" {
				facts = append(facts, helpFacts(strings.Fields(name+" "+sub[1]), help)...)
			}
		}
	}
	return facts
}

func TestCLIBreaksAreReported(t *testing.T) {
	facts := func(name string, addFlags func(*cobra.Command)) []string {
		top, sub := &cobra.Command{Use: "tool"}, &cobra.Command{Use: name, Run: func(*cobra.Command, []string) {}}
		top.AddCommand(sub)
		addFlags(sub)
		return helpFacts([]string{"tool"}, func(command []string) string {
			found, _, err := top.Find(command[1:])
			must(t, err)
			return found.UsageString()
		})
	}
	workers := func(c *cobra.Command) { c.Flags().IntP("workers", "w", 4, "number of workers") }
	released := facts("run", workers)
	mustReport(t, lost(released, facts("start", workers)), "tool run")
	for want, addFlags := range map[string]func(*cobra.Command){
		"":                func(c *cobra.Command) { workers(c); c.Flags().Bool("version", false, "new") },
		"run --workers":   func(c *cobra.Command) { c.Flags().IntP("threads", "w", 4, "renamed") },
		"(default 4)":     func(c *cobra.Command) { c.Flags().IntP("workers", "w", 8, "other default") },
		"--workers int":   func(c *cobra.Command) { c.Flags().UintP("workers", "w", 4, "other type") },
		"-w is --workers": func(c *cobra.Command) { c.Flags().Int("workers", 4, "no shorthand") },
	} {
		mustReport(t, lost(released, facts("run", addFlags)), want)
	}
}
