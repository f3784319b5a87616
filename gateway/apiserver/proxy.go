package apiserver

import (
	"encoding/json"
	"errors"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httputil"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/internal/contract/gatewayapi"
)

// exchange is one request on its way through the gateway.
type exchange struct {
	gateway  *Gateway
	writer   http.ResponseWriter
	request  *http.Request
	identity *identity // nil without a client certificate
	kind     requestKind
	list     *list // nil unless it is a list, or a watch that starts with one
	watch    *watch
	status   int // of the API server's response
	// invalidCertificate is true if the client presented an invalid certificate and no token.
	invalidCertificate bool
}

// invalidToken stands in for an invalid client certificate, so that the API server rejects the request and audits it.
const invalidToken = "Bearer invalid-client-certificate"

func (g *Gateway) serveHTTP(w http.ResponseWriter, r *http.Request) {
	id, err := g.authenticate(r)
	if err != nil {
		g.logRarely("Rejected a client certificate", "client", r.RemoteAddr, "error", err)
		closeConnection(w, r)
		(&exchange{gateway: g, writer: w, request: r, invalidCertificate: true}).forward()
		return
	}
	// Like kube-apiserver, keep no HTTP/2 connection of an anonymous client open (CVE-2023-44487).
	if id == nil && !hasToken(r) || rand.Float64() < g.options.GoawayChance {
		closeConnection(w, r)
	}
	if strings.HasPrefix(r.URL.Path, gatewayapi.PathPrefix) {
		g.authorizeAndServeOwnPath(id, w, r)
		return
	}
	kind, target := classify(r)
	x := &exchange{gateway: g, writer: w, request: r, identity: id, kind: kind}
	switch kind {
	case listRequest:
		x.serveList(target)
	case watchRequest:
		x.serveWatch(target)
	case writeRequest:
		x.serveWrite(target)
	case metricsRequest, otherRequest:
		x.forward()
	}
}

// closeConnection makes the server send GOAWAY. Requests in flight on the connection continue.
func closeConnection(w http.ResponseWriter, r *http.Request) {
	if r.ProtoMajor == 2 {
		w.Header().Set("Connection", "close")
	}
}

// forward streams the request to the API server, and the response back.
func (x *exchange) forward() {
	proxy := httputil.ReverseProxy{
		Rewrite: x.rewrite, Transport: x, ModifyResponse: x.modifyResponse, ErrorHandler: x.handleError,
		BufferPool: largeBuffers, ErrorLog: x.gateway.debugLog,
	}
	if x.kind == watchRequest {
		proxy.BufferPool = smallBuffers
	}
	proxy.ServeHTTP(x.writer, x.request)
}

// rewrite runs after hop-by-hop headers have been removed, so a client cannot have the identity headers dropped.
func (x *exchange) rewrite(r *httputil.ProxyRequest) {
	r.Out.URL.Scheme, r.Out.URL.Host = x.gateway.upstream.Scheme, x.gateway.upstream.Host
	r.Out.URL.RawQuery = r.In.URL.RawQuery
	for _, name := range []string{"Forwarded", "X-Forwarded-Host", "X-Forwarded-Proto"} {
		if values, found := r.In.Header[name]; found {
			r.Out.Header[name] = values
		}
	}
	r.Out.Header.Set("X-Forwarded-For", sourceIPs(r.In))
	r.Out.Header.Del("X-Real-Ip")
	x.gateway.stripIdentity(r.Out.Header)
	if x.identity != nil {
		x.identity.setHeaders(r.Out.Header)
	}
	if x.invalidCertificate {
		r.Out.Header.Set("Authorization", invalidToken)
	}
	if x.kind == metricsRequest || x.watch != nil && x.list != nil { // The gateway reads these responses.
		r.Out.Header.Del("Accept-Encoding")
	}
}

// sourceIPs returns the addresses that the client claims, followed by its real one. The audit log lists
// X-Forwarded-For, X-Real-Ip and the peer in that order, so a forwarded X-Real-Ip would displace the real address.
func sourceIPs(r *http.Request) string {
	peer, _, _ := net.SplitHostPort(r.RemoteAddr) // A TCP address always has a port.
	all := []string{r.Header.Get("X-Forwarded-For"), r.Header.Get("X-Real-Ip"), peer}
	return strings.Join(slices.DeleteFunc(all, func(ip string) bool { return ip == "" }), ", ")
}

// RoundTrip picks the transport for the request's kind and credentials, and sends the request.
func (x *exchange) RoundTrip(r *http.Request) (*http.Response, error) {
	c := x.gateway.credentials.Load()
	t := c.withoutCert
	if x.identity != nil {
		t = c.withProxyCert
	}
	switch canShareConn := !isUpgrade(r) && (x.identity != nil || hasToken(r)); {
	case x.kind == listRequest:
		return x.list.roundTrip(t.requests, r)
	case x.kind == watchRequest && canShareConn:
		return t.watches.RoundTrip(r)
	case x.kind == writeRequest && canShareConn:
		return sendWrite(t, r)
	}
	return t.requests.RoundTrip(r)
}

func (x *exchange) modifyResponse(response *http.Response) error {
	x.status = response.StatusCode
	if x.watch != nil {
		x.observeWatch(response)
	}
	switch code := response.StatusCode; {
	case isShutdownRejection(response):
		x.writer.Header().Set("Connection", "close")
	case code == http.StatusUnauthorized:
		closeConnection(x.writer, x.request)
	case code == http.StatusOK && x.kind == metricsRequest:
		return x.gateway.metrics.addTo(response, x.request)
	}
	return nil
}

// isShutdownRejection recognizes the 429 of an API server that is shutting down. HTTP/2 hides its "Connection: close",
// but it is the only 429 without the headers of API Priority and Fairness.
func isShutdownRejection(r *http.Response) bool {
	return r.StatusCode == http.StatusTooManyRequests &&
		(r.Close || r.ProtoMajor == 2 && r.Header.Get("X-Kubernetes-PF-FlowSchema-UID") == "")
}

// handleError responds to a failed upstream request. It sets Retry-After only if the request cannot have had an effect.
func (x *exchange) handleError(w http.ResponseWriter, r *http.Request, err error) {
	if r.Context().Err() != nil {
		return
	}
	x.gateway.metrics.upstreamErrors.Inc()
	x.gateway.logRarely("Request to the API server failed", "error", err)
	message := "the API gateway got no response from the API server: " + err.Error()
	if dial, ok := errors.AsType[*net.OpError](err); ok && dial.Op == "dial" || r.Method == http.MethodGet {
		w.Header().Set("Connection", "close") // a new connection may reach another API server
		writeStatus(w, http.StatusServiceUnavailable, metav1.StatusReasonServiceUnavailable, message, time.Second)
		return
	}
	writeStatus(w, http.StatusBadGateway, metav1.StatusReasonInternalError, message, 0)
}

// writeStatus responds with an error that Kubernetes clients understand.
func writeStatus(w http.ResponseWriter, code int, reason metav1.StatusReason, message string, retryAfter time.Duration) {
	status := metav1.Status{
		APIVersion: "v1", Kind: "Status",
		Status: metav1.StatusFailure, Code: int32(code), Reason: reason, Message: message,
	}
	if retryAfter > 0 {
		seconds := int((retryAfter + time.Second - 1) / time.Second)
		status.Details = &metav1.StatusDetails{RetryAfterSeconds: int32(seconds)}
		w.Header().Set("Retry-After", strconv.Itoa(seconds))
	}
	writeJSON(w, code, status)
}

func writeJSON(w http.ResponseWriter, code int, value any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(code)
	if err := json.NewEncoder(w).Encode(value); err != nil {
		slog.Debug("Cannot write a response", "error", err)
	}
}

// A request holds its copy buffer for as long as it lasts.
var largeBuffers, smallBuffers = &bufferPool{size: 32 << 10}, &bufferPool{size: 4 << 10}

type bufferPool struct {
	size int
	pool sync.Pool
}

func (p *bufferPool) Get() []byte {
	if buffer, ok := p.pool.Get().(*[]byte); ok {
		return *buffer
	}
	return make([]byte, p.size)
}

func (p *bufferPool) Put(buffer []byte) { p.pool.Put(&buffer) }
