package controlplane

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

const metricsAPIManifests = `apiVersion: v1
kind: Service
metadata: {namespace: %[1]s, name: metrics}
spec: {type: ExternalName, externalName: localhost}
---
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata: {name: v1beta1.metrics.k8s.io}
spec:
  group: metrics.k8s.io
  version: v1beta1
  groupPriorityMinimum: 100
  versionPriority: 100
  insecureSkipTLSVerify: true
  service: {namespace: %[1]s, name: metrics, port: %[2]d}
`

const metricsAPIDiscovery = `{"kind":"APIResourceList","apiVersion":"v1","groupVersion":"metrics.k8s.io/v1beta1","resources":[
{"name":"pods","singularName":"","namespaced":true,"kind":"PodMetrics","verbs":["list"]}]}`

// ServeMetricsAPI takes the place of metrics-server until the context ends.
func (p *Plane) ServeMetricsAPI(ctx context.Context, listPods http.HandlerFunc) error {
	mux := http.NewServeMux()
	mux.Handle("GET /apis/metrics.k8s.io/v1beta1/pods", listPods)
	mux.HandleFunc("GET /apis/metrics.k8s.io/v1beta1", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, metricsAPIDiscovery)
	})
	server := httptest.NewTLSServer(mux)
	context.AfterFunc(ctx, server.Close)
	return p.CreateManifests(ctx, fmt.Sprintf(metricsAPIManifests, v1alpha1.SystemNamespace, server.Listener.Addr().(*net.TCPAddr).Port))
}
