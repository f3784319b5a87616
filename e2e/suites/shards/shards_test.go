// Package shards tests the controllers with two shards beside the default one.
package shards

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/charts"
	"github.com/metapilot/metapilot/e2e/metacluster/install"
	"github.com/metapilot/metapilot/e2e/metacluster/progress"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
	"github.com/metapilot/metapilot/internal/controller/shardlease"
)

func TestMain(m *testing.M) { scenario.Main(m) }

func TestTenantsHaveOneWriterThroughAFailoverAndAMove(t *testing.T) {
	installShards(scenario.NewOwn(t))
	// A scenario of its own ends while the shards still run, so that their logs are checked and kept.
	t.Run("tenants", func(t *testing.T) {
		s := scenario.NewOwn(t)
		moving, staying := newScaled(s, "moving"), newScaled(s, "staying")
		writes := recordWrites(s, moving, staying)
		staying.CreateMarker("probe")
		prober := hosted.Probe(staying)

		assign(moving, "a")
		assign(staying, "b")
		awaitClaims(moving, "a")
		awaitClaims(staying, "b")
		resize(moving, staying)

		killed, unaffected := leaders(s, "a"), leaders(s, "b")
		kill(s, killed)
		resize(moving, staying)
		s.Eventually("shard a has new leaders", hosted.ReadyTimeout, func(context.Context) (bool, string) {
			now := leaders(s, "a")
			return !slices.ContainsFunc(now, func(id string) bool { return id == "" || slices.Contains(killed, id) }), fmt.Sprint(now)
		})

		assign(moving, "b")
		resize(moving) // while it moves
		awaitClaims(moving, "b")
		resize(moving)

		if now := leaders(s, "b"); !slices.Equal(now, unaffected) {
			t.Errorf("the leaders of shard b were %v and are %v", unaffected, now)
		}
		prober.MustHaveSeenNoFailure(100)
		writes.mustHaveTakenTurns(moving, "a", "a", "b")
		writes.mustHaveTakenTurns(staying, "b")
		if out, _ := hosted.Metapilot(t.Context(), s, "doctor"); !strings.Contains(out, "tenant(s) has a shard") || strings.Contains(out, "no leader") {
			t.Errorf("metapilot doctor:\n%s", out)
		}
	})
}

// installShards adds the shards a and b, and standbys for the controllers that resize, until the test ends.
func installShards(s *scenario.Scenario) {
	s.Helper()
	helm, err := install.NewHelm(s.Context(), s.Cluster, progress.New(io.Discard))
	if err != nil {
		s.Fatal(err)
	}
	values, err := helm.Values(s.Context(), install.Namespace, charts.Metapilot)
	if err != nil {
		s.Fatal(err)
	}
	ctx := context.WithoutCancel(s.Context())
	upgrade := func(replicas int, shards ...string) error {
		values["shards"], values["apiPriority"] = append([]string{}, shards...), map[string]any{"enabled": len(shards) > 0}
		for _, controller := range []string{"masterOperator", "clusterScaler"} {
			values[controller].(map[string]any)["replicas"] = replicas
		}
		return helm.Upgrade(ctx, install.Namespace, charts.Metapilot, charts.Metapilot, values)
	}
	s.Cleanup(func() {
		if err := upgrade(1); err != nil {
			s.Error(err)
		}
		// The controllers take over the remaining claims, and delete them.
		if _, err := s.TryKubectl(ctx, "--namespace", install.Namespace, "wait", "--for=delete", "leases", "--timeout=2m",
			"-l", "metapilot.io/shard-claim"); err != nil {
			s.Error(err)
		}
	})
	if err := upgrade(2, "a", "b"); err != nil {
		s.Fatal(err)
	}
}

func newScaled(s *scenario.Scenario, name string) *hosted.Tenant {
	s.Helper()
	tc := hosted.New(s, name, "")
	s.Apply(fmt.Sprintf("{apiVersion: metapilot.io/v1alpha1, kind: ClusterScaler, metadata: {name: %s}, spec: {}}", name))
	s.Eventually("the ClusterScaler manages "+name, hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		out, err := s.TryKubectl(ctx, "get", "clusterscaler", name, "-o", `jsonpath={.status.conditions[?(@.type=="Ready")].message}`)
		return err == nil && out == "managing 4 components", fmt.Sprint(out, err)
	})
	return tc
}

func assign(tc *hosted.Tenant, shard string) {
	tc.Helper()
	tc.Kubectl("label", "--overwrite", "tenantcluster", tc.Name, v1alpha1.ShardLabel+"="+shard)
}

// holder returns the holder of one of the controllers' Leases, or "" if that cannot be read.
func holder(ctx context.Context, s *scenario.Scenario, name string) string {
	lease, err := s.Client.CoordinationV1().Leases(install.Namespace).Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return ""
	}
	return ptr.Deref(lease.Spec.HolderIdentity, "")
}

func awaitClaims(tc *hosted.Tenant, shard string) {
	tc.Helper()
	for _, controller := range hosted.Programs {
		tc.Eventually(fmt.Sprintf("shard %s of the %s has %s", shard, controller, tc.Name), hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
			got := holder(ctx, tc.Scenario, controller+"."+tc.Namespace+"."+tc.Name)
			return got == shardlease.ForShard(controller, shard), "the claim's holder is " + got
		})
	}
}

// leaders returns the identity of a shard's leader for each controller.
func leaders(s *scenario.Scenario, shard string) (identities []string) {
	for _, controller := range hosted.Programs {
		identities = append(identities, holder(s.Context(), s, shardlease.ForShard(controller, shard)))
	}
	return identities
}

// kill ends leaders by SIGKILL, so that they do not give up their Leases, and then deletes their pods.
func kill(s *scenario.Scenario, identities []string) {
	s.Helper()
	for _, identity := range identities {
		pod, _, _ := strings.Cut(identity, "_")
		files, _ := filepath.Glob("/proc/[0-9]*/environ")
		i := slices.IndexFunc(files, func(file string) bool {
			environment, _ := os.ReadFile(file)
			return slices.Contains(strings.Split(string(environment), "\x00"), "HOSTNAME="+pod)
		})
		if i < 0 {
			s.Fatalf("pod %s has no process", pod)
		}
		pid, _ := strconv.Atoi(strings.Split(files[i], "/")[2])
		if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
			s.Fatal(err)
		}
		s.Kubectl("--namespace", install.Namespace, "delete", "pod", pod, "--grace-period=0", "--force")
	}
}

// resize raises the memory of each tenant's etcd by an override, which takes both the cluster-scaler and the
// master-operator to reach the pod.
func resize(tenants ...*hosted.Tenant) {
	wanted := make([]int64, len(tenants))
	for i, tc := range tenants {
		wanted[i] = etcdLimitMiB(tc.Context(), tc) + 128
		memory := fmt.Sprintf("--memory=%dMi", wanted[i])
		if out, err := hosted.Metapilot(tc.Context(), tc.Scenario, "override", tc.Name, "etcd", memory, "--reason=test"); err != nil {
			tc.Fatalf("metapilot override: %v\n%s", err, out)
		}
	}
	for i, tc := range tenants {
		tc.Eventually(fmt.Sprintf("the etcd of %s has %d MiB", tc.Name, wanted[i]), hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
			got := etcdLimitMiB(ctx, tc)
			return got >= wanted[i], fmt.Sprintf("it has %d MiB", got)
		})
	}
}

func etcdLimitMiB(ctx context.Context, tc *hosted.Tenant) int64 {
	pods := tc.Pods(ctx, "etcd")
	if len(pods) == 0 {
		return 0
	}
	return pods[0].Spec.Containers[0].Resources.Limits.Memory().Value() >> 20
}
