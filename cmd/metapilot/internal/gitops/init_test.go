package gitops

import "testing"

func TestInstallableVersion(t *testing.T) {
	for build, want := range map[string]string{
		"1.2.3 (commit 0123456789ab, go1)": "v1.2.3", "devel (commit 0123456789ab, go1)": "0123456789ab",
		"v0.0.0-20260101000000-0123456789ab+dirty (commit 0123456789ab-dirty, go1)": "",
	} {
		if got := installableVersion(build); got != want {
			t.Errorf("build %s is installed as %q, want %q", build, got, want)
		}
	}
}
