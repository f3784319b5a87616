package apiserver

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
)

func TestSkipLimitStreamsWithinItsBound(t *testing.T) {
	t.Parallel()
	var size, wholeLists atomic.Int64
	f, _ := startWithStub(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Has("limit") {
			fmt.Fprint(w, "page")
			return
		}
		wholeLists.Add(1)
		fmt.Fprint(w, strings.Repeat("x", int(size.Load())))
	})
	f.setRules(t, `{"featureGates":{"TKEListSkipLimit":true},
		"rules":[{"name":"a","action":"SkipLimit","resource":"*","maxResponseMiB":1}]}`)
	const page, aborted = len("page"), -1
	for i, step := range []struct {
		resource               string
		size, want, wholeLists int
	}{
		{"pods", 100, 100, 1},
		{"pods", 200 << 10, 200 << 10, 2}, // measured, and then streamed
		{"pods", 300 << 10, 300 << 10, 1},
		{"pods", 1<<20 + 1, aborted, 1},
		{"pods", 1<<20 + 1, page, 0},
		{"secrets", 1 << 20, 1 << 20, 2},
		{"secrets", 1<<20 + 1, page, 1}, // one that was near the bound is measured again
	} {
		size.Store(int64(step.size))
		r := f.get(t, f.alice, "/api/v1/"+step.resource+"?limit=500")
		got := len(r.body)
		if r.code != http.StatusOK {
			got = aborted
		}
		if n := int(wholeLists.Swap(0)); got != step.want || n != step.wholeLists {
			t.Errorf("step %d: got %d bytes from %d whole lists, want %+v", i, got, n, step)
		}
	}
}

func TestHangingAPIDoesNotDelayListsOfAnotherGroup(t *testing.T) {
	t.Parallel()
	hanging, release := make(chan struct{}), make(chan struct{})
	f, _ := startWithStub(t, func(_ http.ResponseWriter, r *http.Request) {
		if strings.Contains(r.URL.Path, "metrics.k8s.io") {
			close(hanging)
			<-release
		}
	})
	defer close(release)
	go f.get(t, f.alice, "/apis/metrics.k8s.io/v1beta1/pods")
	<-hanging
	f.mustSend(t, "GET", "/api/v1/pods", "")
}

func TestSearchByNameInAllNamespacesIsAList(t *testing.T) {
	for path, want := range map[string]requestKind{
		"pods": listRequest, "namespaces/a/pods": otherRequest, "nodes": otherRequest, "namespaces": otherRequest,
	} {
		r := httptest.NewRequestWithContext(t.Context(), "GET", "/api/v1/"+path+"?fieldSelector=metadata.name=a", nil)
		if got, _ := classify(r); got != want {
			t.Errorf("%s is of kind %d, want %d", path, got, want)
		}
	}
}
