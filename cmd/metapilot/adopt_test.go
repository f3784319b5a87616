package main

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAdoptChecksItsFileBeforeConnecting(t *testing.T) {
	folder := t.TempDir()
	file, kubeconfig := filepath.Join(folder, "tenant.yaml"), filepath.Join(folder, "missing-kubeconfig")
	for fields, want := range map[string]string{
		"spec: {}\netcd: {members: 3}": "tenant.yaml:4: etcd: unknown field",
		"spec: {replicas: two}":        "tenant.yaml:3: spec.replicas: expected integer",
		"spec: {network: null}":        "missing-kubeconfig", // The source completes this one.
	} {
		must(t, os.WriteFile(file, []byte("apiVersion: metapilot.io/v1alpha1\nkind: TenantCluster\n"+fields), 0o600))
		cmd := command()
		cmd.SetArgs([]string{"adopt", "shop", "--kubeconfig", kubeconfig, "--from", folder, "-f", file})
		cmd.SetErr(io.Discard)
		if err := cmd.ExecuteContext(t.Context()); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q gives %v, want %s", fields, err, want)
		}
	}
}
