// Package installpage runs the commands of docs/getting-started/install.md, so that suites test what readers type.
package installpage

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/metapilot/metapilot/e2e/metacluster/component"
)

// Page is docs/getting-started/install.md with the environment that its commands run in.
type Page struct {
	Dir  string
	Env  []string
	text string
}

// Run runs the first block of commands below a heading, or those of its lines that begin with one of the given words.
func (p Page) Run(t *testing.T, heading string, only ...string) {
	t.Helper()
	var lines []string
	for line := range strings.Lines(p.block(t, heading)) {
		if len(only) == 0 || begins(line, only) {
			lines = append(lines, line)
		}
	}
	if len(lines) == 0 {
		t.Fatalf("docs/getting-started/install.md, %s: no command begins with one of %q", heading, only)
	}
	commands := strings.Join(lines, "")
	cmd := exec.CommandContext(t.Context(), "bash", "-euo", "pipefail", "-c", commands)
	cmd.Dir, cmd.Env = p.Dir, p.Env
	out, err := cmd.CombinedOutput()
	t.Logf("%s%s", commands, out)
	if err != nil {
		t.Fatalf("docs/getting-started/install.md, %s: %v", heading, err)
	}
}

func begins(line string, words []string) bool {
	for _, w := range words {
		if strings.HasPrefix(line, w) {
			return true
		}
	}
	return false
}

func (p Page) block(t *testing.T, heading string) string {
	t.Helper()
	_, section, found := strings.Cut(p.text, "\n## "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n## ")
	_, block, commands := strings.Cut(section, "```sh\n")
	if !found || !commands {
		t.Fatalf("docs/getting-started/install.md has no commands below %q", heading)
	}
	block, _, _ = strings.Cut(block, "```")
	return block
}

// Read returns the page with an empty working directory, which is also HOME, and with programs on PATH by the given names.
func Read(t *testing.T, kubeconfig string, programs map[string]string) Page {
	t.Helper()
	checkout, err := component.Checkout()
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(filepath.Join(checkout, "docs", "getting-started", "install.md"))
	if err != nil {
		t.Fatal(err)
	}
	p := Page{text: string(text), Dir: t.TempDir()}
	bin := t.TempDir()
	for name, file := range programs {
		if err := os.Symlink(file, filepath.Join(bin, name)); err != nil {
			t.Fatal(err)
		}
	}
	p.Env = append(os.Environ(), "PATH="+bin+":"+os.Getenv("PATH"), "KUBECONFIG="+kubeconfig, "HOME="+p.Dir)
	return p
}
