package discovery_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"sigs.k8s.io/controller-runtime/pkg/envtest"

	"github.com/metapilot/metapilot/internal/testing/testenv"
	"github.com/metapilot/metapilot/kvass/coordinator/discovery"
)

// pod that runs, although there is no node.
func pod(t *testing.T, c kubernetes.Interface, namespace, address string) {
	t.Helper()
	p := &corev1.Pod{
		Name: "p", Namespace: namespace,
		Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "c", Image: "i", Ports: []corev1.ContainerPort{{ContainerPort: 80}}}}},
	}
	p, err := c.CoreV1().Pods(namespace).Create(t.Context(), p, metav1.CreateOptions{})
	if err != nil {
		t.Fatal(err)
	}
	p.Status = corev1.PodStatus{Phase: corev1.PodRunning, PodIP: address, PodIPs: []corev1.PodIP{{IP: address}}}
	if _, err := c.CoreV1().Pods(namespace).UpdateStatus(t.Context(), p, metav1.UpdateOptions{}); err != nil {
		t.Fatal(err)
	}
}

// namespaces on a real API server.
func namespaces(t *testing.T, c kubernetes.Interface, names ...string) {
	t.Helper()
	for _, name := range names {
		if _, err := c.CoreV1().Namespaces().Create(t.Context(), &corev1.Namespace{Name: name}, metav1.CreateOptions{}); err != nil {
			t.Fatal(err)
		}
	}
}

// Prometheus's discovery is silent both without objects and without RBAC permission. Only the latter leaves targets unknown.
func TestKubernetes(t *testing.T) {
	env := testenv.Start(t, testenv.Options{})
	admin, err := kubernetes.NewForConfig(env.Config)
	if err != nil {
		t.Fatal(err)
	}
	namespaces(t, admin, "full", "empty")
	pod(t, admin, "full", "10.1.0.1")
	stranger, err := env.AddUser(envtest.User{Name: "stranger"}, nil)
	if err != nil {
		t.Fatal(err)
	}
	theirs, err := stranger.KubeConfig()
	folder := t.TempDir()
	mine, his := filepath.Join(folder, "admin"), filepath.Join(folder, "stranger")
	if err := errors.Join(err, os.WriteFile(mine, env.KubeConfig, 0o600), os.WriteFile(his, theirs, 0o600)); err != nil {
		t.Fatal(err)
	}
	text := "scrape_configs:\n"
	for _, role := range []string{"pod", "service", "endpoints", "endpointslice", "ingress"} {
		text += fmt.Sprintf("- {job_name: empty-%s, kubernetes_sd_configs: [{role: %s, kubeconfig_file: %s, namespaces: {names: [empty]}}]}\n", role, role, mine)
	}
	text += fmt.Sprintf("- {job_name: full, kubernetes_sd_configs: [{role: pod, kubeconfig_file: %s, namespaces: {names: [full]}}]}\n", mine)
	d := run(t)
	if err := d.Apply(read(t, text).Jobs); err != nil {
		t.Fatal(err)
	}
	wait(t, d, "an answer for each job, and the pod", func(s *discovery.Set) bool { return !s.Pending() && len(s.Targets) == 1 })

	pod(t, admin, "empty", "10.1.0.2")
	wait(t, d, "the first pod of a namespace", func(s *discovery.Set) bool { return len(s.Targets) == 2 })
	now := int64(0)
	if err := admin.CoreV1().Pods("full").Delete(t.Context(), "p", metav1.DeleteOptions{GracePeriodSeconds: &now}); err != nil {
		t.Fatal(err)
	}
	s := wait(t, d, "the last pod's end", func(s *discovery.Set) bool { return len(s.Targets) == 1 })
	if got := s.Targets[0].URL(); got != "http://10.1.0.2:80/metrics" {
		t.Errorf("left is %s", got)
	}

	forbidden := fmt.Sprintf("- {job_name: forbidden, kubernetes_sd_configs: [{role: pod, kubeconfig_file: %s, namespaces: {names: [full]}}]}\n", his)
	if err := d.Apply(read(t, text+forbidden).Jobs); err != nil {
		t.Fatal(err)
	}
	wait(t, d, "all but the one that may not look", func(s *discovery.Set) bool {
		silent := 0
		for _, j := range s.Jobs {
			silent += j.Silent
		}
		return silent == 1 && len(s.Targets) == 1
	})
}
