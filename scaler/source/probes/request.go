package probes

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/clock"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// probeRequest is one step of a probe. A new one needs RBAC in operators/tenantcluster/internal/tenantapi/rbac.go.
type probeRequest struct {
	name, method, path, body string
	checkBody                func(io.Reader) error
	timed                    bool // its latency counts towards slowThreshold
}

const configMaps = "/api/v1/namespaces/" + v1alpha1.ProbesNamespace + "/configmaps"

// allRequests check the API server's readiness, reads from etcd, admission, and that the watch cache is current. They
// share one connection, so the watch, which never ends, comes last.
var allRequests = []probeRequest{
	{"readyz", http.MethodGet, "/readyz", "", drainBody, false},
	{"list", http.MethodGet, configMaps + "?limit=1", "", drainBody, true},
	{"dry-run create", http.MethodPost, configMaps + "?dryRun=All",
		`{"apiVersion":"v1","kind":"ConfigMap","metadata":{"generateName":"probe-"}}`, drainBody, true},
	{"watch", http.MethodGet, configMaps + "?watch=true&allowWatchBookmarks=true&sendInitialEvents=true" +
		"&resourceVersionMatch=NotOlderThan", "", awaitInitialEvents, false},
}

// endpointRequests suffice for a tenant that has been healthy for a while, because the master-operator checks its
// writes and watches. That check neither uses the public endpoint nor measures latency.
var endpointRequests = allRequests[:2]

// result is the outcome of a probe. The zero value is success.
type result struct {
	unknown string // why the tenant could not be probed
	failed  string // name of the first failed request
	message string // its error
	slow    bool   // a timed request exceeded slowThreshold
}

// slowThreshold is Kubernetes' SLO for the 99th percentile of single-object requests.
const slowThreshold = time.Second

const maxBodyBytes = 1 << 20

// runProbe sends the requests in order until one fails, and then closes its connections.
func runProbe(ctx context.Context, clk clock.PassiveClock, address string, tlsConfig *tls.Config, requests []probeRequest) result {
	ctx, closeConnections := context.WithCancel(ctx)
	defer closeConnections()
	dialer := &tls.Dialer{Config: tlsConfig}
	c := &http.Client{
		Transport: &http.Transport{
			MaxConnsPerHost: 1, DisableCompression: true, MaxResponseHeaderBytes: 64 << 10,
			// The transport's dial context outlives the request, so use the probe's.
			DialTLSContext: func(_ context.Context, network, address string) (net.Conn, error) {
				conn, err := dialer.DialContext(ctx, network, address)
				if err == nil {
					context.AfterFunc(ctx, func() { conn.Close() })
				}
				return conn, err
			},
		},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	var all result
	for _, r := range requests {
		start := clk.Now()
		err := r.send(ctx, c, "https://"+address)
		all.slow = all.slow || r.timed && clk.Since(start) > slowThreshold
		if err != nil && ctx.Err() != nil {
			err = ctx.Err()
		}
		switch {
		case errors.As(err, new(rejectedError)):
			return result{unknown: "the probe request was rejected: " + r.name + ": " + stableMessage(err)}
		case err != nil:
			return result{failed: r.name, message: r.name + ": " + stableMessage(err)}
		}
	}
	return all
}

func (r *probeRequest) send(ctx context.Context, c *http.Client, server string) error {
	request, err := http.NewRequestWithContext(ctx, r.method, server+r.path, bytes.NewBufferString(r.body))
	if err != nil {
		return err
	}
	request.Header = http.Header{"User-Agent": {v1alpha1.ProbesSecret}, "Accept": {"application/json"}}
	if r.body != "" {
		request.Header.Set("Content-Type", "application/json")
	}
	response, err := c.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	body := io.LimitReader(response.Body, maxBodyBytes)
	if response.StatusCode/100 == 2 {
		return r.checkBody(body)
	}
	err = fmt.Errorf("HTTP %d%s", response.StatusCode, statusMessage(body))
	switch response.StatusCode { // These indicate a problem with the probe, not with the tenant.
	case http.StatusUnauthorized, http.StatusForbidden, http.StatusNotFound,
		http.StatusBadRequest, http.StatusUnprocessableEntity: // from a webhook without dry run, a policy, or no WatchList
		return rejectedError{err}
	}
	return err
}

// rejectedError means that the tenant does not permit the request, so its health is unknown.
type rejectedError struct{ error }

// statusMessage returns ": " and the message of a metav1.Status response, or "".
func statusMessage(body io.Reader) string {
	var s metav1.Status
	if json.NewDecoder(body).Decode(&s) != nil || s.Message == "" {
		return ""
	}
	return ": " + s.Message[:min(len(s.Message), 200)]
}

func drainBody(body io.Reader) error {
	n, err := io.Copy(io.Discard, body)
	if err == nil && n == maxBodyBytes {
		return errors.New("response is larger than 1 MiB")
	}
	return err
}

// awaitInitialEvents reads a watch up to the bookmark that ends its initial events.
func awaitInitialEvents(body io.Reader) error {
	for events := json.NewDecoder(body); ; {
		var event struct {
			Type   string
			Object struct {
				metav1.ObjectMeta `json:"metadata"`
				Message           string
			}
		}
		switch err := events.Decode(&event); {
		case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
			return errors.New("closed before the initial events were delivered")
		case err != nil:
			return err
		case event.Type == "ERROR":
			return fmt.Errorf("received an error event: %s", event.Object.Message)
		case event.Type == "BOOKMARK" && event.Object.Annotations[metav1.InitialEventsAnnotationKey] == "true":
			return nil
		}
	}
}

// stableMessage omits the varying parts of an error, such as the local port, so that the status does not churn.
func stableMessage(err error) string {
	var op *net.OpError
	var urlErr *url.Error
	switch {
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, os.ErrDeadlineExceeded):
		return fmt.Sprintf("timed out after %s", probeTimeout)
	case errors.As(err, &op):
		return op.Op + ": " + op.Err.Error()
	case errors.As(err, &urlErr):
		return urlErr.Err.Error()
	}
	return err.Error()
}
