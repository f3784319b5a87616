package remote

import (
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/metapilot/metapilot/internal/testing/require"
)

var must = require.NoError

func open(t *testing.T, folder string, fetch bool) *Cache {
	t.Helper()
	c, err := New(t.Context(), folder, fetch)
	must(t, err)
	return c
}

// serve returns the host and port of a new server.
func serve(t *testing.T, handler http.HandlerFunc) string {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

func filesIn(t *testing.T, folder string) (names []string) {
	t.Helper()
	must(t, fs.WalkDir(os.DirFS(folder), ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			names = append(names, name)
		}
		return err
	}))
	return names
}

func TestDownloadsStayInsideTheCache(t *testing.T) {
	const outside = "../../../../outside"
	url := "http://" + serve(t, func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `entries: {%q: [{version: "/%s", urls: [a.tgz]}]}`, outside, outside)
	})
	parent := t.TempDir()
	c := open(t, filepath.Join(parent, "a/b/c/d/e/cache"), true)
	_, err := c.File(url + "/" + outside)
	must(t, err)
	_, err = c.Chart(url, outside, "/"+outside)
	must(t, err)
	if all, cached := filesIn(t, parent), filesIn(t, c.folder); len(all) != 3 || len(cached) != 3 {
		t.Errorf("wrote %v, want a file, an index and a chart in the cache", all)
	}
}

func TestPasswordReachesOnlyItsRepository(t *testing.T) {
	mirror := serve(t, func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, "chart", r.Header.Get("Authorization")) })
	url := "http://user:hunter2@" + serve(t, func(w http.ResponseWriter, r *http.Request) {
		if _, password, _ := r.BasicAuth(); password != "hunter2" || r.URL.Path != "/index.yaml" {
			w.WriteHeader(http.StatusNotFound)
		}
		fmt.Fprintf(w, `entries: {shops: [{version: 1.0.0, urls: ["http://%s/a.tgz"]}, {version: 2.0.0, urls: [gone.tgz]}]}`, mirror)
	})
	c := open(t, t.TempDir(), true)
	if archive, err := c.Chart(url, "shops", "1.0.0"); err != nil || string(archive) != "chart" {
		t.Errorf("the other server answered %q, %v", archive, err)
	}
	_, noArchive := c.Chart(url, "shops", "2.0.0")
	_, noVersion := c.Chart(url, "shops", "3.0.0")
	_, noIndex := c.Chart(url+"/other", "shops", "1.0.0")
	_, noRepository := c.Repository(url+"/a.git", "")
	_, offline := open(t, c.folder, false).File(url + "/a.yaml")
	for i, shown := range []any{noArchive, noVersion, noIndex, noRepository, offline, filesIn(t, c.folder)} {
		if shown == nil || strings.Contains(fmt.Sprint(shown), "hunter2") {
			t.Errorf("result %d is %v, want an error or paths without the password", i, shown)
		}
	}
}

func TestFileIsFetchedOnceAndSurvivesAFailedRefresh(t *testing.T) {
	var requests atomic.Int32
	url := "http://" + serve(t, func(w http.ResponseWriter, _ *http.Request) {
		if requests.Add(1) > 1 {
			w.Header().Set("Content-Length", "100") // The body is truncated.
		}
		fmt.Fprint(w, requests.Load())
	})
	first := open(t, t.TempDir(), true)
	_, err := first.File(url)
	must(t, err)
	if text, err := open(t, first.folder, true).File(url); err == nil {
		t.Errorf("a failed refresh returned %q", text)
	}
	for _, c := range []*Cache{first, open(t, first.folder, false)} {
		if text, err := c.File(url); err != nil || string(text) != "1" {
			t.Errorf("with fetch=%t, got %q, %v", c.fetch, text, err)
		}
	}
}

func TestRepositoryRefusesLocalPaths(t *testing.T) {
	t.Setenv("LC_ALL", "C")
	for _, address := range []string{t.TempDir(), "file://" + t.TempDir()} {
		if _, err := open(t, t.TempDir(), true).Repository(address, ""); !strings.Contains(fmt.Sprint(err), "not allowed") {
			t.Errorf("%s: got %v", address, err)
		}
	}
}

func TestCachedRepositoryHasOnlyItsOwnFiles(t *testing.T) {
	c := open(t, t.TempDir(), false)
	must(t, save(filepath.Join(c.folder, "git/host_a@HEAD/own"), strings.NewReader("")))
	must(t, save(filepath.Join(c.folder, "private"), strings.NewReader("")))
	must(t, os.Symlink("../../private", filepath.Join(c.folder, "git/host_a@HEAD/link")))
	files, err := c.Repository("host:a.git", "")
	must(t, err)
	_, err = fs.ReadFile(files, "own")
	must(t, err)
	if _, err := fs.ReadFile(files, "link"); err == nil {
		t.Error("a link leads out of the repository")
	}
	if _, err := c.Repository("host:b.git", ""); err == nil {
		t.Error("another repository has the same cache entry")
	}
}

func TestPasswordWithAnAtSignIsNotInTheCachePath(t *testing.T) {
	url := "http://user:p@ss@hunter2@" + serve(t, func(http.ResponseWriter, *http.Request) {})
	c := open(t, t.TempDir(), true)
	_, err := c.File(url + "/a.yaml")
	must(t, err)
	_, offline := open(t, c.folder, false).File(url + "/b.yaml")
	if shown := fmt.Sprint(filesIn(t, c.folder), offline); strings.Contains(shown, "hunter2") {
		t.Errorf("a part of the password is in %s", shown)
	}
}
