// Package web answers people and programs who ask a coordinator.
//
//	/                    status, for people
//	/api/v1/targets      all targets in Prometheus's own form, with shard, series and stage
//	/sd/<shard>/<job>    HTTP SD for shards without a sidecar
//	/v1/explain?target=  where a target is scraped, and why
//	/v1/release?job=     POST: give up the targets of a job that are held although its service discovery lost them
//	/metrics, /healthz, /readyz
//
// It only reads, but for releases. Who may ask is for the caller to see to.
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

// Handler of a coordinator's addresses. Guard is put before all that tells of targets.
func Handler(c *coordinator.Coordinator, metrics prometheus.Gatherer, guard func(http.Handler) http.Handler) http.Handler {
	s := &site{c}
	inner := http.NewServeMux()
	inner.HandleFunc("GET /{$}", s.status)
	inner.HandleFunc("GET /api/v1/targets", s.targets)
	inner.HandleFunc("GET /sd/{shard}/{job}", s.discover)
	inner.HandleFunc("GET /v1/explain", s.explain)
	inner.HandleFunc("POST /v1/release", s.release)
	inner.Handle("GET /metrics", promhttp.HandlerFor(metrics, promhttp.HandlerOpts{}))
	all := http.NewServeMux()
	all.Handle("/", byPassword(guard(inner)))
	all.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ok") })
	all.HandleFunc("GET /readyz", s.ready)
	return all
}

type site struct{ *coordinator.Coordinator }

// byPassword lets browsers show the token: they ask people for a password, and the name does not matter.
func byPassword(next http.Handler) http.Handler {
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

// ready once there is a plan. A standby is ready too.
func (s *site) ready(w http.ResponseWriter, _ *http.Request) {
	if waits := s.View().Waits; waits != "" {
		http.Error(w, waits, http.StatusServiceUnavailable)
		return
	}
	fmt.Fprintln(w, "ok")
}

// discover answers with what a shard has to scrape of a job. Prometheus keeps what it has when the answer is an error.
func (s *site) discover(w http.ResponseWriter, r *http.Request) {
	v := s.View()
	if v.Waits != "" || !v.Leads {
		http.Error(w, cmp.Or(v.Waits, "this coordinator is a standby; query the leader"), http.StatusServiceUnavailable)
		return
	}
	for i := range v.Shards {
		if v.Shards[i].Name == r.PathValue("shard") {
			write(w, groups(v, &v.Shards[i], r.PathValue("job")))
			return
		}
	}
	http.Error(w, fmt.Sprintf("shard %q not found", r.PathValue("shard")), http.StatusNotFound)
}

// group of HTTP SD.
type group struct {
	Targets []string          `json:"targets"`
	Labels  map[string]string `json:"labels"`
}

func groups(v *coordinator.View, s *coordinator.Shard, job string) []group {
	all := []group{}
	for _, i := range s.Given {
		if t := &v.Set.Targets[i]; t.Job.JobName == job {
			labels := t.Labels.Map()
			all = append(all, group{[]string{labels["__address__"]}, labels})
			delete(labels, "__address__")
		}
	}
	return all
}

func (s *site) release(w http.ResponseWriter, r *http.Request) {
	job := r.FormValue("job")
	if !s.Discovery.Release(job) {
		http.Error(w, fmt.Sprintf("job %q not found", job), http.StatusNotFound)
		return
	}
	s.Log.Info("Released retained targets", "job", job)
	w.WriteHeader(http.StatusNoContent)
}

// Explanation of one target.
type Explanation struct {
	Target   string            `json:"target"` // its URL
	Key      wire.Key          `json:"key"`
	Job      string            `json:"job"`
	Labels   map[string]string `json:"labels"`
	Shard    string            `json:"shard,omitempty"`
	Stage    coordinator.Stage `json:"stage"`
	Series   float64           `json:"series"`
	Estimate string            `json:"estimate"` // by what the series are known
	Status   *wire.Status      `json:"status,omitempty"`
	Full     float64           `json:"full"` // share of the shard's cap that is used
	Moves    []Move            `json:"moves,omitempty"`
}

// Move of a target, as far back as the coordinator remembers.
type Move = coordinator.Move

// Explanations is the answer to /v1/explain.
type Explanations struct {
	Waits   string        `json:"waits,omitempty"`
	Targets []Explanation `json:"targets"`
}

// most targets that a search shows.
const most = 50

func (s *site) explain(w http.ResponseWriter, r *http.Request) {
	text := r.FormValue("target")
	if text == "" {
		http.Error(w, "missing parameter: use /v1/explain?target=<URL, key, or a part of its labels>", http.StatusBadRequest)
		return
	}
	v := s.View()
	write(w, Explanations{v.Waits, search(v, text)})
}

func search(v *coordinator.View, text string) []Explanation {
	all := []Explanation{}
	for _, i := range v.Search(text, most) {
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

func write(w http.ResponseWriter, value any) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(value) // fails only if the other side has gone
}
