package main

import (
	"bytes"
	"compress/gzip"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/envtest"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/forecast"
	"github.com/metapilot/metapilot/internal/testing/testenv"
	learned "github.com/metapilot/metapilot/recommender/model"
	"github.com/metapilot/metapilot/scaler/fleetreport"
	"github.com/metapilot/metapilot/scaler/report"
	"github.com/metapilot/metapilot/scaler/snapshot"
)

// planted is a tenant as Metapilot leaves it, with a secret wherever there is room for text.
const planted = `
{apiVersion: v1, kind: Namespace, metadata: {name: fleet-shop, labels: {metapilot.io/tenant: shop, metapilot.io/fleet: fleet}}}
---
apiVersion: metapilot.io/v1alpha1
kind: TenantCluster
metadata: {name: shop, namespace: fleet, annotations: {note: "SECRET-1"}, labels: {stage: prod}}
spec: {version: v1.35.4}
status:
  namespace: fleet-shop
  sizes: [{name: kube-apiserver, replicas: 1, size: {}, initial: {limits: {memory: 768Mi}}}]
---
apiVersion: metapilot.io/v1alpha1
kind: ClusterScaler
metadata: {name: shop, namespace: fleet, annotations: {kubectl.kubernetes.io/last-applied-configuration: "SECRET-2", note: "SECRET-3"}, labels: {stage: prod}, finalizers: [example.com/secret-4]}
spec: {pause: {reason: "SECRET-5", until: "2001-01-01T00:00:00Z"}, overrides: [{name: etcd, cpu: 1, reason: "SECRET-5"}]}
status:
  conditions: [{type: Ready, status: "True", reason: Watching, message: "SECRET-6", lastTransitionTime: "2026-01-01T00:00:00Z"}]
  components:
  - name: kube-apiserver
    targetUID: one
    size: {requests: {cpu: "2", memory: 1Gi}, limits: {memory: 4Gi}}
    replicas: 2
    says: SECRET-7
    whyNotSmaller: SECRET-8
    lastRecord: secret-9
    kills: [{pod: SECRET-10, container: "containerd://SECRET-11", time: "2001-01-01T00:00:00Z", limit: 1024}]
  - {name: etcd, targetUID: one, size: {requests: {cpu: "1", memory: 1Gi}, limits: {memory: 2Gi}}, replicas: 3, waits: SECRET-12}
---
apiVersion: metapilot.io/v1alpha1
kind: ScalingPolicy
metadata: {name: nights, namespace: metapilot-system, annotations: {note: "SECRET-13"}}
spec: {freezes: [{schedule: "0 0 1 1 *", duration: 1h, reason: SECRET-14}]}
status: {clusterScalers: 1, conditions: [{type: Ready, status: "True", reason: Read, message: "SECRET-15", lastTransitionTime: "2026-01-01T00:00:00Z"}]}
---
apiVersion: metapilot.io/v1alpha1
kind: ScalingRecord
metadata: {name: shop-1, namespace: fleet, annotations: {note: "SECRET-16"}}
spec:
  scaler: shop
  targetUID: one
  component: etcd
  decision: Up
  reason: SECRET-17
  source: oom
  seenAt: "NOW"
  decidedAt: "NOW"
  from: {requests: {cpu: "1", memory: 1Gi}, limits: {memory: 1Gi}}
  to: {requests: {cpu: "1", memory: 1Gi}, limits: {memory: 2Gi}}
  evidence: [{source: oom, pod: SECRET-18, says: SECRET-19}]
  kills: [{pod: SECRET-20, container: "containerd://SECRET-21", time: "NOW", limit: 1073741824}]
status: {phase: Verified, message: SECRET-22}
---
apiVersion: metapilot.io/v1alpha1
kind: WorkloadProfile
metadata: {name: kube-apiserver, namespace: fleet-shop, annotations: {note: "SECRET-23"}}
spec: {targetRef: {kind: Deployment, name: kube-apiserver}}
status: {algorithm: peak-trend, conditions: [{type: Ready, status: "True", reason: Recommending, message: "SECRET-24", lastTransitionTime: "2026-01-01T00:00:00Z"}]}
`

// plant creates the objects with their status.
func plant(t *testing.T, c client.Client) {
	t.Helper()
	for _, namespace := range []string{"fleet", v1alpha1.SystemNamespace} {
		must(t, c.Create(t.Context(), &corev1.Namespace{Name: namespace}))
	}
	create(t, c, planted)
	known := learned.NewContainer()
	for end, at := time.Now(), time.Now().Add(-72*time.Hour); at.Before(end); at = at.Add(5 * time.Minute) {
		known.Add(at, learned.CPU, learned.Sample{Replica: "a", At: at, Amount: 100})
		known.Add(at, learned.Memory, learned.Sample{Replica: "a", At: at, Amount: 300 << 20})
	}
	must(t, c.Create(t.Context(), &v1alpha1.WorkloadProfileCheckpoint{
		Name: "kube-apiserver", Namespace: "fleet-shop",
		Spec: v1alpha1.WorkloadProfileCheckpointSpec{Saved: metav1.Now(), Containers: []v1alpha1.ContainerCheckpoint{{Name: "kube-apiserver", State: known.Save()}}},
	}))
}

// create objects with their status; NOW is some hours ago.
func create(t *testing.T, c client.Client, documents string) {
	t.Helper()
	now := time.Now().Add(-5 * time.Hour).UTC().Truncate(time.Second).Format("2006-01-02T15:04:05.000000Z")
	for document := range strings.SplitSeq(strings.ReplaceAll(documents, "NOW", now), "\n---\n") {
		o := &unstructured.Unstructured{}
		must(t, yaml.UnmarshalStrict([]byte(document), &o.Object))
		with := o.DeepCopy()
		must(t, c.Create(t.Context(), o))
		if with.Object["status"] != nil {
			with.SetResourceVersion(o.GetResourceVersion())
			must(t, c.Status().Update(t.Context(), with))
		}
	}
}

// metapilot runs a command line.
func metapilot(t testing.TB, args ...string) (stdout, stderr string, err error) {
	t.Helper()
	var out, errs bytes.Buffer
	cmd := command()
	cmd.SetArgs(args)
	cmd.SetOut(&out)
	cmd.SetErr(&errs)
	err = cmd.ExecuteContext(t.Context())
	return out.String(), errs.String(), err
}

func unzipped(t *testing.T, name string) string {
	t.Helper()
	file, err := os.Open(name)
	must(t, err)
	defer file.Close()
	z, err := gzip.NewReader(file)
	must(t, err)
	text, err := io.ReadAll(z)
	must(t, err)
	return string(text)
}

// others are of another team, and nothing of them belongs into a snapshot of this one's.
const others = `
apiVersion: metapilot.io/v1alpha1
kind: ScalingPolicy
metadata: {name: foreign-policy, namespace: others}
spec: {priority: 7}
---
apiVersion: metapilot.io/v1alpha1
kind: ScalingPolicy
metadata: {name: own-policy, namespace: fleet}
spec: {priority: 7}
---
apiVersion: metapilot.io/v1alpha1
kind: ClusterScaler
metadata: {name: foreign, namespace: others}
spec: {workloads: [{kind: Deployment, name: web}]}
status: {components: [{name: web, targetUID: two, size: {requests: {cpu: "1", memory: 1Gi}}, replicas: 2}]}
---
apiVersion: metapilot.io/v1alpha1
kind: ClusterScaler
metadata: {name: of-the-same-namespace, namespace: others}
spec: {workloads: [{kind: Deployment, name: queue}]}
---
apiVersion: metapilot.io/v1alpha1
kind: WorkloadProfile
metadata: {name: web, namespace: others}
spec: {targetRef: {kind: Deployment, name: web}}
`

// lists are those that a snapshot asked for, as kind and namespace.
type lists struct {
	client.Reader
	mu  sync.Mutex
	all []string
}

func (l *lists) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	var o client.ListOptions
	o.ApplyOptions(options)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.all = append(l.all, fmt.Sprintf("%s %s %d", strings.TrimSuffix(strings.TrimPrefix(fmt.Sprintf("%T", list), "*v1alpha1."), "List"), o.Namespace, o.Limit))
	return l.Reader.List(ctx, list, options...)
}

// measured is a usage that nobody knows.
type measured struct{}

func (measured) Used(context.Context, string, time.Time, time.Time, time.Duration, []report.History) error {
	return fleetreport.ErrNoUsage
}

// What a snapshot reads and writes of a fleet is of the namespace that it is about, and at each time no more than goes with a page of ClusterScalers.
func snapshotOfATeam(t *testing.T, c client.Client) {
	t.Helper()
	must(t, c.Create(t.Context(), &corev1.Namespace{Name: "others"}))
	create(t, c, others)
	for name, tc := range map[string]struct {
		namespace string
		usage     snapshot.Usage
		reads     []string
		scalers   int
		foreign   bool
	}{
		"one": {"fleet", nil, []string{
			"ClusterScaler fleet 1", "ScalingPolicy fleet 1", "ScalingPolicy metapilot-system 1", "ScalingRecord fleet 1", "TenantCluster fleet 1", "WorkloadProfile fleet-shop 1", "WorkloadProfileCheckpoint fleet-shop 1",
		}, 1, false},
		"one, by a Prometheus": {"fleet", measured{}, []string{
			"ClusterScaler fleet 1", "ScalingPolicy fleet 1", "ScalingPolicy metapilot-system 1", "ScalingRecord fleet 1", "TenantCluster fleet 1", "WorkloadProfile fleet-shop 1",
		}, 1, false},
		"all": {"", nil, []string{
			"ClusterScaler  1", "NodeGroup  1", "ScalingPolicy  1", "ScalingRecord fleet 1", "ScalingRecord others 1", "TenantCluster fleet 1", "TenantCluster others 1",
			"WorkloadProfile fleet-shop 1", "WorkloadProfile others 1", "WorkloadProfileCheckpoint fleet-shop 1", "WorkloadProfileCheckpoint others 1",
		}, 3, true},
	} {
		t.Run(name, func(t *testing.T) {
			asked := &lists{Reader: c}
			g := snapshot.Gatherer{Reader: fleetreport.Reader{Client: asked, Page: 1}, Namespace: tc.namespace, Recommender: forecast.Recommender{}, Usage: tc.usage, Workers: 2}
			var file bytes.Buffer
			s, err := g.Write(t.Context(), &file, *weekHeader())
			must(t, err)
			slices.Sort(asked.all)
			if first := slices.Index(asked.all, "TenantCluster others 1"); tc.foreign && asked.all[first+1] == asked.all[first] {
				t.Error("it reads a namespace again for each page of its ClusterScalers")
			}
			if got := slices.Compact(asked.all); !slices.Equal(got, tc.reads) {
				t.Errorf("it reads\n%q, and should read\n%q", got, tc.reads)
			}
			r, err := snapshot.NewReader(&file)
			must(t, err)
			has := func(name string) bool {
				return slices.ContainsFunc(r.Policies, func(p snapshot.Policy) bool { return p.Name == name })
			}
			if s.Scalers != tc.scalers || !has("own-policy") || !has("nights") || has("foreign-policy") != tc.foreign {
				t.Errorf("it has %d ClusterScalers, and the policies %+v", s.Scalers, r.Policies)
			}
		})
	}
}

// A fleet on a real API server is written down without its secrets, and replayed by another policy.
func TestSnapshotOfAFleetIsSimulated(t *testing.T) {
	env := testenv.Start(t, testenv.Options{CRDs: []string{"../../charts/metapilot-crds/templates"}})
	c := connected(t, env.Config)
	plant(t, c)
	setCreationTime(t, env, "fleet/shop", time.Now().AddDate(0, 0, -30))
	folder := t.TempDir()
	user, err := env.ControlPlane.AddUser(envtest.User{Name: "reader", Groups: []string{"system:masters"}}, nil)
	must(t, err)
	raw, err := user.KubeConfig()
	must(t, err)
	kubeconfig, file, policy := filepath.Join(folder, "kubeconfig"), filepath.Join(folder, "fleet.snapshot"), filepath.Join(folder, "new.yaml")
	must(t, os.WriteFile(kubeconfig, raw, 0o600))
	must(t, os.WriteFile(policy, []byte(`{apiVersion: metapilot.io/v1alpha1, kind: ClusterScaler, metadata: {name: shop, namespace: fleet}, spec: {mode: {down: Auto}}}`), 0o600))

	_, told, err := metapilot(t, "snapshot", "--kubeconfig", kubeconfig, "-o", file, "--since", "60h")
	must(t, err)
	if !strings.Contains(told, "1 ClusterScaler with 2 components") || !strings.Contains(told, "no usage data for 1 component; for example, etcd of fleet/shop: it has no WorkloadProfile") {
		t.Errorf("it tells %q", told)
	}
	text := unzipped(t, file)
	if strings.Contains(strings.ToLower(text), "secret") {
		t.Errorf("there are secrets in it:\n%s", text)
	}
	for _, part := range []string{`"labels":{"stage":"prod"}`, `"name":"nights"`, `"limit":1073741824`, `"decision":"Up"`, `"algorithm":"peak-trend"`,
		`"initial":{"requests":{},"limits":{"memory":"768Mi"}}`} {
		if !strings.Contains(text, part) {
			t.Errorf("there is no %s in\n%.3000s", part, text)
		}
	}

	first, _, err := metapilot(t, "simulate", "--from", file, "--policy", policy)
	must(t, err)
	for _, part := range []string{"1 component of 1 ClusterScaler", "fleet/shop kube-apiserver", "memory 4096Mi -> ", "etcd of fleet/shop: it has no WorkloadProfile"} {
		if !strings.Contains(first, part) {
			t.Errorf("there is no %q in\n%s", part, first)
		}
	}
	if second, _, err := metapilot(t, "simulate", "--from", file, "--policy", policy); err != nil || first != second {
		t.Errorf("the second time it is another one (%v):\n%s\n%s", err, first, second)
	}
	simulatePrometheus(t, kubeconfig, policy)
	snapshotOfATeam(t, c)
}

// simulatePrometheus replays what a Prometheus tells: both components use little, and etcd was killed once.
func simulatePrometheus(t *testing.T, kubeconfig, policy string) {
	t.Helper()
	broken := false
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if broken {
			http.Error(w, "out of memory", http.StatusInternalServerError)
			return
		}
		amount := "0.1"
		if strings.Contains(r.FormValue("query"), "memory") {
			amount = "314572800"
		}
		var series []string
		for _, name := range []string{"etcd", "kube-apiserver"} {
			series = append(series, fmt.Sprintf(`{"metric":{"pod":"%s-0","container":%q},"values":[%s]}`, name, name, pointsOf(t, r, amount)))
		}
		fmt.Fprintf(w, `{"status":"success","data":{"resultType":"matrix","result":[%s]}}`, strings.Join(series, ","))
	}))
	t.Cleanup(s.Close)
	args := []string{"simulate", "--kubeconfig", kubeconfig, "--from", s.URL, "--since", "60h", "--policy", policy}
	got, _, err := metapilot(t, args...)
	must(t, err)
	for _, part := range []string{"2 components of 1 ClusterScaler", "fleet/shop kube-apiserver", "fleet/shop etcd", "1 OOM kill, first at"} {
		if !strings.Contains(got, part) {
			t.Errorf("there is no %q in\n%s", part, got)
		}
	}
	broken = true
	if _, _, err := metapilot(t, args...); err == nil || !strings.Contains(err.Error(), "usage of fleet/shop: querying Prometheus") {
		t.Errorf("of a broken Prometheus it says %v", err)
	}
}

// pointsOf a range query, each with the same amount.
func pointsOf(t *testing.T, r *http.Request, amount string) string {
	t.Helper()
	var ends [3]float64
	for i, name := range []string{"start", "end", "step"} {
		var err error
		ends[i], err = strconv.ParseFloat(strings.TrimSuffix(r.FormValue(name), "s"), 64)
		must(t, err)
	}
	var points []string
	for at := ends[0]; at <= ends[1]; at += ends[2] {
		points = append(points, fmt.Sprintf("[%.0f,%q]", at, amount))
	}
	return strings.Join(points, ",")
}
