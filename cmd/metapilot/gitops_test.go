package main

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// runGitops runs a subcommand of gitops on a repository.
func runGitops(t *testing.T, folder string, args ...string) (out, info string, err error) {
	t.Helper()
	var o, i bytes.Buffer
	cmd := command()
	cmd.SetArgs(append([]string{"gitops", "--repository", folder}, args...))
	cmd.SetOut(&o)
	cmd.SetErr(&i)
	err = cmd.ExecuteContext(t.Context())
	return o.String(), i.String(), err
}

// example is a repository like gitops/fleet.
func example(t *testing.T) string {
	t.Helper()
	folder := filepath.Join(t.TempDir(), "fleet")
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	for _, line := range []string{
		"cp --recursive --dereference ../../gitops/fleet " + folder, "git -C " + folder + " init --quiet", "git -C " + folder + " add .",
		"git -C " + folder + " -c user.name=a -c user.email=a@example.org commit --quiet --message a",
	} {
		words := strings.Fields(line)
		if out, err := exec.CommandContext(t.Context(), words[0], words[1:]...).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v: %s", line, err, out)
		}
	}
	return folder
}

// TestRegionFromOneFile: init-region writes it, and diff shows what it brings.
func TestRegionFromOneFile(t *testing.T) {
	folder := example(t)
	_, _, err := runGitops(t, folder, "init-region", "ap-1", "--environment", "staging", "--product", "generel=1.36")
	if err == nil || !strings.Contains(err.Error(), "ConfigMap product-generel not found; available: product-analytics, product-general") {
		t.Errorf("a wrong product: %v", err)
	}
	if _, err := os.Stat(filepath.Join(folder, "regions/ap-1")); !os.IsNotExist(err) {
		t.Errorf("something is left of a region that was refused: %v", err)
	}
	if _, _, err := runGitops(t, folder, "init-region", "ap-1", "--environment", "staging", "--product", "general=1.36"); err != nil {
		t.Fatal(err)
	}
	out, info, err := runGitops(t, folder, "diff")
	if err != nil || !strings.Contains(out, "\n+++ TenantCluster ap-1-general/first\n") || strings.Contains(out, "eu-1") ||
		!strings.HasSuffix(info, "\n5 of 5 cells rendered before\n6 of 6 cells rendered after\n") {
		t.Errorf("diff says %s%s%v", out, info, err)
	}
	if _, _, err := runGitops(t, folder, "render", "ap-1"); err == nil || !strings.Contains(err.Error(), "cell ap-1 not found; available: ap-1/general, ") {
		t.Errorf("a wrong cell: %v", err)
	}
}
