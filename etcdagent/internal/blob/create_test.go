package blob

import (
	"errors"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

func serveBucket(t *testing.T, handle http.HandlerFunc) Store {
	t.Setenv("AWS_ACCESS_KEY_ID", "id")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	server := httptest.NewServer(handle)
	t.Cleanup(server.Close)
	store, err := Open(agentapi.Storage{Bucket: "backups", Endpoint: server.URL, Region: "local"})
	if err != nil {
		t.Fatal(err)
	}
	return store
}

func TestBucketWithoutConditionalWrites(t *testing.T) {
	var rejected, stored atomic.Int32
	store := serveBucket(t, func(w http.ResponseWriter, r *http.Request) {
		switch body, _ := io.ReadAll(r.Body); {
		case r.Method == http.MethodHead:
			w.WriteHeader(http.StatusNotFound)
		case r.Header.Get("If-None-Match") != "":
			rejected.Add(1)
			w.WriteHeader(http.StatusNotImplemented)
		case strings.Contains(string(body), "content"):
			stored.Add(1)
		}
	})
	for _, name := range []string{"a", "b"} {
		if err := store.Put(t.Context(), name, strings.NewReader("content"), 7); err != nil {
			t.Fatal(err)
		}
	}
	if rejected.Load() != 1 || stored.Load() != 2 {
		t.Errorf("%d requests were rejected and %d stored, want 1 and 2", rejected.Load(), stored.Load())
	}
}

func TestRefusedOverwriteIsNamed(t *testing.T) {
	for _, status := range []int{http.StatusForbidden, http.StatusPreconditionFailed} {
		store := serveBucket(t, func(w http.ResponseWriter, r *http.Request) {
			if w.Header().Set("Last-Modified", time.Now().UTC().Format(http.TimeFormat)); r.Method == http.MethodPut {
				w.WriteHeader(status)
			}
		})
		if err := store.Put(t.Context(), "a", strings.NewReader("x"), 1); !errors.Is(err, fs.ErrExist) {
			t.Errorf("status %d: got %v", status, err)
		}
	}
}
