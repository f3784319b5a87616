package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

const versionPackage = "github.com/metapilot/metapilot/internal/version"

// buildTags is empty in a release. Tests set it to leave out the cloud SDKs of kvass, which take minutes to compile.
var buildTags string

// compile builds static binaries of programs below cmd and returns them by name. The compiler flags must match those
// of e2e/metacluster/component and the Makefile, so that all three share the build cache.
func (r *release) compile(ctx context.Context, p platform, programs ...string) (map[string][]byte, error) {
	fmt.Fprintf(r.log, "compiling %s for %s\n", strings.Join(programs, ", "), p)
	dir, err := os.MkdirTemp("", "metapilot-release-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	linker := fmt.Sprintf("-s -w -X %[1]s.release=%[2]s -X %[1]s.commit=%[3]s", versionPackage, r.version, r.commit)
	args := []string{"build", "-trimpath", "-gcflags=all=-dwarf=false", "-tags=" + buildTags, "-ldflags", linker, "-o", dir}
	for _, program := range programs {
		args = append(args, "./cmd/"+program)
	}
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Dir = r.checkout
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOFLAGS=-mod=readonly -buildvcs=false", "GOWORK=off", "GOGC=300",
		"GOOS="+p.os, "GOARCH="+p.arch, "GOAMD64=v1", "GOARM64=v8.0", "GOTMPDIR="+dir)
	if out, err := cmd.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("compiling for %s: %w\n%s", p, err, out)
	}
	binaries := map[string][]byte{}
	for _, program := range programs {
		if binaries[program], err = os.ReadFile(filepath.Join(dir, program)); err != nil {
			return nil, err
		}
	}
	return binaries, nil
}
