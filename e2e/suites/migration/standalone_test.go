package migration

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"path/filepath"
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/etcdwriter"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
	"github.com/metapilot/metapilot/internal/testing/require"
)

func TestColdMigration(t *testing.T) {
	for name, gateway := range map[string]string{"stopped clients": "", "gateway": ", gateway: {}"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := scenario.NewOwn(t)
			from, to := newStandalone(s, "old", gateway), newStandalone(s, "new", "")
			want := sampleKeys()
			for key, value := range want {
				_, err := from.Put(t.Context(), key, value)
				must(s, err)
			}
			_, err := to.Put(t.Context(), "/app/stray", "")
			must(s, err)
			if out, err := runEtcd(s, "migrate", "old", "new", "--mode=cold"); err == nil || !strings.Contains(out, "TargetNotEmpty") {
				t.Fatalf("a target with a key was not refused: %v", err)
			}
			mustHaveKeys(s, to, map[string]string{"/app/stray": ""})
			_, err = to.Delete(t.Context(), "/app/stray")
			must(s, err)

			mustRunEtcd(s, "migrate", "old", "new", "--mode=cold", "--dry-run")
			mustHaveKeys(s, to, map[string]string{})
			mustRunEtcd(s, "migrate", "old", "new", "--mode=cold")
			if before, after := mustHaveKeys(s, from, want), mustHaveKeys(s, to, want); after < before {
				t.Errorf("the revision went from %d to %d", before, after)
			}
		})
	}
}

func TestRoutesLastAsLongAsTheSourcesData(t *testing.T) {
	t.Parallel()
	s := scenario.NewOwn(t)
	newStandalone(s, "old", ", gateway: {}")
	newStandalone(s, "new", "")
	mustRunEtcd(s, "migrate", "old", "new", "--soak=0s")
	s.Kubectl("wait", "etcdmigrations", "--all", "--for=condition=Ready", "--timeout=2m")
	for _, tc := range []struct {
		policy    string
		wantRoute bool
	}{{"Retain", true}, {"Delete", false}} {
		s.Kubectl("patch", "etcdcluster/old", "--type=merge", fmt.Sprintf(`--patch={"spec": {"managed": {"deletionPolicy": %q}}}`, tc.policy))
		s.Kubectl("delete", "etcdcluster/old", "--cascade=foreground")
		newStandalone(s, "old", ", gateway: {}")
		s.Kubectl("wait", "etcdcluster/old", "--for=jsonpath={.status.gateway.phase}=Ready", "--timeout=2m")
		status, err := hosted.Metapilot(t.Context(), s, "etcd", "status", "old")
		if err != nil || strings.Contains(status, "EtcdCluster new, to which the gateway") != tc.wantRoute {
			t.Errorf("after a deletion with %s: %v\n%s", tc.policy, err, status)
		}
	}
}

func TestLostTargetDoesNotStartEmpty(t *testing.T) {
	t.Parallel()
	s := scenario.NewOwn(t)
	wantStatus := func(cluster, part string) {
		t.Helper()
		if status, err := hosted.Metapilot(t.Context(), s, "etcd", "status", cluster); err != nil || !strings.Contains(status, part) {
			t.Errorf("want %q: %v\n%s", part, err, status)
		}
	}
	await := func(cluster, path, value string) {
		s.Kubectl("wait", "etcdcluster/"+cluster, "--for=jsonpath={.status."+path+"}="+value, "--timeout=2m")
	}
	newStandalone(s, "old", ", gateway: {}")
	for _, move := range [][2]string{{"old", "middle"}, {"middle", "new"}} {
		newStandalone(s, move[1], "")
		mustRunEtcd(s, "migrate", move[0], move[1], "--soak=0s")
		s.Kubectl("wait", "etcdmigrations", "--all", "--for=condition=Ready", "--timeout=2m")
		await("old", "gateway.routes[0].cluster", move[1])
	}
	wantStatus("middle", "EtcdCluster new, by EtcdMigration")
	wantStatus("new", "the gateway of EtcdCluster old")

	spec := s.Kubectl("get", "etcdcluster/new", "--output=jsonpath={.spec}")
	s.Kubectl("delete", "etcdcluster/new", "--cascade=foreground")
	s.Kubectl("delete", "pvc,secret", "--selector=metapilot.io/etcd-cluster=new")
	await("old", "gateway.message", "a backend of the gateway: EtcdCluster new is not available: not found; create it again")
	wantStatus("old", "create it again")
	s.Apply(`{apiVersion: metapilot.io/v1alpha1, kind: EtcdCluster, metadata: {name: new}, spec: ` + spec + `}`)
	await("new", `conditions[?(@.type=="Stalled")].reason`, "CAUnavailable")
	mustRunEtcd(s, "restore", "new", "--empty", "--yes")
	await("old", "gateway.phase", "Ready")
}

// The source is an etcd 3.4 process in a node's network namespace.
func TestMigrationFromV2(t *testing.T) {
	t.Parallel()
	s := scenario.NewOwn(t)
	checkout, err := component.Checkout()
	must(s, err)
	endpoint := "http://" + hosted.NodeAddress(s) + ":23790"
	s.StartInNode(s.Cluster.Nodes[0].Name, filepath.Join(checkout, "bin", "etcd-3.4"), "--enable-v2", "--data-dir=/var/lib/"+s.Namespace,
		"--listen-client-urls="+endpoint, "--advertise-client-urls="+endpoint, "--listen-peer-urls=http://127.0.0.1:23800")
	to, want := newStandalone(s, "new", ""), sampleKeys()
	for key, value := range want {
		s.Eventually("the v2 store has "+key, patience, func(ctx context.Context) (bool, string) {
			err := putV2(ctx, endpoint, key, value)
			return err == nil, fmt.Sprint(err)
		})
	}
	s.Apply(fmt.Sprintf(`{"apiVersion": "metapilot.io/v1alpha1", "kind": "EtcdCluster", "metadata": {"name": "old"},
"spec": {"imported": {"endpoints": [%q]}}}`, endpoint))
	mustRunEtcd(s, "migrate", "old", "new", "--mode=v2-to-v3")
	mustHaveKeys(s, to, want)
}

func putV2(ctx context.Context, endpoint, key, value string) error {
	address := endpoint + "/v2/keys" + key + "?" + url.Values{"value": {value}}.Encode()
	request, err := http.NewRequestWithContext(ctx, http.MethodPut, address, nil)
	if err != nil {
		return err
	}
	response, err := (&http.Client{Transport: &http.Transport{DisableKeepAlives: true}}).Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode/100 != 2 {
		return fmt.Errorf("PUT %s: %s", key, response.Status)
	}
	return nil
}

func sampleKeys() map[string]string {
	keys := map[string]string{}
	for i := range 100 {
		keys[fmt.Sprintf("/app/%d/key", i)] = strings.Repeat("é", i)
	}
	return keys
}

func newStandalone(s *scenario.Scenario, name, moreSpec string) *clientv3.Client {
	s.Helper()
	s.Apply(fmt.Sprintf(`
apiVersion: metapilot.io/v1alpha1
kind: EtcdCluster
metadata: {name: %s}
spec: {managed: {version: v3.6.14, members: 1}%s}`, name, moreSpec))
	s.Kubectl("wait", "etcdcluster/"+name, "--for=condition=Ready", "--timeout="+patience.String())
	clients, err := etcdwriter.Connect(s.Context(), s.Client, s.Namespace, name, 1)
	must(s, err)
	s.Cleanup(func() { _ = clients[0].Close() })
	return clients[0]
}

// mustHaveKeys returns the cluster's revision.
func mustHaveKeys(s *scenario.Scenario, etcd *clientv3.Client, want map[string]string) (revision int64) {
	s.Helper()
	got := map[string]string{}
	s.Eventually("etcd responds", patience, func(ctx context.Context) (bool, string) {
		response, err := etcd.Get(ctx, "/app/", clientv3.WithPrefix())
		if err != nil {
			return false, err.Error()
		}
		for _, kv := range response.Kvs {
			got[string(kv.Key)] = string(kv.Value)
		}
		revision = response.Header.Revision
		return true, ""
	})
	if !maps.Equal(got, want) {
		s.Fatalf("got the keys %v, want %v", got, want)
	}
	return revision
}

var must = require.NoError
