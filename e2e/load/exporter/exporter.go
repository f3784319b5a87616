// Package exporter serves many Prometheus targets of adjustable size, each on its own loopback address. It logs every
// scrape, so that tests can find gaps and overlaps.
package exporter

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"
)

// Server serves the targets.
type Server struct {
	port    int
	lock    sync.Mutex
	targets []target
	pages   map[int]string // cached responses, by number of series
}

type target struct {
	series  int
	scrapes []Scrape
}

// Scrape is an entry of a target's scrape log.
type Scrape struct {
	At time.Time
	// Port is the scraper's source port. Prometheus keeps one connection per target, so it identifies the scraper.
	Port int
	// By is the scraper's basic authentication user, if any.
	By string
}

// Start serves n targets with the given number of series each, until ctx is canceled.
func Start(ctx context.Context, n, series int) (*Server, error) {
	listener, err := (&net.ListenConfig{}).Listen(ctx, "tcp4", "0.0.0.0:0") // The only way to listen on all of 127.0.0.0/8.
	if err != nil {
		return nil, err
	}
	s := &Server{port: listener.Addr().(*net.TCPAddr).Port, targets: make([]target, n), pages: map[int]string{}}
	for i := range s.targets {
		s.targets[i].series = series
	}
	server := &http.Server{Handler: s, ReadHeaderTimeout: time.Minute}
	go func() { _ = server.Serve(listener) }()
	context.AfterFunc(ctx, func() { server.Close() })
	return s, nil
}

// Address returns the host and port of target i.
func (s *Server) Address(i int) string {
	return fmt.Sprintf("127.%d.%d.%d:%d", 1+i/62500, i/250%250, 1+i%250, s.port)
}

func targetIndex(a net.Addr) int {
	ip := a.(*net.TCPAddr).IP.To4()
	return (int(ip[1])-1)*62500 + int(ip[2])*250 + int(ip[3]) - 1
}

// Resize sets the number of series of target i.
func (s *Server) Resize(i, series int) {
	s.lock.Lock()
	defer s.lock.Unlock()
	s.targets[i].series = series
}

// Scrapes returns the log of target i. The caller must not modify it.
func (s *Server) Scrapes(i int) []Scrape {
	s.lock.Lock()
	defer s.lock.Unlock()
	return slices.Clip(s.targets[i].scrapes)
}

// ServeHTTP selects the target by the connection's local address.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	i := targetIndex(r.Context().Value(http.LocalAddrContextKey).(net.Addr))
	if i < 0 || i >= len(s.targets) {
		http.NotFound(w, r)
		return
	}
	page := s.recordScrape(i, r)
	w.Header().Set("Content-Type", "text/plain; version=0.0.4; charset=utf-8")
	_, _ = io.WriteString(w, page) // The scraper may have disconnected.
}

// recordScrape logs requests from Prometheus, but not kvass's size probes.
func (s *Server) recordScrape(i int, r *http.Request) string {
	s.lock.Lock()
	defer s.lock.Unlock()
	t := &s.targets[i]
	if strings.HasPrefix(r.UserAgent(), "Prometheus/") {
		address, err := netip.ParseAddrPort(r.RemoteAddr)
		if err == nil {
			by, _, _ := r.BasicAuth()
			t.scrapes = append(t.scrapes, Scrape{time.Now(), int(address.Port()), by})
		}
	}
	return s.page(t.series)
}

func (s *Server) page(series int) string {
	if _, written := s.pages[series]; !written {
		var b strings.Builder
		for n := range series {
			fmt.Fprintf(&b, "load_series{n=\"%d\"} 1\n", n)
		}
		s.pages[series] = b.String()
	}
	return s.pages[series]
}
