package tenants

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	promconfig "github.com/prometheus/prometheus/config"
	kubesd "github.com/prometheus/prometheus/discovery/kubernetes"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/kubernetes"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/testing/require"
	"github.com/metapilot/metapilot/internal/testing/testenv"
	"github.com/metapilot/metapilot/kvass/coordinator/discovery"
)

var must = require.NoError

// createPods creates a control plane with five targets.
func createPods(t *testing.T, admin kubernetes.Interface, namespace string) {
	for i, p := range []struct {
		label, value, port, ip string
		phase                  corev1.PodPhase
	}{
		{v1alpha1.ComponentLabel, "kube-apiserver", "api", "192.0.2.1", corev1.PodRunning},
		{v1alpha1.ComponentLabel, "etcd", "metrics", "2001:db8::1", corev1.PodRunning},
		{v1alpha1.ComponentLabel, "etcd-events", "metrics", "192.0.2.2", corev1.PodRunning},
		{v1alpha1.ComponentLabel, "kube-scheduler", "metrics", "192.0.2.3", corev1.PodPending},
		{"app.kubernetes.io/name", "etcd-gateway", "metrics", "192.0.2.4", corev1.PodRunning},
		{v1alpha1.ComponentLabel, "kube-scheduler", "metrics", "192.0.2.5", corev1.PodFailed},
		{v1alpha1.ComponentLabel, "etcd", "metrics", "", corev1.PodPending},
	} {
		ports := []corev1.ContainerPort{{Name: "other", ContainerPort: 1}, {Name: p.port, ContainerPort: 2}}
		pod, err := admin.CoreV1().Pods(namespace).Create(t.Context(), &corev1.Pod{
			Name: fmt.Sprint("pod-", i), Labels: map[string]string{p.label: p.value},
			Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "a", Image: "i"}, {Name: "b", Image: "i", Ports: ports}}},
		}, metav1.CreateOptions{})
		must(t, err)
		pod.Status.Phase, pod.Status.PodIP = p.phase, p.ip
		_, err = admin.CoreV1().Pods(namespace).UpdateStatus(t.Context(), pod, metav1.UpdateOptions{})
		must(t, err)
	}
}

// discover returns a function that waits for a number of targets, and returns their labels.
func discover(t *testing.T, kubeconfig string, jobs []*promconfig.ScrapeConfig) func(n int) []string {
	d, err := discovery.New(t.Context(), slog.New(slog.DiscardHandler), prometheus.NewRegistry(), discovery.RemovalDelay{For: time.Hour})
	must(t, err)
	d.Kubeconfig = kubeconfig
	must(t, d.Apply(jobs))
	go d.Run(t.Context())
	return func(n int) (labels []string) {
		if err := wait.PollUntilContextTimeout(t.Context(), 50*time.Millisecond, time.Minute, true, func(context.Context) (bool, error) {
			return !d.Set().Pending() && len(d.Set().Targets) == n, nil
		}); err != nil {
			t.Fatalf("want %d targets, got %+v", n, d.Set().Jobs)
		}
		for _, target := range d.Set().Targets {
			labels = append(labels, target.Labels.String())
		}
		return slices.Sorted(slices.Values(labels))
	}
}

func testSharedWatch(t *testing.T, env *testenv.Env) {
	admin, kubeconfig := kubernetes.NewForConfigOrDie(env.Config), filepath.Join(t.TempDir(), "kubeconfig")
	must(t, os.WriteFile(kubeconfig, env.KubeConfig, 0o600))
	var generated, ordinary []*promconfig.ScrapeConfig
	for _, name := range []string{"a", "b"} {
		s := secret(t, name, name)
		create(t, admin, s)
		generated = slices.AppendSeq(generated, maps.Values(written(t, s)))
		ordinary = slices.AppendSeq(ordinary, maps.Values(written(t, s)))
	}
	for _, job := range ordinary { // Under another name, a job uses Prometheus's discovery.
		job.JobName += "-ordinary"
		job.ServiceDiscoveryConfigs[0].(*kubesd.SDConfig).KubeConfig = kubeconfig
	}
	createPods(t, admin, "a")
	// Only the shared watch has a kubeconfig for the generated jobs.
	shared, reference := discover(t, kubeconfig, generated), discover(t, kubeconfig, ordinary)
	compare := func(n int) {
		if got, want := shared(n), reference(n); !slices.Equal(got, want) {
			t.Errorf("got %q\nwant %q", got, want)
		}
	}
	compare(5)
	createPods(t, admin, "b")
	compare(10)
	must(t, admin.CoreV1().Pods("a").DeleteCollection(t.Context(), *metav1.NewDeleteOptions(0), metav1.ListOptions{}))
	compare(5)
}
