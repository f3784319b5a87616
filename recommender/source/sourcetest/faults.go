package sourcetest

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/metapilot/metapilot/recommender/source"
)

// faults turn a healthy server into a failing one.
var faults = map[string]func(healthy http.Handler) http.Handler{
	"aborted response":   aborted,
	"truncated response": truncated,
	"login page":         func(http.Handler) http.Handler { return htmlHandler(http.StatusOK) },
	"proxy error page":   func(http.Handler) http.Handler { return htmlHandler(http.StatusBadGateway) },
	"internal error":     func(http.Handler) http.Handler { return statusHandler(http.StatusInternalServerError) },
	"not ready":          func(http.Handler) http.Handler { return statusHandler(http.StatusServiceUnavailable) },
	"not allowed":        func(http.Handler) http.Handler { return statusHandler(http.StatusForbidden) },
	"not found":          func(http.Handler) http.Handler { return statusHandler(http.StatusNotFound) },
	"other JSON":         func(http.Handler) http.Handler { return jsonHandler(`{"fruit":["apple"]}`) },
	"JSON scalar":        func(http.Handler) http.Handler { return jsonHandler(`7`) },
	"empty body":         func(http.Handler) http.Handler { return jsonHandler(``) },
}

func jsonHandler(text string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		io.WriteString(w, text) //nolint:errcheck // the client may have disconnected
	})
}

func htmlHandler(code int) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/html")
		w.WriteHeader(code)
		io.WriteString(w, "<html><title>Please sign in</title></html>") //nolint:errcheck // the client may have disconnected
	})
}

func statusHandler(code int) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "sorry", code) })
}

// truncated sends the first half of the body as a complete HTTP response.
func truncated(healthy http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		a := httptest.NewRecorder()
		healthy.ServeHTTP(a, r)
		w.Header().Set("Content-Type", a.Header().Get("Content-Type"))
		w.Write(a.Body.Bytes()[:a.Body.Len()/2]) //nolint:errcheck // the client may have disconnected
	})
}

// aborted closes the connection in the middle of the body.
func aborted(healthy http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		truncated(healthy).ServeHTTP(w, r)
		http.NewResponseController(w).Flush() //nolint:errcheck // the client may have disconnected
		panic(http.ErrAbortHandler)
	})
}

// stalled sends half of the body, calls reached, and then hangs.
func stalled(healthy http.Handler, reached func()) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		truncated(healthy).ServeHTTP(w, r)
		http.NewResponseController(w).Flush() //nolint:errcheck // the client may have disconnected
		reached()
		<-r.Context().Done()
	})
}

// swappableHandler lets a test repair a running server.
type swappableHandler struct{ http.Handler }

func testServerFaults(t *testing.T, k Kind) {
	for name, fault := range faults {
		t.Run(name, func(t *testing.T) {
			server := &swappableHandler{fault(k.Serve(sampleReadings()))}
			s := k.newSource(t, server)
			expectFault(t, s.Read(t.Context(), []string{"tc-one"}))
			server.Handler = k.Serve(sampleReadings())
			expectReadings(t, s.Read(t.Context(), []string{"tc-one"}), sampleReadings()[:4]) // those of tc-one
		})
	}
	t.Run("no data", func(t *testing.T) {
		expectFault(t, k.newSource(t, k.Serve(nil)).Read(t.Context(), []string{"tc-one"}))
	})
	t.Run("connection refused", func(t *testing.T) {
		expectFault(t, k.unreachable(t).Read(t.Context(), []string{"tc-one"}))
	})
}

func testHistoryFaults(t *testing.T, k Kind) {
	k.newHistoryReader(t, k.Serve(nil)) // skips the test if the source has no history
	for name, fault := range faults {
		t.Run(name, func(t *testing.T) {
			expectFault(t, k.newHistoryReader(t, fault(k.Serve(sampleReadings()))).History(t.Context(), "tc-one", Noon, Noon.Add(time.Hour)))
		})
	}
}

func (k Kind) unreachable(t *testing.T) source.Source {
	t.Helper()
	server := httptest.NewServer(nil)
	server.Close()
	return k.New(t, server.URL)
}

// expectFault requires a readable fault message and no readings.
func expectFault(t *testing.T, a source.Result) {
	t.Helper()
	t.Logf("fault: %s", a.Fault)
	if len(a.Readings) != 0 {
		t.Errorf("unexpected readings: %q", Lines(a.Readings))
	}
	for _, wrong := range []string{"%!", "<nil>", "\n", "\x00"} {
		if strings.Contains(a.Fault, wrong) {
			t.Errorf("the fault contains %q", wrong)
		}
	}
	if a.Fault == "" || len(a.Fault) > 1000 {
		t.Errorf("the fault has %d characters; want one that fits a status", len(a.Fault))
	}
}

func testCancellation(t *testing.T, k Kind) {
	ctx, cancel := context.WithCancel(t.Context())
	s := k.newSource(t, stalled(k.Serve(sampleReadings()), cancel))
	expectFault(t, s.Read(ctx, []string{"tc-one"}))
	expectFault(t, s.Read(ctx, []string{"tc-one"})) // already canceled
	if h, ok := s.(source.HistoryReader); ok {
		expectFault(t, h.History(ctx, "tc-one", Noon, Noon.Add(time.Hour)))
	}
}
