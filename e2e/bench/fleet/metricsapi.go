package main

import (
	"compress/gzip"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"
)

// metricsAPI imitates metrics-server: no pagination, gzip, labels, and new samples every 15 s.
type metricsAPI struct{ tenants int }

const resolution = 15 * time.Second

// listPods ignores write errors, because the client may have gone.
func (m metricsAPI) listPods(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	into := io.Writer(w)
	if strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") {
		w.Header().Set("Content-Encoding", "gzip")
		zip, err := gzip.NewWriterLevel(w, gzip.BestSpeed)
		if err != nil {
			panic(err) // the level is a constant
		}
		defer func() { _ = zip.Close() }()
		into = zip
	}
	_, _ = io.WriteString(into, `{"kind":"PodMetricsList","apiVersion":"metrics.k8s.io/v1beta1","metadata":{},"items":[`)
	var chunk []byte
	for i := range m.tenants {
		chunk = chunk[:0]
		for j := range components {
			if i+j > 0 {
				chunk = append(chunk, ',')
			}
			chunk = appendPodMetrics(chunk, i, &components[j])
		}
		if _, err := into.Write(chunk); err != nil {
			return
		}
	}
	_, _ = io.WriteString(into, "]}\n")
}

// appendPodMetrics appends a pod's PodMetrics, with 10% noise and a timestamp that differs between nodes.
func appendPodMetrics(into []byte, i int, c *tenantComponent) []byte {
	nodeOffset := time.Duration(i/tenantsPerNode%15) * time.Second
	at := time.Now().Add(-nodeOffset).Truncate(resolution).Add(nodeOffset)
	noise := 0.9 + 0.2*rand.Float64()
	return fmt.Appendf(into, `{"metadata":{"name":"%s","namespace":"%s","creationTimestamp":"%s","labels":{"app.kubernetes.io/component":"control-plane",`+
		`"app.kubernetes.io/instance":"%s","app.kubernetes.io/managed-by":"master-operator","app.kubernetes.io/name":"%s","app.kubernetes.io/part-of":"metapilot",`+
		`"metapilot.io/component":"%s","metapilot.io/fleet":"fleet","metapilot.io/tenant":"%s","pod-template-hash":"6f7d9c5b8d"}},"timestamp":"%s","window":"15.021s",`+
		`"containers":[{"name":"%s","usage":{"cpu":"%dn","memory":"%dKi"}}]}`,
		c.Pod, namespaceOf(i), time.Now().UTC().Format(time.RFC3339), nameOf(i), c.Name, c.Name, nameOf(i), at.UTC().Format(time.RFC3339), c.Name,
		int64(noise*baseUsage(c, "cpu")*1e9), int64(noise*baseUsage(c, "memory")/1024))
}

func baseUsage(c *tenantComponent, resourceName string) float64 {
	q := resource.MustParse(c.Uses[resourceName])
	return q.AsApproximateFloat64()
}
