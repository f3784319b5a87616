package s3server

import (
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"sync"
	"time"
)

const (
	delay        = 2 * time.Second
	slowDownBody = `<Error><Code>SlowDown</Code><Message>Please reduce your request rate.</Message></Error>`
)

// Proxy forwards requests to a Server. After Disturb, it behaves like an overloaded S3 service.
type Proxy struct {
	URL string

	server    *http.Server
	transport *http.Transport
	upstream  http.Handler

	mu      sync.Mutex
	random  *rand.Rand // Nil unless the proxy is flaky.
	pending []int      // What remains of the current round, as indexes of flakyHandlers.
	rounds  int
}

// flakyHandlers are the ways in which a flaky proxy handles a request. A round uses each once, in random order.
var flakyHandlers = []func(upstream http.Handler, w http.ResponseWriter, r *http.Request){
	http.Handler.ServeHTTP, // Forwards the request unchanged.
	func(_ http.Handler, w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body) // Otherwise the client may see a broken pipe instead of the response.
		w.Header().Set("Content-Type", "application/xml")
		w.WriteHeader(http.StatusServiceUnavailable)
		_, _ = io.WriteString(w, slowDownBody)
	},
	func(_ http.Handler, w http.ResponseWriter, _ *http.Request) { reset(w) },
	// The request takes effect, but the client does not learn that.
	func(upstream http.Handler, w http.ResponseWriter, r *http.Request) {
		upstream.ServeHTTP(httptest.NewRecorder(), r)
		reset(w)
	},
	func(upstream http.Handler, w http.ResponseWriter, r *http.Request) {
		time.Sleep(delay)
		upstream.ServeHTTP(w, r)
	},
}

// StartProxy starts a proxy on a free port of the server's address.
func (s *Server) StartProxy() (*Proxy, error) {
	target, err := url.Parse(s.URL)
	if err != nil {
		return nil, err
	}
	listener, err := net.Listen("tcp", net.JoinHostPort(target.Hostname(), "0"))
	if err != nil {
		return nil, err
	}
	p := &Proxy{URL: "http://" + listener.Addr().String(), transport: &http.Transport{DisableCompression: true}}
	p.upstream = &httputil.ReverseProxy{Transport: p.transport, Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(target)
		r.Out.Host = r.In.Host // The Host header is part of the request's signature.
	}}
	p.server = &http.Server{Handler: http.HandlerFunc(p.serve), ReadHeaderTimeout: time.Minute}
	go func() { _ = p.server.Serve(listener) }() // It returns when Stop is called.
	return p, nil
}

// Stop closes the listener and all connections.
func (p *Proxy) Stop() {
	_ = p.server.Close()
	p.transport.CloseIdleConnections()
}

// Disturb answers requests with 503 SlowDown, resets them or delays them, in a seeded order, until heal is called.
func (p *Proxy) Disturb(seed uint64) (heal func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.random, p.pending, p.rounds = rand.New(rand.NewPCG(seed, 0)), nil, 0
	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.random = nil
	}
}

// Rounds returns how often every kind of disturbance has occurred since Disturb.
func (p *Proxy) Rounds() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.rounds
}

func (p *Proxy) serve(w http.ResponseWriter, r *http.Request) {
	flakyHandlers[p.nextHandler()](p.upstream, w, r)
}

func (p *Proxy) nextHandler() (next int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.random == nil {
		return 0 // the handler that only forwards
	}
	if len(p.pending) == 0 {
		p.pending = p.random.Perm(len(flakyHandlers))
	}
	next, p.pending = p.pending[0], p.pending[1:]
	if len(p.pending) == 0 {
		p.rounds++
	}
	return next
}

// reset ends the connection with a TCP reset.
func reset(w http.ResponseWriter) {
	connection, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		panic(http.ErrAbortHandler)
	}
	_ = connection.(*net.TCPConn).SetLinger(0)
	_ = connection.Close()
}
