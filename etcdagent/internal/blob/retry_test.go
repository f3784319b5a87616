package blob

import (
	"bytes"
	"crypto/rand"
	"errors"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
)

// cutWriter breaks the connection after some bytes.
type cutWriter struct {
	http.ResponseWriter
	left int
}

func (w *cutWriter) Write(p []byte) (int, error) {
	if w.left -= len(p); w.left < 0 {
		w.ResponseWriter.(http.Flusher).Flush()
		panic(http.ErrAbortHandler)
	}
	return w.ResponseWriter.Write(p)
}

func flakyBucket(t *testing.T, handle http.HandlerFunc) Store {
	server := httptest.NewServer(handle)
	t.Cleanup(server.Close)
	client, err := minio.New(strings.TrimPrefix(server.URL, "http://"), &minio.Options{
		Creds: credentials.NewStaticV4("id", "secret", ""), Region: "local", MaxRetries: 1,
	})
	if err != nil {
		t.Fatal(err)
	}
	return WithRetries(bucket{client: client, name: "backups", prefix: "prefix"})
}

func TestReadsOutlastThrottlingAndCutConnections(t *testing.T) {
	for name, size := range map[string]int{"small": 100_000, "large": 5 << 20} {
		t.Run(name, func(t *testing.T) {
			content, requests := make([]byte, size), atomic.Int32{}
			_, _ = rand.Read(content)
			store := flakyBucket(t, func(w http.ResponseWriter, r *http.Request) {
				switch n := requests.Add(1); {
				case n <= 2 || n == 4:
					w.WriteHeader(http.StatusServiceUnavailable)
					return
				case n == 3 || size > smallObjectBytes: // No response has the whole of the large object.
					w = &cutWriter{w, size / 2}
				}
				http.ServeContent(w, r, "", time.Now(), bytes.NewReader(content))
			})
			body, err := store.Get(t.Context(), "object")
			if err != nil {
				t.Fatal(err)
			}
			defer body.Close()
			if got, err := io.ReadAll(body); err != nil || !bytes.Equal(got, content) {
				t.Errorf("got %d of %d bytes in %d requests: %v", len(got), size, requests.Load(), err)
			}
		})
	}
}

func TestMissingObjectIsNotRetried(t *testing.T) {
	var requests atomic.Int32
	store := flakyBucket(t, func(w http.ResponseWriter, _ *http.Request) {
		requests.Add(1)
		w.WriteHeader(http.StatusNotFound)
	})
	if _, err := store.Get(t.Context(), "object"); !errors.Is(err, fs.ErrNotExist) || requests.Load() != 1 {
		t.Errorf("got %v after %d requests", err, requests.Load())
	}
}
