package utilization

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"k8s.io/client-go/rest"
)

// server answers questions for all pods, and no others.
func server(t *testing.T, answer func(w http.ResponseWriter)) Stream {
	t.Helper()
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet || r.URL.Path != "/apis/metrics.k8s.io/v1beta1/pods" {
			http.NotFound(w, r)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		answer(w)
	}))
	t.Cleanup(s.Close)
	stream, err := NewStream(&rest.Config{Host: s.URL})
	if err != nil {
		t.Fatal(err)
	}
	return stream
}

// told is a response of metrics-server v0.8, with extra fields that are ignored.
const told = `{"kind":"PodMetricsList","apiVersion":"metrics.k8s.io/v1beta1","metadata":{"remaining":[{"items":[]}]},"items":[
{"metadata":{"name":"etcd-0","namespace":"tc-one","creationTimestamp":"2026-11-23T12:00:03Z","labels":{"name":"x"}},"timestamp":"2026-11-23T12:00:00Z","window":"15.021s",
"containers":[{"name":"etcd","usage":{"cpu":"12345678n","memory":"102400Ki"}},{"name":"neighbour","usage":{"cpu":"0","memory":"1Mi"}}]},
{"metadata":{"name":"etcd-1","namespace":"tc-one"},"timestamp":"2026-11-23T12:00:00Z","containers":[]}],"more":1}`

// read is what a stream gives out, in words, and its error.
func read(ctx context.Context, s Stream) (says string, err error) {
	err = s.Read(ctx, func(r *Reading) {
		says += fmt.Sprintf("%s/%s at %s:", r.Metadata.Namespace, r.Metadata.Name, r.Timestamp.Format(time.TimeOnly))
		for _, c := range r.Containers {
			says += fmt.Sprintf(" %s %dm %d", c.Name, c.Usage.CPU.MilliValue(), c.Usage.Memory.Value())
		}
		says += "\n"
	})
	return says, err
}

func TestStreamReadsMetricsServerResponses(t *testing.T) {
	got, err := read(t.Context(), server(t, func(w http.ResponseWriter) { _, _ = io.WriteString(w, told) }))
	if want := "tc-one/etcd-0 at 12:00:00: etcd 13m 104857600 neighbour 0m 1048576\ntc-one/etcd-1 at 12:00:00:\n"; err != nil || got != want {
		t.Errorf("it gives out\n%s%v, want\n%s", got, err, want)
	}
}

// HTTP/2 would put it on the connection that the watches have.
func TestUsageHasAConnectionOfItsOwn(t *testing.T) {
	s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.ProtoMajor != 1 {
			t.Errorf("it asks by %s", r.Proto)
		}
		_, _ = io.WriteString(w, told)
	}))
	s.EnableHTTP2 = true
	s.StartTLS()
	defer s.Close()
	stream, err := NewStream(&rest.Config{Host: s.URL, Insecure: true})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := read(t.Context(), stream); err != nil {
		t.Error(err)
	}
}

func TestNoPodsAreNoFault(t *testing.T) {
	for _, answer := range []string{`{"items":null}`, `{"items":[]}`, `{}`} {
		if got, err := read(t.Context(), server(t, func(w http.ResponseWriter) { _, _ = io.WriteString(w, answer) })); err != nil || got != "" {
			t.Errorf("%s is read as %q, %v", answer, got, err)
		}
	}
}

// Pods are given out while others are still on their way, so that all of them are never held at once.
func TestStreamHoldsNoMoreThanAPod(t *testing.T) {
	taken := make(chan struct{})
	s := server(t, func(w http.ResponseWriter) {
		_, _ = io.WriteString(w, told[:strings.Index(told, `{"metadata":{"name":"etcd-1"`)])
		w.(http.Flusher).Flush()
		select {
		case <-taken:
			_, _ = io.WriteString(w, told[strings.Index(told, `{"metadata":{"name":"etcd-1"`):])
		case <-time.After(30 * time.Second):
		}
	})
	n := 0
	err := s.Read(t.Context(), func(*Reading) {
		if n++; n == 1 {
			close(taken)
		}
	})
	if err != nil || n != 2 {
		t.Errorf("%d pods were given out before the answer was whole, %v", n, err)
	}
}

func TestTruncatedResponseIsAnError(t *testing.T) {
	for end := range len(told) - 1 {
		if got, err := read(t.Context(), server(t, func(w http.ResponseWriter) { _, _ = io.WriteString(w, told[:end]) })); err == nil {
			t.Fatalf("of %d bytes of %d it reads\n%s", end, len(told), got)
		}
	}
}

func TestBadResponsesAreExplained(t *testing.T) {
	for answer, want := range map[string]string{
		`[]`:            "response is not a list: got [, expected {",
		`{"items":{}}`:  "response is not a list: got {, expected [",
		`{"items":[1]}`: "unmarshal JSON number",
		`{"items":[{"containers":[{"usage":{"cpu":"much"}}]}]}`: "quantities must match",
	} {
		if _, err := read(t.Context(), server(t, func(w http.ResponseWriter) { _, _ = io.WriteString(w, answer) })); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s leads to %v, want %s", answer, err, want)
		}
	}
	refused := server(t, func(w http.ResponseWriter) {
		w.WriteHeader(http.StatusForbidden)
		_, _ = io.WriteString(w, `{"kind":"Status","apiVersion":"v1","status":"Failure","message":"you may not","reason":"Forbidden","code":403}`)
	})
	if _, err := read(t.Context(), refused); err == nil || err.Error() != "you may not" {
		t.Errorf("a refusal is told as %v", err)
	}
}

func BenchmarkThousandPods(b *testing.B) {
	const pod = `{"metadata":{"name":"etcd-0","namespace":"tc-one","creationTimestamp":"2026-11-23T12:00:03Z","labels":{"app.kubernetes.io/component":"control-plane",
"app.kubernetes.io/instance":"one","app.kubernetes.io/managed-by":"master-operator","app.kubernetes.io/name":"etcd","app.kubernetes.io/part-of":"metapilot",
"metapilot.io/component":"etcd","metapilot.io/fleet":"fleet","metapilot.io/tenant":"one"}},"timestamp":"2026-11-23T12:00:00Z","window":"15.021s",
"containers":[{"name":"etcd","usage":{"cpu":"12345678n","memory":"102400Ki"}}]}`
	answer := `{"items":[` + strings.Repeat(pod+",", 999) + pod + `]}`
	for b.Loop() {
		if err := decodeList(strings.NewReader(answer), func(*Reading) {}); err != nil {
			b.Fatal(err)
		}
	}
}
