package migration

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/metapilot/metapilot/e2e/migration/rig"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

func startEtcd34(t *testing.T, r *rig.Rig) *rig.Etcd {
	binary := filepath.Join(rig.Checkout(t), "bin", "etcd-3.4")
	if _, err := os.Stat(binary); err != nil {
		t.Fatalf("%v: run make bin/etcd-3.4", err)
	}
	return r.StartEtcd(etcdtest.Options{Binary: binary, Flags: []string{"--enable-v2"}})
}

func writeV2(t *testing.T, e *rig.Etcd, method, key string, form url.Values) {
	t.Helper()
	address := e.ClientURL + (&url.URL{Path: "/v2/keys" + key, RawQuery: form.Encode()}).String()
	request, err := http.NewRequestWithContext(t.Context(), method, address, nil)
	rig.Must(t, err)
	response, err := http.DefaultClient.Do(request)
	rig.Must(t, err)
	defer response.Body.Close()
	if response.StatusCode/100 != 2 {
		t.Fatalf("%s %s: %s", method, key, response.Status)
	}
}

func TestFromV2(t *testing.T) {
	for _, seed := range []bool{true, false} {
		t.Run(fmt.Sprint("Seed=", seed), func(t *testing.T) {
			t.Parallel()
			r := rig.New(t, false)
			m := &rig.Migration{From: startEtcd34(t, r), To: r.StartEtcd(etcdtest.Options{})}
			m.Options.FromV2, m.Options.Seed = true, seed
			want, objects := map[string]string{}, agentapi.ObjectSet{}
			put := func(key, value string) {
				want[key] = value
				writeV2(t, m.From, http.MethodPut, key, url.Values{"value": {value}})
			}
			for i := range 250 {
				name, uid := fmt.Sprint("pod-", i), fmt.Sprint("uid-", i)
				put(pods+"default/"+name, fmt.Sprintf(`{"metadata":{"namespace":"default","name":%q,"uid":%q}}`, name, uid))
				objects.Add("default", name, uid)
			}
			writeV2(t, m.From, http.MethodPut, "/expiring", url.Values{"dir": {"true"}, "ttl": {"3600"}})
			writeV2(t, m.From, http.MethodPut, "/empty", url.Values{"dir": {"true"}})
			for key, value := range map[string]string{"/expiring/a": "1", "/a/b": "", "/a-b": "\"é\"\n", "/a b?%": "x", "/gone": "x"} {
				put(key, value)
			}
			r.Start(m)

			// A change after the verification is not lost.
			put("/late", "x")
			writeV2(t, m.From, http.MethodDelete, "/gone", nil)
			delete(want, "/gone")
			etcdtest.Eventually(t, func(ctx context.Context) (err error) {
				m.Seal, err = m.Client.Seal(ctx, "cold")
				return err
			})
			checkV2Copy(t, m, want)
			got, err := m.Client.Objects(t.Context(), pods)
			if rig.Must(t, err); !got.Matches(objects) || got.Opaque > 0 {
				t.Errorf("got the objects %+v, want %+v", got, objects)
			}
		})
	}
}

func checkV2Copy(t *testing.T, m *rig.Migration, want map[string]string) {
	response, err := m.To.Client.Get(t.Context(), "/", clientv3.WithPrefix())
	rig.Must(t, err)
	got := map[string]string{}
	for _, kv := range response.Kvs {
		key := string(kv.Key)
		if strings.HasPrefix(key, agentapi.MigrationKeyPrefix) {
			continue
		}
		if got[key] = string(kv.Value); (kv.Lease != 0) != (key == "/expiring/a") || kv.ModRevision <= m.Seal.SourceRevision {
			t.Errorf("%s has the lease %d and the revision %d", key, kv.Lease, kv.ModRevision)
		}
	}
	if !maps.Equal(got, want) {
		t.Errorf("the target has %d keys that are not the source's %d", len(got), len(want))
	}
}

func TestVersions(t *testing.T) {
	t.Parallel()
	r := rig.New(t, false)
	old, current := startEtcd34(t, r), r.StartEtcd(etcdtest.Options{})
	for name, m := range map[string]*rig.Migration{
		"an older target":    {From: current, To: old},
		"two minor versions": {From: old, To: current},
		"no v2 API":          {From: current, To: old, Options: agentapi.MigrateOptions{FromV2: true}},
	} {
		if _, err := r.Preflight(m); err == nil || agentapi.AsRefusal(err).Reason != agentapi.ReasonVersionMismatch {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestBetweenOldClusters(t *testing.T) {
	t.Parallel()
	r := rig.New(t, false)
	m := &rig.Migration{From: startEtcd34(t, r), To: startEtcd34(t, r)}
	r.StartGateways(m.From)
	migrateUnderLoad(t, r, m, "forward", faults["None"])
}
