package web

import (
	"maps"
	"net/http"
	"strings"
	"time"

	"github.com/prometheus/common/model"

	"github.com/metapilot/metapilot/kvass/assign"
	"github.com/metapilot/metapilot/kvass/coordinator"
	"github.com/metapilot/metapilot/kvass/wire"
)

// targetsResponse has the format of Prometheus's /api/v1/targets, so that existing tools can read all shards at once.
type targetsResponse struct {
	Status string `json:"status"`
	Data   struct {
		Active  []targetJSON   `json:"activeTargets"`
		Dropped []struct{}     `json:"droppedTargets"` // always empty; see Counts
		Counts  map[string]int `json:"droppedTargetCounts"`
	} `json:"data"`
}

type targetJSON struct {
	Discovered map[string]string `json:"discoveredLabels"`
	Labels     map[string]string `json:"labels"`
	Pool       string            `json:"scrapePool"`
	URL        string            `json:"scrapeUrl"`
	GlobalURL  string            `json:"globalUrl"`
	Error      string            `json:"lastError"`
	Scraped    time.Time         `json:"lastScrape"`
	Took       float64           `json:"lastScrapeDuration"` // not known
	Health     wire.Health       `json:"health"`
	Interval   string            `json:"scrapeInterval"`
	Timeout    string            `json:"scrapeTimeout"`
	// The remaining fields are kvass's extensions.
	Shard  string            `json:"shard,omitempty"`
	Stage  coordinator.Stage `json:"state"`
	Series int64             `json:"series"`
}

// targets serves /api/v1/targets. It supports the filters scrapePool, shard and state.
func (s *server) targets(w http.ResponseWriter, r *http.Request) {
	v := s.View()
	response := targetsResponse{Status: "success"}
	response.Data.Active, response.Data.Dropped, response.Data.Counts = []targetJSON{}, []struct{}{}, map[string]int{}
	for _, j := range v.Set.Jobs {
		response.Data.Counts[j.Name] = j.Dropped
	}
	pool, shard := r.FormValue("scrapePool"), r.FormValue("shard")
	for i := range v.Set.Targets {
		if r.FormValue("state") == "dropped" || pool != "" && v.Set.Targets[i].Job.JobName != pool {
			continue
		}
		if shard == "" || v.On[i] != assign.None && v.Shards[v.On[i]].Name == shard {
			response.Data.Active = append(response.Data.Active, activeTarget(v, i))
		}
	}
	writeJSON(w, response)
}

func activeTarget(v *coordinator.View, i int) targetJSON {
	t, place := &v.Set.Targets[i], v.Place(i)
	a := targetJSON{
		Discovered: t.Discovered().Map(), Labels: t.Labels.Map(), Pool: t.Job.JobName, URL: t.URL(), GlobalURL: t.URL(), Health: wire.Unknown,
		Interval: t.Labels.Get(model.ScrapeIntervalLabel), Timeout: t.Labels.Get(model.ScrapeTimeoutLabel),
		Stage: place.Stage, Series: int64(v.Loads[i].Series),
	}
	maps.DeleteFunc(a.Labels, func(name, _ string) bool { return strings.HasPrefix(name, model.ReservedLabelPrefix) })
	if place.Shard != nil {
		a.Shard = place.Shard.Name
	}
	if place.Status != nil {
		a.Error, a.Scraped, a.Health = place.Status.Error, place.Status.Scraped, place.Status.Health
	}
	return a
}
