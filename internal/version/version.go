// Package version reports which build of Metapilot is running. It backs the --version flag of every binary.
package version

import (
	"cmp"
	"fmt"
	"runtime"
	"runtime/debug"
)

// The release tool (e2e/release) sets these with the linker's -X flag.
var (
	release string
	commit  string
)

// String describes this build, for example "0.1.0 (commit 1a2b3c4d5e6f, go1.26.0 linux/amd64)".
func String() string {
	info, _ := debug.ReadBuildInfo()
	return describe(release, commit, info)
}

// describe prefers the linker's values and falls back to what the go command recorded: the module version for
// go install, and the Git revision for a build in a checkout. info may be nil.
func describe(release, commit string, info *debug.BuildInfo) string {
	if info != nil {
		if info.Main.Version != "(devel)" {
			release = cmp.Or(release, info.Main.Version)
		}
		commit = cmp.Or(commit, revision(info))
	}
	details := fmt.Sprintf("%s %s/%s", runtime.Version(), runtime.GOOS, runtime.GOARCH)
	if commit != "" {
		details = "commit " + commit + ", " + details
	}
	return fmt.Sprintf("%s (%s)", cmp.Or(release, "devel"), details)
}

func revision(info *debug.BuildInfo) string {
	var hash, suffix string
	for _, s := range info.Settings {
		switch {
		case s.Key == "vcs.revision":
			hash = s.Value[:min(len(s.Value), 12)]
		case s.Key == "vcs.modified" && s.Value == "true":
			suffix = "-dirty"
		}
	}
	if hash == "" {
		return ""
	}
	return hash + suffix
}
