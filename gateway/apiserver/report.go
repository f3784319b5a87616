package apiserver

import (
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus/promhttp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/internal/contract/gatewayapi"
)

// authorizeAndServeOwnPath authorizes by certificate, so it works with the API server down.
func (g *Gateway) authorizeAndServeOwnPath(id *identity, w http.ResponseWriter, r *http.Request) {
	isReader := func(group string) bool { return group == "system:monitoring" || group == "system:masters" }
	if r.URL.Path != gatewayapi.HealthPath && (id == nil || !slices.ContainsFunc(id.groups, isReader)) {
		writeStatus(w, http.StatusForbidden, metav1.StatusReasonForbidden,
			"this path needs a client certificate in group system:monitoring or system:masters", 0)
		return
	}
	g.serveOwnPath(w, r)
}

func (g *Gateway) serveOwnPath(w http.ResponseWriter, r *http.Request) {
	switch r.URL.Path {
	case gatewayapi.HealthPath:
		fmt.Fprint(w, "ok")
	case gatewayapi.MetricsPath:
		promhttp.HandlerFor(g.metrics.registry, promhttp.HandlerOpts{}).ServeHTTP(w, r)
	case gatewayapi.StatusPath:
		writeJSON(w, http.StatusOK, g.status())
	case gatewayapi.ReportPath:
		report := g.status()
		clients, window := g.usage.Ranking(time.Now())
		report.Clients, report.WindowSeconds = clients, window.Seconds()
		writeJSON(w, http.StatusOK, report)
	default:
		http.NotFound(w, r)
	}
}

func (g *Gateway) status() gatewayapi.Report {
	set := g.rules.Current()
	report := gatewayapi.Report{Digest: set.Digest, Errors: set.Errors}
	for _, r := range set.Rules {
		if !r.Expired(time.Now()) {
			report.Rules = append(report.Rules,
				gatewayapi.Rule{APIGatewayRule: r.APIGatewayRule, Source: r.Source, Hits: r.Hits.Load()})
		}
	}
	return report
}
