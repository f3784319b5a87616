package coordinator

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
)

func TestUndiscoveredJobsAreExported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := begin(t, "a")
		w.now(connect)
		w.configure(t, twenty()+"- {job_name: custom, own_sd_configs: [{}]}\n"+
			"- {job_name: broken, http_sd_configs: [{url: 'https://127.0.0.1:1', tls_config: {ca_file: missing.crt}}]}\n")
		c, _ := w.coordinate(t.Context(), t)
		expect := func(want ...string) {
			t.Helper()
			time.Sleep(2 * time.Minute)
			families, err := c.Registry.(prometheus.Gatherer).Gather()
			if err != nil {
				t.Fatal(err)
			}
			var got []string
			for _, family := range families {
				if family.GetName() != "metapilot_kvass_job_undiscovered" {
					continue
				}
				for _, m := range family.Metric {
					got = append(got, m.Label[0].GetValue()+" "+m.Label[1].GetValue())
				}
			}
			if !slices.Equal(got, want) {
				t.Errorf("got %q, want %q", got, want)
			}
		}
		expect("NoResponse broken", "Unsupported custom")
		w.configure(t, twenty()+"- {job_name: custom}\n- {job_name: broken}\n")
		expect()
	})
}

func TestShardSeriesLastAsLongAsTheirShard(t *testing.T) {
	m := newMetrics(prometheus.NewRegistry())
	report := func(name string) {
		var s Shard
		s.Name = name
		m.reportShards(&View{Shards: []Shard{s}})
	}
	report("a")
	series := m.load.WithLabelValues("a")
	report("a")
	if m.load.WithLabelValues("a") != series {
		t.Error("the series was deleted and created again")
	}
	report("b")
	if got := testutil.CollectAndCount(m.load); got != 1 {
		t.Errorf("got %d series for one renamed shard", got)
	}
}
