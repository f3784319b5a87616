package web

import (
	"bytes"
	_ "embed"
	"fmt"
	"html/template"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/metapilot/metapilot/internal/format/units"
	"github.com/metapilot/metapilot/kvass/assign"
	"github.com/metapilot/metapilot/kvass/coordinator"
	"github.com/metapilot/metapilot/kvass/wire"
)

//go:embed page.html
var pageHTML string

var page = template.Must(template.New("page").Funcs(template.FuncMap{
	"count": units.FormatCount, "percent": func(share float64) string { return fmt.Sprintf("%.0f%%", 100*share) },
	"width": func(share float64) string { return fmt.Sprintf("%.1f", 100*min(share, 1)) },
	"level": cssClass, "clock": func(t time.Time) string { return t.UTC().Format("15:04:05") },
}).Parse(pageHTML))

// statusPage is the data of page.html.
type statusPage struct {
	*coordinator.View
	Stages    map[string]int
	Uncovered []string // URLs
	Down      int
	Lost      string             // names of shards
	Latest    []coordinator.Move // newest first
	Query     string
	Found     []Explanation
}

func (s *server) status(w http.ResponseWriter, r *http.Request) {
	v := s.View()
	p := statusPage{View: v, Stages: map[string]int{}, Latest: slices.Clone(v.Moves[max(0, len(v.Moves)-20):]), Query: r.FormValue("q")}
	slices.Reverse(p.Latest)
	for i := range v.Set.Targets {
		place := v.Place(i)
		p.Stages[string(place.Stage)]++
		if place.Status != nil && place.Status.Health == wire.Down {
			p.Down++
		}
		if v.On[i] == assign.None && len(p.Uncovered) < maxResults {
			p.Uncovered = append(p.Uncovered, v.Set.Targets[i].URL())
		}
	}
	var lost []string
	for i := range v.Shards {
		if v.Shards[i].Lost {
			lost = append(lost, v.Shards[i].Name)
		}
	}
	p.Lost = strings.Join(lost, ", ")
	if p.Query != "" {
		p.Found = search(v, p.Query)
	}
	var out bytes.Buffer
	if err := page.Execute(&out, p); err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'; form-action 'self'")
	_, _ = out.WriteTo(w) // The client may have disconnected.
}

// Stale describes a replica that has not responded recently, and otherwise returns "".
func (statusPage) Stale(r coordinator.Replica) string {
	switch age := time.Since(r.Heard); {
	case r.Heard.IsZero():
		return "never responded"
	case age > 20*time.Second:
		return "no response for " + age.Round(time.Second).String()
	}
	return ""
}

func cssClass(share float64) string {
	switch {
	case share > 1:
		return "bad"
	case share > 0.85:
		return "warn"
	}
	return "good"
}
