package clusterapi

import (
	"encoding/base64"
	"fmt"
	"path"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/capi"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
	"github.com/metapilot/metapilot/e2e/scenario/joined"
)

// The rig's worker is the machine, so its LocalMachine is provisioned from the start.
const clusterWithMachine = `
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {name: shop}
spec:
  controlPlaneRef: {apiGroup: metapilot.io, kind: TenantCluster, name: shop-control-plane}
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: KubeadmConfig
metadata: {name: worker}
spec:
  joinConfiguration:
    nodeRegistration:
      ignorePreflightErrors: [SystemVerification]
      kubeletExtraArgs: [{name: provider-id, value: "local://worker"}]
---
apiVersion: local.metapilot.io/v1
kind: LocalMachine
metadata: {name: worker}
spec: {providerID: "local://worker"}
status: {initialization: {provisioned: true}}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata: {name: worker, labels: {cluster.x-k8s.io/cluster-name: shop}}
spec:
  clusterName: shop
  version: ` + component.DefaultVersion + `
  bootstrap: {configRef: {apiGroup: bootstrap.cluster.x-k8s.io, kind: KubeadmConfig, name: worker}}
  infrastructureRef: {apiGroup: local.metapilot.io, kind: LocalMachine, name: worker}
`

func TestBootstrapProviderMakesAWorker(t *testing.T) {
	s := scenario.NewOwn(t)
	capi.StartWithKubeadm(s)
	deleteClusterAtEnd(s)
	c := joined.Beside(hosted.New(s, "shop-control-plane", joined.Spec), component.DefaultVersion)
	s.Apply(clusterWithMachine)
	await(s, "kubeadmconfig/worker", "{.status.dataSecretName}", "worker")
	data, err := s.Client.CoreV1().Secrets(s.Namespace).Get(t.Context(), "worker", metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	c.Join(cloudInitScript(t, data.Data["value"]))
	await(s, "machines.cluster.x-k8s.io/worker", "{.status.phase} {.status.nodeRef.name}", "Running "+c.Worker.Name)
	c.Deploy()
	c.MustWork()
}

// cloudInitScript does what cloud-init does with the two modules that the bootstrap data uses.
func cloudInitScript(t *testing.T, userData []byte) string {
	var config struct {
		Files    []struct{ Path, Content string } `json:"write_files"`
		Commands []string                         `json:"runcmd"`
	}
	if err := yaml.Unmarshal(userData, &config); err != nil || len(config.Commands) == 0 {
		t.Fatalf("the bootstrap data has no commands: %v", err)
	}
	var script []string
	for _, file := range config.Files {
		script = append(script, fmt.Sprintf("mkdir -p %q; echo %s | base64 -d > %q",
			path.Dir(file.Path), base64.StdEncoding.EncodeToString([]byte(file.Content)), file.Path))
	}
	return strings.Join(append(script, config.Commands...), "\n")
}
