// Package web serves the coordinator's status page and API.
//
//	/                    status page
//	/api/v1/targets      all targets in Prometheus's own form, with shard, series and state
//	/sd/<shard>/<job>    HTTP SD for shards without a sidecar
//	/v1/explain?target=  where a target is scraped, and why
//	/v1/release?job=     POST: end the removal delay of a job's vanished targets
//	/metrics, /healthz, /readyz
package web

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/metapilot/metapilot/kvass/coordinator"
	"github.com/metapilot/metapilot/kvass/wire"
)

// Handler returns the routes. guard authenticates all of them except the health checks.
func Handler(c *coordinator.Coordinator, metrics prometheus.Gatherer, guard func(http.Handler) http.Handler) http.Handler {
	s := &server{c}
	inner := http.NewServeMux()
	inner.HandleFunc("GET /{$}", s.status)
	inner.HandleFunc("GET /api/v1/targets", s.targets)
	inner.HandleFunc("GET /sd/{shard}/{job}", s.httpSD)
	inner.HandleFunc("GET /v1/explain", s.explain)
	inner.HandleFunc("POST /v1/release", s.release)
	inner.Handle("GET /metrics", promhttp.HandlerFor(metrics, promhttp.HandlerOpts{}))
	all := http.NewServeMux()
	all.Handle("/", basicAuthAsToken(guard(inner)))
	all.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ok") })
	all.HandleFunc("GET /readyz", s.ready)
	return all
}

type server struct{ *coordinator.Coordinator }

// basicAuthAsToken lets browsers log in with the token as the password and any user name.
func basicAuthAsToken(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, password, ok := r.BasicAuth(); ok {
			r = r.Clone(r.Context())
			r.Header.Set("Authorization", "Bearer "+password)
		} else if r.Header.Get("Authorization") == "" {
			w.Header().Set("WWW-Authenticate", `Basic realm="kvass: the token is the password"`)
		}
		next.ServeHTTP(w, r)
	})
}

// ready succeeds once there is a plan, also on a standby.
func (s *server) ready(w http.ResponseWriter, _ *http.Request) {
	if reason := s.View().Waits; reason != "" {
		http.Error(w, reason, http.StatusServiceUnavailable)
		return
	}
	fmt.Fprintln(w, "ok")
}

// httpSD serves a shard's targets of one job. On an error, Prometheus keeps its current targets.
func (s *server) httpSD(w http.ResponseWriter, r *http.Request) {
	v := s.View()
	if v.Waits != "" || !v.Leads { // There is no plan yet, or this is a standby.
		http.Error(w, cmp.Or(v.Waits, "this coordinator is a standby; query the leader"), http.StatusServiceUnavailable)
		return
	}
	for i := range v.Shards {
		if v.Shards[i].Name == r.PathValue("shard") {
			writeJSON(w, groups(v, &v.Shards[i], r.PathValue("job")))
			return
		}
	}
	http.Error(w, fmt.Sprintf("shard %q not found", r.PathValue("shard")), http.StatusNotFound)
}

// group is a target group in the HTTP SD format.
type group struct {
	Targets []string          `json:"targets"`
	Labels  map[string]string `json:"labels"`
}

func groups(v *coordinator.View, s *coordinator.Shard, job string) []group {
	all := []group{}
	for _, i := range s.Given { // the targets that the shard must scrape now
		if t := &v.Set.Targets[i]; t.Job.JobName == job {
			labels := t.Labels.Map()
			all = append(all, group{[]string{labels["__address__"]}, labels})
			delete(labels, "__address__")
		}
	}
	return all
}

func (s *server) release(w http.ResponseWriter, r *http.Request) {
	job := r.FormValue("job")
	if !s.Discovery.Release(job) {
		http.Error(w, fmt.Sprintf("job %q not found", job), http.StatusNotFound)
		return
	}
	s.Log.Info("Released retained targets", "job", job)
	w.WriteHeader(http.StatusNoContent)
}

// Explanation describes where a target is scraped, and why.
type Explanation struct {
	Target   string            `json:"target"` // its URL
	Key      wire.Key          `json:"key"`
	Job      string            `json:"job"`
	Labels   map[string]string `json:"labels"`
	Shard    string            `json:"shard,omitempty"`
	Stage    coordinator.Stage `json:"stage"`
	Series   float64           `json:"series"`
	Estimate string            `json:"estimate"` // the origin of Series
	Status   *wire.Status      `json:"status,omitempty"`
	Full     float64           `json:"full"` // the shard's utilization
	Moves    []Move            `json:"moves,omitempty"`
}

// Move is a recent reassignment of a target.
type Move = coordinator.Move

// Explanations is the response of /v1/explain.
type Explanations struct {
	Waits   string        `json:"waits,omitempty"` // why there is no plan yet, or empty
	Targets []Explanation `json:"targets"`
}

const maxResults = 50

func (s *server) explain(w http.ResponseWriter, r *http.Request) {
	text := r.FormValue("target")
	if text == "" {
		http.Error(w, "missing parameter: use /v1/explain?target=<URL, key, or a part of its labels>", http.StatusBadRequest)
		return
	}
	v := s.View()
	writeJSON(w, Explanations{v.Waits, search(v, text)})
}

func search(v *coordinator.View, text string) []Explanation {
	all := []Explanation{}
	for _, i := range v.Search(text, maxResults) {
		all = append(all, explain(v, i))
	}
	return all
}

func explain(v *coordinator.View, i int) Explanation {
	t, place := &v.Set.Targets[i], v.Place(i)
	e := Explanation{
		Target: t.URL(), Key: t.Key, Job: t.Job.JobName, Labels: t.Labels.Map(), Stage: place.Stage, Status: place.Status,
		Series: v.Loads[i].Series, Estimate: string(v.Loads[i].Source), Moves: v.MovesOf(t.Key),
	}
	if place.Shard != nil {
		e.Shard, e.Full = place.Shard.Name, place.Shard.Full()
	}
	return e
}

func writeJSON(w http.ResponseWriter, value any) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(value) // The client may have disconnected.
}
