package sidecar

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/prometheus/common/model"
)

func serverAt(t *testing.T, url string) *server {
	t.Helper()
	s, err := newServer(url)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestSizesAreReadDespiteWarnings(t *testing.T) {
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"status": "success", "warnings": ["remote_read: connection refused"],
			"data": {"resultType": "vector", "result": [
				{"metric": {"__name__": "scrape_samples_scraped", "job": "j", "instance": "a"}, "value": [1, "20"]}]}}`)
	}))
	defer api.Close()
	all, err := serverAt(t, api.URL).samples(t.Context())
	got, want := all[model.LabelSet{"job": "j", "instance": "a"}.Fingerprint()], sampleCounts{20, -1}
	if err != nil || got != want {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
}

func TestInvalidServerURLIsRejected(t *testing.T) {
	_, err := New(Options{Folder: t.TempDir(), Server: "localhost:9090"}, nil)
	if err == nil || !strings.Contains(err.Error(), "invalid Prometheus URL") {
		t.Errorf("got %v", err)
	}
}

// TestFailedScrapeReportsNoSize: it has no samples, and the target is as large as before. Taken for small, it would draw others to its shard.
func TestFailedScrapeReportsNoSize(t *testing.T) {
	for name, tc := range map[string]struct {
		up   string
		want sampleCounts
	}{
		"answered":       {"1", sampleCounts{20, 15}},
		"did not":        {"0", sampleCounts{-1, -1}},
		"nobody can say": {"", sampleCounts{20, 15}},
	} {
		t.Run(name, func(t *testing.T) {
			result := `{"metric": {"__name__": "scrape_samples_scraped", "instance": "a"}, "value": [1, "20"]},
				{"metric": {"__name__": "scrape_samples_post_metric_relabeling", "instance": "a"}, "value": [1, "15"]}`
			if tc.up != "" {
				result = fmt.Sprintf(`{"metric": {"__name__": "up", "instance": "a"}, "value": [1, "%s"]}, %s`, tc.up, result)
			}
			api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				fmt.Fprintf(w, `{"status": "success", "data": {"resultType": "vector", "result": [%s]}}`, result)
			}))
			defer api.Close()
			all, err := serverAt(t, api.URL).samples(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			if got := all[model.LabelSet{"instance": "a"}.Fingerprint()]; got != tc.want {
				t.Errorf("got %+v, want %+v", got, tc.want)
			}
		})
	}
}

// Prometheus scrapes no target of an unwatched file, and only a counter shows that.
func TestUnwatchedFilesAreDetected(t *testing.T) {
	for failed, want := range map[int]bool{0: false, 2: true} {
		api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, "# TYPE prometheus_sd_file_watcher_errors_total counter\nprometheus_sd_file_watcher_errors_total %d\n", failed)
		}))
		defer api.Close()
		state, err := serverAt(t, api.URL).state(t.Context())
		if err != nil || strings.Contains(state.Problem, "fs.inotify.max_user_instances") != want {
			t.Errorf("%d failed: %+v, %v", failed, state, err)
		}
	}
}
