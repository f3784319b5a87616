package program

import (
	"net"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"k8s.io/client-go/rest"
)

func TestControllerIsLiveWhileItWaitsForTheAPIServer(t *testing.T) {
	reserved, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	health := reserved.Addr().String()
	wantStatus := func(path string, want int) {
		response, err := http.Get("http://" + health + path)
		if err != nil {
			t.Error(err)
			return
		}
		if response.Body.Close(); response.StatusCode != want {
			t.Errorf("%s answers %d, want %d", path, response.StatusCode, want)
		}
	}
	var requests atomic.Int32
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if requests.Add(1) > 1 {
			w.WriteHeader(http.StatusNotFound)
			return
		}
		wantStatus("/healthz", http.StatusOK)
		wantStatus("/readyz", http.StatusServiceUnavailable)
		w.WriteHeader(http.StatusServiceUnavailable)
	}))
	defer api.Close()
	reserved.Close()
	o := parse(t, "--leader-namespace=default --health-address="+health)
	if err := o.waitForAPIServer(&rest.Config{Host: api.URL}, "test"); err != nil || requests.Load() < 2 {
		t.Fatalf("got %v after %d requests", err, requests.Load())
	}
	if reserved, err = net.Listen("tcp", health); err != nil {
		t.Fatalf("the manager could not serve its probes: %v", err)
	}
	reserved.Close()
}
