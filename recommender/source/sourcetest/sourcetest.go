// Package sourcetest has the conformance tests that every usage source must pass.
package sourcetest

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
	"time"

	"github.com/metapilot/metapilot/recommender/model"
	"github.com/metapilot/metapilot/recommender/source"
)

// Kind describes the source under test.
type Kind struct {
	// Serve returns a fake server with the given readings. The last reading of a container is its current usage.
	Serve func([]source.Reading) http.Handler
	// New returns a source that queries the server at url.
	New func(t *testing.T, url string) source.Source
}

// Noon is the time of the first test reading. It is aligned to five minutes, the step of history queries.
var Noon = time.Date(2026, 11, 23, 12, 0, 0, 0, time.UTC)

var cases = []struct {
	name string
	run  func(*testing.T, Kind)
}{
	{"has a valid name", testName},
	{"returns all readings", testAllReadings},
	{"filters by namespace", testNamespaceFilter},
	{"sends no request without namespaces", testNoNamespaces},
	{"omits missing values", testMissingValues},
	{"passes on invalid values", testInvalidValues},
	{"handles 10000 containers", testLargeResponse},
	{"is safe for concurrent use", testConcurrentReads},
	{"reports server faults and recovers", testServerFaults},
	{"honors cancellation", testCancellation},
	{"returns ordered history within the range", testHistory},
	{"reports server faults in history", testHistoryFaults},
}

// Contract runs all conformance tests.
func Contract(t *testing.T, k Kind) {
	t.Helper()
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) { c.run(t, k) })
	}
}

// newSource starts a test server and returns a source for it.
func (k Kind) newSource(t *testing.T, h http.Handler) source.Source {
	t.Helper()
	server := httptest.NewServer(h)
	t.Cleanup(server.Close)
	return k.New(t, server.URL)
}

// Of returns a reading of a pod's etcd container at an offset from Noon.
func Of(namespace, pod string, after time.Duration, r model.Resource, amount float64) source.Reading {
	return source.Reading{Namespace: namespace, Pod: pod, Container: "etcd", Resource: r, At: Noon.Add(after), Amount: amount}
}

// sampleReadings covers two namespaces. The first has two pods.
func sampleReadings() []source.Reading {
	return []source.Reading{
		Of("tc-one", "etcd-0", 0, model.CPU, 137), Of("tc-one", "etcd-0", 0, model.Memory, 123_456_789),
		Of("tc-one", "etcd-1", 0, model.CPU, 1_500), Of("tc-one", "etcd-1", 0, model.Memory, 1<<30),
		Of("tc-two", "etcd-0", 0, model.CPU, 0), Of("tc-two", "etcd-0", 0, model.Memory, 4096),
	}
}

// Lines formats and sorts readings. Amounts are rounded to three decimals, which hides unit conversion errors.
func Lines(readings []source.Reading) []string {
	lines := make([]string, 0, len(readings))
	for _, r := range readings {
		lines = append(lines, line(r))
	}
	slices.Sort(lines)
	return lines
}

func line(r source.Reading) string {
	return fmt.Sprintf("%s/%s/%s %s %.3f at %s", r.Namespace, r.Pod, r.Container, r.Resource, r.Amount, r.At.UTC().Format(time.RFC3339))
}

// expectReadings requires the readings in any order, and no fault.
func expectReadings(t *testing.T, got source.Result, want []source.Reading) {
	t.Helper()
	if got.Fault != "" {
		t.Errorf("unexpected fault: %s", got.Fault)
	}
	if have, want := Lines(got.Readings), Lines(want); !slices.Equal(have, want) {
		t.Errorf("got %d readings\n%s\nwant %d\n%s", len(have), firstLines(have), len(want), firstLines(want))
	}
}

// Equal reports whether a and b have the same Lines.
func Equal(a, b []source.Reading) bool { return slices.Equal(Lines(a), Lines(b)) }

func firstLines(lines []string) string {
	return fmt.Sprintf("%q", lines[:min(len(lines), 20)])
}
