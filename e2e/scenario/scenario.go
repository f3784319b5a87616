// Package scenario is the framework of the e2e suites. Each test gets a namespace in an existing meta cluster, and its
// logs, objects and events are saved if it fails.
package scenario

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/metacluster/cluster"
	_ "github.com/metapilot/metapilot/e2e/metacluster/reentry" // needed to load images into nodes
	"github.com/metapilot/metapilot/e2e/metacluster/timeout"
	"github.com/metapilot/metapilot/internal/node/nodefit"
	"github.com/metapilot/metapilot/internal/sleep"
	"github.com/metapilot/metapilot/internal/testing/require"
)

// Scenario is a test with its namespace and clients.
type Scenario struct {
	*testing.T
	Namespace string
	Cluster   *cluster.Cluster
	Client    *kubernetes.Clientset

	startedAt        time.Time
	extraDiagnostics []diagnostic
}

// New makes the namespace of a scenario; it is deleted with all its contents when the test ends.
func New(t *testing.T) *Scenario {
	t.Helper()
	c, err := cluster.Open()
	require.NoError(t, err)
	client, err := c.Client()
	require.NoError(t, err)
	s := &Scenario{T: t, Cluster: c, Client: client, startedAt: time.Now()}
	// client-go's TLS handshake timeout is fixed, so connect with a request that is safe to repeat.
	s.Eventually("the API server answers", time.Minute, func(ctx context.Context) (bool, string) {
		_, err := client.Discovery().RESTClient().Get().AbsPath("/version").DoRaw(ctx)
		return err == nil, fmt.Sprint(err)
	})
	namespace, err := client.CoreV1().Namespaces().Create(t.Context(), &corev1.Namespace{
		GenerateName: namespaceName(t.Name()) + "-", Labels: map[string]string{v1alpha1.FleetNamespaceLabel: "true"},
	}, metav1.CreateOptions{})
	if err != nil {
		t.Fatalf("making the scenario's namespace: %v", err)
	}
	s.Namespace = namespace.Name
	t.Cleanup(s.finish)
	s.Eventually("the namespace has its service account, without which no pod is admitted", time.Minute, func(ctx context.Context) (bool, string) {
		_, err := client.CoreV1().ServiceAccounts(s.Namespace).Get(ctx, "default", metav1.GetOptions{})
		return err == nil, fmt.Sprint(err)
	})
	return s
}

// NewOwn is like New, for a test that manipulates processes, nodes or cgroups. It skips the test on an external
// cluster.
func NewOwn(t *testing.T) *Scenario {
	t.Helper()
	if c, err := cluster.Open(); err == nil && !c.Own() {
		t.Skip("this scenario touches the machine below the cluster, and METAPILOT_KUBECONFIG names a cluster of yours")
	}
	return New(t)
}

var invalidNameChars = regexp.MustCompile(`[^a-z0-9]+`)

func namespaceName(test string) string {
	name := invalidNameChars.ReplaceAllString(strings.ToLower(strings.TrimPrefix(test, "Test")), "-")
	return "e2e-" + strings.Trim(name[:min(len(name), 40)], "-")
}

// finish checks for RBAC denials, saves artifacts after a failure, and deletes the namespace. It runs as a cleanup,
// after the test's context is canceled.
func (s *Scenario) finish() {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(s.Context()), timeout.Scale(2*time.Minute))
	defer cancel()
	s.checkRBAC(ctx)
	if s.Failed() {
		s.saveArtifacts(ctx)
	}
	err := s.Client.CoreV1().Namespaces().Delete(ctx, s.Namespace, metav1.DeleteOptions{})
	if err != nil && !apierrors.IsNotFound(err) {
		s.Errorf("deleting the scenario's namespace: %v", err)
	}
}

// Apply applies manifests in the scenario's namespace, after Cluster.Render.
func (s *Scenario) Apply(manifests string) {
	s.Helper()
	s.ApplyIn(s.Namespace, manifests)
}

// ApplyIn is Apply for another namespace, such as that of a tenant.
func (s *Scenario) ApplyIn(namespace, manifests string) {
	s.Helper()
	rendered, err := s.Cluster.Render(manifests)
	if err == nil {
		err = s.Cluster.Apply(s.Context(), namespace, rendered)
	}
	require.NoError(s, err)
}

// Kubectl runs kubectl in the scenario's namespace and returns what it prints; an error fails the test.
func (s *Scenario) Kubectl(args ...string) string {
	s.Helper()
	out, err := s.TryKubectl(s.Context(), args...)
	if err != nil {
		s.Fatalf("kubectl %s: %v", strings.Join(args, " "), err)
	}
	return out
}

// TryKubectl is like Kubectl, but returns the error.
func (s *Scenario) TryKubectl(ctx context.Context, args ...string) (string, error) {
	cmd := s.Cluster.Kubectl(ctx, append([]string{"--namespace", s.Namespace}, args...)...)
	var out, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &stderr
	if err := cmd.Run(); err != nil {
		return out.String(), fmt.Errorf("%w: %s", err, stderr.String())
	}
	return out.String(), nil
}

// Eventually polls ready until it is true. On a timeout it fails the test with the last reason.
func (s *Scenario) Eventually(what string, limit time.Duration, ready func(context.Context) (ok bool, why string)) {
	s.Helper()
	limit = timeout.Scale(limit)
	ctx, cancel := context.WithTimeout(s.Context(), limit)
	defer cancel()
	last := "nothing"
	for {
		ok, why := ready(ctx)
		if ok {
			return
		}
		if ctx.Err() == nil {
			last = why
		}
		if sleep.For(ctx, timeout.Scale(200*time.Millisecond)) != nil {
			s.Fatalf("%s: not within %s; last seen: %s", what, limit, last)
		}
	}
}

// Pod reads a pod of the scenario; nil if there is none.
func (s *Scenario) Pod(ctx context.Context, name string) *corev1.Pod {
	pod, err := s.Client.CoreV1().Pods(s.Namespace).Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return nil
	}
	return pod
}

// RunningPod waits until the pod is ready and returns it.
func (s *Scenario) RunningPod(name string) (pod *corev1.Pod) {
	s.Helper()
	s.Eventually("pod "+name+" is ready", time.Minute, func(ctx context.Context) (bool, string) {
		pod = s.Pod(ctx, name)
		return pod != nil && Ready(pod), fmt.Sprintf("%+v", pod)
	})
	return pod
}

// Ready reports whether the pod's Ready condition is true.
func Ready(pod *corev1.Pod) bool { return nodefit.IsPodReady(pod) }

// Main runs a suite. Without a meta cluster it exits at once, with instructions.
func Main(m *testing.M) {
	flag.Parse()
	listing := flag.Lookup("test.list").Value.String() != ""
	_, err := cluster.Open()
	if err = errors.Join(err, timeout.Check()); err != nil && !listing {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(m.Run())
}
