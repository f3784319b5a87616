package sourcetest

import (
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/metapilot/metapilot/recommender/model"
	"github.com/metapilot/metapilot/recommender/source"
)

var namePattern = regexp.MustCompile(`^[a-z]([a-z0-9-]*[a-z0-9])?$`)

func testName(t *testing.T, k Kind) {
	if got := k.newSource(t, k.Serve(nil)).Name(); !namePattern.MatchString(got) {
		t.Errorf("name is %q, want one like metrics-server", got)
	}
}

func testAllReadings(t *testing.T, k Kind) {
	expectReadings(t, k.newSource(t, k.Serve(sampleReadings())).Read(t.Context(), []string{"tc-one", "tc-two"}), sampleReadings())
}

// testNamespaceFilter relies on the order of sampleReadings: the first four are in tc-one, and the others in tc-two.
func testNamespaceFilter(t *testing.T, k Kind) {
	expectReadings(t, k.newSource(t, k.Serve(sampleReadings())).Read(t.Context(), []string{"tc-two"}), sampleReadings()[4:])
}

func testNoNamespaces(t *testing.T, k Kind) {
	s := k.newSource(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { t.Errorf("unexpected request for %s", r.URL) }))
	expectReadings(t, s.Read(t.Context(), nil), nil)
}

// testMissingValues accepts any Fault, because not every server reveals that a value is missing.
func testMissingValues(t *testing.T, k Kind) {
	some := []source.Reading{sampleReadings()[1], sampleReadings()[2]}
	got := k.newSource(t, k.Serve(some)).Read(t.Context(), []string{"tc-one"})
	got.Fault = ""
	expectReadings(t, got, some)
}

func testInvalidValues(t *testing.T, k Kind) {
	invalid := []source.Reading{Of("tc-one", "etcd-0", 0, model.CPU, -5), Of("tc-one", "etcd-0", 0, model.Memory, 1<<60)}
	expectReadings(t, k.newSource(t, k.Serve(invalid)).Read(t.Context(), []string{"tc-one"}), invalid)
}

func testLargeResponse(t *testing.T, k Kind) {
	many, namespaces := make([]source.Reading, 0, 20_000), make([]string, 0, 1000)
	for n := range 1000 {
		namespaces = append(namespaces, fmt.Sprintf("tc-of-a-user-with-a-long-name-%d", n))
		for p := range 10 {
			pod := fmt.Sprintf("kube-apiserver-7d4b9c6f5-%d", p)
			many = append(many, Of(namespaces[n], pod, 0, model.CPU, float64(n)), Of(namespaces[n], pod, 0, model.Memory, float64(p)))
		}
	}
	expectReadings(t, k.newSource(t, k.Serve(many)).Read(t.Context(), namespaces), many)
}

func testConcurrentReads(t *testing.T, k Kind) {
	s := k.newSource(t, k.Serve(sampleReadings()))
	var all sync.WaitGroup
	for range 8 {
		all.Go(func() { expectReadings(t, s.Read(t.Context(), []string{"tc-one"}), sampleReadings()[:4]) })
	}
	all.Wait()
}

// testHistory queries part of a 90-minute history of two pods.
func testHistory(t *testing.T, k Kind) {
	var past, want []source.Reading
	for _, pod := range []string{"etcd-0", "etcd-1"} {
		for at := time.Duration(0); at <= 90*time.Minute; at += 5 * time.Minute {
			for r := range model.Resources {
				past = append(past, Of("tc-one", pod, at, r, 100+at.Minutes()), Of("tc-two", pod, at, r, 7))
				if at >= 10*time.Minute && at <= 80*time.Minute {
					want = append(want, Of("tc-one", pod, at, r, 100+at.Minutes()))
				}
			}
		}
	}
	h := k.newHistoryReader(t, k.Serve(past))
	got := h.History(t.Context(), "tc-one", Noon.Add(10*time.Minute), Noon.Add(80*time.Minute))
	expectReadings(t, got, want)
	mustBeInOrder(t, got.Readings)
	expectReadings(t, h.History(t.Context(), "tc-one", Noon.Add(8*time.Minute), Noon.Add(82*time.Minute)), want) // the same times again
	expectReadings(t, h.History(t.Context(), "tc-one", Noon.Add(time.Hour), Noon), nil)
}

// newHistoryReader skips the test if the source has no history.
func (k Kind) newHistoryReader(t *testing.T, h http.Handler) source.HistoryReader {
	t.Helper()
	s, ok := k.newSource(t, h).(source.HistoryReader)
	if !ok {
		t.Skip("the source has no history")
	}
	return s
}

func mustBeInOrder(t *testing.T, readings []source.Reading) {
	t.Helper()
	for container, series := range byContainer(readings) {
		if !slices.IsSortedFunc(series, func(a, b source.Reading) int { return a.At.Compare(b.At) }) {
			t.Errorf("the readings of %s are not in order of time: %v", container, series)
		}
	}
}

func byContainer(readings []source.Reading) map[string][]source.Reading {
	all := map[string][]source.Reading{}
	for _, r := range readings {
		key := fmt.Sprintf("%s/%s/%s %s", r.Namespace, r.Pod, r.Container, r.Resource)
		all[key] = append(all[key], r)
	}
	return all
}
