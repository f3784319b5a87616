package version

import (
	"runtime/debug"
	"strings"
	"testing"
)

func TestDescribe(t *testing.T) {
	installed := &debug.BuildInfo{Main: debug.Module{Version: "v0.3.0"}}
	checkout := &debug.BuildInfo{Main: debug.Module{Version: "(devel)"}, Settings: []debug.BuildSetting{
		{Key: "vcs.revision", Value: "0123456789abcdef0123"}, {Key: "vcs.modified", Value: "true"},
	}}
	for _, c := range []struct {
		name, release, commit string
		info                  *debug.BuildInfo
		want                  string
	}{
		{"linker values win", "1.2.3", "abc", installed, "1.2.3 (commit abc, go"},
		{"go install", "", "", installed, "v0.3.0 (go"},
		{"modified checkout", "", "", checkout, "devel (commit 0123456789ab-dirty, go"},
		{"no build info", "", "", nil, "devel (go"},
	} {
		if got := describe(c.release, c.commit, c.info); !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: got %q, want prefix %q", c.name, got, c.want)
		}
	}
}
