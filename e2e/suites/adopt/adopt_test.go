// Package adopt tests metapilot adopt and metapilot export.
package adopt

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/metapilot/metapilot/e2e/metacluster/cluster"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/metacluster/network"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
	"github.com/metapilot/metapilot/e2e/scenario/joined"
)

func TestMain(m *testing.M) { scenario.Main(m) }

func TestKubeadmClusterIsAdopted(t *testing.T) {
	s := scenario.NewOwn(t)
	keepState(s)
	source := startKubeadmCluster(s)
	worker := joined.StartWorker(s, component.SelectedVersion())
	container := source.runPodOn(worker)
	source.kubectl("create", "secret", "generic", "password", "--from-literal=value=hunter2")
	source.kubectl("create", "clusterrolebinding", "reader", "--clusterrole=admin", "--serviceaccount=default:default")
	byToken := rest.AnonymousClientConfig(source.admin)
	byToken.BearerToken = strings.TrimSpace(source.kubectl("create", "token", "default"))

	node := hosted.NodeAddress(s)
	adopt := []string{
		"adopt", "prod", "--pki", source.path("pki"), "--etcd-endpoint", source.etcdURL, "--encryption-config", source.path("enc.yaml"),
		"-f", overrides(s, fmt.Sprintf("{expose: {type: NodePort, hostname: %[1]s}, controlPlaneEndpoint: {host: %[1]s, port: %s}}", node, endpointPort)),
	}
	run(s, false, "the source is still being written", adopt...)
	run(s, true, "--audit-log-maxage of the source's apiServer does not carry over", append(adopt, "--dry-run")...)
	run(s, false, "would not start: spec.scheduler.extraArgs", append(adopt, "--dry-run", "-f", overrides(s, "{scheduler: {extraArgs: [{name: nonsense, value: x}]}}"))...)
	run(s, false, "its spec names ConfigMap absent",
		append(adopt, "--dry-run", "-f", overrides(s, "{scheduler: {files: [{path: /etc/a, configMap: {name: absent, key: a}}]}}"))...)
	if created := s.Kubectl("get", "tenantclusters,secrets", "-o", "name"); created != "" {
		t.Fatalf("a refusal or a dry run has created %s", created)
	}

	source.stop()
	s.Eventually("the API server's key has expired", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		out, err := hosted.Metapilot(ctx, s, append(adopt, "--dry-run")...)
		return err == nil && !strings.Contains(out, "was running"), out
	})
	revision, adopted := source.etcdRevision(), time.Now()
	run(s, true, "The tenant serves", adopt...)
	t.Logf("the adoption took %s", time.Since(adopted))
	if after := source.etcdRevision(); after != revision {
		t.Errorf("the source has gone from revision %s to %s", revision, after)
	}

	pointEndpointTo(s, worker, node)
	api := through(source.admin, node)
	awaitHeartbeat(s, api, worker.Name, adopted)
	mustReadSecret(s, through(byToken, node))
	s.Eventually("logs come through the tunnel", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		out, err := api.CoreV1().Pods("default").GetLogs("web", &corev1.PodLogOptions{}).DoRaw(ctx)
		return strings.Contains(string(out), "serving on"), fmt.Sprint(string(out), err)
	})
	if now := containerOf(s, api); now != container {
		t.Errorf("the pod had container %s, and has %s", container, now)
	}
	hosted.In(s, s.Namespace, "prod")
	slice, err := api.DiscoveryV1().EndpointSlices("default").Get(t.Context(), "kubernetes", metav1.GetOptions{})
	if err != nil || len(slice.Endpoints) != 1 || slice.Endpoints[0].Addresses[0] != node {
		t.Errorf("the kubernetes Service does not lead to the tenant: %v, %v", slice, err)
	}
	awaitJoinConfig(s, api, "kube-public", "cluster-info", "kubeconfig", node+":"+endpointPort)
	awaitJoinConfig(s, api, "kube-system", "kubelet-config", "kubelet", "healthzPort: 10248") // Only the source has set it.

	// An export has the source's encryption keys, without which its data is unreadable.
	dir := filepath.Join(t.TempDir(), "export")
	run(s, true, "is exported", "export", "prod", "--dir", dir)
	s.Kubectl("delete", "tenantcluster/prod", "--timeout=3m")
	s.Kubectl("patch", "secret/prod-encryption-config", "-p", `{"stringData":{"encryption.yaml":"other"}}`)
	run(s, false, "exists with other content", "adopt", "moved", "--from", dir, "--dry-run")
	s.Kubectl("delete", "secret/prod-encryption-config")
	run(s, false, "keep both in spec.apiServer", "adopt", "moved", "--from", dir, "-f", overrides(s, "{apiServer: {extraArgs: null}}"))
	run(s, true, "The tenant serves", "adopt", "moved", "--from", dir)
	hosted.In(s, s.Namespace, "moved")
	mustReadSecret(s, through(byToken, node))
}

// awaitJoinConfig waits until the master-operator owns a ConfigMap of kubeadm join, and it has a text.
func awaitJoinConfig(s *scenario.Scenario, api *kubernetes.Clientset, namespace, name, key, want string) {
	s.Eventually(name+" is taken over, and has "+want, hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		m, err := api.CoreV1().ConfigMaps(namespace).Get(ctx, name, metav1.GetOptions{})
		return err == nil && m.Labels["metapilot.io/addon"] == "bootstrap" && strings.Contains(m.Data[key], want), fmt.Sprint(m, err)
	})
}

func keepState(s *scenario.Scenario) {
	s.AddDiagnostic("metapilot.yaml", false, "get", "metapilot", "-o", "yaml")
	s.AddDiagnostic("pods.txt", true, "get", "pods", "--all-namespaces")
	s.AddDiagnostic("master-operator.log", false, "--namespace", "metapilot-system", "logs", "deployment/master-operator", "--tail=5000")
}

// overrides writes a file for -f.
func overrides(s *scenario.Scenario, spec string) string {
	file := filepath.Join(s.TempDir(), "tenant.yaml")
	if err := os.WriteFile(file, []byte("apiVersion: metapilot.io/v1alpha1\nkind: TenantCluster\nspec: "+spec), 0o600); err != nil {
		s.Fatal(err)
	}
	return file
}

func run(s *scenario.Scenario, succeeds bool, want string, args ...string) {
	s.Helper()
	ctx, cancel := context.WithTimeout(s.Context(), 2*hosted.ReadyTimeout)
	defer cancel()
	out, err := hosted.Metapilot(ctx, s, args...)
	if (err == nil) != succeeds || !strings.Contains(out, want) {
		s.Fatalf("metapilot %s: %v, want %q in:\n%s", args[0], err, want, out)
	}
	s.Log(out)
}

func shell(s *scenario.Scenario, worker *cluster.Worker, script string) {
	s.Helper()
	if out, err := worker.Shell(s.Context(), script); err != nil {
		s.Fatalf("on the worker: %v\n%s", err, out)
	}
}

// pointEndpointTo changes the worker's own /etc.
func pointEndpointTo(s *scenario.Scenario, worker *cluster.Worker, address string) {
	shell(s, worker, fmt.Sprintf(`rm -f /etc/hosts; printf '127.0.0.1 localhost\n%s %s\n' >/etc/hosts`, address, endpointName))
}

// runPodOn joins the worker, and returns the container of a pod that runs on it.
func (k *kubeadmCluster) runPodOn(worker *cluster.Worker) (container string) {
	pointEndpointTo(k.Scenario, worker, network.HostAddress.String())
	shell(k.Scenario, worker, fmt.Sprintf("kubeadm join %s:%s --token %s --discovery-token-unsafe-skip-ca-verification "+
		"--ignore-preflight-errors=SystemVerification", endpointName, endpointPort, joinToken))
	k.kubectl("wait", "node/"+worker.Name, "--for=create")
	k.kubectl("wait", "node/"+worker.Name, "--for=jsonpath={.spec.podCIDR}")
	k.must(worker.SetPodCIDR(netip.MustParsePrefix(k.kubectl("get", "node", worker.Name, "-o", "jsonpath={.spec.podCIDR}"))))
	k.kubectl("run", "web", "--image="+k.Cluster.Images[component.Workload], "--", "serve")
	k.kubectl("wait", "pod/web", "--for=condition=Ready", "--timeout=3m")
	return containerOf(k.Scenario, k.api)
}

func containerOf(s *scenario.Scenario, api *kubernetes.Clientset) string {
	s.Helper()
	pod, err := api.CoreV1().Pods("default").Get(s.Context(), "web", metav1.GetOptions{})
	if err != nil {
		s.Fatal(err)
	}
	status := pod.Status.ContainerStatuses[0]
	return fmt.Sprint(pod.UID, status.ContainerID, status.RestartCount, status.State.Running != nil)
}

// awaitHeartbeat does not trust the Ready condition alone, which the snapshot has as well.
func awaitHeartbeat(s *scenario.Scenario, api *kubernetes.Clientset, name string, since time.Time) {
	s.Eventually("the node reports to the tenant and is Ready", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		lease, err := api.CoordinationV1().Leases(corev1.NamespaceNodeLease).Get(ctx, name, metav1.GetOptions{})
		if err != nil || lease.Spec.RenewTime.Time.Before(since) {
			return false, fmt.Sprint("its Lease is not renewed: ", err)
		}
		node, err := api.CoreV1().Nodes().Get(ctx, name, metav1.GetOptions{})
		return err == nil && joined.Ready(node), fmt.Sprint(node.Status.Conditions, err)
	})
}

func mustReadSecret(s *scenario.Scenario, api *kubernetes.Clientset) {
	s.Helper()
	secret, err := api.CoreV1().Secrets("default").Get(s.Context(), "password", metav1.GetOptions{})
	if err != nil || string(secret.Data["value"]) != "hunter2" {
		s.Errorf("reading the encrypted Secret with a credential of the source: %v, %v", secret, err)
	}
}
