// Package kvass is about Prometheus shards in the meta cluster that scrape control planes of tenants.
package kvass

import (
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/metapilot/metapilot/e2e/metacluster/progress"
	"github.com/metapilot/metapilot/e2e/metacluster/shards"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

// scraped bounds how long targets may take to a shard; it is no measurement.
const scraped = 2 * time.Minute

// all shards.
var all = []string{"prometheus-0", "prometheus-1"}

func TestMain(m *testing.M) { scenario.Main(m) }

// withShards starts a scenario with two shards and a coordinator in its namespace.
func withShards(t *testing.T) *scenario.Scenario {
	var s *scenario.Scenario
	t.Cleanup(func() { // after that of the scenario, which asks what the programs were refused by their roles
		if s == nil {
			return
		}
		ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), time.Minute)
		defer cancel()
		if err := shards.Remove(ctx, s.Cluster, s.Namespace); err != nil {
			t.Error(err)
		}
	})
	s = scenario.New(t)
	var said strings.Builder
	if _, err := shards.Run(s.Context(), s.Cluster, progress.New(&said), s.Namespace); err != nil {
		t.Fatalf("%v\n%s", err, said.String())
	}
	return s
}

func TestEachProgramOfATenantIsScrapedByOneShard(t *testing.T) {
	s := withShards(t)
	tc := hosted.New(s, "scraped", "")
	s.Kubectl("delete", "pod", eachByOne(tc))
	eachByOne(tc)
}

// eachByOne waits until each pod of the tenant answers exactly one shard, and returns a shard that has some. Prometheus itself is asked, not the coordinator.
func eachByOne(tc *hosted.Tenant) (busy string) {
	tc.Helper()
	var programs []string
	for _, component := range []string{"etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"} {
		pods := tc.Pods(tc.Context(), component)
		if len(pods) == 0 {
			tc.Fatalf("tenant %s has no %s", tc.Name, component)
		}
		for _, pod := range pods {
			programs = append(programs, component+" "+pod.Name)
		}
	}
	tc.Eventually("each program is up in one shard", scraped, func(ctx context.Context) (bool, string) {
		got := map[string]string{}
		for _, shard := range all {
			if err := up(ctx, tc, shard, got); err != nil {
				return false, err.Error()
			}
		}
		busy = got[programs[0]]
		lost := slices.ContainsFunc(programs, func(p string) bool { return !slices.Contains(all, got[p]) })
		return !lost && len(got) == len(programs), fmt.Sprint(got)
	})
	return busy
}

// up adds the shard to the tenant's programs that it scrapes.
func up(ctx context.Context, tc *hosted.Tenant, shard string, got map[string]string) error {
	now := fmt.Sprintf("up{namespace=%q}", tc.Home) // a shard that was killed still has on its volume what it scraped before
	query := url.QueryEscape(fmt.Sprintf("%s and time() - timestamp(%s) < 25", now, now))
	out, err := tc.TryKubectl(ctx, "get", "--raw", fmt.Sprintf("/api/v1/namespaces/%s/pods/%s:9090/proxy/api/v1/query?query=%s", tc.Namespace, shard, query))
	if err != nil {
		return err
	}
	var answer struct {
		Data struct {
			Result []struct {
				Metric map[string]string `json:"metric"`
				Value  [2]any            `json:"value"`
			} `json:"result"`
		} `json:"data"`
	}
	if err := json.Unmarshal([]byte(out), &answer); err != nil {
		return err
	}
	for _, r := range answer.Data.Result {
		program := r.Metric["job"] + " " + r.Metric["pod"]
		got[program] += shard // both names if two shards have it
		if r.Value[1] != "1" {
			got[program] += " (down)"
		}
	}
	return nil
}
