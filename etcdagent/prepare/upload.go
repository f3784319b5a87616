package prepare

import (
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"sync"

	"github.com/metapilot/metapilot/etcdagent/internal/writeback"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// maxBundleBytes is the most that a Secret holds.
const maxBundleBytes = 1 << 20

// upload receives a credentials bundle and then a snapshot over HTTP. An interrupted upload can be repeated.
type upload struct {
	dir string
	// complete is closed once the snapshot is stored. Nothing changes after that.
	complete chan struct{}
	bundle   []byte

	mu sync.Mutex
}

func newUpload(scratchDir string) *upload {
	return &upload{dir: filepath.Join(scratchDir, "upload"), complete: make(chan struct{})}
}

// accept stores one request's body at a time, until the upload is complete.
func (u *upload) accept(store func(io.Reader) error) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		u.mu.Lock()
		defer u.mu.Unlock()
		select {
		case <-u.complete:
			http.Error(w, "a snapshot has already been uploaded", http.StatusConflict)
		default:
			if err := store(r.Body); err != nil {
				http.Error(w, err.Error(), http.StatusBadRequest)
			}
		}
	}
}

func (u *upload) storeBundle(in io.Reader) error {
	bundle, err := io.ReadAll(io.LimitReader(in, maxBundleBytes+1))
	if len(bundle) > maxBundleBytes {
		err = errors.New("the credentials bundle exceeds 1 MiB")
	}
	u.bundle = nil
	if err == nil && len(bundle) > 0 {
		u.bundle = bundle
	}
	return err
}

func (u *upload) storeSnapshot(in io.Reader) error {
	if err := os.MkdirAll(u.dir, 0o700); err != nil {
		return err
	}
	file, err := os.Create(filepath.Join(u.dir, agentapi.StockSnapshotName))
	if err != nil {
		return err
	}
	_, err = io.Copy(writeback.NewWriter(file), in)
	if err = errors.Join(err, file.Close()); err == nil {
		close(u.complete)
	}
	return err
}
