package prepare

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

func TestUploadIsRepeatedUntilItIsComplete(t *testing.T) {
	p := &preparer{upload: newUpload(t.TempDir())}
	for _, step := range []struct {
		path string
		body io.Reader
		want int
	}{
		{agentapi.BundlePath, strings.NewReader(strings.Repeat("x", maxBundleBytes+1)), http.StatusBadRequest},
		{agentapi.BundlePath, strings.NewReader("keys"), http.StatusOK},
		{agentapi.UploadPath, io.MultiReader(strings.NewReader("a longer part"), iotest.ErrReader(io.ErrUnexpectedEOF)), http.StatusBadRequest},
		{agentapi.UploadPath, strings.NewReader("whole"), http.StatusOK},
		{agentapi.UploadPath, strings.NewReader("another"), http.StatusConflict},
		{agentapi.BundlePath, strings.NewReader("other keys"), http.StatusConflict},
	} {
		response := httptest.NewRecorder()
		p.routes().ServeHTTP(response, httptest.NewRequest(http.MethodPut, step.path, step.body))
		if response.Code != step.want {
			t.Fatalf("%s: got %d %s, want %d", step.path, response.Code, response.Body, step.want)
		}
	}
	stored, err := os.ReadFile(filepath.Join(p.upload.dir, agentapi.StockSnapshotName))
	if string(stored) != "whole" || string(p.upload.bundle) != "keys" {
		t.Errorf("stored %q and %q: %v", stored, p.upload.bundle, err)
	}
}
