package joined

import (
	"context"
	"encoding/base64"
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/internal/testing/require"
)

// webhookValidity is the lifetime of the webhook's certificate, which has to outlast a long soak test.
const webhookValidity = 7 * 24 * time.Hour

const workloads = `
apiVersion: v1
kind: Secret
metadata: {name: webhook, namespace: default}
data: {tls.crt: %[2]s, tls.key: %[3]s}
---
apiVersion: v1
kind: Pod
metadata: {name: web, namespace: default, labels: {app: web}}
spec:
  containers:
  - {name: web, image: %[1]q, args: [serve]}
  - {name: webhook, image: %[1]q, args: [webhook, /tls], volumeMounts: [{name: tls, mountPath: /tls}]}
  volumes: [{name: tls, secret: {secretName: webhook}}]
---
apiVersion: v1
kind: Pod
metadata: {name: client, namespace: default}
spec:
  containers: [{name: client, image: %[1]q, args: [wait]}]
---
apiVersion: v1
kind: Service
metadata: {name: web, namespace: default}
spec:
  selector: {app: web}
  ports: [{name: http, port: 80, targetPort: 8080}, {name: webhook, port: 443, targetPort: 8443}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: deny}
webhooks:
- name: deny.example.org
  admissionReviewVersions: [v1]
  sideEffects: None
  timeoutSeconds: 5
  objectSelector: {matchLabels: {denied: "true"}}
  rules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [configmaps]}]
  clientConfig: {service: {namespace: default, name: web}, caBundle: %[4]s}
`

// Deploy runs a web server, a client and an admission webhook on the worker.
func (c *Cluster) Deploy() {
	c.Helper()
	ca, err := pki.NewAuthority("webhook", time.Now(), 2*webhookValidity)
	require.NoError(c.T, err)
	pair, err := ca.Issue(pki.Request{CommonName: "web", Hosts: []string{"web.default.svc"}, Validity: webhookValidity}, time.Now())
	require.NoError(c.T, err)
	encode := base64.StdEncoding.EncodeToString
	c.ApplyInside(fmt.Sprintf(workloads, c.Cluster.Images[component.Workload], encode(pair.Cert), encode(pair.Key), encode(ca.Cert)))
}

// MustWork checks logs, exec, DNS, Services and the webhook.
func (c *Cluster) MustWork() {
	c.Helper()
	c.Eventually("logs come through the tunnel", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		out, err := c.Inside(ctx, "logs", "web", "-c", "web")
		return strings.Contains(out, "serving on"), fmt.Sprint(out, err)
	})
	c.Eventually("exec reaches a Service by its DNS name", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		out, err := c.Inside(ctx, "exec", "client", "--", "/workload", "get", "http://web.default.svc.cluster.local")
		return out == "web\n", fmt.Sprint(out, err)
	})
	c.Eventually("the webhook denies a request", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		denied := &corev1.ConfigMap{GenerateName: "a", Labels: map[string]string{"denied": "true"}}
		_, err := c.API.CoreV1().ConfigMaps("default").Create(ctx, denied, metav1.CreateOptions{})
		return strings.Contains(fmt.Sprint(err), "denied by the test webhook"), fmt.Sprint(err)
	})
}

// Continuity returns text that changes when the node stops being Ready, or the web server or its client restart.
func (c *Cluster) Continuity() string {
	c.Helper()
	out, err := c.Inside(c.Context(), "get", "node/"+c.Worker.Name, "pod/web", "pod/client", "-o",
		`jsonpath={range .items[*]}{.metadata.uid} {.status.containerStatuses[*].containerID} {end}`+
			`{.items[0].status.conditions[?(@.type=="Ready")]['status','lastTransitionTime']}`)
	if err != nil {
		c.Fatalf("%v: %s", err, out)
	}
	return out
}
