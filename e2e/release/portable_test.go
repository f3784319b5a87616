package main

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

// Compiling for macOS takes minutes (make build-macos), so this looks only for the usual reasons why it fails.
func TestCLIAndReleaseUseNothingLinuxOnly(t *testing.T) {
	const format = `{{if .Module}}{{if or .Module.Main (eq .Module.Path "github.com/metapilot/metapilot")}}` +
		`{{range .GoFiles}}{{$.Dir}}/{{println .}}{{end}}{{end}}{{end}}`
	systemName := regexp.MustCompile(`\b(syscall|unix)\.[A-Z]\w+|\b(Pdeathsig|Cloneflags)\b`)
	portable := regexp.MustCompile(
		`\.(SIG(HUP|INT|KILL|TERM)|E(CONNREFUSED|DQUOT|NOSPC|ROFS|SRCH|WOULDBLOCK)|Flock|LOCK_(EX|NB|SH)|Getpgid|Kill|SysProcAttr|Statfs(_t)?)$`)
	for _, dir := range []string{".", "../../cmd/metapilot"} {
		// This fails if build constraints exclude all files of a dependency.
		list := exec.CommandContext(t.Context(), "go", "list", "-buildvcs=false", "-deps", "-f", format, ".")
		list.Dir, list.Stderr, list.Env = dir, t.Output(), append(os.Environ(), "GOOS=darwin", "GOARCH=arm64", "CGO_ENABLED=0")
		files, err := list.Output()
		if err != nil || len(files) == 0 {
			t.Fatalf("listing the files of %s for macOS: %v", dir, err)
		}
		for file := range strings.SplitSeq(strings.TrimSpace(string(files)), "\n") {
			if strings.Contains(file, "/e2e/metacluster/") {
				t.Fatalf("%s imports the local meta cluster, which compiles only on Linux: %s", dir, file)
			}
			for _, name := range systemName.FindAll(must(os.ReadFile(file)), -1) {
				if !portable.Match(name) {
					t.Errorf("%s uses %s; if make build-macos passes, add that to the portable names", file, name)
				}
			}
		}
	}
}
