package etcdtest

import (
	"os/exec"
	"strings"
	"testing"
)

func TestAssetsAreTheReleasesThatDefaultsName(t *testing.T) {
	EachVersion(t, func(t *testing.T, version string) {
		out, err := exec.Command(Etcd(t, version), "--version").Output()
		if err != nil || !strings.Contains(string(out), "etcd Version: "+version[1:]+"\n") {
			t.Errorf("got %s (%v); update e2e/components/etcd, and run make assets", out, err)
		}
	})
}
