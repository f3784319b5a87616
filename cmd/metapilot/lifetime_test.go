package main

import (
	"fmt"
	"math"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/metapilot/metapilot/internal/testing/testenv"
	"github.com/metapilot/metapilot/scaler/snapshot"
)

// setCreationTime rewrites a TenantCluster in etcd, because the API server does not let clients set the field.
func setCreationTime(t *testing.T, env *testenv.Env, tenant string, created time.Time) {
	t.Helper()
	etcd, err := clientv3.New(clientv3.Config{Endpoints: []string{env.ControlPlane.Etcd.URL.String()}})
	must(t, err)
	defer etcd.Close()
	key := "/registry/metapilot.io/tenantclusters/" + tenant
	stored, err := etcd.Get(t.Context(), key)
	if err != nil || len(stored.Kvs) != 1 {
		t.Fatalf("reading %s: %v, %v", key, stored, err)
	}
	var object unstructured.Unstructured
	must(t, object.UnmarshalJSON(stored.Kvs[0].Value))
	object.SetCreationTimestamp(metav1.NewTime(created))
	text, err := object.MarshalJSON()
	must(t, err)
	_, err = etcd.Put(t.Context(), key, string(text))
	must(t, err)
}

// Prometheus has usage for the whole period, as it does after a tenant was deleted and created again.
func testYoungTenant(t *testing.T, run runner, env *testenv.Env) {
	t.Chdir(t.TempDir())
	must(t, os.WriteFile("password", []byte("hunter2\n"), 0o600))
	must(t, os.WriteFile("new.yaml", []byte(tried), 0o600))
	access := " --since 2d --prometheus-tenant platform --prometheus-username sre --prometheus-password-file password" +
		" --prometheus-url " + partialPrometheus(t)
	created := time.Now().UTC().Add(-8 * time.Hour).Truncate(time.Hour)
	setCreationTime(t, env, "eu-1-general/checkout", created)
	until := func(d time.Duration) string { return " --until " + created.Add(d).Format(time.RFC3339) }

	stdout, _ := run(t, "snapshot -o -"+until(6*time.Hour)+access)
	r, err := snapshot.NewReader(strings.NewReader(stdout))
	must(t, err)
	s, err := r.Next()
	must(t, err)
	first := slices.IndexFunc(s.Components[1].Memory, func(used int32) bool { return used >= 0 })
	if start := r.From.Add(time.Duration(first) * r.Step()); !start.Equal(created) || !s.Created.Equal(created) {
		t.Errorf("usage starts at %s and created is %s; want %s", start, s.Created, created)
	}

	must(t, os.WriteFile("young.snapshot", []byte(stdout), 0o600))
	simulation, _ := run(t, "simulate --from young.snapshot -f new.yaml")
	if strings.Contains(simulation, "usage data is missing") {
		t.Errorf("the time before the tenant counts as missing data:\n%s", simulation)
	}

	_, stderr := run(t, "snapshot -o early.snapshot"+until(-time.Hour)+access)
	if !strings.Contains(stderr, "no usage data for 2 components") || !strings.Contains(stderr, "created after the end") {
		t.Errorf("a snapshot of the time before the tenant reports %q", stderr)
	}

	// Charts start at the tenant's creation, so a longer period does not change them.
	markPosition := func(since string) (x float64) {
		page, _ := run(t, "report -o html --since "+since)
		_, mark, _ := strings.Cut(page, `<line class="when" x1="`)
		_, err := fmt.Sscanf(mark, "%f", &x)
		must(t, err)
		return x
	}
	if day, month := markPosition("1d"), markPosition("30d"); math.Abs(day-month) > 20 {
		t.Errorf("the scale-up is drawn at x=%g for a day, and at x=%g for a month", day, month)
	}
}
